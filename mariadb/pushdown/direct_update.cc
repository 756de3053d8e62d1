#include "direct_update.h"

#include "backup_lock.h"
#include "client/context.h"
#include "client/side_table.h"
#include "constants.h"
#include "expressions.h"
#include "handler/keyed_update.h"
#include "shortcuts.h"
#include "store/computed_patch.h"

namespace ndb::mariadb {
namespace {

bool is_in_primary_key(const Field& field) { return (field.flags & PRI_KEY_FLAG) != 0; }

}  // namespace

// Nothing may look at the old row, and nothing may follow the change that could fail.
bool DirectUpdate::suits_statement() const {
  THD* thd = form_.in_use;
  const TABLE_LIST* list = thd->lex->query_tables;
  const TABLE_SHARE& share = *form_.s;
  const meta::Table& t = binding_.table().definition();
  const bool alone =
      allows(thd, Shortcut::direct_update) &&
      (list->next_global == nullptr || list->next_global->prelocking_placeholder == TABLE_LIST::PRELOCK_FK) &&
      list->view == nullptr;
  return alone && share.primary_key != MAX_KEY && binding_.key(share.primary_key).primary && t.server_rule.empty() &&
         form_.check_constraints == nullptr && form_.vfield == nullptr && form_.part_info == nullptr &&
         !share.has_update_default_function && !list->has_period();
}

// Into record[0]. Null: these are no field and no constant, or it does not fit.
Field* DirectUpdate::store(Item* target, Item* constant) {
  if (target->type() != Item::FIELD_ITEM || !is_given(constant)) return nullptr;
  Field* field = static_cast<Item_field*>(target)->field;
  return field->table == &form_ && constant->save_in_field(field, false) == 0 ? field : nullptr;
}

// `parts` gets a bit for each part of the key that the condition names.
bool DirectUpdate::store_key(Item* condition, uint* parts) {
  if (is_cond_and(condition)) {
    for (Item& term : items_of(*static_cast<Item_cond*>(condition)->argument_list())) {
      if (!store_key(&term, parts)) return false;
    }
    return true;
  }
  if (condition->type() != Item::FUNC_ITEM || static_cast<Item_func*>(condition)->functype() != Item_func::EQ_FUNC)
    return false;
  Item** sides = static_cast<Item_func*>(condition)->arguments();
  if (sides[0]->type() != Item::FIELD_ITEM) return false;
  const KEY& key = form_.key_info[form_.s->primary_key];
  for (uint p = 0; p < key.user_defined_key_parts; p++) {
    const Field* field = static_cast<Item_field*>(sides[0])->field;
    if (key.key_part[p].fieldnr != field->field_index + 1 || (*parts >> p & 1) != 0) continue;
    *parts |= 1u << p;
    const bool exact = field->cmp_type() == INT_RESULT || field->cmp_type() == STRING_RESULT;
    return exact && !sides[1]->is_null() && store(sides[0], sides[1]) != nullptr;
  }
  return false;
}

bool DirectUpdate::take_value(const Field& field, store::Value* value) {
  const Binding::BoundField& bound = *binding_.bound(field);
  *value = store::Value::null();
  if (field.is_null_in_record(record_.data())) return true;
  return bound.codec.read(record_.data() + bound.offset, value, &scratch_.emplace_back()) &&
         (!bound.ordered || bound.codec.has_own_order() || bound.codec.orders_alike(*value));
}

// MariaDB assigns from left to right, but the data node computes every value from the old row.
bool DirectUpdate::assign(Item* target, Item* value) {
  const Binding::BoundField* to = binding_.field_of(target);
  if (to == nullptr || is_in_primary_key(*to->field) || to->field == form_.found_next_number_field ||
      is_long(to->codec.column().type))
    return false;
  const auto is_assigned = [&](std::uint16_t column) { return std::ranges::count(assigned_, column) != 0; };
  if (is_assigned(to->column)) return false;
  if (is_given(value)) {
    if (targets_.emplace_back(store(target, value)) == nullptr) return false;
  } else {
    const std::optional<Computed> computed = value_for_column(value, *to, binding_);
    if (!computed || std::ranges::any_of(computed->columns, is_assigned)) return false;
    store::add_computed_entry(computed_.emplace_back(to->column), computed->code, patch_);
  }
  assigned_.push_back(to->column);
  return true;
}

bool DirectUpdate::encode_constants() {
  std::vector<std::pair<std::uint16_t, store::Value>> changes;
  for (const Field* field : targets_) {
    if (!take_value(*field, &changes.emplace_back(binding_.bound(*field)->column, store::Value()).second)) return false;
  }
  return !client::SideTable(x_.cluster(), binding_.table()).encode_patch(changes, patch_, nullptr);
}

bool DirectUpdate::prepare(Item* condition, List<Item>& fields, List<Item>& values) {
  if (condition == nullptr || !suits_statement()) return false;
  const KEY& key = form_.key_info[form_.s->primary_key];
  const TrialConversion trial(form_.in_use);
  uint parts = 0;
  if (!store_key(condition, &parts) || static_cast<uint>(std::popcount(parts)) != key.user_defined_key_parts ||
      !condition->val_bool())
    return false;
  List_iterator_fast<Item> value(values);
  for (Item& target : items_of(fields)) {
    if (!assign(&target, value++)) return false;
  }
  if (!trial.clean()) return false;
  record_.assign(form_.record[0], form_.record[0] + form_.s->reclength);
  for (uint p = 0; p < key.user_defined_key_parts; p++) {
    if (!take_value(*form_.field[key.key_part[p].fieldnr - 1], &key_.emplace_back())) return false;
  }
  if (!encode_constants()) return false;
  if (!form_.in_use->in_multi_stmt_transaction_mode() && !try_to_exclude_backups(form_.in_use)) return false;
  const client::TableRules* rules =
      binding_.table().definition().has_rules() ? x_.writes().rules_of(binding_.table()) : nullptr;
  return rules == nullptr || !rules->touches(patch_.view());
}

bool DirectUpdate::differs(Bytes image) {
  const store::RowShape& shape = binding_.table().shape();
  if (Writer after; !computed_.empty()) {
    const auto stays = [&](std::uint16_t column) { return handler::same_value(shape, image, after.view(), column); };
    if (shape.apply_update(image, patch_.view(), after) != Error::ok || !std::ranges::all_of(computed_, stays))
      return true;
  }
  if (binding_.decode(image, {form_.record[0], true}, x_)) return true;
  return std::ranges::any_of(targets_, [&](const Field* field) {
    const bool is_null = field->is_null_in_record(record_.data());
    return field->is_null() != is_null ||
           (!is_null && field->cmp_binary(field->ptr, record_.data() + binding_.bound(*field)->offset) != 0);
  });
}

Result<bool> DirectUpdate::run_in_transaction(handler::WriteBuffer& buffer) {
  Writer key;
  if (binding_.table().shape().encode_key(key_, key) != Error::ok) return false;
  return handler::try_keyed_update(buffer, binding_.table(), key.view(), patch_.view());
}

Result<DirectUpdate::Counts> DirectUpdate::run(bool durable) {
  const client::Table& table = binding_.table();
  Writer key;
  if (table.shape().encode_key(key_, key) != Error::ok) return Counts{};
  client::Transaction own = x_.cluster().begin({.lock_wait = x_.options().lock_wait});
  std::string old;  // stays empty if the answer is lost, and the commit is learnt by asking
  Failure failure = own.add(wire::Op::read_exclusive, table, key.view());
  if (!failure) failure = own.add(wire::Op::update, table, key.view(), patch_.view());
  if (!failure) failure = own.commit(durable, [&](Error, Bytes image) { old += image; });
  if (failure) return failure.error == Error::no_such_row ? Result<Counts>(Counts{}) : failure;
  return Counts{1, old.empty() || differs(old) ? ha_rows{1} : 0};
}

}  // namespace ndb::mariadb
