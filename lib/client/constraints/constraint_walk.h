// Tests the keys of a request and runs its cascades in InnoDB's order, which decides the outcome if several keys reach
// one row (docs/internals/TABLES.md).
//
//   for each row of the request
//     for each index whose entry changes (index_order.h)
//       the old entry goes
//       for each foreign key that refers to it, and each child in the order of its index: refuse, or change the child
//         in this same way
//       the new entry needs its parents, and then a free value
//
// A walk never waits. If it lacks a row or a search, it asks its plan for that, and goes on as if all were well, in
// order to ask for as much as possible at once. Only a walk that has lacked nothing counts. So a cascade takes a few
// round trips for each level, however wide it is.
#pragma once
#include "client/constraints/index_order.h"
#include "client/constraints/walked_rows.h"
#include "client/constraints/write_plan.h"

namespace ndb::client {

// A cascade that makes a duplicate fails with row_referenced, and a text that names the child's key.
struct ChildKey {
  std::string table, key;
};
std::optional<ChildKey> duplicate_in_child(const Failure& failure);

class WritePlan::ConstraintWalk {
 public:
  explicit ConstraintWalk(WritePlan& plan);  // REQUIRES: it has loaded and followed the requested operations

  // Gives the cascades' changes to the plan, unless it fails, the plan waits(), or it sets the plan's exceeded limit.
  Failure run();

 private:
  struct Change {
    WalkedRow& row;
    const Change* cause = nullptr;          // null: the request asks for it
    const meta::ForeignKey* key = nullptr;  // through which the cause acts
    std::size_t depth = 0;
  };

  bool is_over() const { return refusal_ || exceeded_ != CascadeLimit::none; }
  void refuse(Failure failure);
  bool are_unrelated() const;
  void test_parents();
  void walk_request();
  WalkedRow* stored_row(const RowName& name);  // null: it has to be read
  void change(const Change& change, Bytes next);
  void follow_key(const Change& parent, const Reference& ref);
  std::vector<WalkedRow*> children_of(const WalkedRow& parent, const Reference& ref, const RowName& target);
  bool skip_leaves(const Reference& ref, const Search& search);
  void act(const Change& parent, const Reference& ref, WalkedRow& child);
  static CascadeLimit limit_exceeded_by(const Change& change, bool is_update);
  bool may_have_parent(const Reference& ref, const WalkedRow& child);
  void vacate(const RowName& value);
  void claim(const Change& change, const IndexOrder::Index& index, const RowName& value);
  void deliver();

  WritePlan& plan_;
  const bool tests_values_;  // false: the data nodes find all duplicates
  WalkedRows rows_;
  std::deque<std::string> images_;
  std::map<RowName, bool> is_taken_;  // the primary and unique values that the walk has changed
  std::set<RowName> untested_;        // those that it has taken without reading them
  bool must_test_ = false;            // the data nodes would miss a duplicate among these, or could not say whose it is
  bool has_cascaded_ = false;
  bool skips_leaves_ = true, has_skipped_ = false;
  Failure refusal_;
  CascadeLimit exceeded_ = CascadeLimit::none;
};

}  // namespace ndb::client
