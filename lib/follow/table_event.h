// Follows one event of one table, and knows where the table's rows go after that event.
//
// A table of the source is linked to one here, which has the same identity unless the two have met by their name. Each
// order is derived from the table as it is, so after a crash the event only has to be followed again.
//
// When two clusters write to each other, each change names the event that it repeats. Such an echo only tells how far
// the source has come. Any other change is concurrent if the source lacks a change of this cluster. That is a conflict,
// unless both clusters have arrived at the same definition.
#pragma once
#include "follow/orders.h"
#include "follow/routes.h"

namespace ndb::follow {

struct Link {
  std::uint64_t local = 0;  // the identity of the table here; 0: there is no link
  // Numbers of events, when two clusters write to each other:
  std::uint64_t agreed = 0;   // the source has this cluster's changes of the table up to here,
  std::uint64_t emptied = 0;  // ... and its truncations up to here
  std::uint64_t settled = 0;  // a conflict was resolved: the source's changes up to here need no action
};

class TableEvent {
 public:
  TableEvent(Target& target, const feed::Event& e);
  bool is_linked() const { return link_.local != 0; }
  const TableState& table() const { return here_.now; }

  // `paired`: the table here that follows the source's without a link, if any.
  Result<Order> follow(const meta::Table* paired);
  Result<Way> way() const;

 private:
  static bool is_change(const meta::SchemaEvent& e);  // of what both clusters have to agree on
  static bool is_truncation(const meta::SchemaEvent& e) { return e.truncates(); }
  Result<Order> meet(const meta::Table* paired);
  History counterpart() const;
  History twin() const;
  Result<Order> change(TableState before) const;
  Result<Order> alter();
  Order truncate();
  Result<Order> drop() const;
  Order exchange(const feed::Event& naming) const;
  bool is_replaced_here() const;
  Result<Order> agree();
  Result<Order> settle(const TableState& source_base, const TableState& base);
  Order imitate() const;
  void store(std::uint64_t identity, const Link& link) const;
  bool is_new() const { return two_way_ && !echo_ && !e_.existing; }  // of a table without a link
  bool is_claimed(const History& h) const;
  bool is_repeated(const History& h) const;
  bool repeats_event(const meta::SchemaEvent& own) const;
  TableState matched_here(const TableState& before, const TableState& after) const;
  const meta::SchemaEvent* own_event(std::uint64_t after, bool (*is_it)(const meta::SchemaEvent&)) const;
  const meta::SchemaEvent* own_change() const { return own_event(link_.agreed, is_change); }
  const meta::SchemaEvent* own_truncation() const { return own_event(link_.emptied, is_truncation); }

  Target& target_;
  const feed::Event& e_;
  const bool two_way_, echo_;
  Link link_;
  History here_;
};

}  // namespace ndb::follow
