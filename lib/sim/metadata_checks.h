// Laws of the metadata log, checked on what its members report:
//   I2  members at the same version have byte-identical catalogs, reached by the same command
//   I4  one request id is one change. Its outcome is final, except that the end of a seal replaces that of the sealing
//   order: a request proposed after another one was answered comes behind it in the log
// and what must be true in every catalog, whatever commands led to it.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>

#include "control/member.h"
#include "sim/world.h"

namespace ndb::sim {

// Empty, or what is wrong with this catalog.
std::string broken_rule(const meta::Catalog& c);

class MetadataChecks {
 public:
  explicit MetadataChecks(World& world) : world_(world) {}

  void applied(ProcessId p, const control::Member::Applied& a);
  // A catalog that arrived whole, as a snapshot.
  void replaced(ProcessId p, const meta::Catalog& c);
  void rewritten(Version version) { entries_[version].fingerprint = 0; }  // all members get another catalog of it
  void proposed(const meta::RequestId& id);
  void finished(ProcessId p, const control::Member::Finished& f);

  std::uint64_t entries() const { return entries_.size(); }
  Version newest() const { return entries_.empty() ? 0 : entries_.rbegin()->first; }  // that any process ever applied
  std::uint64_t answered() const { return answered_; }
  std::uint64_t changes() const { return changes_; }

 private:
  struct Entry {
    std::uint64_t fingerprint = 0;
    std::uint64_t command = 0;
  };
  struct Request {
    Version floor = 0;  // everything up to here was answered before it was proposed
    Version index = 0;  // of its first entry; 0 = not seen yet
    meta::CommandResult outcome;
    std::optional<meta::CommandResult> after_seal;
    // The catalog does not remember an epoch, so each entry that repeats it has an outcome of its own.
    std::map<Version, meta::CommandResult> earlier_epochs;
  };
  void first_seen(const control::Member::Applied& a);
  void follow_seals(const control::Member::Applied& a);
  std::uint64_t check_fingerprint(ProcessId p, const meta::Catalog& c);

  World& world_;
  std::map<Version, Entry> entries_;
  std::map<meta::RequestId, Request> requests_;
  std::set<meta::RequestId> sealing_;
  Version answered_up_to_ = 0;
  std::uint64_t answered_ = 0, changes_ = 0;
};

}  // namespace ndb::sim
