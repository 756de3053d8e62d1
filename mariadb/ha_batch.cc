// WHERE x IN (..), and joins through MariaDB's join buffer. The handler takes many ranges at once, and has their rows
// fetched together (read_ahead.h). Its cursor then reads one range after the other.
#include "ha_ndb.h"
#include "plan.h"
#include "shortcuts.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kKeysTogether = 1024;
constexpr std::size_t kKeysWithLimit = 32;  // at least, unless their rows are locked

}  // namespace

// MariaDB offers one only if the session has raised join_cache_level. It serves keys that cannot be foreseen, and locks
// no row on a guess. But it gives up the order of the rows.
bool ha_ndb::wants_join_buffer(uint key) const {
  const JOIN_TAB* tab = table->reginfo.join_tab;
  if (!ahead_ || tab == nullptr || tab->ref.key != static_cast<int>(key)) return false;
  const JOIN_TAB* first =
      tab->bush_root_tab != nullptr ? tab->bush_root_tab->bush_children->start : tab->join->join_tab;
  if (std::any_of(first, tab, [](const JOIN_TAB& earlier) { return earlier.use_join_cache; })) return true;
  if (has_limit(*tab->join) && tab->join->group_list == nullptr) return false;
  return row_lock() != client::Lock::none || !ahead_->can_foresee(tab->ref);
}

bool ha_ndb::takes_batches(RANGE_SEQ_IF* ranges, void* parameter, uint count, uint flags) {
  bool values = ahead_ && (flags & HA_MRR_USE_DEFAULT_IMPL) == 0;
  KEY_MULTI_RANGE range;
  uint seen = 0;
  for (range_seq_t at = ranges->init(parameter, count, flags); values && !ranges->next(at, &range); seen++)
    values = (range.range_flag & EQ_RANGE) != 0;
  return values && seen > 1;
}

ha_rows ha_ndb::multi_range_read_info(uint key, uint ranges, uint rows, uint parts, uint* buffer_size, uint* flags,
                                      Cost_estimate* cost) {
  const ha_rows status = ::handler::multi_range_read_info(key, ranges, rows, parts, buffer_size, flags, cost);
  if (wants_join_buffer(key)) *flags &= ~uint{HA_MRR_USE_DEFAULT_IMPL};
  return status;
}

int ha_ndb::multi_range_read_init(RANGE_SEQ_IF* ranges, void* parameter, uint count, uint mode,
                                  HANDLER_BUFFER* buffer) {
  keys_left_ = in_batches_ = (mode & HA_MRR_USE_DEFAULT_IMPL) == 0 && ahead_;
  if (ahead_) ahead_->listed().clear();
  keys_listed_ = 0;
  in_open_range_ = false;
  return ::handler::multi_range_read_init(ranges, parameter, count, mode, buffer);
}

Failure ha_ndb::fetch_batch(const Cursor::Options& options) {
  const std::size_t needed = options.locking.needed;
  const std::size_t most = needed == 0                        ? kKeysTogether
                           : row_lock() == client::Lock::none ? std::max({needed, kKeysWithLimit, keys_listed_})
                           : binding_->key(active_index).primary && keys_listed_ < needed ? needed - keys_listed_
                                                                                          : keys_listed_ / 4;
  std::deque<ReadAhead::Listed>& listed = options.ahead->listed();
  KEY_MULTI_RANGE next;
  // MariaDB's ranges must not be asked again after their end.
  while ((keys_left_ = !mrr_funcs.next(mrr_iter, &next))) {
    listed.push_back({next.ptr, {KeyBound::of(next.start_key), KeyBound::of(next.end_key)}});
    if (listed.size() >= std::min(most, kKeysTogether)) break;
  }
  keys_listed_ += listed.size();
  cursor_.reset();  // it views the rows of the last batch
  return options.ahead->fetch_listed(active_index, options);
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
    const Cursor::Options options = cursor_options(Extent::whole);
    std::deque<ReadAhead::Listed>& listed = options.ahead->listed();
    if (const Failure f = listed.empty() && keys_left_ ? fetch_batch(options) : Failure{}) return fail(f);
    if (listed.empty()) break;
    KeyRange range = std::move(listed.front().range);
    batch_range_ = listed.front().id;
    listed.pop_front();
    in_open_range_ = true;
    status = deliver(cursor().range(active_index, std::move(range), false, options), table->record[0]);
  }
  return status;
}

int ha_ndb::multi_range_read_explain_info(uint mode, char* text, size_t size) {
  return (mode & HA_MRR_USE_DEFAULT_IMPL) != 0
             ? 0
             : static_cast<int>(std::string_view("Batched key reads").copy(text, size));
}

}  // namespace ndb::mariadb
