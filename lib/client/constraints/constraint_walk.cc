#include "client/constraints/constraint_walk.h"

#include <algorithm>

#include "base/probe.h"
#include "base/text.h"
#include "client/constraints/plan_flags.h"
#include "meta/names.h"

namespace ndb::client {
namespace {

using wire::Op;

constexpr std::size_t kLevelsMax = 15;  // with the requested row
constexpr std::string_view kDuplicateKey = "a cascade makes a duplicate in key '", kDuplicateTable = "' of table ";

// In its bytes: a new spelling counts.
bool changes_column(const WalkedRow& row, std::uint16_t column) {
  if (row.image.empty() || row.next.empty()) return true;
  return row.rules->differ(row.image, row.next, column);
}

// The row of the index's own table. Nothing: the index is not unique, or leaves the row out.
std::optional<RowName> unique_value(const TableRules& t, const IndexOrder::Index& index, Bytes image) {
  if (index.keyed == 0 || image.empty()) return std::nullopt;
  if (index.keyed == t.table.id) return t.name_of(image);
  for (DerivedRow& derived : t.derive(image)) {
    if (derived.name.table == index.keyed) return std::move(derived.name);
  }
  return std::nullopt;
}

// The buffered writes of earlier statements may accompany a single row.
bool is_batch_of_inserts(const auto& operations) {
  std::size_t rows = 0;
  for (const auto& op : operations) {
    if (op.head.kind != Op::insert) return false;
    if ((op.head.flags & kRowByRow) != 0) rows++;
  }
  return rows > 1;
}

}  // namespace

std::optional<ChildKey> duplicate_in_child(const Failure& failure) {
  if (!failure.text.starts_with(kDuplicateKey)) return std::nullopt;
  const std::string names = failure.text.substr(kDuplicateKey.size());
  const std::size_t between = names.find(kDuplicateTable);
  return ChildKey{names.substr(between + kDuplicateTable.size()), names.substr(0, between)};
}

// The error of a batch need not be that of its first refused row, because its owner then sends the rows singly.
WritePlan::ConstraintWalk::ConstraintWalk(WritePlan& plan)
    : plan_(plan), tests_values_(!is_batch_of_inserts(plan.requested_)) {}

Failure WritePlan::ConstraintWalk::run() {
  if (!tests_values_ && are_unrelated()) {
    test_parents();
    return refusal_;
  }
  walk_request();
  if (has_skipped_) {
    if (plan_.waits()) return {};
    plan_.spilled_.clear();
    ConstraintWalk complete(plan_);
    complete.skips_leaves_ = false;
    return complete.run();
  }
  if (must_test_ || is_over()) {  // a duplicate may precede the refusal
    for (const RowName& value : untested_) plan_.read(value, Op::read_shared);
  }
  if (plan_.waits()) return {};
  plan_.exceeded_ = exceeded_;
  if (!is_over() && has_cascaded_) deliver();
  return refusal_;
}

void WritePlan::ConstraintWalk::refuse(Failure failure) {
  if (!plan_.waits() && !is_over()) refusal_ = std::move(failure);
}

// Whether the request is for one table, whose rows cannot refer to each other.
bool WritePlan::ConstraintWalk::are_unrelated() const {
  const TableId table = plan_.requested_.front().head.table;
  if (std::ranges::any_of(plan_.requested_, [&](const Requested& op) { return op.head.table != table; })) return false;
  return std::ranges::count(plan_.rules_->of(table).parents, table, &Reference::parent) == 0;
}

// The common case of loads. No order matters among such inserts, so the walk need not keep them.
void WritePlan::ConstraintWalk::test_parents() {
  const TableRules& t = plan_.rules_->of(plan_.requested_.front().head.table);
  for (const Requested& op : plan_.requested_) {
    for (const Reference& ref : t.parents) {
      if (!may_have_parent(ref, {.rules = &t, .next = op.payload})) return refuse(missing_parent(ref, t));
    }
  }
}

void WritePlan::ConstraintWalk::walk_request() {
  Bytes moved;  // a remove has announced the insert of this image
  for (const Requested& op : plan_.requested_) {
    if (is_over()) return;
    if (op.head.kind < Op::insert) continue;
    if (!moved.empty() && std::exchange(moved, {}) == op.payload) continue;
    const RowName name = op.name();
    const auto planned = plan_.rows_.find(name);
    if (planned == plan_.rows_.end() || !planned->second.known) continue;
    const TableRules& t = *planned->second.rules;
    if (t.index_order == nullptr) continue;
    if (op.head.kind == Op::insert) {
      change({rows_.add(t)}, op.payload);
      continue;
    }
    WalkedRow* row = rows_.places().contains(name) ? rows_.now_at(name) : stored_row(name);
    if (row == nullptr) {
      if (op.head.kind == Op::write) change({rows_.add(t)}, op.payload);
      continue;  // a cascade has removed it
    }
    Bytes next = op.payload;
    if (op.head.kind == Op::remove) moved = next;
    if (op.head.kind == Op::update) {
      Writer patched;
      if (const Error e = t.shape.apply_update(row->image, op.payload, patched); e != Error::ok) return refuse({e, {}});
      next = images_.emplace_back(patched.view());
      if (!t.touches(op.payload)) {  // its statement may be over, so not even an orphan must fail here
        rows_.begin_change(*row, next);
        rows_.end_change(*row);
        continue;
      }
    }
    change({*row}, next);
  }
}

WalkedRow* WritePlan::ConstraintWalk::stored_row(const RowName& name) {
  if (WalkedRow* known = rows_.stored_as(name)) return known;
  const Read* found = plan_.read(name, Op::read_exclusive);
  return found == nullptr ? nullptr : &rows_.add_stored(plan_.rules_->of(name.table), name, found->image);
}

// InnoDB does not look at the key that has caused a change, in either direction: its parent is only half changed.
void WritePlan::ConstraintWalk::change(const Change& change, Bytes next) {
  WalkedRow& row = change.row;
  const TableRules& t = *row.rules;
  const std::vector<IndexOrder::Index>& indexes = t.index_order->indexes();
  rows_.begin_change(row, next);
  for (std::size_t i = 0; i < indexes.size() && !is_over(); i++) {
    const IndexOrder::Index& index = indexes[i];
    if (std::ranges::none_of(index.parts, [&](const auto& part) { return changes_column(row, part.column); })) continue;
    row.index = i;
    if (const auto value = unique_value(t, index, row.image)) vacate(*value);
    for (const Reference* ref : index.children) {
      if (next.empty() || ref->key != change.key) follow_key(change, *ref);
    }
    for (const Reference* ref : index.parents) {
      if (is_over() || ref->key == change.key) continue;
      if (!may_have_parent(*ref, row)) refuse(missing_parent(*ref, t));
    }
    if (is_over() || !tests_values_) continue;
    if (const auto value = unique_value(t, index, next)) claim(change, index, *value);
  }
  rows_.end_change(row);
}

// ---- children

void WritePlan::ConstraintWalk::follow_key(const Change& parent, const Reference& ref) {
  const WalkedRow& row = parent.row;
  if (is_over()) return;
  if (std::ranges::none_of(ref.parent_columns, [&](std::uint16_t c) { return changes_column(row, c); })) return;
  const auto target = ref.target(row.rules->shape, row.image, ref.parent_columns);
  if (!target) return;
  const TableRules& t = plan_.rules_->of(ref.child);
  if (!minds_spelling(ref, t.table) && target == ref.target(row.rules->shape, row.next, ref.parent_columns)) return;
  const std::size_t index = t.index_order->as_child(ref);
  for (WalkedRow* child : children_of(row, ref, *target)) {
    if (is_over()) return;
    // The cascades of its siblings may have reached it meanwhile.
    if (ref.parent_of(t.shape, child->entry(index)) == target) act(parent, ref, *child);
  }
}

// Most rows of a wide cascade are removed from tables without children. They lead to no further reads, so walks
// that only prepare the next level need not visit them again and again.
bool WritePlan::ConstraintWalk::skip_leaves(const Reference& ref, const Search& search) {
  if (!skips_leaves_ || search.found.empty() || ref.key->on_delete != meta::Action::cascade) return false;
  if (!plan_.rules_->of(ref.child).children.empty()) return false;
  has_skipped_ = true;
  if (plan_.read(*search.found.begin(), Op::read_exclusive) != nullptr) return true;
  for (const RowName& name : search.found) plan_.read(name, Op::read_exclusive);
  return true;
}

// The known rows that may refer to the parent, in the order of their index.
std::vector<WalkedRow*> WritePlan::ConstraintWalk::children_of(const WalkedRow& parent, const Reference& ref,
                                                               const RowName& target) {
  bool is_stored = true;  // no stored row refers to a value that the request itself has brought
  if (ref.keyed != 0) {
    const Read* locked = plan_.read(target, Op::read_exclusive);
    is_stored = locked != nullptr && !locked->image.empty();
  }
  std::vector<WalkedRow*> children = rows_.changed_with(ref, KeyValues::Of::child, target);
  if (const Search* search = is_stored ? plan_.search_children(ref, parent.image) : nullptr) {
    if (parent.next.empty() && skip_leaves(ref, *search)) return {};
    for (const RowName& name : search->found) children.push_back(stored_row(name));
  }
  const IndexOrder& order = *plan_.rules_->of(ref.child).index_order;
  const std::size_t index = order.as_child(ref);
  std::set<const WalkedRow*> seen;
  std::erase_if(children, [&](const WalkedRow* child) {
    return child == nullptr || child->entry(index).empty() || !seen.insert(child).second;
  });
  if (children.size() < 2) return children;

  std::vector<Bytes> entries;
  entries.reserve(children.size());
  for (const WalkedRow* child : children) entries.push_back(child->entry(index));
  std::vector<std::string> keys = order.sort_keys(index, entries);
  std::multimap<std::string, WalkedRow*> sorted;
  for (std::size_t i = 0; i < children.size(); i++) sorted.emplace(std::move(keys[i]), children[i]);
  std::ranges::transform(sorted, children.begin(), [](const auto& entry) { return entry.second; });
  return children;
}

CascadeLimit WritePlan::ConstraintWalk::limit_exceeded_by(const Change& change, bool is_update) {
  for (const Change* cause = change.cause; is_update && cause != nullptr; cause = cause->cause) {
    if (cause->row.rules == change.row.rules && !cause->row.next.empty()) return CascadeLimit::own_table;
  }
  return change.depth >= kLevelsMax ? CascadeLimit::depth : CascadeLimit::none;
}

void WritePlan::ConstraintWalk::act(const Change& parent, const Reference& ref, WalkedRow& child) {
  const TableRules& t = *child.rules;
  const auto restrict = [&] { refuse(still_referenced(ref, t, t.name_of(child.image))); };
  const bool is_removed = parent.row.next.empty();
  const meta::Action action = is_removed ? ref.key->on_delete : ref.key->on_update;
  if (ref.pending || action <= meta::Action::restrict) return restrict();
  const bool removes = is_removed && action == meta::Action::cascade;
  const Change effect{child, &parent, ref.key, parent.depth + 1};
  if (const CascadeLimit limit = limit_exceeded_by(effect, !removes); limit != CascadeLimit::none) {
    if (!plan_.waits()) exceeded_ = limit;
    return;
  }
  if (child.index) return;  // a cycle has led back to a row that is being removed
  NDB_PROBE("client.cascade");
  has_cascaded_ = true;
  if (removes) return change(effect, {});
  const Bytes successor = action == meta::Action::cascade ? parent.row.next : Bytes();
  Result<std::string> image = plan_.cascaded_image(ref, child.image, successor, parent.row.image);
  if (image.error() == Error::value_out_of_range || image.error() == Error::null_in_not_null) return restrict();
  if (!image) return refuse(image.failure());
  if (!image->empty()) change(effect, images_.emplace_back(std::move(*image)));
}

// ---- parents

// True also while rows have to be read.
bool WritePlan::ConstraintWalk::may_have_parent(const Reference& ref, const WalkedRow& child) {
  const auto target = ref.parent_of(child.rules->shape, child.next);
  if (!target) return true;
  if (target->key.empty()) return false;
  const TableRules& t = plan_.rules_->of(ref.parent);
  const auto fits = [&](Bytes image) { return ref.target(t.shape, image, ref.parent_columns) == target; };
  const std::vector<WalkedRow*> changed = rows_.changed_with(ref, KeyValues::Of::parent, *target);
  for (const WalkedRow* row : changed) {
    if (fits(row->entry(t.index_order->as_parent(ref)))) return true;
  }
  if (ref.keyed != 0) {
    if (const auto own = plan_.rows_.find(*target); own != plan_.rows_.end() && !own->second.known)
      return true;  // a patch fails without its row
    const bool has_left = is_taken_.contains(*target) || std::ranges::any_of(changed, fits, &WalkedRow::image);
    return !has_left && plan_.share_parent(*target);
  }
  const Search* candidates = plan_.search_parents(ref, child.next);
  if (candidates == nullptr) return true;
  return std::ranges::any_of(candidates->found, [&](const RowName& name) {
    if (const WalkedRow* row = rows_.stored_as(name)) return fits(row->entry(t.index_order->as_parent(ref)));
    const Read* found = plan_.read(name, Op::read_shared);
    return found == nullptr || fits(found->image);
  });
}

// ---- primary and unique values

void WritePlan::ConstraintWalk::vacate(const RowName& value) {
  if (untested_.contains(value)) must_test_ = true;
  is_taken_[value] = false;
}

void WritePlan::ConstraintWalk::claim(const Change& change, const IndexOrder::Index& index, const RowName& value) {
  const auto [state, is_first_use] = is_taken_.try_emplace(value, false);
  bool is_duplicate = std::exchange(state->second, true);
  if (is_first_use) {
    const auto read = plan_.reads_.find(value);
    if (read != plan_.reads_.end() && read->second.answered) {
      is_duplicate = !read->second.image.empty();
    } else {
      untested_.insert(value);
      if (change.cause != nullptr) must_test_ = true;
    }
  }
  if (!is_duplicate) return;
  const meta::Table& table = change.row.rules->table;
  if (change.cause == nullptr)
    return refuse({index.keyed == table.id ? Error::row_exists : Error::unique_violation, {}});
  refuse({Error::row_referenced, fmt::format("{}{}{}{}", kDuplicateKey, index.name, kDuplicateTable, own_name(table))});
}

void WritePlan::ConstraintWalk::deliver() {
  for (const auto& [name, row] : rows_.places()) {
    if (rows_.stored_as(name) != nullptr) plan_.load(name);
    Row& planned = plan_.row(name);
    planned.known = true;
    planned.now = row == nullptr ? Bytes() : row->image;
  }
}

}  // namespace ndb::client
