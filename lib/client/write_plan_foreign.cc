// Foreign keys in a plan. A child shares the lock of the row that it refers to. Whoever takes that row away locks it
// exclusively and then searches for children: those that hold or held the lock have written their rows by then.
#include "base/probe.h"
#include "base/text.h"
#include "client/index_range.h"
#include "client/plan_flags.h"
#include "client/write_plan.h"
#include "store/filter.h"

namespace ndb::client {

namespace {

std::vector<store::Value> values_in(const store::RowShape& shape, Bytes image,
                                    const std::vector<std::uint16_t>& columns) {
  std::vector<store::Value> values;
  for (const std::uint16_t column : columns) values.push_back(shape.get(image, column));
  return values;
}

}  // namespace

// Where many rows may have the values, the child shares the lock of one. True also while rows have to be read.
bool WritePlan::may_have_parent(const Reference& ref, const TableRules& child, Bytes image, const RowName& target) {
  const TableRules& parent = rules_->of(ref.parent);
  const auto fits = [&](Bytes other) { return ref.target(parent.shape, other, ref.parent_columns) == target; };
  if (std::ranges::any_of(rows_, [&](const auto& r) { return r.second.rules == &parent && fits(r.second.now); }))
    return true;
  const Search* candidates = search(parent, ref.parent_columns, referenced_index(parent.table, *ref.key),
                                    values_in(child.shape, image, ref.key->columns));
  return candidates == nullptr || std::ranges::any_of(candidates->found, [&](const RowName& name) {
           if (rows_.contains(name) && rows_.at(name).known) return false;
           const Read* found = read(name, wire::Op::read_shared);
           return found == nullptr || fits(found->image);
         });
}

Failure WritePlan::check_parent(const Reference& ref, const TableRules& child, Bytes before, Bytes now) {
  const auto target = ref.target(child.shape, now, ref.key->columns);
  if (!target || target == ref.target(child.shape, before, ref.key->columns) || inserts_.contains(*target)) return {};
  if (ref.keyed == 0 && !target->key.empty()) {
    if (may_have_parent(ref, child, now, *target)) return {};
  } else if (const auto own = rows_.find(*target);
             own != rows_.end() && (own->second.known || intent_ == Intent::write)) {
    if (!own->second.known || !own->second.now.empty()) return {};  // a patch fails without its row
  } else if (!target->key.empty() && !removes_.contains(*target)) {
    constexpr std::size_t kRememberedMax = 256;
    if (locked_parents_ != nullptr && locked_parents_->contains(*target)) return {};
    const Read* parent = read(*target, wire::Op::read_shared);
    if (parent != nullptr && !parent->image.empty() && locked_parents_ != nullptr &&
        locked_parents_->size() < kRememberedMax)
      locked_parents_->insert(*target);
    if (parent != nullptr && parent->busy) findings_.locked.push_back(child.name_of(now).key);
    if (parent == nullptr || parent->busy || !parent->image.empty()) return {};
  }
  return {Error::no_parent_row, fmt::format("foreign key '{}' of table '{}': table '{}' has no such row", ref.key->name,
                                            child.table.name, ref.key->parent)};
}

Failure WritePlan::cascade() {
  std::vector<std::tuple<const Reference*, RowName, RowName>> referring;  // key, child, what it referred to
  const auto refers = [&](const Reference& ref, const Row& child, const RowName& target) {
    // If the request has changed it again at its new place, check_parent() judges it there.
    if (!child.moved.empty() && row(child.rules->name_of(child.moved)).now != child.moved) return false;
    return ref.target(child.rules->shape, child.before, ref.key->columns) == target &&
           ref.target(child.rules->shape, child.successor(), ref.key->columns) == target;
  };
  std::set<std::tuple<const Reference*, RowName, bool>> followed;  // each action once, so that a cycle of keys ends
  std::vector<RowName> changed;
  for (const auto& [name, r] : rows_) {
    if (!r.rules->children.empty()) changed.push_back(name);
  }
  std::set<RowName> ended;
  for (const Requested& op : requested_) {
    if (op.head.kind == wire::Op::remove && (op.head.flags & kFinalRemove) != 0 && rows_.contains(op.name()))
      ended.insert(op.name());
  }
  for (std::size_t i = 0; i < changed.size(); i++) {
    Row parent = rows_.at(changed[i]);
    if (ended.contains(changed[i])) parent.now.clear();
    for (const Reference& ref : parent.rules->children) {
      const auto target = ref.target(parent.rules->shape, parent.before, ref.parent_columns);
      if (!target || target == ref.target(parent.rules->shape, parent.successor(), ref.parent_columns)) continue;
      const bool is_locked = ref.keyed == 0 || read(*target, wire::Op::read_exclusive) != nullptr;
      const Search* children = is_locked ? search_children(ref, parent) : nullptr;
      if (children == nullptr) continue;
      for (const RowName& child : children->found) {
        if (!load(child) || !refers(ref, rows_.at(child), *target)) continue;
        if (!followed.emplace(&ref, child, parent.successor().empty()).second) continue;
        referring.emplace_back(&ref, child, *target);
        if (Failure f = act(ref, parent, child, &changed)) return f;
      }
    }
  }
  if (!wanted_.empty() || !open_searches_.empty()) return {};
  for (const auto& [ref, name, target] : referring) {
    const Row& child = rows_.at(name);
    if (!refers(*ref, child, target)) continue;
    return {Error::row_referenced,
            fmt::format("foreign key '{}': row {} of table '{}' refers to the row", ref->key->name,
                        child.rules->key_text(name.key), child.rules->table.name)};
  }
  for (const RowName& name : ended) {  // a row in its place is a new one
    const Row& r = row(name);
    for (const Reference& ref : r.rules->parents) {
      if (Failure f = check_parent(ref, *r.rules, {}, r.now)) return f;
    }
  }
  return {};
}

// `name` is where the child was before the request. It may have moved since, and is changed where it is now.
Failure WritePlan::act(const Reference& ref, const Row& parent, const RowName& name, std::vector<RowName>* changed) {
  const Bytes successor = parent.successor();
  const meta::Action action = successor.empty() ? ref.key->on_delete : ref.key->on_update;
  if (ref.pending || action <= meta::Action::restrict) return {};
  NDB_PROBE("client.cascade");
  Row& child = rows_.at(name);
  const bool had_moved = !child.moved.empty();
  const std::string old = std::exchange((had_moved ? row(child.rules->name_of(child.moved)) : child).now, {});
  changed->push_back(name);
  child.moved.clear();
  if (successor.empty() && action == meta::Action::cascade) return {};
  const store::RowShape& shape = child.rules->shape;
  std::vector<store::Value> values;
  for (std::uint16_t c = 0; c < shape.columns(); c++) values.push_back(shape.get(old, c));
  for (std::size_t i = 0; i < ref.parent_columns.size(); i++) {
    values[ref.key->columns[i]] =
        action == meta::Action::cascade ? parent.rules->shape.get(successor, ref.parent_columns[i]) : store::Value();
  }
  Writer image;
  if (const Error e = shape.encode(values, image); e != Error::ok) return shape.explain(values, e);
  Row& place = row(child.rules->name_of(image.view()));
  if (!place.now.empty()) return {Error::row_exists, {}};
  place.known = true;
  place.now = image.view();
  if (had_moved || &place != &child) child.moved = place.now;
  return {};
}

// Null: it is not complete yet, or no child can have these values.
const WritePlan::Search* WritePlan::search_children(const Reference& ref, const Row& parent) {
  const TableRules& child = rules_->of(ref.child);
  const std::vector<store::Value> values = values_in(parent.rules->shape, parent.before, ref.parent_columns);
  for (std::size_t i = 0; i < values.size(); i++) {
    const bool collated = child.shape.column(ref.key->columns[i]).collator != nullptr;  // a shorter text may be equal
    if (Writer unused; !collated && child.shape.encode_patch(ref.key->columns[i], values[i], unused) != Error::ok)
      return nullptr;
  }
  return search(child, ref.key->columns, supporting_index(child.table, *ref.key), values);
}

// Null: it is not complete yet.
const WritePlan::Search* WritePlan::search(const TableRules& t, const std::vector<std::uint16_t>& columns,
                                           const meta::OrderedIndex* index, std::span<const store::Value> values) {
  store::FilterWriter filter;
  for (std::size_t i = 0; i < values.size(); i++) {
    filter.compare(columns[i], store::Compare::eq, values[i]);
    if (i > 0) filter.op_and();
  }
  const auto [at, fresh] = searches_.try_emplace({t.table.id, std::string(filter.view())});
  Search& s = at->second;
  if (!fresh) return s.scans.empty() ? &s : nullptr;
  s = {t.table.id,
       {{.filter = at->first.second, .uses_directory = false},
        {.filter = at->first.second, .parallel = UINT32_MAX, .flags = wire::kScanUncommitted}}};
  s.columns = values.size();
  if (index != nullptr && index->ready) {
    s.index = index;
    s.alone = set_range(store::SortOrder(*index, t.shape), values, {}, {}, &s.scans[0].range.emplace()) != Error::ok;
  }
  open_searches_.push_back(&s);
  return nullptr;
}

WritePlan::Search* WritePlan::next_search() {
  while (!open_searches_.empty() && open_searches_.front()->scans.empty()) open_searches_.pop_front();
  return open_searches_.empty() ? nullptr : open_searches_.front();
}

void WritePlan::take_found(Search& s, Bytes rows) {
  for (Reader r(rows); r.left() > 0;) s.found.insert(rules_->of(s.table).name_of(r.bytes32()));
}

}  // namespace ndb::client
