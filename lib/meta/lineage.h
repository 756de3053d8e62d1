// Says which table has taken the place of another, by the events of the journal. A table keeps its id when it is
// renamed. TRUNCATE, a rebuild and the copy of an ALTER TABLE give its place to a table with a new id.
#pragma once
#include <map>

#include "meta/journal.h"
#include "meta/names.h"

namespace ndb::meta {

class Lineage {
 public:
  // REQUIRES: the events come in their order.
  void note(const SchemaEvent& e) {
    if (std::exchange(version_, e.version) != e.version) just_dropped_.clear();
    if (e.replaces()) successors_[e.before->id] = e.after->id;
    if (e.before && !e.after) {
      // Where its source has no events, ndb-apply drops a table to create it anew.
      const bool may_return = e.origin.cluster != 0 && e.origin.event == 0;
      (may_return ? may_return_ : just_dropped_)[e.before->name] = e.before->id;
    }
    if (!e.after || (e.before && !is_copy(*e.before.table))) return;
    if (const auto old = may_return_.extract(e.after->name)) successors_[old.mapped()] = e.after->id;
    if (const auto old = just_dropped_.extract(e.after->name)) successors_[old.mapped()] = e.after->id;
  }

  // The last table in the place of this one. It may have been dropped.
  TableId latest(TableId table) const {
    for (std::size_t steps = successors_.size(); steps > 0 && successors_.contains(table); steps--)
      table = successors_.at(table);
    return table;
  }

 private:
  std::map<TableId, TableId> successors_;
  std::map<std::string, TableId> just_dropped_, may_return_;  // the first: by the entry `version_`
  Version version_ = 0;
};

}  // namespace ndb::meta
