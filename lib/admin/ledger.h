// What the tools remember for a cluster of NDB itself, whose servers keep neither old configurations nor jobs.
// One SQLite file for each cluster, in $XDG_STATE_HOME/ndb (default: ~/.local/state/ndb).
#pragma once
#include <map>
#include <string>

#include "base/errors.h"

namespace ndb::admin {

class Ledger {
 public:
  using Records = std::map<std::uint64_t, std::string, std::greater<>>;  // JSON objects, newest first
  static constexpr const char *kGenerations = "generation", *kJobs = "job";

  explicit Ledger(std::string cluster);
  Result<Records> read(const char* kind) const;  // creates no file
  Failure write(const char* kind, std::uint64_t id, const std::string& json) const;

  // Of the process that runs a job.
  std::string pid_path() const { return stem_ + ".pid"; }
  std::string log_path() const { return stem_ + ".log"; }

 private:
  std::string stem_;
};

}  // namespace ndb::admin
