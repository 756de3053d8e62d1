#include "read_ahead.h"

#include "ha_ndb.h"
#include "next_records.h"
#include "plan.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kIndexesAheadMax = 8;  // of one table in one statement
constexpr std::size_t kPositionBytesMax = 64u << 20;
constexpr std::size_t kFirstKeysMin = 16, kFirstKeysOfAll = 256;

void count_batches(handler::Prefetcher& rows) {
  if (const std::uint64_t batches = rows.take_batches(); batches != 0) counters.batched_reads += batches;
}

}  // namespace

// ---- where keys come from

ReadAhead* ReadAhead::of(const TABLE& table) {
  const auto* owner = dynamic_cast<ha_ndb*>(table.file);
  return owner != nullptr ? owner->read_ahead() : nullptr;
}

bool ReadAhead::can_foresee(const TABLE_REF& ref) const {
  const std::optional<NextKeys> keys = NextKeys::of(binding_, ref);
  return keys && std::ranges::all_of(keys->columns(), [](const Field* f) { return of(*f->table) != nullptr; });
}

void ReadAhead::will_look_up(uint key, const uchar* tuple) {
  const JOIN_TAB* tab = binding_.form().reginfo.join_tab;
  is_planned_ = tab != nullptr && tab->ref.key == static_cast<int>(key) && tab->ref.key_buff == tuple;
  if (!is_planned_ || ref_ == &tab->ref || binding_.form().const_table) return;
  ref_ = &tab->ref;
  keys_ = NextKeys::of(binding_, tab->ref);
  if (keys_ && keys_->columns().empty()) keys_.reset();
}

// Null: the present look-up has none.
const NextKeys* ReadAhead::next_keys() const {
  const JOIN_TAB* tab = binding_.form().reginfo.join_tab;
  if (!is_planned_ || !keys_ || tab == nullptr || ref_ != &tab->ref) return nullptr;
  return keys_->index() == ref_->key && keys_->index() == static_cast<int>(present_->key) ? &*keys_ : nullptr;
}

// NOWAIT and SKIP LOCKED care about each lock. A LIMIT may end the statement, so it locks up to a quarter too many.
std::size_t ReadAhead::keys_to_guess(const handler::Locking& locking) const {
  constexpr std::size_t kLookupsWithoutGuess = 8;
  if (locking.lock == client::Lock::none) return SIZE_MAX;
  if (locking.wait != client::Wait::wait) return 0;
  LEX& statement = *binding_.form().in_use->lex;
  if (!has_limit(statement)) return SIZE_MAX;
  const std::size_t spare = lookups_ > kLookupsWithoutGuess ? lookups_ / 4 : 0;
  const ha_rows needed = rows_to_change(statement);
  return needed > lookups_ ? std::max<std::size_t>(needed - lookups_, spare) : spare;
}

// The result is that of preview_records().
bool ReadAhead::guess_keys(Bytes key, const handler::Prefetcher::EachKey& each) {
  const NextKeys* keys = next_keys();
  std::size_t left = keys != nullptr ? keys_to_guess(present_->rows->options().locking) : 0;
  if (left == 0) return true;
  const handler::Prefetcher::EachKey guess = [&](Bytes next) { return each(next) && --left != 0; };
  const client::Lookups& lookups = present_->rows->lookups();
  if (StagedKeys::supplies(*keys)) {
    present_->staged.each_after(key, {*keys, lookups}, guess);
    return true;
  }
  SCOPE_VALUE(is_previewing_, true);
  std::string next;
  return keys->preview([&](client::Values values) { return !lookups.encode(values, &next) || guess(next); });
}

// ---- previews

bool ReadAhead::show(Rows rows, const std::function<bool()>& each) {
  for (Reader r(rows.value_or(Bytes())); r.left() > 0;) {
    previewed_ = r.bytes32();
    if (!each()) return false;
  }
  return rows.has_value();
}

void ReadAhead::preview_sort(READ_RECORD& rows, const std::function<bool()>& each) {
  if (!rows.sort_info->using_addon_fields()) {
    for (const uchar* at = rows.cache_pos; by_position_ != nullptr && at != rows.cache_end; at += rows.ref_length) {
      if (!show(by_position_->known(key_at(at)), each)) break;
    }
    return;
  }
  preview_sorted(rows, each);
}

