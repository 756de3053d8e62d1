#include "next_keys.h"

#include <set>

#include "constants.h"
#include "next_records.h"

namespace ndb::mariadb {
namespace {

// The cache of an IN holds only the present value of its left side.
Item* uncached(Item* item) {
  while (item != nullptr && (item = item->real_item())->type() == Item::CACHE_ITEM)
    item = static_cast<Item_cache*>(item)->get_example();
  return item;
}

// False: the value is NULL or does not fit, so MariaDB will hardly ask for it.
bool store_in_record(Item& expression, Field& target) {
  target.set_notnull();
  if (expression.type() != Item::FIELD_ITEM)
    return expression.save_in_field(&target, true) == 0 && !target.is_real_null();
  Field& source = *static_cast<Item_field&>(expression).field;
  return !source.is_null() && target.store_field(&source) == 0;
}

// Null: there is none, or the rows have passed it already.
Item* condition_of(const TABLE& table) {
  if (table.const_table || table.file->pushed_cond != nullptr) return nullptr;
  if (const JOIN_TAB* tab = table.reginfo.join_tab) return tab->bush_root_tab == nullptr ? tab->select_cond : nullptr;
  LEX& statement = *table.in_use->lex;
  const bool has_one_table = statement.sql_command == SQLCOM_UPDATE || statement.sql_command == SQLCOM_DELETE;
  return has_one_table && statement.query_tables->table == &table ? statement.first_select_lex()->where : nullptr;
}

}  // namespace

std::optional<NextKeys> NextKeys::of(const Binding& binding, const TABLE_REF& ref) {
  if (!binding.key(static_cast<uint>(ref.key)).digests.empty()) return std::nullopt;
  NextKeys keys(binding, ref);
  for (uint p = 0; p < ref.key_parts; p++) {
    const Binding::BoundField* target = binding.bound(*binding.form().key_info[ref.key].key_part[p].field);
    Item* expression = uncached(ref.items[p]);
    const bool is_constant = expression != nullptr ? expression->const_item() : ref.items[p]->const_item();
    keys.parts_.push_back({target, is_constant ? nullptr : expression});
    if (is_constant) continue;
    if (target->codec.form() == Form::blob) return std::nullopt;  // its value lies outside the record
    if (expression == nullptr || !is_plain_expression(expression, &keys.columns_)) return std::nullopt;
  }
  if (std::ranges::contains(keys.columns_, &binding.form(), &Field::table)) return std::nullopt;
  keys.heed_conditions();
  return keys;
}

// Only the terms before the first one that is not plain, which may be the subquery with the look-up.
void NextKeys::heed(Item* condition) {
  std::vector<std::reference_wrapper<Item>> terms{*condition};
  if (is_cond_and(condition)) terms = items_of(*static_cast<Item_cond*>(condition)->argument_list());
  for (Item& term : terms) {
    std::vector<Field*> columns;
    if (!is_plain_expression(&term, &columns)) return;
    const auto is_at_hand = [](const Field* column) { return is_stored(*column) && (column->flags & BLOB_FLAG) == 0; };
    if (!std::ranges::all_of(columns, is_at_hand)) continue;
    conditions_.push_back(&term);
    columns_.insert(columns_.end(), columns.begin(), columns.end());
  }
}

// MariaDB looks up no key for a row that it rejects.
void NextKeys::heed_conditions() {
  std::set<const TABLE*> tables;
  for (const Field* column : columns_) tables.insert(column->table);
  for (const TABLE* table : tables) {
    if (Item* condition = condition_of(*table)) heed(condition);
  }
}

void NextKeys::compute(const ShowRows& show_rows, const Each& each) const {
  TABLE& form = binding_->form();
  std::vector<store::Value> values(parts_.size());
  std::vector<std::string> scratch(parts_.size());
  const KEY_PART_INFO* part = form.key_info[index_].key_part;
  const uchar* at = ref_->key_buff;
  for (std::size_t p = 0; p < parts_.size(); at += part[p++].store_length) {
    if (parts_[p].expression != nullptr || (part[p].null_bit != 0 && *at != 0)) continue;
    const FieldCodec& codec = parts_[p].target->codec;
    if (!codec.read_key(part[p], at + (part[p].null_bit != 0 ? 1 : 0), &values[p], &scratch[p])) return;
  }
  SavedRecords saved;
  saved.add(form);
  const TrialConversion trial(form.in_use);
  show_rows([&] {
    if (!std::ranges::all_of(conditions_, &Item::val_bool)) return true;
    for (std::size_t p = 0; p < parts_.size(); p++) {
      const auto& [target, expression] = parts_[p];
      if (expression == nullptr) continue;
      if (!store_in_record(*expression, *target->field)) return true;
      if (!target->codec.read(target->field->ptr, &values[p], &scratch[p])) return true;
    }
    return each(values);
  });
}

bool NextKeys::preview(const Each& each) const {
  bool has_position = true;
  compute([&](const std::function<bool()>& each_row) { has_position = preview_records(columns_, each_row); }, each);
  return has_position;
}

}  // namespace ndb::mariadb
