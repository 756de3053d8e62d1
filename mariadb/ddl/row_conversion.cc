#include "row_conversion.h"

namespace ndb::mariadb {

RowConversion::RowConversion(TABLE& altered, const Alter_info& statement) : altered_(altered) {
  altered.use_all_columns();
  restore_record(&altered, s->default_values);
  Field** next = altered.field;
  for (const Create_field& given : items_of(statement.create_list)) {
    Field* field = *next++;
    if (field->vcol_info != nullptr) continue;
    if (given.field != nullptr) {
      copies_.emplace_back().set(field, given.field, false);
    } else if (field->default_value != nullptr) {
      field->set_default();
    }
  }
}

void RowConversion::copy_plain_columns() {
  for (Copy_field& copy : copies_) copy.do_copy(&copy);
}

void RowConversion::convert() {
  copy_plain_columns();
  if (altered_.vfield != nullptr) altered_.update_virtual_fields(altered_.file, VCOL_UPDATE_FOR_WRITE);
}

std::span<Virtual_column_info*> checks_of(const TABLE& form) {
  std::size_t count = 0;
  while (form.check_constraints != nullptr && form.check_constraints[count] != nullptr) count++;
  return {form.check_constraints, count};
}

void compute_virtual_columns(TABLE& form) {
  if (form.vfield != nullptr) form.update_virtual_fields(form.file, VCOL_UPDATE_FOR_READ);
}

}  // namespace ndb::mariadb
