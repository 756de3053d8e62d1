// Which table of the target follows which table of the source, for feeds without events (follow/without_events.h).
#pragma once
#include "follow/target.h"

namespace ndb::follow {

// Rows of the source's table fit the first columns of version `local`, in the same order. That is the present version,
// unless this cluster has rebuilt the table and the source has not done so yet.
struct Pair {
  std::string name{};         // in the source
  std::uint64_t local = 0;    // a TableId
  std::uint64_t columns = 0;  // that came from the source; 0: unknown, so columns match by name
};

bool has_version(const meta::Table* t, std::uint64_t version);  // as its present or a former one

class Pairs {
 public:
  explicit Pairs(Target& target);  // from its status, also as release 1.0.1 wrote it

  const std::map<TableId, Pair>& all() const { return all_; }  // by the id in the source
  void put(TableId source, const Pair& pair);
  void erase(TableId source);

  // Null: there is no pair, or its table is gone and no other one has been given its name by hand.
  const meta::Table* table_of(TableId source) const;
  TableId claim_on(const meta::Table& local) const;  // the table of the source that it follows; 0 = none

 private:
  const meta::Table* with_version(std::uint64_t version) const;

  Target& target_;
  std::map<TableId, Pair> all_;
};

}  // namespace ndb::follow
