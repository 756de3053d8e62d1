// Foreign keys in a plan. A child shares the lock of the row that it refers to. Whoever takes that row away locks it
// exclusively and then searches for children: those that hold or held the lock have written their rows by then.
#include "base/probe.h"
#include "base/text.h"
#include "client/reads/index_range.h"
#include "client/constraints/constraint_walk.h"
#include "client/constraints/directory.h"
#include "client/constraints/plan_flags.h"
#include "client/constraints/write_plan.h"
#include "meta/directory_table.h"
#include "meta/origin.h"
#include "store/filter.h"

namespace ndb::client {

namespace {

// Whether two keys are equal, but not in their bytes: 'abc' and 'ABC'.
bool is_respelled(const std::optional<RowName>& before, const std::optional<RowName>& now) {
  if (!before || !now) return false;
  return *before == *now && before->key != now->key;
}

}  // namespace

// As in InnoDB, a new spelling of the parent's key is an update. It leaves no orphan, though, and the standard's
// NO ACTION asks for no more. In MariaDB's tables, NO ACTION means RESTRICT.
bool WritePlan::minds_spelling(const Reference& ref, const meta::Table& child) {
  if (ref.pending) return false;
  return ref.key->on_update != meta::Action::no_action || is_defined_by_mariadb(child);
}

Failure WritePlan::missing_parent(const Reference& ref, const TableRules& child) {
  return {Error::no_parent_row, fmt::format("foreign key '{}' of table '{}': table '{}' has no such row", ref.key->name,
                                            child.table.name, ref.key->parent)};
}

Failure WritePlan::still_referenced(const Reference& ref, const TableRules& child, const RowName& name) {
  return {Error::row_referenced, fmt::format("foreign key '{}': row {} of table '{}' refers to the row", ref.key->name,
                                             child.key_text(name.key), child.table.name)};
}

bool WritePlan::goes_row_by_row() const {
  if (exceeded_ != CascadeLimit::none) return false;
  return std::ranges::any_of(requested_, [](const Requested& op) {
    return op.head.kind >= wire::Op::insert && (op.head.flags & kRowByRow) != 0;
  });
}

Failure WritePlan::follow_foreign_keys() {
  if (intent_ != Intent::write) return {};
  if (goes_row_by_row()) {
    Failure refusal = ConstraintWalk(*this).run();
    if (exceeded_ == CascadeLimit::none) return refusal;
    spilled_.clear();
  }
  return cascade();
}

// The child with its parent's key, or with the columns of it that differ from `old_parent`. Without a parent, it gets
// NULLs. Empty: it waits for a read.
Result<std::string> WritePlan::cascaded_image(const Reference& ref, Bytes child, Bytes parent, Bytes old_parent) {
  const TableRules &t = rules_->of(ref.child), &parents = rules_->of(ref.parent);
  std::optional<KeyValues> key;
  if (!parent.empty()) key.emplace(ref, KeyValues::Of::parent, parents.shape, parent);
  if (key && !key->exist()) return Error::value_out_of_range;
  const auto with_new_key = [&](Bytes from) -> Result<std::string> {
    std::vector<store::Value> values;
    for (std::uint16_t c = 0; c < t.shape.columns(); c++) values.push_back(t.shape.get(from, c));
    for (std::size_t i = 0; i < ref.parent_columns.size(); i++) {
      if (!key) {
        values[ref.key->columns[i]] = store::Value();
      } else if (old_parent.empty() || parents.differ(old_parent, parent, ref.parent_columns[i])) {
        values[ref.key->columns[i]] = key->values()[i];
      }
    }
    Writer image;
    if (const Error e = t.shape.encode(values, image); e != Error::ok) return t.shape.explain(values, e);
    // A column of a fixed length adds or drops padding, and may then name another row.
    if (key && ref.parent_of(t.shape, image.view()) != ref.target(parents.shape, parent, ref.parent_columns))
      return Error::value_out_of_range;
    return std::string(image.view());
  };
  Result<std::string> image = with_new_key(child);
  if (image.error() != Error::row_too_large || !t.table.has_long_values()) return image;
  std::string smaller(child);
  const Result<bool> is_ready = spill(t, &smaller);
  if (!is_ready) return is_ready.failure();
  return *is_ready ? with_new_key(smaller) : std::string();
}

// False: the row does not exist. True also while it has to be read.
bool WritePlan::share_parent(const RowName& target) {
  constexpr std::size_t kRememberedMax = 256;
  if (locked_parents_ != nullptr && locked_parents_->contains(target)) return true;
  const Read* parent = read(target, wire::Op::read_shared);
  if (parent == nullptr) return true;
  if (parent->image.empty()) return false;
  if (locked_parents_ != nullptr && locked_parents_->size() < kRememberedMax) locked_parents_->insert(target);
  return true;
}

// Where many rows may have the values, the child shares the lock of one. True also while rows have to be read.
bool WritePlan::may_have_parent(const Reference& ref, Bytes image, const RowName& target) {
  const TableRules& parent = rules_->of(ref.parent);
  const auto fits = [&](Bytes other) { return ref.target(parent.shape, other, ref.parent_columns) == target; };
  if (std::ranges::any_of(rows_, [&](const auto& r) { return r.second.rules == &parent && fits(r.second.now); }))
    return true;
  const Search* candidates = search_parents(ref, image);
  return candidates == nullptr || std::ranges::any_of(candidates->found, [&](const RowName& name) {
           if (rows_.contains(name) && rows_.at(name).known) return false;
           const Read* found = read(name, wire::Op::read_shared);
           return found == nullptr || fits(found->image);
         });
}

Failure WritePlan::check_parent(const Reference& ref, const TableRules& child, Bytes before, Bytes now) {
  const auto target = ref.parent_of(child.shape, now);
  if (!target || target == ref.parent_of(child.shape, before) || inserts_.contains(*target)) return {};
  if (ref.keyed == 0 && !target->key.empty()) {
    if (may_have_parent(ref, now, *target)) return {};
  } else if (const auto own = rows_.find(*target);
             own != rows_.end() && (own->second.known || intent_ == Intent::write)) {
    if (!own->second.known || !own->second.now.empty()) return {};  // a patch fails without its row
  } else if (!target->key.empty() && !removes_.contains(*target)) {
    if (share_parent(*target)) return {};
    if (reads_.at(*target).busy) {
      findings_.locked.push_back(child.name_of(now).key);
      return {};
    }
  }
  return missing_parent(ref, child);
}

bool WritePlan::refers(const Reference& ref, const Row& child, const RowName& target) {
  // If the request has changed it again at its new place, check_parent() judges it there.
  if (!child.moved.empty() && row(child.rules->name_of(child.moved)).now != child.moved) return false;
  return ref.parent_of(child.rules->shape, child.before) == target &&
         ref.parent_of(child.rules->shape, child.successor()) == target;
}

// False: some children have yet to be found or read.
Result<bool> WritePlan::follow_key(const Reference& ref, const Row& parent, std::vector<RowName>* changed) {
  const auto is_respelled_by_owner = [&](const Row& child) {
    return is_respelled(ref.parent_of(child.rules->shape, child.before),
                        ref.parent_of(child.rules->shape, child.requested));
  };
  const auto target = ref.target(parent.rules->shape, parent.before, ref.parent_columns);
  if (!target) return true;
  const auto next = ref.target(parent.rules->shape, parent.successor(), ref.parent_columns);
  const bool respelled = is_respelled(target, next) && minds_spelling(ref, rules_->of(ref.child).table);
  if (target == next && !respelled) return true;
  const std::string spelling = respelled ? next->key : "";
  const bool keeps_children = respelled && ref.key->on_update == meta::Action::cascade;
  if (ref.keyed != 0 && read(*target, wire::Op::read_exclusive) == nullptr) return false;
  const Search* children = search_children(ref, parent.before);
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
    if (op.head.kind != wire::Op::remove || !op.payload.empty()) continue;
    if ((op.head.flags & kRowByRow) != 0 && rows_.contains(op.name())) cascade_.ended.insert(op.name());
  }
  if (Failure f = follow_parents()) return f;
  if (waits()) return {};
  for (const auto& [ref, name, target] : cascade_.referring) {
    const Row& child = rows_.at(name);
    if (refers(*ref, child, target)) return still_referenced(*ref, *child.rules, name);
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
  const bool removes = successor.empty() && action == meta::Action::cascade;
  Result<std::string> image = std::string();
  if (!removes) {
    image = cascaded_image(ref, old, action == meta::Action::cascade ? successor : Bytes());
    if (!image || image->empty()) return image.failure();
  }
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
const WritePlan::Search* WritePlan::search_children(const Reference& ref, Bytes parent) {
  const TableRules& child = rules_->of(ref.child);
  const KeyValues key(ref, KeyValues::Of::parent, rules_->of(ref.parent).shape, parent);
  if (!key.exist()) return nullptr;
  const std::span<const store::Value> values = key.values();
  for (std::size_t i = 0; i < values.size(); i++) {
    const bool collated = child.shape.column(ref.key->columns[i]).collator != nullptr;  // a shorter text may be equal
    if (Writer unused; !collated && child.shape.encode_patch(ref.key->columns[i], values[i], unused) != Error::ok)
      return nullptr;
  }
  return search(child, ref.key->columns, supporting_index(child.table, *ref.key), values);
}

// Null: it is not complete yet.
const WritePlan::Search* WritePlan::search_parents(const Reference& ref, Bytes child) {
  const TableRules& parent = rules_->of(ref.parent);
  const KeyValues key(ref, KeyValues::Of::child, rules_->of(ref.child).shape, child);
  return search(parent, ref.parent_columns, referenced_index(parent.table, *ref.key), key.values());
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
    if (!s.alone && search_directory(t, *index, *s.scans[0].range, &s)) NDB_PROBE("client.search_in_directory");
  }
  open_searches_.push_back(&s);
  return nullptr;
}

// A request writes a row and its entries, so the entries tell of the same rows. Those with equal hashes come, too.
bool WritePlan::search_directory(const TableRules& t, const meta::OrderedIndex& index, const RangeOptions& range,
                                 Search* s) {
  if (!index.has_directory() || avoids_directories_) return false;
  const store::SortOrder order(index, t.shape);
  const std::string key = directory_key(order, range.first, range.last);
  if (key.empty() || order.home(range.first, range.last)) return false;
  const meta::Table& directory = *rules_->catalog().table(index.directory);
  const std::string least_entry = key.substr(meta::kValueHashBytes) + std::string(sizeof(std::uint16_t), '\0');
  const std::string last_entry = key.substr(meta::kValueHashBytes) + std::string(sizeof(std::uint16_t), '\xff');
  const auto value = store::Value::of_bytes(Bytes(key).substr(0, meta::kValueHashBytes));
  store::FilterWriter filter;
  filter.compare(meta::kDirectoryValueColumn, store::Compare::eq, value);
  filter.compare(meta::kDirectoryEntryColumn, store::Compare::ge, store::Value::of_bytes(least_entry)).op_and();
  filter.compare(meta::kDirectoryEntryColumn, store::Compare::le, store::Value::of_bytes(last_entry)).op_and();
  const ScanOptions committed{.range = RangeOptions{directory.ordered.front().id, key, key}};
  const ScanOptions uncommitted{
      .filter = std::string(filter.view()), .flags = wire::kScanUncommitted, .bucket = bucket_of_directory_key(key)};
  *s = {.table = directory.id, .scans = {committed, uncommitted}, .index = &directory.ordered.front(), .columns = 3};
  return true;
}

bool WritePlan::avoid_directories() {
  const auto is_in_directory = [](const auto& entry) { return entry.second.table != entry.first.first; };
  if (std::ranges::none_of(searches_, is_in_directory)) return false;
  avoids_directories_ = true;
  open_searches_.clear();
  searches_.clear();
  return true;
}

WritePlan::Search* WritePlan::next_search() {
  while (!open_searches_.empty() && open_searches_.front()->scans.empty()) open_searches_.pop_front();
  return open_searches_.empty() ? nullptr : open_searches_.front();
}

void WritePlan::take_found(Search& s, Bytes rows) {
  const TableRules& scanned = rules_->of(s.table);
  const TableRules& t = scanned.table.owner == 0 ? scanned : rules_->of(scanned.table.owner);
  for (Reader r(rows); r.left() > 0;) {
    const Bytes image = r.bytes32();
    if (&t == &scanned) {
      s.found.insert(t.name_of(image));
    } else if (const std::string key = owner_key_in(scanned.shape, image, t.shape); !key.empty()) {
      s.found.insert(RowName::of(t.table.id, t.shape, key));
    }
  }
}

}  // namespace ndb::client
