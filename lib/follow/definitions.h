// Applies the source's changes of definitions in order, one order to a management server at a time.
//
// Exactly once: the applier makes its position and the number of the next event durable before each order. After a
// crash, only that event can be half done. Each step is derived from the table as it is, so it is not repeated, and an
// order names the catalog that it was derived from, so a late copy of it is refused.
//
// When two clusters write to each other, each change carries its origin, and its echo only tells how far the source has
// come. A change that meets one of this cluster which the source had not seen is a conflict, unless both clusters have
// arrived at the same definition.
#pragma once
#include <optional>
#include <set>

#include "feed/batch.h"
#include "follow/orders.h"
#include "follow/pairs.h"

namespace ndb::follow {

// It is resolved when the table is as `wanted` in both clusters. All three have the same identities for their columns.
struct Conflict {
  TableState here, source;  // `source`: none if nothing is to be done there
  TableState wanted;        // none: the table is dropped
};

class Definitions {
 public:
  // `exact`: the feed has events. `chosen`: its tables; none = all. `continues`: the target has a position.
  Definitions(Target& target, bool exact, std::vector<std::string> chosen, bool continues)
      : target_(target), pairs_(target), exact_(exact), continues_(continues), chosen_(std::move(chosen)) {}

  // `applied`: its epoch has been applied.
  Failure take(feed::Event e, bool applied);
  Failure open();  // the input has reached the position
  bool pending() const { return !queue_.empty(); }
  // Finishes events until one needs an order. schema_busy: the table is being altered; ask again.
  Result<Order> next();
  Order with_provenance(Order order) const;
  void carried_out(const Order& order, const Failure& refusal);  // only an optional one may be refused
  Failure explain(const Failure& refusal) const;
  const Conflict* conflict() const { return conflict_ ? &*conflict_ : nullptr; }

  // The source's tables after the events that were taken.
  const TableState* source_table(std::string_view name) const;
  const TableState& newest(TableId source) const { return tables_.at(source).newest; }
  Pairs& pairs() { return pairs_; }
  bool exact() const { return exact_; }

 private:
  Failure choose(const std::set<std::string>& tables);
  void tidy();
  bool is_alive(TableId source) const;
  bool is_echo(const feed::Event& e) const;
  Order once(Order order) const;
  Result<Order> follow(const feed::Event& e);
  Order follow_database(const feed::Event& e);
  Result<Order> drop(const feed::Event& e);
  Order drop_here(const meta::Table& t);
  Result<Order> meet(const feed::Event& e);
  Result<Order> create(const feed::Event& e, meta::Table t);
  Result<Order> make_room(const feed::Event& e, TableId self, meta::Table* t);
  Result<Order> alter(const feed::Event& told, TableId id);
  Order truncate(const feed::Event& e, const History& h, Pair* pair);
  Result<Order> agree(feed::Event& e, const History& h, Pair* pair);
  Result<Order> settle(const feed::Event& e, const History& h, const TableState& base, Pair* pair);
  Result<Order> infer(feed::Event& e, const History& h, Pair* pair);
  Result<Order> change(meta::SchemaEvent e, const feed::Event& told, const meta::Table& table, const Pair& pair);
  Order finish(const feed::Event& e, const History& h, Pair* pair);
  void warn_of_events(const std::string& table);
  void choose_too(const std::string& old_name, const std::string& name);
  Failure conflict(Conflict c, const std::string& why);

  Target& target_;
  Pairs pairs_;
  const bool exact_, continues_;
  const std::vector<std::string> chosen_;
  bool opened_ = false, tidied_ = false, revises_ = true, warned_ = false;
  std::uint64_t last_event_ = 0;
  std::map<TableId, feed::Event> tables_;  // the last event of each table of the source
  std::map<std::string, TableId, std::less<>> names_;
  std::vector<feed::Event> others_;  // databases and disk objects, until it is opened
  std::deque<feed::Event> queue_;
  std::set<std::string> done_;  // the orders of the first event
  bool redefined_ = false;      // its last change is made
  std::optional<Conflict> conflict_;
};

}  // namespace ndb::follow
