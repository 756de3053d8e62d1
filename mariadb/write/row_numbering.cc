#include "row_numbering.h"

namespace ndb::mariadb {

handler::RowOrigin RowNumbering::origin() const {
  const THD& thd = *form_.in_use;
  return {.row = thd.get_stmt_da()->current_row_for_warning(),
          .insert_id = thd.first_successful_insert_id_in_cur_stmt,
          .counter_least = counter_.least()};
}

bool RowNumbering::needs_verdict(const handler::NewRow& row, const handler::WritePolicy& policy) const {
  constexpr std::uint64_t kExactRows = 64;  // of a load with IGNORE; a later row uses up its number even if skipped
  if (policy.sure_inserts) return row.origin.generated && source().has_blocks();  // these may have taken numbers
  if (form_.found_next_number_field == nullptr || !policy.late_inserts) return false;
  if (policy.on_conflict != handler::OnConflict::fail) {
    const bool decides_insert_id = row.origin.generated && row.origin.insert_id == 0;
    return decides_insert_id || counter_.rows() < kExactRows;
  }
  if (policy.inserts_many || row.origin.generated) return false;
  // A single row raises the counter before its commit, which is harmless only if the counter is beyond it anyway.
  const meta::Table& table = binding_.table().definition();
  const bool number_is_key = table.primary_key.size() == 1 && table.columns[table.primary_key.front()].auto_increment;
  if (number_is_key && !table.has_insert_rules()) return false;
  return !source().has_passed(counter_.after_given(number_in(row.image)));
}

std::uint64_t RowNumbering::number_in(Bytes image) const {
  const Field* field = form_.found_next_number_field;
  if (field == nullptr) return 0;
  const store::Value number = binding_.table().shape().get(image, binding_.bound(*field)->column);
  return number.u <= field->get_max_int_value() ? number.u : 0;
}

void RowNumbering::note_given(Bytes image) {
  const std::uint64_t number = number_in(image);
  if (number != 0) counter_.set_least(std::max(counter_.least(), counter_.after_given(number)));
}

// In these statements, InnoDB counts the given number of a duplicate, too.
void RowNumbering::note_duplicate(Bytes image) {
  const LEX& statement = *form_.in_use->lex;
  if (statement.duplicates == DUP_REPLACE || statement.sql_command == SQLCOM_INSERT_SELECT) note_given(image);
}

Failure RowNumbering::raise_counter() {
  const std::uint64_t least = counter_.least();
  counter_.set_least(0);
  if (least == 0 || x_.failed()) return {};
  NDB_CHECK(form_.found_next_number_field != nullptr);
  return source().raise(least, form_.found_next_number_field->get_max_int_value());
}

Failure RowNumbering::return_to(const handler::Refusal& refusal) {
  if (form_.found_next_number_field == nullptr) return {};
  const handler::Write& write = refusal.write;
  form_.in_use->first_successful_insert_id_in_cur_stmt = write.origin.insert_id;
  counter_.set_least(write.origin.counter_least);
  if (write.is_insert() && refusal.duplicate_key) note_duplicate(write.image);
  return refusal.is_number_taken() ? discard_taken(false) : Failure{};
}

Failure RowNumbering::discard_taken(bool may_draw_again) {
  if (Failure failure = source().recover()) return failure;
  if (!may_draw_again)
    return {Error::row_changed, "another client has stored a row with the generated AUTO_INCREMENT number"};
  NDB_CHECK(form_.next_number_field != nullptr);
  counter_.drop_drawn();
  form_.file->auto_inc_interval_for_cur_row.replace(0, 0, 0);
  form_.next_number_field->store(0, true);
  form_.auto_increment_field_not_null = false;
  return {};
}

}  // namespace ndb::mariadb
