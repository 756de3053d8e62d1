// WHERE x IN (..), and joins through MariaDB's join buffer. The handler takes many ranges at once, and has their rows
// fetched together (read_ahead.h). Its cursor then reads one range after the other.
#include "ha_ndb.h"
#include "plan.h"
#include "shortcuts.h"

namespace ndb::mariadb {
namespace {

// MariaDB offers one only if the session has raised join_cache_level. It serves keys that cannot be foreseen, and locks
// no row on a guess. But it gives up the order of the rows.
bool wants_join_buffer(const JOIN_TAB* tab, const TableReader& reader, uint key) {
  if (reader.read_ahead() == nullptr || tab == nullptr || tab->ref.key != static_cast<int>(key)) return false;
  const JOIN_TAB* first =
      tab->bush_root_tab != nullptr ? tab->bush_root_tab->bush_children->start : tab->join->join_tab;
  if (std::any_of(first, tab, [](const JOIN_TAB& earlier) { return earlier.use_join_cache; })) return true;
  if (has_limit(*tab->join) && tab->join->group_list == nullptr) return false;
  return reader.row_lock() != client::Lock::none || !reader.read_ahead()->can_foresee(tab->ref);
}

}  // namespace

// MariaDB asks for its default implementation in every statement that writes, because its other one reorders the rows.
// Batches keep the order, and show the statement's own writes.
bool ha_ndb::takes_batches(uint key, RANGE_SEQ_IF* ranges, void* parameter, uint count, uint flags) {
  if ((flags & HA_MRR_USE_DEFAULT_IMPL) != 0 && ha_thd()->lex->sql_command == SQLCOM_SELECT) return false;
  bool values = read_ahead() != nullptr;
  KEY_MULTI_RANGE range;
  uint seen = 0;
  for (range_seq_t at = ranges->init(parameter, count, flags); values && !ranges->next(at, &range); seen++) {
    if ((range.range_flag & EQ_RANGE) != 0) continue;
    if (reader().row_lock() != client::Lock::none) return false;
    values = !place_of_group(*binding_, key, {KeyBound::of(range.start_key), KeyBound::of(range.end_key)}).empty();
  }
  return values && seen > 1;
}

ha_rows ha_ndb::multi_range_read_info(uint key, uint ranges, uint rows, uint parts, uint* buffer_size, uint* flags,
                                      Cost_estimate* cost) {
  const ha_rows status = ::handler::multi_range_read_info(key, ranges, rows, parts, buffer_size, flags, cost);
  if (reader_ && wants_join_buffer(table->reginfo.join_tab, *reader_, key)) *flags &= ~uint{HA_MRR_USE_DEFAULT_IMPL};
  return status;
}

int ha_ndb::multi_range_read_init(RANGE_SEQ_IF* ranges, void* parameter, uint count, uint mode,
                                  HANDLER_BUFFER* buffer) {
  reader().begin_list((mode & HA_MRR_USE_DEFAULT_IMPL) == 0);
  return ::handler::multi_range_read_init(ranges, parameter, count, mode, buffer);
}

int ha_ndb::multi_range_read_next(range_id_t* range) {
  if (!reader().reads_list()) return ::handler::multi_range_read_next(range);
  const int status = reader().call_as(TableReader::Caller::batch, [&] { return ha_index_next(table->record[0]); });
  *range = reader().listed_range();
  return status;
}

// For ORDER BY .. DESC, MariaDB walks the ranges of multi_range_read_init() itself, and announces each one here.
int ha_ndb::prepare_range_scan(const key_range* first, const key_range* last) {
  KeyRange range;
  if (first != nullptr) range.first = KeyBound::of(*first);
  if (last != nullptr) range.last = KeyBound::of(*last);
  return reader().announce_descending(range);
}

int ha_ndb::multi_range_read_explain_info(uint mode, char* text, size_t size) {
  return (mode & HA_MRR_USE_DEFAULT_IMPL) != 0
             ? 0
             : static_cast<int>(std::string_view("Batched key reads").copy(text, size));
}

}  // namespace ndb::mariadb
