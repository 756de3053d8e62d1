// One reading of both servers: their lists of objects, and snapshots of their rows.
//
// Definitions and sequences are in no snapshot. The leader's are read before the snapshots and the follower's after
// them, so the follower has at least what the leader had. A difference counts only if nothing has changed since.
#pragma once
#include <stdexcept>

#include "activity.h"
#include "listing.h"
#include "sequence.h"
#include "servers.h"

namespace ndb::compare {

// This round cannot tell whether an object is equal.
class Undecided : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

using DefinitionPair = Both<std::optional<Definition>>;

class Round {
 public:
  Round(Servers& servers, const std::vector<std::string>& databases);

  bool is_aligned() const { return is_aligned_; }  // the snapshots are of one position
  std::set<ObjectName> names() const;
  const std::set<ObjectName>& renamed() const { return renamed_; }  // while the lists were read
  DefinitionPair definitions_of(const ObjectName& name) const;
  std::optional<SequenceState> earlier_state_of(const ObjectName& sequence) const;  // on the leader

  // Each throws Undecided otherwise.
  void require_same_definitions(const ObjectName& name);
  void require_untouched(const ObjectName& name);  // not even changed and changed back

 private:
  void list(Side side, const std::vector<std::string>& databases);
  void read_sequences();

  Servers& servers_;
  Both<Definitions> definitions_;
  std::vector<Activity> activities_;
  std::set<ObjectName> renamed_;
  std::map<ObjectName, SequenceState> sequences_;
  bool is_aligned_ = false;
  bool has_partitioned_tables_ = false;
};

}  // namespace ndb::compare
