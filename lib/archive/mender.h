// Mends the archive in a remote from the segments of its spool.
#pragma once
#include "archive/archive_files.h"
#include "archive/remote.h"
#include "archive/remote_layout.h"

namespace ndb::archive {

struct SpooledSegment {
  RemoteSegment about;
  std::string content;
};
Result<SpooledSegment> read_spooled(const ArchiveFiles& files, const std::string& name, Bytes passphrases);

// Uploads again what the remote has had and has lost, as far as the spool has it, and its backups need it.
class Mender {
 public:
  // `known`: what the catalog says of the remote's archive, which tells of damage that no listing shows. May be null.
  Mender(const ArchiveFiles& files, const Remote& remote, std::string cluster, const meta::Archive* known)
      : files_(files), remote_(remote), cluster_(std::move(cluster)), known_(known) {}

  // Adds the holes that it finds, and the spans that it has filled.
  Failure run(Epoch uploaded, Bytes passphrases, meta::Inspection* found);

 private:
  Result<Epoch> oldest_backup() const;  // 0: there is none
  bool is_in_remote(Epoch after, Epoch epoch) const;

  const ArchiveFiles& files_;
  const Remote& remote_;
  const std::string cluster_;
  const meta::Archive* const known_;
  std::vector<meta::Span> listed_;
};

}  // namespace ndb::archive
