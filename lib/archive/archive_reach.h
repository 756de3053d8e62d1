// Reads an archive without restoring it: how far it takes a backup, and whether it has commits after an epoch.
#pragma once
#include <optional>
#include <string>

#include "archive/download.h"
#include "meta/protection.h"

namespace ndb::archive {

struct ArchiveReach {
  meta::Span span;    // from the backup on; its time is 0 if the archive has nothing of that epoch
  Epoch resumes = 0;  // where it goes on after a hole; 0: `span` reaches its end
  Failure damage;     // of the segment at the hole, unless that is missing

  bool has_hole() const { return resumes != 0; }
  void describe(meta::Inspection* found) const;
};
// `end`: an epoch that the archive is known to have reached. It fails if it cannot tell, as without the passphrase.
Result<ArchiveReach> read_reach(const std::string& archive, std::uint64_t cluster, Epoch backup, Epoch end,
                                Bytes passphrases);

struct LaterCommits {
  std::uint64_t end_ms = 0;  // of the archive
  bool is_certain = false;   // else there was too much to read, or some of it cannot be read
};
// Nothing: there are none.
std::optional<LaterCommits> find_later_commits(const std::string& archive, std::uint64_t cluster, Epoch restored,
                                               Bytes passphrases);
std::optional<LaterCommits> find_later_commits(const Remote& remote, const std::string& cluster, Epoch restored,
                                               Bytes passphrases);

}  // namespace ndb::archive
