#include "key_abilities.h"

#include <bit>

#include "plan.h"

namespace ndb::mariadb {
namespace {

// Whether the index has this appended part, in MariaDB's order.
bool has_appended_part(const Binding& binding, uint key, uint part) {
  const store::SortOrder* order = binding.key(key).order;
  if (order == nullptr || part >= order->all_columns()) return false;
  const KEY_PART_INFO& info = binding.form().key_info[key].key_part[part];
  const Binding::BoundField& field = *binding.bound(*info.field);
  const bool descends = (info.key_part_flag & HA_REVERSE_SORT) != 0;
  if (order->column(part) != field.column || order->descending(part) != descends) return false;
  const bool is_date = field.codec.form() == Form::date || field.codec.form() == Form::datetime;
  if (is_date && !field.ordered) return false;  // its month or day may be zero
  return !field.codec.has_own_order();
}

void trim_appended_parts(const Binding& binding, uint number) {
  const KEY& shared = binding.form().s->key_info[number];
  KEY& key = binding.form().key_info[number];
  key.ext_key_parts = shared.user_defined_key_parts;
  while (key.ext_key_parts < shared.ext_key_parts && has_appended_part(binding, number, key.ext_key_parts))
    key.ext_key_parts++;
  key.ext_key_flags = key.ext_key_parts == shared.ext_key_parts ? shared.ext_key_flags : shared.flags;
  key.usable_key_parts = std::min(shared.usable_key_parts, key.ext_key_parts);
  key.ext_key_part_map = shared.ext_key_part_map;
  for (uint p = key.ext_key_parts; p < shared.ext_key_parts; p++)
    key.ext_key_part_map -= std::bit_floor(key.ext_key_part_map);
}

// A part behind one with an order of its own is still sorted, once the statement fixes the value of that one.
void mark_key_fields(const Binding& binding, uint key) {
  const TABLE& form = binding.form();
  for (Field* field : std::span(form.field, form.s->fields)) {
    field->part_of_key.clear_bit(key);
    field->part_of_sortkey.clear_bit(key);
  }
  if (binding.key(key).order == nullptr) return;
  const KEY& info = form.key_info[key];
  for (uint p = 0; p < info.ext_key_parts; p++) {
    Field& field = *form.field[info.key_part[p].fieldnr - 1];
    if (field.key_length() != info.key_part[p].length || (field.flags & BLOB_FLAG) != 0) continue;
    field.part_of_key.set_bit(key);
    if (!binding.has_own_order(key, p)) field.part_of_sortkey.set_bit(key);
  }
}

}  // namespace

void tell_key_abilities(const Binding& binding) {
  for (uint key = 0; key < binding.form().s->keys; key++) {
    if (!is_long_unique(binding.form().s->key_info[key])) trim_appended_parts(binding, key);
    mark_key_fields(binding, key);
  }
}

void warn_of_unpadded_order(const TABLE& form) {
  LEX& statement = *form.in_use->lex;
  if (!has_trait(statement, kChangesRows) || !has_limit(statement)) return;
  for (const Field* field : std::span(form.field, form.s->fields)) {
    if (field->real_type() != MYSQL_TYPE_STRING || !field->has_charset()) continue;
    if ((field->flags & PART_KEY_FLAG) == 0 || (field->charset()->state & MY_CS_NOPAD) == 0) continue;
    warn(form.in_use,
         fmt::format("InnoDB's index would pad column '{}', so LIMIT may choose other rows", field->field_name.str));
  }
}

}  // namespace ndb::mariadb
