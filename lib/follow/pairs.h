// Which table of the target follows which table of the source, and what has become of it here.
#pragma once
#include "follow/target.h"

namespace ndb::follow {

// Rows of the source's table fit the first columns of version `local`, in the same order. That is the present version,
// unless this cluster has rebuilt the table and the source has not done so yet.
struct Pair {
  std::string name{};          // in the source
  std::uint64_t local = 0;     // a TableId
  std::uint64_t columns = 0;   // that came from the source; 0: nobody has compared the two tables
  std::uint64_t creating = 0;  // 1: the table here is about to be created
  std::uint64_t identity = 0;  // a hash of the one that it has been given
  // Numbers of events, when two clusters write to each other:
  std::uint64_t agreed = 0;   // the source has this cluster's changes of the table up to here,
  std::uint64_t emptied = 0;  // ... and its truncations up to here
  std::uint64_t settled = 0;  // a conflict was resolved: the source's changes up to here need no action
};

// A table of the target with its past: from the journal if there is one, else from its former versions.
struct History {
  const meta::Table* table = nullptr;            // null: it is gone
  std::vector<const meta::SchemaEvent*> events;  // the oldest first
  std::uint64_t source = 0;

  std::uint64_t end() const { return events.empty() ? 0 : events.back()->number; }
  meta::TableState present() const;
  // The first change of the definition, or truncation, after this event that did not come from the source. Null: none.
  const meta::SchemaEvent* own_change(std::uint64_t after) const;
  const meta::SchemaEvent* own_truncation(std::uint64_t after) const;
  // Each version from this one on, at its end and at the beginning of the next. Empty: it is not a former one.
  std::vector<std::pair<meta::TableState, meta::TableState>> steps(TableId version) const;
};

class Pairs {
 public:
  explicit Pairs(Target& target);  // from its status, also as release 1.0.1 wrote it

  const std::map<TableId, Pair>& all() const { return all_; }  // by the id in the source
  const Pair* find(TableId source) const { return all_.contains(source) ? &all_.at(source) : nullptr; }
  void put(TableId source, const Pair& pair);
  void erase(TableId source);

  History history(std::uint64_t local) const;
  History history(const Pair& pair) const;           // or that of a table which has been given its name by hand
  TableId claim_on(const meta::Table& local) const;  // the table of the source that it follows; 0 = none

 private:
  Target& target_;
  std::map<TableId, Pair> all_;
};

}  // namespace ndb::follow
