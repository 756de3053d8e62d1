#include "next_inserts.h"

#include "constants.h"
#include "next_records.h"
#include "plan.h"

namespace ndb::mariadb {
namespace {

bool is_in_constraint(const meta::Table& t, std::uint16_t column) {
  const auto has_it = [&](const auto& key) { return std::ranges::count(key.columns, column) != 0; };
  return std::ranges::count(t.primary_key, column) != 0 || std::ranges::any_of(t.unique, has_it) ||
         std::ranges::any_of(t.foreign, has_it);
}

bool is_uuid_call(Item* item) {
  const Item_func* call = item->type() == Item::FUNC_ITEM ? item->get_item_func() : nullptr;
  if (call == nullptr || call->functype() != Item_func::UNKNOWN_FUNC) return false;
  return std::string_view(call->func_name()) == "uuid";
}

// Whether the column and its unique keys hold all of such a value.
bool keeps_whole_uuids(const meta::Table& t, const Binding::BoundField& f) {
  constexpr uint32 kUuidCharacters = 36;
  const bool is_text = f.codec.form() == Form::padded || f.codec.form() == Form::varying;
  const bool is_uuid = std::string_view(f.field->type_handler()->name().ptr()) == "uuid";
  if (!is_uuid && (!is_text || f.field->char_length() < kUuidCharacters)) return false;
  const auto has_it = [&](const auto& key) { return std::ranges::count(key.columns, f.column) != 0; };
  if (std::ranges::any_of(t.foreign, has_it)) return false;
  return std::ranges::none_of(t.unique, [&](const auto& key) { return has_it(key) && !key.prefixes.empty(); });
}

}  // namespace

NextInserts::NextInserts(Binding& binding) : binding_(binding), scratch_(binding.table().shape().columns()) {
  const TABLE& form = binding.form();
  LEX& statement = *form.in_use->lex;
  for (Item& item : items_of(statement.field_list)) targets_.push_back(binding.field_of(&item));
  if (targets_.empty() && statement.query_tables->view == nullptr) {
    for (Field** field = form.field; *field != nullptr; field++) {
      if ((*field)->invisible == VISIBLE) targets_.push_back(binding.bound(**field));
    }
  }
  for (const Binding::BoundField*& target : targets_) {
    if (target != nullptr && !is_in_constraint(binding.table().definition(), target->column)) target = nullptr;
    gives_number_ = gives_number_ || (target != nullptr && target->field == form.found_next_number_field);
  }
  if (has_trait(statement, kInsertsValues)) rows_ = items_of(statement.many_values);
  if (form.triggers != nullptr || statement.query_tables->view != nullptr || statement.sql_command == SQLCOM_LOAD)
    return;
  for (const Field* field : std::span(form.field, form.s->fields)) {
    const Binding::BoundField* bound = binding.bound(*field);
    if (bound == nullptr || !gets_new_uuids(*bound)) continue;
    fresh_.push_back(bound->column);
    std::ranges::replace(targets_, bound, nullptr);
  }
}

bool NextInserts::gets_new_uuids(const Binding::BoundField& field) const {
  const meta::Table& table = binding_.table().definition();
  if (!is_in_constraint(table, field.column) || !keeps_whole_uuids(table, field)) return false;
  if (field.field->vcol_info != nullptr || field.field->compression_method() != nullptr) return false;
  const auto target = std::ranges::find(targets_, &field);
  if (target == targets_.end())
    return field.field->default_value != nullptr && is_uuid_call(field.field->default_value->expr);
  const auto place = static_cast<uint>(target - targets_.begin());
  const auto calls_uuid = [&](List_item& row) { return place < row.elements && is_uuid_call(row.elem(place)); };
  return !rows_.empty() && std::ranges::all_of(rows_, calls_uuid);
}

store::Value NextInserts::in_record(std::uint16_t column) {
  if (std::ranges::count(fresh_, column) != 0) return {};
  const Binding::BoundField* field = binding_.field_at(column);
  if (field == nullptr || field->field->vcol_info != nullptr) return {};
  const store::Value value = binding_.value_in_record(*field, &scratch_[column]);
  const bool is_generated = field->field == binding_.form().found_next_number_field && (!gives_number_ || value.u == 0);
  return is_generated ? store::Value() : value;
}

Failure NextInserts::preview(const Each& each) {
  LEX& statement = *binding_.form().in_use->lex;
  if (!has_trait(statement, kInsertsSelected)) return preview_values(each), Failure{};
  const bool is_union = statement.unit.is_unit_op() || statement.unit.fake_select_lex != nullptr;
  const SELECT_LEX* select = is_union ? statement.unit.fake_select_lex : statement.first_select_lex();
  JOIN* join = select != nullptr ? select->join : nullptr;
  if (join == nullptr || join->optimization_state != JOIN::OPTIMIZATION_DONE ||
      join->send_records + 1 >= statement.unit.lim.get_select_limit())
    return {};
  ha_rows left = statement.unit.lim.get_select_limit() - join->send_records - 1;
  const Each up_to_limit = [&](const handler::ConflictProbe::ValueOf& row) { return each(row) && --left != 0; };
  return preview_computed(*join, up_to_limit);
}

// A BLOB keeps its value outside the record, where the present row still needs it.
void NextInserts::preview_values(const Each& each) {
  TABLE& form = binding_.form();
  const std::size_t present = form.in_use->get_stmt_da()->current_row_for_warning();
  if (present <= previewed_) return;
  const std::string record(view_of(form.record[0], form.s->reclength));
  SCOPE_VALUE(form.auto_increment_field_not_null, form.auto_increment_field_not_null);
  const TrialConversion trial(form.in_use);
  const auto store_keys = [&](List_item& row) {
    List_iterator_fast<Item> items(row);
    return row.elements == targets_.size() && std::ranges::all_of(targets_, [&](const Binding::BoundField* target) {
             Item* item = items++;
             if (target == nullptr) return true;
             if (item->type() == Item::CONTEXTUALLY_TYPED_VALUE_ITEM && target->field == form.found_next_number_field)
               return target->field->reset() == 0;
             return target->codec.form() != Form::blob && is_plain_constant(item) &&
                    item->save_in_field(target->field, false) >= 0;
           });
  };
  bool wants_more = true;
  for (previewed_ = present; wants_more && previewed_ < rows_.size(); previewed_++)
    wants_more = !store_keys(rows_[previewed_]) || each(std::bind_front(&NextInserts::in_record, this));
  std::ranges::copy(record, form.record[0]);
}

Failure NextInserts::preview_computed(JOIN& join, const Each& each) {
  constexpr std::size_t kFutilePreviewsMax = 16;
  TABLE& form = binding_.form();
  const List<Item>* results =
      join.aggr_tables == 0 ? &join.fields_list : join.join_tab[join.exec_join_tab_cnt() + join.aggr_tables - 1].fields;
  if (results == nullptr || results->elements != targets_.size()) return {};
  std::vector<std::pair<Item*, Field*>> computed;
  PlainExpressions plain;
  auto target = targets_.begin();
  for (Item& item : items_of(*results)) {
    const Binding::BoundField* to = *target++;
    if (to == nullptr || (join.aggr_tables == 0 ? item.const_item() : is_plain_constant(&item))) continue;
    if (to->codec.form() == Form::blob || !plain.add(&item)) return {};
    computed.emplace_back(&item, to->field);
  }
  const std::span<Field* const> columns = plain.columns();
  const bool was_futile = std::exchange(previewed_, join.send_records) + 1 >= join.send_records;
  const bool is_cheap = std::ranges::all_of(columns, [](Field* f) { return ReadAhead::of(*f->table) != nullptr; });
  if (was_futile && !is_cheap) futile_previews_++;
  if (futile_previews_ > kFutilePreviewsMax) return {};
  SavedRecords saved;
  saved.add(form);
  SCOPE_VALUE(form.auto_increment_field_not_null, form.auto_increment_field_not_null);
  const TrialConversion trial(form.in_use);
  const auto show = [&] {
    const auto stores = [](const auto& c) { return c.first->save_in_field(c.second, false) >= 0; };
    return !std::ranges::all_of(computed, stores) || each(std::bind_front(&NextInserts::in_record, this));
  };
  const bool is_restored = preview_records(columns, show);
  plain.restore();
  if (form.in_use->killed != NOT_KILLED) return {Error::cancelled, {}};
  return is_restored ? Failure{} : lost_position();
}

}  // namespace ndb::mariadb
