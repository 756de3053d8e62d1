// WHERE x IN (..) and joins: the rows of many keys in one round trip. Whole primary keys are read in batches with and
// without locks. The values of other indexes are looked up (client/lookups.h) if the statement takes no locks and the
// transaction has not changed the table; the cursor reads those that a look-up leaves unanswered.
#include "ha_ndb.h"
#include "shortcuts.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kKeysTogether = 1024;
constexpr std::size_t kKeysWithLimit = 32;  // of a look-up, if the statement wants only some rows

// An image for each key; empty if there is no such row.
Failure read_keys(ndb::handler::Transaction& x, const client::Table& table, ndb::handler::Locking locking,
                  const std::vector<std::string>& keys, std::vector<std::string>* images) {
  if (locking.lock != client::Lock::none) {
    images->assign(keys.size(), {});
    return x.lock(table, std::vector<Bytes>(keys.begin(), keys.end()), locking,
                  [&](std::size_t i, Bytes image) { (*images)[i] = image; });
  }
  auto read = x.committed().read_keys(table, keys);
  if (!read) return read.failure();
  *images = std::move(*read);
  for (std::size_t i = 0; i < keys.size(); i++) {
    if (const auto* own = x.own(table.id(), keys[i])) (*images)[i] = own->value_or("");
  }
  return {};
}

// In the order of the index, as the cursor would return them.
std::vector<Bytes> images_in(Bytes rows, const store::SortOrder* order) {
  std::vector<std::pair<std::string, Bytes>> sorted;
  store::SortBuffer buffer;
  for (Reader r(rows); r.left() > 0;) {
    const Bytes image = r.bytes32();
    sorted.emplace_back(order != nullptr ? order->sort_key(image, buffer) : Bytes(), image);
  }
  std::sort(sorted.begin(), sorted.end());
  std::vector<Bytes> images;
  images.reserve(sorted.size());
  for (const auto& row : sorted) images.push_back(row.second);
  return images;
}

}  // namespace

bool ha_ndb::reads_in_batches(uint key) const {
  return binding_->key(key).primary && allows(ha_thd(), Shortcut::batched_read);
}

bool ha_ndb::looks_up(uint key) const {
  const Binding::BoundKey& bound = binding_->key(key);
  if (session_ == nullptr || (bound.unique < 0 && bound.order == nullptr)) return false;
  return allows(ha_thd(), Shortcut::batched_read) && cursor_options(Extent::whole).locking.lock == client::Lock::none &&
         session_->transaction().changed(cluster_table().id()) == nullptr;
}

ha_rows ha_ndb::multi_range_read_info_const(uint key, RANGE_SEQ_IF* ranges, void* parameter, uint count,
                                            uint* buffer_size, uint* flags, Cost_estimate* cost) {
  const bool any_value = looks_up(key);
  bool values = (any_value || reads_in_batches(key)) && (*flags & HA_MRR_USE_DEFAULT_IMPL) == 0;
  const ha_rows rows = ::handler::multi_range_read_info_const(key, ranges, parameter, count, buffer_size, flags, cost);
  cost->idx_io_count = 0;  // an index has no blocks to read
  KEY_MULTI_RANGE range;
  uint seen = 0;
  for (range_seq_t at = ranges->init(parameter, count, *flags); values && !ranges->next(at, &range); seen++) {
    const bool point = (range.range_flag & (UNIQUE_RANGE | EQ_RANGE | NULL_RANGE)) == (UNIQUE_RANGE | EQ_RANGE);
    values = point || (any_value && (range.range_flag & EQ_RANGE) != 0);
  }
  if (values && seen > 1) *flags &= ~uint{HA_MRR_USE_DEFAULT_IMPL};
  return rows;
}

ha_rows ha_ndb::multi_range_read_info(uint key, uint ranges, uint rows, uint parts, uint* buffer_size, uint* flags,
                                      Cost_estimate* cost) {
  const ha_rows status = ::handler::multi_range_read_info(key, ranges, rows, parts, buffer_size, flags, cost);
  if (looks_up(key) || (reads_in_batches(key) && parts == table->key_info[key].user_defined_key_parts))
    *flags &= ~uint{HA_MRR_USE_DEFAULT_IMPL};
  return status;
}

int ha_ndb::multi_range_read_init(RANGE_SEQ_IF* ranges, void* parameter, uint count, uint mode,
                                  HANDLER_BUFFER* buffer) {
  keys_left_ = in_batches_ =
      (mode & HA_MRR_USE_DEFAULT_IMPL) == 0 && (reads_in_batches(active_index) || looks_up(active_index));
  batch_.clear();
  in_open_range_ = false;
  return ::handler::multi_range_read_init(ranges, parameter, count, mode, buffer);
}

// Takes the next ranges, and reads the rows of as many as possible.
Failure ha_ndb::fetch_batch() {
  const Cursor::Options options = cursor_options(Extent::whole);
  const bool locks_singly = options.locking.lock != client::Lock::none && options.locking.batch == 1;
  const bool wants_few = options.wanted <= kKeysWithLimit;
  const std::size_t fitting =
      std::clamp<std::size_t>(limits::kReadBytesMax / cluster_table().shape().image_bytes_max(), 1, kKeysTogether);
  std::vector<Batched> ranges;
  bool primary = reads_in_batches(active_index);
  KEY_MULTI_RANGE next;
  // MariaDB's ranges must not be asked again after their end.
  while ((keys_left_ = !mrr_funcs.next(mrr_iter, &next))) {
    const Batched& range =
        ranges.emplace_back(Batched{next.ptr, {}, KeyBound::of(next.start_key), KeyBound::of(next.end_key)});
    primary = primary && is_point(range);
    const std::size_t most = primary ? fitting : wants_few ? kKeysWithLimit : kKeysTogether;
    if (ranges.size() >= most || locks_singly) break;
  }
  batch_fields_.clear();
  if (ranges.empty()) return {};
  if (primary) return read_batch(ranges, options.locking);
  if (looks_up(active_index)) return look_up_batch(ranges);
  std::ranges::move(ranges, std::back_inserter(batch_));
  return {};
}

