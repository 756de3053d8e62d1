// The sessions to the source and the target, and whether one of them replicates from the other.
#pragma once
#include <optional>

#include "program.h"
#include "report.h"
#include "sides.h"

namespace ndb::compare {

class Servers {
 public:
  Servers(const Options& options, Report& report);

  // Throws if a database is missing on both, or if a setting or a missing right could cause a false verdict.
  void check(const std::vector<std::string>& databases);
  // Returns whether they are of one position.
  bool open_snapshots();

  Side leader() const { return primary_.value_or(kSource); }  // the other side may follow it
  Both<Session>& sessions() { return sessions_; }
  Session& session(Side side) { return sessions_[side]; }

 private:
  bool is_primary(Side side);
  bool align_with(Side primary);

  Report& report_;
  const std::chrono::seconds timeout_;
  const Both<Login> logins_;
  Both<Session> sessions_;
  std::optional<Side> primary_;
  bool has_noted_unaligned_ = false;
};

}  // namespace ndb::compare
