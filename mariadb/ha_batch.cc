// WHERE id IN (..) and joins on a primary key: many rows in one round trip.
#include "ha_ndb.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kKeysTogether = 1024;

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

}  // namespace

bool ha_ndb::reads_in_batches(uint key) const { return binding_->key(key).primary; }

ha_rows ha_ndb::multi_range_read_info_const(uint key, RANGE_SEQ_IF* ranges, void* parameter, uint count,
                                            uint* buffer_size, uint* flags, Cost_estimate* cost) {
  bool points = reads_in_batches(key) && (*flags & HA_MRR_USE_DEFAULT_IMPL) == 0;
  const ha_rows rows = ::handler::multi_range_read_info_const(key, ranges, parameter, count, buffer_size, flags, cost);
  cost->idx_io_count = 0;  // an index has no blocks to read
  KEY_MULTI_RANGE range;
  uint seen = 0;
  for (range_seq_t at = ranges->init(parameter, count, *flags); points && !ranges->next(at, &range); seen++)
    points = (range.range_flag & (UNIQUE_RANGE | EQ_RANGE | NULL_RANGE)) == (UNIQUE_RANGE | EQ_RANGE);
  if (points && seen > 1) *flags &= ~uint{HA_MRR_USE_DEFAULT_IMPL};
  return rows;
}

ha_rows ha_ndb::multi_range_read_info(uint key, uint ranges, uint rows, uint parts, uint* buffer_size, uint* flags,
                                      Cost_estimate* cost) {
  const ha_rows status = ::handler::multi_range_read_info(key, ranges, rows, parts, buffer_size, flags, cost);
  if (reads_in_batches(key) && parts == table->key_info[key].user_defined_key_parts)
    *flags &= ~uint{HA_MRR_USE_DEFAULT_IMPL};
  return status;
}

int ha_ndb::multi_range_read_init(RANGE_SEQ_IF* ranges, void* parameter, uint count, uint mode,
                                  HANDLER_BUFFER* buffer) {
  keys_left_ = in_batches_ = (mode & HA_MRR_USE_DEFAULT_IMPL) == 0 && reads_in_batches(active_index);
  batch_.clear();
  return ::handler::multi_range_read_init(ranges, parameter, count, mode, buffer);
}

// Leaves batch_ empty only when no key is left.
Failure ha_ndb::fetch_batch() {
  const Cursor::Options options = cursor_options(Extent::whole);
  const store::RowShape& shape = cluster_table().shape();
  const std::size_t most =
      options.locking.lock != client::Lock::none && options.locking.batch == 1
          ? 1
          : std::clamp<std::size_t>(limits::kReadBytesMax / shape.image_bytes_max(), 1, kKeysTogether);
  std::vector<store::Value> values;
  for (bool more = true; more && batch_.empty();) {
    std::vector<std::string> keys, images;
    std::vector<range_id_t> ids;
    KEY_MULTI_RANGE range;
    while (keys.size() < most && (more = !mrr_funcs.next(mrr_iter, &range))) {
      image_.clear();
      if (!binding_->values_of(active_index, range.start_key.key, &values) ||
          shape.encode_key(values, image_) != Error::ok)
        continue;
      keys.emplace_back(image_.view());
      ids.push_back(range.ptr);
    }
    keys_left_ = more;  // MariaDB's ranges must not be asked again after their end
    if (keys.empty()) break;
    counters.batched_reads++;
    const auto read = [&] {
      return read_keys(session_->transaction(), cluster_table(), options.locking, keys, &images);
    };
    if (Failure f = session_->attempt(read)) return f;
    for (std::size_t i = 0; i < keys.size(); i++) {
      if (images[i].empty()) continue;
      if (options.locking.lock != client::Lock::none) session_->note_lock(*this, options.locking.lock, images[i]);
      batch_.emplace_back(ids[i], std::move(images[i]));
    }
  }
  return {};
}

int ha_ndb::multi_range_read_next(range_id_t* range) {
  if (!in_batches_) return ::handler::multi_range_read_next(range);
  for (;;) {
    if (const Failure f = batch_.empty() && keys_left_ ? fetch_batch() : Failure{}) return fail(f);
    if (batch_.empty()) return HA_ERR_END_OF_FILE;
    auto [id, image] = std::move(batch_.front());
    batch_.pop_front();
    *range = id;
    // A cascade of an earlier row's change may have reached this one.
    store::KeyBuffer buffer;
    const auto* own = session_->transaction().own(cluster_table().id(), cluster_table().shape().key_of(image, buffer));
    if (own == nullptr || own->has_value()) return take(own == nullptr ? image : **own, table->record[0]);
  }
}

int ha_ndb::multi_range_read_explain_info(uint mode, char* text, size_t size) {
  return (mode & HA_MRR_USE_DEFAULT_IMPL) != 0
             ? 0
             : static_cast<int>(std::string_view("Batched key reads").copy(text, size));
}

}  // namespace ndb::mariadb
