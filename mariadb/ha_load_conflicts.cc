// How LOAD DATA skips or replaces rows in batches. Nobody can foresee the lines of a file, so the handler accepts each
// row and lets it wait. It then locks the keys of many, and does for each what MariaDB would have done.
#include "errors.h"
#include "ha_ndb.h"

namespace ndb::mariadb {
namespace {

constexpr std::size_t kWaitingRowsMax = 1024, kWaitingBytesMax = 1u << 20;

bool is_last_unique_key(const TABLE& table, uint key) {
  return std::none_of(table.key_info + key + 1, table.key_info + table.s->keys,
                      [](const KEY& later) { return (later.flags & HA_NOSAME) != 0; });
}

}  // namespace

// A subquery could read what REPLACE cascades to, and only MariaDB computes virtual columns.
int ha_ndb::load_row(Step step) {
  if (!handles_duplicates_ || ha_thd()->lex->sql_command != SQLCOM_LOAD) return insert_step(std::move(step));
  LEX& statement = *ha_thd()->lex;
  const bool ignores = statement.duplicates == DUP_ERROR;
  if (meets_conflicts_later(step.image) && may_learn_fate_later(step.image, step.number) &&
      (ignores || (table->vfield == nullptr && statement.is_single_level_stmt() && !statement.ignore &&
                   conflict_probe() != nullptr))) {
    step.may_be_skipped = ignores;
    return load_later(std::move(step));
  }
  if (const int error = write_waiting_rows()) return error;
  const Failure failure = session_->flush_skippable();
  return failure ? fail(failure) : insert_step(std::move(step));
}

// Until IGNORE meets a conflict, it is quicker to just insert the rows.
int ha_ndb::load_later(Step step) {
  if (step.may_be_skipped && waiting_.empty() &&
      (!expects_conflicts_ || conflict_probe() == nullptr || !probe_->knows_all_parents()))
    return write(std::move(step), true);
  step.row = ha_thd()->get_stmt_da()->current_row_for_warning();
  waiting_bytes_ = (waiting_.empty() ? 0 : waiting_bytes_) + step.image.size();
  waiting_.push_back(std::move(step));
  return waiting_.size() < kWaitingRowsMax && waiting_bytes_ < kWaitingBytesMax ? 0 : write_waiting_rows();
}

int ha_ndb::write_waiting_rows() {
  if (waiting_.empty()) return 0;
  if (const Failure failure = session_->flush_skippable()) return fail(failure);
  Diagnostics_area& conditions = *ha_thd()->get_stmt_da();
  const auto present_row = static_cast<long>(conditions.current_row_for_warning());
  const std::string present_record(view_of(table->record[0], table->s->reclength));
  Writer present_image = std::exchange(image_, {});
  expects_conflicts_ = skipped_rows_ != 0;
  int status = 0;
  while (status == 0 && !waiting_.empty()) {
    const Step step = std::move(waiting_.front());
    waiting_.pop_front();
    conditions.set_current_row_for_warning(static_cast<long>(step.row));
    status = step.may_be_skipped ? insert_step(step) : replace_rows_by(step);
    if (status != 0) status = status != kReported && report_refusal(step, status, {}) ? 0 : kReported;
  }
  if (status == 0) conditions.set_current_row_for_warning(present_row);
  std::ranges::copy(present_record, table->record[0]);
  image_ = std::move(present_image);
  return status;
}

// Each row in the way is deleted, but MariaDB overwrites the last one if no foreign key could tell the difference.
int ha_ndb::replace_rows_by(const Step& step) {
  for (;;) {
    int status = insert_step(step);
    if (status != HA_ERR_FOUND_DUPP_KEY || is_taken(step.number, status)) return status;
    const uint key = duplicate_key_;
    table->use_all_columns();
    if (const Failure failure = binding_->decode(step.image, {table->record[0], true}, session_->transaction()))
      return fail(failure);
    std::vector<uchar> values(table->key_info[key].key_length);
    key_copy(values.data(), table->record[0], &table->key_info[key], 0);
    status = ha_index_read_idx_map(table->record[1], key, values.data(), HA_WHOLE_KEY, HA_READ_KEY_EXACT);
    if (status != 0) return status;
    const bool overwrites = !referenced_by_foreign_key() && is_last_unique_key(*table, key);
    status = overwrites ? ha_update_row(table->record[1], table->record[0]) : ha_delete_row(table->record[1]);
    replaced_rows_ += status == 0 ? 1 : 0;
    if (overwrites || status != 0) return status == HA_ERR_RECORD_IS_THE_SAME ? 0 : status;
  }
}

}  // namespace ndb::mariadb