bool ReadAhead::preview(const std::function<bool()>& each) {
  if (is_previewing_) return true;
  SCOPE_VALUE(is_previewing_, true);
  SCOPE_VALUE(previewed_, Bytes());
  if (READ_RECORD* sorted = sorted_rows(binding_.form())) {
    preview_sort(*sorted, each);
    return true;
  }
  if (!cursor_ || !cursor_->preview([&](Bytes image) { return previewed_ = image, each(); }) || present_ == nullptr)
    return true;
  const handler::Prefetcher& rows = *present_->rows;
  for (const Listed& next : listed_) {
    if (!show(rows.known(next.key), each)) break;
  }
  const NextKeys* keys = listed_.empty() ? next_keys() : nullptr;
  std::string key;
  return keys == nullptr || keys->preview([&](client::Values values) {
    if (rows.copy() == nullptr) return !rows.lookups().encode(values, &key) || show(rows.known(key), each);
    client::RangeOptions range;
    return set_range(*rows.options().order, values, {}, {}, &range) != Error::ok ||
           show(rows.copy()->between({range.first, false}, {range.last, true}), each);
  });
}

void ReadAhead::preview_locked(const handler::EachImage& each) const {
  if (!cursor_ || !cursor_->preview_locked(each) || present_ == nullptr) return;
  for (const Listed& next : listed_) {
    for (Reader r(present_->rows->known(next.key).value_or(Bytes())); r.left() > 0;) {
      if (!each(r.bytes32())) return;
    }
  }
}

// ---- fetching

Failure ReadAhead::read_value(const handler::CommittedRows& rows, std::uint16_t column, const store::Value& value,
                              std::string* whole) {
  constexpr std::size_t kPreviewedRowsMax = 1024;
  bool has_position = true;
  const auto next = [&](const handler::ValuePrefetcher::EachReference& each) {
    std::size_t seen = 0;
    has_position = preview([&] {
      if (previewed_.empty() || ++seen > kPreviewedRowsMax) return false;
      const store::Value later = binding_.table().shape().get(previewed_, column);
      return !later.reference || each(later.bytes);
    });
  };
  Failure failure = long_values_.try_emplace(column, binding_.table()).first->second.read(rows, value, next, whole);
  return has_position ? failure : lost_position();
}

ReadAhead::Index ReadAhead::open(uint key, client::Access::Way way, const Cursor::Options& options) const {
  const TABLE& form = binding_.form();
  handler::Prefetcher::Options o{{way, 0, options.filter}, options.locking};
  o.order = key == MAX_KEY ? binding_.primary_order() : binding_.key(key).order;
  const auto& orders = binding_.table().orders();
  const auto place =
      std::ranges::find_if(orders, [&](const auto& order) { return order.get() == o.order; }) - orders.begin();
  o.access.index = static_cast<std::size_t>(way == client::Access::unique ? binding_.key(key).unique : place);
  for (std::size_t p = 0; way != client::Access::ordered && o.order != nullptr && p < o.order->columns(); p++) {
    if (o.order->is_prefix(p)) o.order = nullptr;  // it counts weights, and the key counts characters
  }
  Binding::Fields fields = binding_.read_fields(key);
  if (options.projects && options.locking.lock == client::Lock::none) o.access.columns = binding_.columns_of(fields);
  o.access.uses_directory = options.locking.lock == client::Lock::none;
  if (o.access.columns.empty()) fields.clear();
  o.table_rows = static_cast<double>(static_cast<const ha_ndb*>(form.file)->all_rows());
  o.expected_keys = expected_lookups(form);
  const ha_rows needed = rows_needed(form);
  const bool is_careful = needed != 0 || options.locking.lock != client::Lock::none;
  o.first_batch = is_careful ? std::clamp<std::size_t>(needed, kFirstKeysMin, kFirstKeysOfAll) : kFirstKeysOfAll;
  return {key, std::move(fields),
          std::make_unique<handler::Prefetcher>(buffer_.transaction(), binding_.table(), std::move(o))};
}