bool ha_ndb::is_point(const Batched& range) const {
  return range.is_value() && Cursor::is_point(*table, *binding_, active_index, range.first.key);
}

// REQUIRES: each range is a whole primary key.
Failure ha_ndb::read_batch(const std::vector<Batched>& ranges, ndb::handler::Locking locking) {
  std::vector<std::string> keys, images;
  std::vector<range_id_t> ids;
  std::vector<store::Value> values;
  for (const Batched& range : ranges) {
    image_.clear();
    if (!binding_->values_of(active_index, range.tuple(), &values) ||
        cluster_table().shape().encode_key(values, image_) != Error::ok)
      continue;
    keys.emplace_back(image_.view());
    ids.push_back(range.id);
  }
  if (keys.empty()) return {};
  counters.batched_reads++;
  const auto read = [&] { return read_keys(session_->transaction(), cluster_table(), locking, keys, &images); };
  if (Failure f = session_->attempt(read)) return f;
  for (std::size_t i = 0; i < keys.size(); i++) {
    if (images[i].empty()) continue;
    if (locking.lock != client::Lock::none) session_->note_lock(*this, locking.lock, images[i]);
    batch_.push_back({ids[i], std::move(images[i])});
  }
  return {};
}

Failure ha_ndb::look_up_batch(std::vector<Batched>& ranges) {
  const Binding::BoundKey& bound = binding_->key(active_index);
  const bool unique = bound.unique >= 0 && (bound.order == nullptr || is_point(ranges.back()));
  client::Access access{client::Access::unique, static_cast<std::size_t>(bound.unique)};
  if (!unique) {
    const auto& orders = cluster_table().orders();
    const auto order = std::ranges::find_if(orders, [&](const auto& o) { return o->id() == bound.order->id(); });
    batch_fields_ = binding_->read_fields(active_index);
    access = {client::Access::ordered, static_cast<std::size_t>(order - orders.begin()), filter_,
              binding_->columns_of(batch_fields_)};
    if (access.columns.empty()) batch_fields_.clear();
    counters.scans++;
  }
  const client::Lookups lookups(session_->transaction().cluster(), cluster_table(), access);
  std::vector<std::string> keys;
  std::vector<bool> asked;
  std::vector<store::Value> values;
  for (const Batched& range : ranges) {
    std::string key;
    asked.push_back(unique ? is_point(range) && binding_->values_of(active_index, range.tuple(), &values) &&
                                 lookups.encode(values, &key)
                           : range.is_value() && cursor().place_of(active_index, range.first.key, &key));
    if (asked.back()) keys.push_back(std::move(key));
  }
  counters.batched_reads++;
  std::vector<client::Lookups::Rows> found;
  Failure f = session_->attempt([&] {
    auto answer = session_->transaction().committed().look_up(lookups, keys);
    if (answer) found = std::move(*answer);
    return answer.failure();
  });
  if (f) return f;
  auto rows = found.begin();
  for (std::size_t i = 0; i < ranges.size(); rows += asked[i++] ? 1 : 0) {
    if (!asked[i] || !*rows) {
      batch_.push_back(std::move(ranges[i]));
      continue;
    }
    for (const Bytes image : images_in(**rows, bound.order)) batch_.push_back({ranges[i].id, std::string(image)});
  }
  return {};
}

// HA_ERR_END_OF_FILE: there is no row.
int ha_ndb::take_batched(Batched next) {
  uchar* const record = table->record[0];
  if (next.image.empty()) {
    in_open_range_ = true;
    Cursor& rows = cursor();
    const Cursor::Options options = cursor_options(Extent::whole);
    return deliver(rows.range(active_index, std::move(next.first), std::move(next.last), false, options), record);
  }
  // A cascade of an earlier row's change may have reached this one.
  store::KeyBuffer buffer;
  const Bytes key = cluster_table().shape().key_of(next.image, buffer);
  if (const auto* own = session_->transaction().own(cluster_table().id(), key))
    return own->has_value() ? take(**own, record) : HA_ERR_END_OF_FILE;
  if (batch_fields_.empty() || binding_->covers(batch_fields_)) return take(next.image, record);
  return deliver(cursor().by_primary_key(key, cursor_options(Extent::whole)), record);
}

int ha_ndb::multi_range_read_next(range_id_t* range) {
  if (!in_batches_) return ::handler::multi_range_read_next(range);
  SCOPE_VALUE(caller_, Caller::batch);
  const int status = ha_index_next(table->record[0]);
  *range = batch_range_;
  return status;
}

int ha_ndb::next_batched() {
  int status = in_open_range_ ? deliver(cursor_->next(), table->record[0]) : HA_ERR_END_OF_FILE;
  while (status == HA_ERR_END_OF_FILE) {
    in_open_range_ = false;
    while (batch_.empty() && keys_left_) {
      if (const Failure f = fetch_batch()) return fail(f);
    }
    if (batch_.empty()) break;
    Batched next = std::move(batch_.front());
    batch_.pop_front();
    batch_range_ = next.id;
    status = take_batched(std::move(next));
  }
  return status;
}

int ha_ndb::multi_range_read_explain_info(uint mode, char* text, size_t size) {
  return (mode & HA_MRR_USE_DEFAULT_IMPL) != 0
             ? 0
             : static_cast<int>(std::string_view("Batched key reads").copy(text, size));
}

}  // namespace ndb::mariadb
