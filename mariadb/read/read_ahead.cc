#include "read_ahead.h"

#include "ha_ndb.h"
#include "next_records.h"
#include "plan.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kIndexesAheadMax = 8;  // of one table in one statement
constexpr std::size_t kPositionBytesMax = 64u << 20;
constexpr std::size_t kFirstKeysMin = 16, kFirstKeysOfAll = 256;

bool takes_values_of(const FieldCodec& to, const FieldCodec& from) {
  const auto is_text = [](Form form) { return form == Form::padded || form == Form::varying; };
  if (is_text(to.form()) || to.form() != from.form()) return is_text(to.form()) && is_text(from.form());
  return to.form() != Form::blob && (to.form() != Form::decimal || same_type(to.column(), from.column()));
}

void count_batches(handler::Prefetcher& rows) {
  if (const std::uint64_t batches = rows.take_batches(); batches != 0) counters.batched_reads += batches;
}

}  // namespace

// ---- where keys come from

ReadAhead::Source ReadAhead::Source::of(Item* item, const Binding::BoundField& target) {
  while (item != nullptr && (item = item->real_item())->type() == Item::CACHE_ITEM)
    item = static_cast<Item_cache*>(item)->get_example();
  const Field* field =
      item != nullptr && item->type() == Item::FIELD_ITEM ? static_cast<Item_field*>(item)->field : nullptr;
  if (field == nullptr || field->table == target.field->table || field->table->const_table) return {};
  auto* owner = dynamic_cast<ha_ndb*>(field->table->file);
  ReadAhead* table = owner != nullptr ? owner->read_ahead() : nullptr;
  const Binding::BoundField* bound = table != nullptr ? table->binding_.bound(*field) : nullptr;
  return bound != nullptr && takes_values_of(target.codec, bound->codec) ? Source{table, bound} : Source{};
}

store::Value ReadAhead::Source::value(std::string* scratch) const {
  const Binding& binding = table->binding_;
  return table->previewed_.empty() ? binding.value_in_record(*field, scratch)
                                   : binding.table().shape().get(table->previewed_, field->column);
}

// None: a part changes in a way that cannot be foreseen.
std::vector<ReadAhead::Source> ReadAhead::sources_of(const TABLE_REF& ref) const {
  std::vector<Source> sources;
  if (!binding_.key(static_cast<uint>(ref.key)).digests.empty()) return sources;
  for (uint p = 0; p < ref.key_parts; p++) {
    sources.push_back(Source::of(ref.items[p], *binding_.bound(*binding_.form().key_info[ref.key].key_part[p].field)));
    if (sources.back().table == nullptr && !ref.items[p]->const_item()) return {};
  }
  return sources;
}

bool ReadAhead::can_foresee(const TABLE_REF& ref) const { return !sources_of(ref).empty(); }

void ReadAhead::will_look_up(uint key, const uchar* tuple) {
  const JOIN_TAB* tab = binding_.form().reginfo.join_tab;
  is_planned_ = tab != nullptr && tab->ref.key == static_cast<int>(key) && tab->ref.key_buff == tuple;
  if (!is_planned_) {
    ref_ = nullptr;
  } else if (ref_ != &tab->ref && !binding_.form().const_table) {
    sources_ = sources_of(tab->ref);
    ref_ = std::ranges::any_of(sources_, [](const Source& s) { return s.table != nullptr; }) ? &tab->ref : nullptr;
  }
}

// ---- previews

// The table that has delivered a row last is the innermost one, and changes first.
bool ReadAhead::preview(std::span<const Source> sources, const std::function<bool()>& each) {
  ReadAhead* innermost = nullptr;
  for (const Source& s : sources) {
    if (s.table != nullptr && (innermost == nullptr || s.table->last_row_ > innermost->last_row_)) innermost = s.table;
  }
  return innermost != nullptr && !innermost->is_previewing_ && innermost->next_rows(each);
}

void ReadAhead::preview_columns(std::span<Field* const> columns, const std::function<bool()>& each) {
  uchar* record = binding_.form().record[0];
  const std::string present(view_of(record, binding_.form().s->reclength));
  std::string scratch;
  const auto decode = [&](Field* field) {
    const Binding::BoundField* f = binding_.bound(*field);
    const store::Value value = f != nullptr ? binding_.table().shape().get(previewed_, f->column) : store::Value();
    field->set_notnull();
    return !value.is_null() && !value.reference && f->codec.write(value, record + f->offset, &scratch);
  };
  next_rows([&] { return (!previewed_.empty() && !std::ranges::all_of(columns, decode)) || each(); });
  std::ranges::copy(present, record);
}

