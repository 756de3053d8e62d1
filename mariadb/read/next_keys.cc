#include "next_keys.h"

#include <set>

#include "next_records.h"

namespace ndb::mariadb {
namespace {

// The cache of an IN holds only the present value of its left side.
Item* uncached(Item* item) {
  while (item != nullptr && item->real_item()->type() == Item::CACHE_ITEM)
    item = static_cast<Item_cache*>(item->real_item())->get_example();
  return item;
}

enum class Stored { value, null, misfit };

Stored store_in_record(Item& expression, Field& target) {
  target.set_notnull();
  if (expression.type() != Item::FIELD_ITEM) {
    const bool fits = expression.save_in_field(&target, true) == 0;
    if (expression.null_value || target.is_real_null()) return Stored::null;
    return fits ? Stored::value : Stored::misfit;
  }
  Field& source = *static_cast<Item_field&>(expression).field;
  if (source.is_null()) return Stored::null;
  return target.store_field(&source) == 0 ? Stored::value : Stored::misfit;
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
    if ((expression != nullptr ? expression->real_item() : ref.items[p])->const_item()) {
      keys.parts_.push_back({target, nullptr});
      continue;
    }
    if (target->codec.form() == Form::blob) return std::nullopt;  // its value lies outside the record
    if (expression == nullptr || !keys.plain_.add(expression)) return std::nullopt;
    keys.parts_.push_back({target, expression->real_item()});
  }
  if (std::ranges::contains(keys.columns(), &binding.form(), &Field::table)) return std::nullopt;
  keys.heed_conditions();
  return keys;
}

// Only the terms before the first one that is not plain, which may be the subquery with the look-up.
void NextKeys::heed(Item* condition) {
  std::vector<std::reference_wrapper<Item>> terms{*condition};
  if (is_cond_and(condition)) terms = items_of(*static_cast<Item_cond*>(condition)->argument_list());
  for (Item& term : terms) {
    PlainExpressions alone;
    if (!alone.add(&term)) return;
    const auto is_at_hand = [](const Field* column) { return is_stored(*column) && (column->flags & BLOB_FLAG) == 0; };
    if (std::ranges::all_of(alone.columns(), is_at_hand) && plain_.add(&term)) conditions_.push_back(&term);
  }
}

// MariaDB looks up no key for a row that it rejects.
void NextKeys::heed_conditions() {
  std::set<const TABLE*> tables;
  for (const Field* column : columns()) tables.insert(column->table);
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
  // MariaDB may look up such a key, and then each look-up would preview the same rows again.
  constexpr int kMisfitsMax = 16;
  int misfits = 0;
  show_rows([&] {
    if (!std::ranges::all_of(conditions_, &Item::val_bool)) return true;
    for (std::size_t p = 0; p < parts_.size(); p++) {
      const auto& [target, expression] = parts_[p];
      if (expression == nullptr) continue;
      const Stored stored = store_in_record(*expression, *target->field);
      if (stored == Stored::null && (ref_->null_rejecting >> p & 1) != 0) return true;
      if (stored != Stored::value || !target->codec.read(target->field->ptr, &values[p], &scratch[p]))
        return ++misfits < kMisfitsMax;
    }
    return each(values);
  });
  plain_.restore();
}

bool NextKeys::preview(const Each& each) const {
  bool has_position = true;
  compute([&](const std::function<bool()>& each_row) { has_position = preview_records(columns(), each_row); }, each);
  return has_position;
}

}  // namespace ndb::mariadb
