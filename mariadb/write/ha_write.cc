// The handler's calls that write. They go to the statement's TableWriter.
#include "ha_ndb.h"
#include "settings.h"
#include "table_copy.h"

namespace ndb::mariadb {
namespace {

bool assigns_indexed_column(const TABLE& table) {
  return std::ranges::any_of(std::span(table.field, table.s->fields), [&](const Field* field) {
    return (field->flags & PART_KEY_FLAG) != 0 && bitmap_is_set(table.write_set, field->field_index);
  });
}

}  // namespace

TableWriter& ha_ndb::writer() {
  NDB_CHECK(binding_ != nullptr);
  return writer_ ? *writer_ : writer_.emplace(*binding_, Session::of(ha_thd()), counter_);
}

int ha_ndb::write_row(const uchar* record) {
  if (is_copy_) return TableCopy::of(ha_thd())->write_row(writer());
  return writer().insert(record);
}

int ha_ndb::update_row(const uchar* before, const uchar* after) {
  return writer().update(position_.image, before, after);
}

int ha_ndb::delete_row(const uchar*) { return writer().remove(position_.image, read_ahead()); }

// It runs here, because MariaDB can still read the row itself if the data node cannot compute a value.
int ha_ndb::direct_update_rows_init(List<Item>* fields) {
  Session& session = Session::of(ha_thd());
  ndb::handler::Transaction& x = session.transaction();
  if (x.read_view().has_snapshot() || x.read_view().conflicts() != nullptr) return HA_ERR_WRONG_COMMAND;
  const bool commits = !session.in_transaction();
  if (commits && x.active()) return HA_ERR_WRONG_COMMAND;
  if (!commits && !assigns_indexed_column(*table)) return HA_ERR_WRONG_COMMAND;  // the write takes no trip of its own
  DirectUpdate update(*binding_, x);
  if (!update.prepare(const_cast<COND*>(pushed_cond), *fields, ha_thd()->lex->value_list)) return HA_ERR_WRONG_COMMAND;
  Result<DirectUpdate::Counts>& counts = writer().direct_counts();
  if (!commits) {
    const Result<bool> is_written = update.run_in_transaction(session.buffer());
    if (is_written && !*is_written) return HA_ERR_WRONG_COMMAND;
    counts = DirectUpdate::Counts{1, 1};
    if (!is_written) counts = is_written.failure();
    return 0;
  }
  (void)session.attempt([&] { return (counts = update.run(settings::durable(ha_thd()))).failure(); });
  const Error e = counts.error();
  return e == Error::value_out_of_range || e == Error::row_too_large ? HA_ERR_WRONG_COMMAND : 0;
}

int ha_ndb::direct_update_rows(ha_rows* changed, ha_rows* found) {
  const Result<DirectUpdate::Counts>& counts = writer().direct_counts();
  if (!counts) return fail(counts.failure());
  *changed = counts->changed;
  *found = counts->found;
  // What the wrappers of the read and the update would have counted.
  increment_statistics(&SSV::ha_read_key_count);
  if (*changed != 0) increment_statistics(&SSV::ha_update_count);
  ha_thd()->inc_examined_row_count(*found);
  index_rows_read[table->s->primary_key] += *found;
  count_rows(*this, *found, *changed);
  return 0;
}

void ha_ndb::start_bulk_insert(ha_rows, uint) { writer().begin_bulk(); }

int ha_ndb::end_bulk_insert() {
  const int status = writer_ ? writer_->end_bulk() : 0;
  if (status != 0) my_errno = status;
  return status;
}

// ---- AUTO_INCREMENT

void ha_ndb::get_auto_increment(ulonglong, ulonglong, ulonglong wanted, ulonglong* first, ulonglong* reserved) {
  const Result<AutoIncrement::Interval> drawn = writer().draw_numbers(wanted);
  if (!drawn) fail(drawn.failure());
  *first = drawn ? drawn->first : ULONGLONG_MAX;
  *reserved = drawn ? drawn->count : 0;
}

// MariaDB would go back to the end of the last interval but one, where the numbers of another session may begin.
void ha_ndb::restore_auto_increment(ulonglong previous) {
  ::handler::restore_auto_increment(previous);
  next_insert_id = std::max(next_insert_id, auto_inc_interval_for_cur_row.minimum());
}

void ha_ndb::release_auto_increment() {
  counter_.end_inserts();
  if (writer_) writer_->end_inserts();
}

}  // namespace ndb::mariadb
