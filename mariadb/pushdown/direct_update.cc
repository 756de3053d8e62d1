#include "direct_update.h"

#include "shortcuts.h"

namespace ndb::mariadb {
namespace {

// While it exists, warnings and errors are only noted.
class TrialConversion final : public Internal_error_handler {
 public:
  explicit TrialConversion(THD* thd) : thd_(thd), checks_(thd, CHECK_FIELD_WARN) { thd->push_internal_handler(this); }
  ~TrialConversion() override { thd_->pop_internal_handler(); }
  TrialConversion(const TrialConversion&) = delete;
  TrialConversion& operator=(const TrialConversion&) = delete;

  bool clean() const { return clean_; }
  bool handle_condition(THD*, uint, const char*, Sql_condition::enum_warning_level*, const char*,
                        Sql_condition**) override {
    clean_ = false;
    return true;
  }

 private:
  THD* thd_;
  Check_level_instant_set checks_;
  bool clean_ = true;
};

bool is_in_primary_key(const Field& field) { return (field.flags & PRI_KEY_FLAG) != 0; }

}  // namespace

// Nothing may look at the old row, and nothing may follow the change that could fail.
bool DirectUpdate::suits_statement() const {
  THD* thd = form_.in_use;
  const TABLE_LIST* list = thd->lex->query_tables;
  const TABLE_SHARE& share = *form_.s;
  const meta::Table& t = binding_.table().definition();
  const bool alone = allows(thd, Shortcut::direct_update) && !thd->in_multi_stmt_transaction_mode() &&
                     thd->in_sub_stmt == 0 && !thd->is_bulk_op() && !mysql_bin_log.is_open() &&
                     list->next_global == nullptr && list->view == nullptr && !thd->lex->uses_stored_routines();
  return alone && share.primary_key != MAX_KEY && binding_.key(share.primary_key).primary && !t.has_rules() &&
         t.server_rule.empty() && form_.check_constraints == nullptr && form_.vfield == nullptr &&
         form_.part_info == nullptr && !share.has_update_default_function && !list->has_period();
}

// Into record[0]. Null: these are no field and no constant, or it does not fit.
Field* DirectUpdate::store(Item* target, Item* constant) {
  if (target->type() != Item::FIELD_ITEM || !constant->basic_const_item() || !constant->is_evaluable_expression())
    return nullptr;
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
    Field* field = targets_.emplace_back(store(&target, value++));
    if (field == nullptr || is_in_primary_key(*field) || field == form_.found_next_number_field) return false;
  }
  if (!trial.clean()) return false;
  record_.assign(form_.record[0], form_.record[0] + form_.s->reclength);
  for (uint p = 0; p < key.user_defined_key_parts; p++) {
    if (!take_value(*form_.field[key.key_part[p].fieldnr - 1], &key_.emplace_back())) return false;
  }
  return std::ranges::all_of(targets_, [&](const Field* field) {
    return take_value(*field, &changes_.emplace_back(binding_.bound(*field)->column, store::Value()).second);
  });
}

bool DirectUpdate::differs(Bytes image, handler::Transaction& x) {
  if (binding_.decode(image, {form_.record[0], true}, x)) return true;
  return std::ranges::any_of(targets_, [&](const Field* field) {
    const bool is_null = field->is_null_in_record(record_.data());
    return field->is_null() != is_null ||
           (!is_null && field->cmp_binary(field->ptr, record_.data() + binding_.bound(*field)->offset) != 0);
  });
}

Result<DirectUpdate::Counts> DirectUpdate::run(handler::Transaction& x, bool durable) {
  const client::Table& table = binding_.table();
  Writer key;
  if (table.shape().encode_key(key_, key) != Error::ok) return Counts{};
  client::Transaction own = x.cluster().begin({.lock_wait = x.options().lock_wait});
  std::string old;  // stays empty if the answer is lost, and the commit is learnt by asking
  Failure failure = own.add(wire::Op::read_exclusive, table, key.view());
  if (!failure) failure = own.update(table, key_, changes_);
  if (!failure) failure = own.commit(durable, [&](Error, Bytes image) { old += image; });
  if (failure) return failure.error == Error::no_such_row ? Result<Counts>(Counts{}) : failure;
  return Counts{1, old.empty() || differs(old, x) ? ha_rows{1} : 0};
}

}  // namespace ndb::mariadb
