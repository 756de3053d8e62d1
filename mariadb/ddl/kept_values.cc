#include "kept_values.h"

#include "row_conversion.h"

namespace ndb::mariadb {

KeptValues::KeptValues(TABLE& source, TABLE& copy, std::vector<Field*> origins, const schema::AlterFacts& facts)
    : source_(source),
      copy_(copy),
      thd_(source.in_use),
      origins_(std::move(origins)),
      generated_(std::exchange(copy.vfield, nullptr)),
      date_modes_(thd_->variables.sql_mode & (MODE_NO_ZERO_DATE | MODE_NO_ZERO_IN_DATE)) {
  for (const std::size_t number : facts.tested_virtual_columns) tested_columns_.push_back(copy.field[number]);
  for (const std::size_t number : facts.tested_checks) tested_checks_.push_back(checks_of(copy)[number]);
  tested_checks_.push_back(nullptr);
  copy.check_constraints = nullptr;
  thd_->variables.sql_mode &= ~date_modes_;
  for (const Field* origin : origins_) {  // MariaDB would not read the generated ones
    if (origin != nullptr && origin->stored_in_db()) bitmap_set_bit(source_.read_set, origin->field_index);
  }
}

// Where a column becomes NOT NULL, InnoDB stores its former default. MariaDB's copy has stored zero.
void KeptValues::fill_in_defaults() {
  const my_ptrdiff_t to_defaults = source_.s->default_values - source_.record[0];
  for (std::size_t i = 0; i < origins_.size(); i++) {
    Field* origin = origins_[i];
    if (origin == nullptr || copy_.field[i]->real_maybe_null() || !origin->is_real_null()) continue;
    if (origin->is_real_null(to_defaults) || origin->default_value != nullptr) continue;
    origin->move_field_offset(to_defaults);
    copy_.field[i]->store_field(origin);
    origin->move_field_offset(-to_defaults);
  }
}

void KeptValues::copy_stored_columns() {
  for (Field** next = generated_; *next != nullptr; next++) {
    Field* origin = origins_[(*next)->field_index];
    if (origin == nullptr || !(*next)->stored_in_db()) continue;
    Copy_field value;
    value.set(*next, origin, false);
    value.do_copy(&value);
  }
}

// The cluster stores the virtual columns of all indexes, also of those that InnoDB would leave alone.
void KeptValues::compute_quietly() {
  const Strictness quiet(thd_, Strictness::silent);
  Dummy_error_handler no_warnings;
  thd_->push_internal_handler(&no_warnings);
  SCOPE_EXIT([this] { thd_->pop_internal_handler(); });
  SCOPE_VALUE(copy_.vfield, generated_);
  compute_virtual_columns(copy_);
}

int KeptValues::complete_row() {
  const sql_mode_t modes_of_session = thd_->variables.sql_mode | date_modes_;
  fill_in_defaults();
  if (!tested_columns_.empty()) {  // it may compute stored columns, too
    SCOPE_VALUE(thd_->variables.sql_mode, modes_of_session);
    const auto is_invalid = [this](Field* field) { return copy_.update_virtual_field(field, false) != 0; };
    if (std::ranges::any_of(tested_columns_, is_invalid)) return VIEW_CHECK_ERROR;
  }
  if (generated_ != nullptr) copy_stored_columns();
  SCOPE_VALUE(thd_->variables.sql_mode, modes_of_session);
  if (generated_ != nullptr) compute_quietly();
  SCOPE_VALUE(copy_.check_constraints, tested_checks_.data());
  return copy_.verify_constraints(thd_->lex->ignore);
}

}  // namespace ndb::mariadb
