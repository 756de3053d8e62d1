// Notices statements that change objects without leaving a trace in their definitions, such as a swap and its reversal.
// A server counts its statements only by kind, so those of other databases count, too.
#pragma once
#include <map>

#include "definition.h"
#include "sides.h"

namespace ndb::compare {

// Of one server, from its construction on.
class Activity {
 public:
  explicit Activity(Session& session) : session_(session), counts_(read_counts()) {}

  bool may_have_moved_tables();
  bool may_have_changed(const ObjectName& name, bool has_partitioned_tables);

 private:
  using Counts = std::map<std::string, std::string>;
  Counts read_counts();
  bool has_counted(const std::vector<std::string>& counters);

  Session& session_;
  Counts counts_;
};

}  // namespace ndb::compare
