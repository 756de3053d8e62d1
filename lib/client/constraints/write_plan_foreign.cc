// Foreign keys in a plan. A child shares the lock of the row that it refers to. Whoever takes that row away locks it
// exclusively and then searches for children: those that hold or held the lock have written their rows by then.
#include "base/probe.h"
#include "base/text.h"
#include "client/reads/index_range.h"
#include "client/constraints/plan_flags.h"
#include "client/constraints/write_plan.h"
#include "meta/origin.h"
#include "store/filter.h"

namespace ndb::client {

namespace {

std::vector<store::Value> values_in(const store::RowShape& shape, Bytes image,
                                    const std::vector<std::uint16_t>& columns) {
  std::vector<store::Value> values;
  for (const std::uint16_t column : columns) values.push_back(shape.get(image, column));
  return values;
}

// Whether two keys are equal, but not in their bytes: 'abc' and 'ABC'.
bool is_respelled(const std::optional<RowName>& before, const std::optional<RowName>& now) {
  if (!before || !now) return false;
  return *before == *now && before->key != now->key;
}

// As in InnoDB, a new spelling of the parent's key is an update. It leaves no orphan, though, and the standard's
// NO ACTION asks for no more. In MariaDB's tables, NO ACTION means RESTRICT.
bool minds_spelling(const Reference& ref, const meta::Table& child) {
  if (ref.pending) return false;
  return ref.key->on_update != meta::Action::no_action || is_defined_by_mariadb(child);
}

// The child with its parent's key. Without a parent, it gets NULLs.
Result<std::string> cascaded_image(const Reference& ref, const store::RowShape& shape, Bytes child,
                                   const store::RowShape& parent_shape, Bytes parent) {
  std::vector<store::Value> values;
  for (std::uint16_t c = 0; c < shape.columns(); c++) values.push_back(shape.get(child, c));
  for (std::size_t i = 0; i < ref.parent_columns.size(); i++)
    values[ref.key->columns[i]] = parent.empty() ? store::Value() : parent_shape.get(parent, ref.parent_columns[i]);
  Writer image;
  if (const Error e = shape.encode(values, image); e != Error::ok) return shape.explain(values, e);
  return std::string(image.view());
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

bool WritePlan::refers(const Reference& ref, const Row& child, const RowName& target) {
  // If the request has changed it again at its new place, check_parent() judges it there.
  if (!child.moved.empty() && row(child.rules->name_of(child.moved)).now != child.moved) return false;
  return ref.target(child.rules->shape, child.before, ref.key->columns) == target &&
         ref.target(child.rules->shape, child.successor(), ref.key->columns) == target;
}

// False: some children have yet to be found or read.
Result<bool> WritePlan::follow_key(const Reference& ref, const Row& parent, std::vector<RowName>* changed) {
  const auto is_respelled_by_owner = [&](const Row& child) {
    return is_respelled(ref.target(child.rules->shape, child.before, ref.key->columns),
                        ref.target(child.rules->shape, child.requested, ref.key->columns));
  };
  const auto target = ref.target(parent.rules->shape, parent.before, ref.parent_columns);
  if (!target) return true;
  const auto next = ref.target(parent.rules->shape, parent.successor(), ref.parent_columns);
  const bool respelled = is_respelled(target, next) && minds_spelling(ref, rules_->of(ref.child).table);
  if (target == next && !respelled) return true;
  const std::string spelling = respelled ? next->key : "";
  const bool keeps_children = respelled && ref.key->on_update == meta::Action::cascade;
  if (ref.keyed != 0 && read(*target, wire::Op::read_exclusive) == nullptr) return false;
  const Search* children = search_children(ref, parent);
  if (children == nullptr) return open_searches_.empty();
  bool has_all = true;
  for (const RowName& child : children->found) {
    if (!load(child)) {
      has_all = false;
      continue;
    }
    if (!refers(ref, rows_.at(child), *target)) continue;
    if (respelled && is_respelled_by_owner(rows_.at(child))) continue;
    if (!cascade_.followed.emplace(&ref, child, parent.successor().empty(), spelling).second) continue;
    if (!keeps_children) cascade_.referring.emplace_back(&ref, child, *target);
    if (Failure f = act(ref, parent, child, changed)) return f;
  }
  return has_all;
}

// Leaves those in cascade_.parents that wait for rows or searches.
Failure WritePlan::follow_parents() {
  std::vector<RowName> changed = std::exchange(cascade_.parents, {});
  for (std::size_t i = 0; i < changed.size(); i++) {
    Row parent = rows_.at(changed[i]);
    if (cascade_.ended.contains(changed[i])) parent.now.clear();
    bool waits = false;
    for (const Reference& ref : parent.rules->children) {
      const Result<bool> is_done = follow_key(ref, parent, &changed);
      if (!is_done) return is_done.failure();
      waits = waits || !*is_done;
    }
    if (waits) cascade_.parents.push_back(changed[i]);
  }
  return {};
}

Failure WritePlan::cascade() {
  for (const auto& [name, r] : rows_) {
    if (!r.rules->children.empty()) cascade_.parents.push_back(name);
  }
  for (const Requested& op : requested_) {
    if (op.head.kind == wire::Op::remove && (op.head.flags & kFinalRemove) != 0 && rows_.contains(op.name()))
      cascade_.ended.insert(op.name());
  }
  if (Failure f = follow_parents()) return f;
  if (!wanted_.empty() || !open_searches_.empty()) return {};
  for (const auto& [ref, name, target] : cascade_.referring) {
    const Row& child = rows_.at(name);
    if (!refers(*ref, child, target)) continue;
    return {Error::row_referenced,
            fmt::format("foreign key '{}': row {} of table '{}' refers to the row", ref->key->name,
                        child.rules->key_text(name.key), child.rules->table.name)};
  }
  for (const RowName& name : cascade_.ended) {  // a row in its place is a new one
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
  std::string& old = (had_moved ? row(child.rules->name_of(child.moved)) : child).now;
  const auto with_new_key = [&](Bytes from) {
    return cascaded_image(ref, child.rules->shape, from, parent.rules->shape,
                          action == meta::Action::cascade ? successor : Bytes());
  };
  const bool removes = successor.empty() && action == meta::Action::cascade;
  Result<std::string> image = removes ? std::string() : with_new_key(old);
  if (image.error() == Error::row_too_large && child.rules->table.has_long_values()) {
    std::string smaller = old;
    const Result<bool> is_ready = spill(*child.rules, &smaller);
    if (!is_ready || !*is_ready) return is_ready.failure();
    image = with_new_key(smaller);
  }
  if (!image) return image.failure();
  old.clear();
  changed->push_back(name);
  child.moved.clear();
  if (removes) return {};
  Row& place = row(child.rules->name_of(*image));
  if (!place.now.empty()) return {Error::row_exists, {}};
  place.known = true;
  place.now = std::move(*image);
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