handler::Prefetcher* ReadAhead::prefetcher(uint key, bool is_point, const Cursor::Options& options) {
  present_ = nullptr;
  if (!std::exchange(has_read_, true) && !keys_) return nullptr;
  if (!is_point && (key == MAX_KEY ? binding_.primary_order() : binding_.key(key).order) == nullptr) return nullptr;
  const client::Access::Way way = !is_point                   ? client::Access::ordered
                                  : binding_.key(key).primary ? client::Access::primary
                                                              : client::Access::unique;
  const auto found = std::ranges::find_if(indexes_, [&](const Index& index) {
    const handler::Prefetcher::Options& o = index.rows->options();
    return index.key == key && o.access.way == way && o.access.filter == options.filter &&
           o.locking.lock == options.locking.lock && binding_.covers(index.fields);
  });
  if (found == indexes_.end() && indexes_.size() == kIndexesAheadMax) return nullptr;
  present_ = found != indexes_.end() ? &*found : &indexes_.emplace_back(open(key, way, options));
  return present_->rows.get();
}

Result<ReadAhead::Rows> ReadAhead::rows_of(Bytes key) {
  handler::Prefetcher& rows = *present_->rows;
  lookups_++;
  bool has_position = true;
  Result<Rows> found =
      rows.rows_of(key, [&](const handler::Prefetcher::EachKey& each) { has_position = guess_keys(key, each); });
  count_batches(rows);
  if (!has_position) return lost_position();
  return found;
}

Failure ReadAhead::fetch_listed(uint key, const Cursor::Options& options) {
  if (listed_.size() < 2) return {};
  has_read_ = true;
  const bool points = is_point(binding_, key, listed_.back().range);
  handler::Prefetcher* rows = prefetcher(key, points, options);
  if (rows == nullptr || rows->copy() != nullptr) return {};
  std::vector<std::string> keys;
  std::vector<store::Value> values;
  for (Listed& next : listed_) {
    if (is_point(binding_, key, next.range) != points) continue;
    if (!next.range.is_value()) {
      if (options.locking.lock == client::Lock::none) next.key = place_of_group(binding_, key, next.range);
      if (!next.key.empty()) keys.push_back(next.key);
      continue;
    }
    const auto* tuple = reinterpret_cast<const uchar*>(next.range.first.key.data());
    client::RangeOptions places;
    if (points ? binding_.values_of(key, tuple, &values) && rows->lookups().encode(values, &places.first)
               : set_places(binding_, key, next.range, &places))
      keys.push_back(next.key = std::move(places.first));
  }
  Failure failure = buffer_.attempt([&] { return rows->fetch(keys); });
  count_batches(*rows);
  return failure;
}

// ---- positions

void ReadAhead::note_position(Bytes key) {
  if (positions_.size() < kPositionBytesMax && !key.empty()) positions_.bytes16(key);
}

Result<ReadAhead::Rows> ReadAhead::row_at(Bytes key, const Cursor::Options& options) {
  handler::Transaction& x = buffer_.transaction();
  const client::Lock lock = options.locking.lock;
  const auto is_at_hand = [&](Bytes k) {
    return x.writes().own(binding_.table().id(), k) != nullptr ||
           (lock != client::Lock::none && x.locks().held(binding_.table(), k, lock) != nullptr);
  };
  if (is_at_hand(key)) return Rows();
  if (by_position_ == nullptr) by_position_ = open(MAX_KEY, client::Access::primary, options).rows;
  Result<Rows> found = by_position_->rows_of(key, [&](const handler::Prefetcher::EachKey& each) {
    if (const READ_RECORD* sorted = sorted_rows(binding_.form());
        sorted != nullptr && !sorted->sort_info->using_addon_fields()) {
      for (const uchar* at = sorted->cache_pos; at != sorted->cache_end && each(key_at(at));) at += sorted->ref_length;
      return;
    }
    for (bool wants_more = true; wants_more && positions_fetched_ < positions_.size();) {
      const Bytes next = Reader(positions_.view().substr(positions_fetched_)).bytes16();
      positions_fetched_ += sizeof(std::uint16_t) + next.size();
      wants_more = is_at_hand(next) || each(next);
    }
  });
  count_batches(*by_position_);
  return found;
}

}  // namespace ndb::mariadb
