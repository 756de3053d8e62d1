#include "sql/look_ahead.h"

#include <algorithm>

#include "handler/locked_lookups.h"
#include "sql/convert.h"
#include "sql/cursor.h"
#include "sql/plan_estimates.h"

namespace ndb::sql {

namespace {

constexpr std::size_t kFirstKeysOfJoin = 16;   // the statement may want only a few rows
constexpr std::size_t kFirstKeysOfList = 256;  // from so many keys on, a copy is considered, too
constexpr std::size_t kKeysCountedMax = 1u << 18;
constexpr std::size_t kSeenForNewKey = 8;  // a batch looks at so many times as many keys, of which most may be known

bool equal_values(const store::Value& a, const store::Value& b) {
  using enum store::Value::Kind;
  if (a.is_null() || b.is_null() || a.reference || (a.kind == bytes) != (b.kind == bytes)) return false;
  return a.kind == bytes ? a.bytes == b.bytes : a.u == b.u;
}

}  // namespace

Result<bool> LookAhead::start(const std::vector<Condition>& all, bool sorted) {
  VirtualTable& t = cursor_.table;
  const std::uint64_t columns = used_columns(cursor_.plan_text);
  const auto [copy, is_new] = t.state->copies.try_emplace({t.table.id(), columns});
  copy_ = &copy->second;
  if (is_new) copy_->set_columns(columns_in(t.table, columns));
  const bool keyed = find_place(all);
  if (keyed) find_sources();
  if (!sorted && start_in_copy(all)) return true;
  const handler::LookupCache::Rows* rows = keyed ? place_->cache.use(key_) : nullptr;
  if (rows == nullptr || !*rows) {
    Failure f =
        sorted ? Failure{} : copy_->ask(t.state->transaction.read_view().committed(), t.table, cursor_.plan == kScan);
    if (!f && !sorted && keyed && rows == nullptr) f = consider_copy();
    if (f) return f;
    if (!sorted && start_in_copy(all)) return true;
    if (keyed && rows == nullptr) {
      if ((f = fetch())) return f;
      rows = place_->cache.use(key_);
    }
    if (rows == nullptr || !*rows) return false;
  }
  if (Failure f = start_at(**rows, all, sorted)) return f;
  return true;
}

Result<bool> LookAhead::start_locked(const std::vector<Condition>& all, bool sorted, handler::Locking locking) {
  copy_ = nullptr;
  if (cursor_.passes || !find_place(all)) return false;
  find_sources();
  const handler::LookupCache::Rows* rows = place_->cache.use(key_);
  if (rows == nullptr) {
    if (Failure f = fetch(locking)) return f;
    rows = place_->cache.use(key_);
  }
  if (rows == nullptr || !*rows) return false;
  if (Failure f = start_at(**rows, all, sorted)) return f;
  return true;
}

// The cache of this place in the statement, and the key in it. False: the cursor looks for no single key.
bool LookAhead::find_place(const std::vector<Condition>& all) {
  const VirtualTable& t = cursor_.table;
  Session::State& s = *t.state;
  place_ = nullptr;
  if ((!cursor_.passes && s.cursors.size() == 1) || !lookup_of(t, cursor_.plan, all, &lookup_)) return false;
  auto place = s.lookups.find(cursor_.plan_text);
  const bool locks = cursor_.rows.locks();
  const bool is_new = place == s.lookups.end() || place->second.locks != locks;
  std::string filter;
  if ((is_new || !place->second.filter_varies) && all.size() > lookup_.conditions.size()) {
    std::vector<Condition> others = all;
    for (const int at : lookup_.conditions) others[static_cast<std::size_t>(at)].ignored = true;
    filter = filter_of(t.table, others);
  }
  // The rows of a batch pass one filter. If the other conditions change from key to key, SQLite alone tests them.
  if (is_new || filter != place->second.cache.lookups().access().filter) {
    client::Access access{lookup_.way, lookup_.index, is_new ? filter : ""};
    access.uses_directory = !locks;
    if (!locks) access.columns = columns_in(t.table, used_columns(cursor_.plan_text));
    const std::size_t batch = listed_part() >= 0 ? kFirstKeysOfList : kFirstKeysOfJoin;
    LookupPlace fresh{{{*s.cluster, t.table, access}, batch}, locks, !is_new};
    place = s.lookups.insert_or_assign(cursor_.plan_text, std::move(fresh)).first;
  }
  if (place->second.cache.lookups().encode(lookup_.values, &key_)) place_ = &place->second;
  return place_ != nullptr;
}

// Of the cursors that have just delivered one of the values, the innermost one changes first.
void LookAhead::find_sources() {
  if (std::exchange(started_, cursor_.started) == cursor_.started && sources_.size() == lookup_.values.size()) return;
  const OpenCursors& cursors = cursor_.table.state->cursors;
  const int listed = listed_part();
  outer_ = nullptr;
  outer_started_ = 0;
  sources_.assign(lookup_.values.size(), -1);
  for (std::size_t part = 0; part < sources_.size(); part++) {
    for (std::size_t age = 0; age < OpenCursors::kReadsKept && static_cast<int>(part) != listed; age++) {
      const auto [other, column] = cursors.read(age);
      if (other == nullptr || other->started >= started_ || other->started < outer_started_) continue;
      if (other->rows.at_end() || other->rows.image().empty()) continue;
      if (!equal_values(other->table.table.shape().get(other->rows.image(), column), lookup_.values[part])) continue;
      if (other != outer_) std::ranges::fill(sources_, -1);
      outer_ = other;
      outer_started_ = other->started;
      sources_[part] = column;
      break;
    }
  }
}

const Cursor* LookAhead::outer() const {
  const bool open = outer_ != nullptr && cursor_.table.state->cursors.contains(outer_);
  return open && outer_->started == outer_started_ ? outer_ : nullptr;
}

// The value that changes from pass to pass; -1 = none.
int LookAhead::listed_part() const {
  const Passes::List* list = cursor_.passes ? cursor_.passes->innermost() : nullptr;
  if (list == nullptr) return -1;
  const auto part = std::ranges::find(lookup_.conditions, static_cast<int>(list->condition));
  return part == lookup_.conditions.end() ? -1 : static_cast<int>(part - lookup_.conditions.begin());
}

// The keys that will probably follow the present one.
bool LookAhead::next_keys(const EachKey& each) const {
  std::vector<store::Value> values = lookup_.values;
  const int listed = listed_part();
  const Passes::List* list = listed < 0 ? nullptr : cursor_.passes->innermost();
  const auto each_listed = [&](std::size_t from) {
    const auto part = static_cast<std::size_t>(listed);
    const meta::Column& column = cursor_.table.table.definition().columns[lookup_.columns[part]];
    std::string scratch;
    for (const auto& [stored, value] : std::span(list->values).subspan(from)) {
      if (from_sqlite(column, value, &values[part], &scratch) == Error::ok && !each(values)) return false;
    }
    return true;
  };
  if (list != nullptr && !each_listed(list->at + 1)) return false;
  const Cursor* from = outer();
  return from == nullptr || from->look_ahead.next_rows([&](Bytes image) {
    for (std::size_t part = 0; part < values.size(); part++) {
      if (sources_[part] < 0) continue;
      values[part] = from->table.table.shape().get(image, static_cast<std::uint16_t>(sources_[part]));
      if (values[part].is_null() || values[part].reference) return true;  // SQLite will not ask
    }
    return list != nullptr ? each_listed(0) : each(values);
  });
}

// The rows that the cursor will probably be on next, as far as they are in memory.
bool LookAhead::next_rows(const EachRow& each) const {
  if (!cursor_.rows.preview(each)) return false;
  if (place_ == nullptr) return true;
  const meta::Table& definition = cursor_.table.table.definition();
  std::string key;
  return next_keys([&](client::Values values) {
    if (copy_ != nullptr && copy_->complete()) {
      key.clear();
      for (std::size_t i = 0; i < values.size(); i++) {
        if (values[i].is_null() || !append_stored(definition.columns[lookup_.columns[i]], values[i], &key)) return true;
      }
      std::uint32_t row = copy_->find(lookup_.columns, key);
      while (row != handler::TableCopy::kNone && each(copy_->image(row))) row = copy_->find(lookup_.columns, key, row);
      return row == handler::TableCopy::kNone;
    }
    if (!place_->cache.lookups().encode(values, &key)) return true;
    const handler::LookupCache::Rows* rows = place_->cache.find(key);
    if (rows == nullptr) return false;
    for (Reader r(*rows ? Bytes(**rows) : Bytes()); r.left() > 0;) {
      if (!each(r.bytes32())) return false;
    }
    return true;
  });
}

// Once, when the batches have grown: reading the whole table may cost less than the keys that are in sight.
Failure LookAhead::consider_copy() {
  constexpr unsigned kSmallBatches = 2;
  if (place_->misses++ != (listed_part() >= 0 ? 0 : kSmallBatches)) return {};
  std::size_t keys = 0;
  next_keys([&](client::Values) { return ++keys < kKeysCountedMax; });
  const std::size_t rows = keys * handler::TableCopy::kRowsPerKey;
  const VirtualTable& t = cursor_.table;
  if (keys < kFirstKeysOfList || summary(t).rows > static_cast<double>(rows)) return {};
  return copy_->read(t.state->transaction.read_view().committed(), t.table, rows + 1);
}

// The present key and the next ones; nothing if there are no next ones.
Failure LookAhead::fetch(handler::Locking locking) {
  if (outer() == nullptr && listed_part() < 0) return {};
  handler::LookupCache& cache = place_->cache;
  const std::size_t wanted = cache.begin_batch();
  if (wanted == 0) return {};
  std::size_t seen = 0, added = 1;
  std::string key;
  next_keys([&](client::Values values) {
    if (seen++ == 0) cache.add(key_);
    if (cache.lookups().encode(values, &key) && cache.add(key)) added++;
    return added < wanted && seen < kSeenForNewKey * wanted;
  });
  if (seen == 0) return {};
  handler::Transaction& x = cursor_.table.state->transaction;
  if (locking.lock == client::Lock::none) return cache.fetch(x.read_view().committed());
  locking.wait = client::Wait::refuse;
  return cache.fetch([&](std::span<const std::string> keys) {
    return handler::lock_and_look_up(x, cursor_.table.table, cache.lookups(), keys, locking);
  });
}

bool LookAhead::start_in_copy(const std::vector<Condition>& all) {
  if (!copy_->complete()) return false;
  const client::Table& table = cursor_.table.table;
  const int plan = cursor_.plan;
  std::string stored;
  const std::vector<std::uint16_t> columns = equal_columns(table, all, &stored);
  const bool by_key = (plan == kPoint || (plan >= kUnique && plan < kRange)) && names_one_row(table, all);
  if (columns.empty() && by_key) return false;  // a key is faster than a walk
  cursor_.rows.copied(*copy_, columns, std::move(stored), columns.empty() ? filter_of(table, all) : "");
  return true;
}

Failure LookAhead::start_at(Bytes rows, const std::vector<Condition>& all, bool sorted) {
  if (!sorted) return cursor_.rows.looked_up(rows);
  std::vector<std::string> images;
  for (Reader r(rows); r.left() > 0;) images.emplace_back(r.bytes32());
  return cursor_.rows.given(images, range_of(cursor_.table, cursor_.plan, all).options, true);
}

}  // namespace ndb::sql
