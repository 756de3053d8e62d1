#include "feed/batch.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/probe.h"
#include "base/text.h"
#include "feed/batch_builder.h"
#include "meta/names.h"
#include "meta/rights.h"
#include "meta/widening.h"
#include "store/single_write.h"

namespace ndb::feed {

namespace {

struct Logged {
  EntryHead entry;
  store::ChangeView change;
  bool doubles() const { return (change.head.flags & store::kDoubles) != 0; }
};

// The changes of one entry.
class EntryChanges {
 public:
  explicit EntryChanges(Bytes body) : rest_(body) {}
  bool at_end() const { return rest_.empty(); }
  // `l` has the head of the entry. Each write of a run brings its own transaction.
  bool next(Logged* l) {
    if (l->entry.kind != EntryKind::writes) return store::next_change(rest_, &l->change);
    if (!unpack_next(rest_, &write_)) return false;
    l->entry.session = write_.txn.session;
    l->entry.number = write_.txn.number;
    l->change = write_.change();
    return true;
  }

 private:
  Bytes rest_;
  store::SingleWrite write_{};
};

Operation operation_of(bool removes, bool inserts) {
  return removes ? Operation::remove : inserts ? Operation::insert : Operation::update;
}

// A restore creates a table from the last definition that was delivered, so it also needs what no query depends on.
bool same_for_feed(const meta::Table& a, const meta::Table& b) {
  return same_definition(a, b) && a.fully_replicated == b.fully_replicated && a.server_image == b.server_image &&
         a.server_rule == b.server_rule;
}

Failure misfit(const Table& table, Epoch epoch) {
  return {Error::bad_row_image,
          fmt::format("a change in epoch {} does not fit table '{}'", epoch, table.definition->name)};
}

// Around the commit point of a reorganisation, some transactions write a row first in its old fragment and others in
// its new one. Their double writes give the order: one of the fragments has all changes of the epoch
// (docs/internals/BACKUP.md).
void order_moving_rows(std::vector<Logged>& all) {
  using Row = std::tuple<TableId, Epoch, std::uint64_t>;
  const auto row_of = [](const Logged& l) { return Row{+l.entry.table, +l.entry.epoch, +l.change.head.hash}; };
  std::map<Row, std::map<FragmentId, std::vector<std::size_t>>> moving;
  for (const Logged& l : all) {
    if (l.doubles()) moving[row_of(l)];
  }
  for (std::size_t i = 0; i < all.size() && !moving.empty(); i++) {
    if (const auto row = moving.find(row_of(all[i])); row != moving.end())
      row->second[+all[i].entry.fragment].push_back(i);
  }
  for (const auto& [row, fragments] : moving) {
    const std::vector<std::size_t>* longest = &fragments.begin()->second;
    std::vector<std::size_t> places;
    for (const auto& [fragment, list] : fragments) {
      if (list.size() > longest->size()) longest = &list;
      std::copy_if(list.begin(), list.end(), std::back_inserter(places),
                   [&](std::size_t i) { return !all[i].doubles(); });
    }
    if (places.empty() || all[places.front()].entry.fragment == all[places.back()].entry.fragment) continue;
    NDB_PROBE("feed.row_changes_in_two_fragments");
    std::map<TxnId, std::size_t> rank;
    for (const std::size_t i : *longest) rank[all[i].entry.txn()] = i;
    std::multimap<std::size_t, Logged> ordered;
    for (const std::size_t i : places) ordered.emplace(rank[all[i].entry.txn()], all[i]);
    std::sort(places.begin(), places.end());
    auto next = ordered.begin();
    for (const std::size_t i : places) all[i] = next++->second;
  }
}

}  // namespace

bool Change::next_of_run() {
  store::SingleWrite w{txn, 0, after.empty() ? removed_key : after, false, false};
  if (!unpack_next(run, &w)) return false;
  operation = operation_of(w.removes, w.inserts);
  txn = w.txn;
  removed_key = w.removes ? w.bytes : Bytes();
  after = w.removes ? Bytes() : w.bytes;
  return true;
}

// Readers repeat a rebuild with the first definition that they get, so it must have the defaults that the rebuild used.
// Returns `t` with the defaults of `earlier`; null if they are the same.
static meta::Tables::Pointer with_defaults_of(const meta::Tables::Pointer& earlier, meta::Table t) {
  bool differs = false;
  for (std::size_t i = 0; earlier && i < std::min(earlier->columns.size(), t.columns.size()); i++) {
    const meta::Column& then = earlier->columns[i];
    if (std::exchange(t.columns[i].default_value, then.default_value) != then.default_value) differs = true;
    t.columns[i].now_by_default = then.now_by_default;
  }
  return differs && !meta::check_definition(t) ? std::make_shared<const meta::Table>(std::move(t)) : nullptr;
}

BatchBuilder::BatchBuilder(std::vector<std::string> names, const std::vector<meta::Table>& known, bool resumes)
    : names_(std::move(names)), first_(known.empty() && !resumes) {
  if (first_) databases_.emplace();
  for (const meta::Table& t : known) {
    const auto pointer = std::make_shared<const meta::Table>(t);
    last_.put(t.id, pointer);
    if (!remember(pointer)) continue;
    tables_[t.id].announced = t.since == 0;
    tables_[t.id].known_as = t.name;
  }
}

// False: the table is not delivered, or only its distribution has changed.
bool BatchBuilder::remember(const meta::Tables::Pointer& t) {
  if (same_name(t->name, meta::kApplyStatus)) apply_status_ = t->id;
  const bool named = names_.empty() || std::ranges::any_of(names_, [&](const auto& n) {
                       const std::string_view end = t->owner == 0 ? "" : meta::kSideSuffix;
                       return same_name(n + std::string(end), t->name) ||
                              same_name(fmt::format("{}{}{}", n, meta::kCopySuffix, end), t->name);
                     });
  bool followed = false;
  for (auto version = t; version && !followed; version = version->former) followed = tables_.contains(version->id);
  if ((t->owner != 0 && t->purpose != meta::Purpose::side) || t->id == apply_status_ || !(named || followed))
    return false;
  if (!named && t->owner == 0) names_.push_back(t->name);  // renamed: TRUNCATE and its side table have other ids
  auto shape = store::RowShape::make(*t);
  if (!shape) return false;
  Followed& f = tables_[t->id];
  if (!f.table && t->since != 0) {
    rebuilds_.emplace(t->since, t->id);
    f.rebuilt = t;
  }
  if (f.table && same_for_feed(*f.table->definition, *t)) return false;
  retired_.push_back(std::exchange(f.table, std::make_shared<Table>(Table{t, std::move(*shape)})));
  f.announced = false;
  return true;
}

void BatchBuilder::follow(const meta::Tables& tables, Epoch seen) {
  seen_ = seen;
  if (std::exchange(first_, false)) seen = 0;
  for (std::size_t i = 0; i < names_.size(); i++) {  // a table with a local name has two
    const meta::Table* t = tables.find(names_[i]);
    if (t != nullptr && !t->local_name.empty() && std::ranges::count(names_, t->name) == 0) names_.push_back(t->name);
  }
  last_.differences(tables.map(), [&](TableId id, const auto* before, const auto* now) {
    const bool left_out = before != nullptr && (*before)->owner == 0 && !tables_.contains(id);
    if (now == nullptr ? !tables_.contains(id) : !remember(*now)) return;
    schema_changes_.push_back({seen, id, now == nullptr});
    if (!left_out) return;
    gap_ = {Error::feed_gap, fmt::format("table '{}' has taken the name '{}', and the feed has left its rows out",
                                         (*before)->name, (*now)->name)};
  });
  last_ = tables.map();
}

// Precedes the call for the tables of the same catalog.
void BatchBuilder::follow(const meta::Databases& databases, Epoch seen) {
  if (std::exchange(databases_, databases) != databases) database_changes_.emplace_back(first_ ? 0 : seen, databases);
}

// The table is in the newest catalog, or a later version of it is.
bool BatchBuilder::survives(TableId id) const {
  return last_.find(id) != nullptr || std::ranges::any_of(tables_, [&](const auto& other) {
           auto t = other.second.table ? other.second.table->definition : nullptr;
           while (t && t->id > id) t = t->former;
           return t && t->id == id && last_.find(other.first) != nullptr;
         });
}

void BatchBuilder::announce(Followed& f, Epoch epoch, Batch* batch) {
  if (rebuilds_.contains({f.table->definition->since, f.table->definition->id})) return;
  if (std::exchange(f.announced, true)) return;
  // Its owner comes first, and so do the tables that had its name.
  const meta::Table& t = *f.table->definition;
  bool earlier = std::ranges::find(schema_changes_, t.id, &SchemaChange::table) != schema_changes_.end();
  for (const SchemaChange& s : schema_changes_) {
    earlier = earlier && s.table != t.id;
    if (s.seen == 0 && !earlier) break;  // a new reader knows no former names
    Followed& other = tables_.at(s.table);
    const bool outlived = last_.find(s.table) == nullptr && last_.find(t.id) != nullptr;
    if (s.table == t.owner || same_name(other.known_as, t.name) ||
        ((earlier || outlived) && same_name(other.table->definition->name, t.name)))
      announce(other, epoch, batch);
  }
  const bool shadowed = !survives(t.id) && std::ranges::any_of(tables_, [&](const auto& other) {
    return same_name(other.second.known_as, t.name) && survives(other.first);
  });
  if (shadowed != f.table->shadowed)
    retired_.push_back(
        std::exchange(f.table, std::make_shared<Table>(Table{f.table->definition, f.table->shape, shadowed})));
  f.known_as = t.name;
  if (f.rebuilt && t.former && tables_.contains(t.former->id)) repeat_recalled(tables_.at(t.former->id), epoch, batch);
  if (const auto first = with_defaults_of(std::exchange(f.rebuilt, nullptr), t)) {
    if (auto shape = store::RowShape::make(*first)) {
      retired_.push_back(std::make_shared<Table>(Table{first, std::move(*shape), shadowed}));
      batch->changes.push_back({.operation = Operation::define, .table = retired_.back().get(), .epoch = epoch});
    }
  }
  batch->changes.push_back({.operation = Operation::define, .table = f.table.get(), .epoch = epoch});
}

// A former version is announced at once, perhaps before it was created. A restore that begins in between meets it here:
// before its first change, or else before the rebuild.
void BatchBuilder::repeat_recalled(Followed& f, Epoch epoch, Batch* batch) {
  if (f.repetition != Repetition::due) return;
  f.repetition = Repetition::done;
  batch->changes.push_back({.operation = Operation::define, .repeated = true, .table = f.table.get(), .epoch = epoch});
}

Epoch BatchBuilder::forgotten_until() const {
  Epoch until = 0;
  for (const auto& [since, id] : rebuilds_) {
    auto oldest = tables_.at(id).table->definition;
    while (oldest->former) oldest = oldest->former;
    if (oldest->since != 0) until = std::max(until, oldest->since + 1);
  }
  return until;
}

// The epochs to come may have changes of versions that the catalog has dropped.
Failure BatchBuilder::recall_former(Batch* batch) {
  for (const auto& [since, id] : std::set(rebuilds_)) {
    for (meta::Tables::Pointer t = tables_.at(id).table->definition; t->since >= batch->after; t = t->former) {
      if (t->since != 0 && !t->former) {  // a reader that is at t->since has the rebuild yet to do
        return {Error::feed_gap,
                fmt::format("table '{}' was rebuilt too often since epoch {}; begin again with a backup", t->name,
                            batch->after)};
      }
      if (t->since == batch->after) break;
      const auto known = tables_[t->former->id].table;
      const bool outdated = !known || known->definition->columns.size() < t->former->columns.size() ||
                            widens_a_column(*known->definition, *t->former);
      const meta::Table& now = *tables_.at(id).table->definition;  // another table may have its old name by now
      if (outdated || !same_place(*known->definition, now)) {
        const auto former = std::make_shared<meta::Table>(outdated ? *t->former : *known->definition);
        take_name(former.get(), now);
        remember(former);
      }
      Followed& recalled = tables_.at(t->former->id);
      if (recalled.repetition == Repetition::none && t->former->since == 0) recalled.repetition = Repetition::due;
      announce(recalled, batch->after + 1, batch);
    }
    for (auto t = tables_.at(id).table->definition; t->former; t = t->former) {
      if (tables_.contains(t->former->id)) tables_.at(t->former->id).replaced = true;
    }
  }
  return {};
}

void BatchBuilder::rebuilds_before(Epoch epoch, Batch* batch) {
  while (!rebuilds_.empty() && rebuilds_.begin()->first < epoch) {
    const auto [since, id] = rebuilds_.extract(rebuilds_.begin()).value();
    announce(tables_.at(id), std::max(since, batch->after) + 1, batch);
  }
}

void BatchBuilder::schema_changes(Epoch upto, Batch* batch) {
  for (; !schema_changes_.empty() && schema_changes_.front().seen <= upto; schema_changes_.pop_front()) {
    const SchemaChange& s = schema_changes_.front();
    const Epoch epoch = std::max(upto, batch->after + 1);
    Followed& f = tables_.at(s.table);
    announce(f, epoch, batch);
    if (!s.dropped || f.replaced) continue;
    rebuilds_.erase({f.table->definition->since, s.table});
    batch->changes.push_back({.operation = Operation::drop, .table = f.table.get(), .epoch = epoch});
    retired_.push_back(f.table);
    tables_.erase(s.table);
  }
}

void BatchBuilder::deliver_databases(Batch* batch) {
  batch->databases.reset();
  for (; !database_changes_.empty() && database_changes_.front().first <= batch->epoch; database_changes_.pop_front())
    batch->databases = database_changes_.front().second;
}

// Announces what has to precede the changes of this entry. Null: they are copies that a rebuild has made.
const Table* BatchBuilder::open(const EntryHead& entry, Batch* batch) {
  if (open_ == nullptr || open_->table->definition->id != entry.table || open_epoch_ != entry.epoch) {
    open_ = nullptr;
    rebuilds_before(entry.epoch, batch);
    Followed& f = tables_.at(+entry.table);
    if (entry.epoch <= f.table->definition->since) return nullptr;
    if (!f.announced) announce(f, entry.epoch, batch);
    repeat_recalled(f, entry.epoch, batch);
    open_ = &f;
    open_epoch_ = entry.epoch;
  }
  return open_->table.get();
}

Failure BatchBuilder::add_run(const EntryHead& entry, Bytes run, Batch* batch) {
  const Table* table = run.empty() ? nullptr : open(entry, batch);
  if (table == nullptr) return {};
  batch->changes.push_back({.table = table, .epoch = entry.epoch, .run = run});
  bool fits = true;
  for (store::SingleWrite w{}; fits && unpack_next(run, &w);)
    fits = w.removes ? table->shape.valid_key(w.bytes) : table->shape.valid_image(w.bytes);
  return fits && run.empty() ? Failure{} : misfit(*table, entry.epoch);
}

Failure BatchBuilder::add_change(const EntryHead& entry, const store::ChangeView& change, Batch* batch) {
  const Table* table = open(entry, batch);
  if (table == nullptr) return {};
  const bool removes = change.head.kind == store::ChangeKind::remove;
  Change& c =
      batch->changes.emplace_back(Change{.operation = operation_of(removes, (change.head.flags & store::kInserts) != 0),
                                         .applied = applied_.contains(entry.txn()),
                                         .table = table,
                                         .epoch = entry.epoch,
                                         .txn = entry.txn(),
                                         .removed_key = removes ? change.key : Bytes(),
                                         .after = removes ? Bytes() : change.image,
                                         .before = change.before()});
  const bool fits = (removes ? table->shape.valid_key(c.removed_key) : table->shape.valid_image(c.after)) &&
                    (c.before.empty() || table->shape.valid_image(c.before));
  if (!fits) return misfit(*table, c.epoch);
  if (!table->shape.has_dropped()) return {};
  c.after = blanked(table->shape, c.after);
  c.before = blanked(table->shape, c.before);
  return {};
}

Bytes BatchBuilder::blanked(const store::RowShape& shape, Bytes image) {
  Writer room;
  const Bytes blank = shape.blanked(image, room);
  return blank == image ? image : Bytes(blanked_.emplace_back(blank));
}

// Fills in chosen_. True: some entry has a double write.
bool BatchBuilder::choose_entries(Bytes entries, Batch* batch) {
  batch->omits_accounts = false;
  chosen_.clear();
  applied_.clear();
  bool doubles = false, follows = false, is_secret = false;
  TableId table = 0;
  Logged l{};
  for (Bytes changes; next_entry(entries, &l.entry, &changes);) {
    const bool is_run = l.entry.kind == EntryKind::writes;  // its transactions change nothing else
    if (l.entry.table == apply_status_ && !is_run) applied_.insert(l.entry.txn());
    if (std::exchange(table, +l.entry.table) != l.entry.table) {
      follows = tables_.contains(table);
      is_secret = follows && omits_accounts_ && meta::has_passwords(*tables_.at(table).table->definition);
    }
    if (is_secret) {
      batch->omits_accounts = true;
    } else if (follows) {
      chosen_.emplace_back(+l.entry.epoch, changes.data() - sizeof l.entry);
      while (!doubles && !is_run && store::next_change(changes, &l.change)) doubles = l.doubles();
    } else if (!batch->has_events && last_.find(table) == nullptr) {
      if (unseen_until_ < l.entry.epoch) unseen_until_ = seen_;
      unseen_.insert(table);
    }
  }
  const auto by_epoch = [](const auto& a, const auto& b) { return a.first < b.first; };
  if (!std::ranges::is_sorted(chosen_, by_epoch)) std::ranges::stable_sort(chosen_, by_epoch);
  return doubles;
}

Failure BatchBuilder::add_changes(Bytes entries, Batch* batch) {
  const bool doubles = choose_entries(entries, batch);
  open_ = nullptr;
  std::vector<Logged> all;
  for (const auto& [epoch, at] : chosen_) {
    Logged l{load<EntryHead>(at), {}};
    const Bytes body(at + sizeof l.entry, l.entry.bytes - sizeof l.entry);
    const bool is_run = l.entry.kind == EntryKind::writes && delivers_runs_ && !doubles;
    if (is_run && !tables_.at(+l.entry.table).table->shape.has_dropped()) {
      if (Failure f = add_run(l.entry, body, batch)) return f;
      continue;
    }
    EntryChanges changes(body);
    while (changes.next(&l)) {
      if (doubles) all.push_back(l);
      if (Failure f = doubles ? Failure{} : add_change(l.entry, l.change, batch)) return f;
    }
    if (!changes.at_end()) return misfit(*tables_.at(+l.entry.table).table, epoch);
  }
  order_moving_rows(all);
  for (const Logged& l : all) {
    if (Failure f = l.doubles() ? Failure{} : add_change(l.entry, l.change, batch)) return f;
  }
  return {};
}

Failure BatchBuilder::build(Bytes entries, Batch* batch) {
  batch->changes.clear();
  retired_.clear();
  blanked_.clear();
  if (Failure f = gap_ ? gap_ : recall_former(batch)) return f;
  deliver_databases(batch);
  rebuilds_before(batch->after + 1, batch);
  schema_changes(batch->after, batch);
  if (Failure f = add_changes(entries, batch)) return f;
  rebuilds_before(batch->epoch, batch);
  for (const SchemaChange& s : schema_changes_) {
    if (const Followed& f = tables_.at(s.table); f.announced && !f.replaced && last_.find(s.table) != nullptr)
      batch->changes.push_back(
          {.operation = Operation::define, .repeated = true, .table = f.table.get(), .epoch = batch->epoch});
  }
  schema_changes(batch->epoch, batch);
  batch->vanished.clear();
  if (batch->epoch >= unseen_until_) {
    for (const TableId id : std::exchange(unseen_, {})) {
      if (!survives(id)) batch->vanished.push_back(id);
    }
  }
  batch->drop_pending =
      batch->epoch < unseen_until_ || std::ranges::any_of(schema_changes_, [&](const SchemaChange& s) {
        return s.dropped && !tables_.at(s.table).replaced;
      });
  return {};
}

}  // namespace ndb::feed
