// Follows tables without events: from ndb-changes without --definitions, and from lines that earlier releases have
// stored. A line then gives a table's definition, perhaps after several changes and ahead of the rows, and does not say
// what it was before. All guessing is here.
//
// Columns keep their places while a table keeps its id, and their names in a rebuild. Two clusters that write to each
// other tell an old definition from a new one by its revision.
#pragma once
#include "follow/pairs.h"
#include "follow/table_event.h"

namespace ndb::follow {

// A line `table`. `former`: the version before its last rebuild, with its id; null = none.
feed::Event event_of_line(Epoch epoch, meta::Table table, const meta::Table* former);
// Drops the checks that would prevent the next rename of column_order(), if there are any.
Order prepare_rename(const TableState& here, const TableState& wanted);
Order revision_order(const meta::Table& t, std::uint32_t revision);

class Guesser {
 public:
  explicit Guesser(Target& target) : target_(target), pairs_(target) {}

  void hear(const feed::Event& e);  // before it enters Target::source_tables
  Result<Order> follow(const feed::Event& e);
  Result<Way> way(const meta::Table& source) const;

  // A pipeline may begin or cease to have events at any restart.
  bool knows(const feed::Event& e) const;  // the table was followed without them, or restored
  Result<Order> hand_over(const feed::Event& e, TableEvent& event);
  void note(const feed::Event& e, const TableState& here);  // that an event has been followed

 private:
  TableId paired_id(const feed::Event& e) const;  // 0: it has no pair
  bool is_alive(TableId source) const;
  void record(TableId old_id, const meta::Table& source, Pair pair);
  Result<Order> meet(const feed::Event& e);
  Order drop(const meta::Table& source);
  Result<Order> alter(const meta::Table& here, const meta::Table& source, const meta::Table** former, Pair* pair);
  Result<Order> change(const meta::Table& here, meta::Table source, const meta::Table* former, std::size_t columns);

  Target& target_;
  Pairs pairs_;
};

}  // namespace ndb::follow
