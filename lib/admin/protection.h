// Reads and changes what the cluster knows of its backups and archives (meta/protection.h).
#pragma once
#include "admin/client.h"
#include "view/recovery.h"

namespace ndb::admin {

// The name of a directory in the catalog: absolute, and without a slash at its end.
std::string place_of_directory(const std::string& directory);

Result<view::KnownProtection> read_protection(Client& client);
// Whether something has changed, or with a dry run would.
Result<bool> state_expectation(Client& client, const view::KnownProtection& known, const meta::Expectation& expectation,
                               const ChangeOptions& options);

// Tells the cluster what a tool finds. The tool's own work does not depend on it, so a failure is only a warning.
class Notebook {
 public:
  explicit Notebook(Client& client) : client_(client) {}

  const std::string& cluster() const { return known_.cluster; }  // its id; empty: nothing can be noted
  const meta::Protection& known() const { return known_.protection; }
  // REQUIRES: the tool looks at the place only afterwards.
  meta::Inspection begin(const std::string& place, bool is_remote);
  void tell(const meta::Inspection& found);
  void tell(const meta::Rehearsal& outcome);

 private:
  void send(const meta::ProtectionNote& news);
  void warn(const Failure& failure);

  Client& client_;
  view::KnownProtection known_;
  bool has_given_up_ = false;
};

}  // namespace ndb::admin