bool ReadAhead::next_values(const std::function<bool(client::Values)>& each) const {
  const JOIN_TAB* tab = binding_.form().reginfo.join_tab;
  if (tab == nullptr || ref_ != &tab->ref || static_cast<int>(present_->key) != ref_->key) return false;
  std::vector<store::Value> values(sources_.size());
  std::vector<std::string> scratch(sources_.size());
  const KEY_PART_INFO* part = binding_.form().key_info[ref_->key].key_part;
  const uchar* at = ref_->key_buff;
  for (std::size_t p = 0; p < values.size(); at += part[p++].store_length) {
    if (sources_[p].table != nullptr || (part[p].null_bit != 0 && *at != 0)) continue;
    const FieldCodec& codec = binding_.bound(*part[p].field)->codec;
    if (!codec.read_key(part[p], at + (part[p].null_bit != 0 ? 1 : 0), &values[p], &scratch[p])) return false;
  }
  return preview(sources_, [&] {
    for (std::size_t p = 0; p < values.size(); p++) {
      if (sources_[p].table == nullptr) continue;
      values[p] = sources_[p].value(&scratch[p]);
      if (values[p].is_null() || values[p].reference) return true;  // MariaDB will hardly ask
    }
    return each(values);
  });
}

// The table that supplies them is not the cluster's.
void ReadAhead::next_keys_from_elsewhere(Bytes key, const handler::Prefetcher::EachKey& each) const {
  const JOIN_TAB* tab = binding_.form().reginfo.join_tab;
  if (!is_planned_ || tab == nullptr || tab->ref.key != static_cast<int>(present_->key)) return;
  const client::Lookups& lookups = present_->rows->lookups();
  present_->staged.each_after(key, {*tab, binding_, lookups}, each);
  std::string next;
  const bool has_position = preview_recursion(
      *tab, [&](longlong value) { return !lookups.encode({{store::Value::of_int(value)}}, &next) || each(next); });
  NDB_CHECK(has_position);
}

bool ReadAhead::show(Rows rows, const std::function<bool()>& each) {
  for (Reader r(rows.value_or(Bytes())); r.left() > 0;) {
    previewed_ = r.bytes32();
    if (!each()) return false;
  }
  return rows.has_value();
}

bool ReadAhead::next_sorted(READ_RECORD& rows, const std::function<bool()>& each) {
  if (!rows.sort_info->using_addon_fields()) {
    for (const uchar* at = rows.cache_pos; by_position_ != nullptr && at != rows.cache_end; at += rows.ref_length) {
      if (!show(by_position_->known(key_at(at)), each)) break;
    }
    return false;
  }
  preview_sorted(rows, each);
  return false;
}

bool ReadAhead::next_rows(const std::function<bool()>& each) {
  SCOPE_VALUE(is_previewing_, true);
  SCOPE_VALUE(previewed_, Bytes());
  if (READ_RECORD* sorted = sorted_rows(binding_.form())) return next_sorted(*sorted, each);
  if (!cursor_ || !cursor_->preview([&](Bytes image) { return previewed_ = image, each(); }) || present_ == nullptr)
    return false;
  const handler::Prefetcher& rows = *present_->rows;
  if (!listed_.empty())
    return std::ranges::all_of(listed_, [&](const Listed& next) { return show(rows.known(next.key), each); });
  std::string key;
  return next_values([&](client::Values values) {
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
  const auto next = [&](const handler::ValuePrefetcher::EachReference& each) {
    if (is_previewing_) return;
    std::size_t seen = 0;
    next_rows([&] {
      if (previewed_.empty() || ++seen > kPreviewedRowsMax) return false;
      const store::Value later = binding_.table().shape().get(previewed_, column);
      return !later.reference || each(later.bytes);
    });
  };
  return long_values_.try_emplace(column, binding_.table()).first->second.read(rows, value, next, whole);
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
  o.table_rows = static_cast<double>(form.file->stats.records);
  o.expected_keys = expected_lookups(form);
  const ha_rows needed = rows_needed(form);
  const bool is_careful = needed != 0 || options.locking.lock != client::Lock::none;
  o.first_batch = is_careful ? std::clamp<std::size_t>(needed, kFirstKeysMin, kFirstKeysOfAll) : kFirstKeysOfAll;
  return {key, std::move(fields),
          std::make_unique<handler::Prefetcher>(buffer_.transaction(), binding_.table(), std::move(o))};
}

handler::Prefetcher* ReadAhead::prefetcher(uint key, bool is_point, const Cursor::Options& options) {
  present_ = nullptr;
  if (!std::exchange(has_read_, true) && ref_ == nullptr) return nullptr;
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

// A statement with LIMIT, NOWAIT or SKIP LOCKED cares about each lock, so none is taken on a guess.
Result<ReadAhead::Rows> ReadAhead::rows_of(Bytes key) {
  handler::Prefetcher& rows = *present_->rows;
  Result<Rows> found = rows.rows_of(key, [&](const handler::Prefetcher::EachKey& each) {
    const handler::Locking& locking = rows.options().locking;
    if (locking.lock != client::Lock::none &&
        (locking.wait != client::Wait::wait || has_limit(*binding_.form().in_use->lex)))
      return;
    if (ref_ == nullptr) return next_keys_from_elsewhere(key, each);
    std::string next;
    next_values([&](client::Values values) { return !rows.lookups().encode(values, &next) || each(next); });
  });
  count_batches(rows);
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
