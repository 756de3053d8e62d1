#include "constants.h"

#include <algorithm>

namespace ndb::mariadb {
namespace {

constexpr int kNestingMax = 8;
constexpr std::string_view kPureFunctions[] = {"+",
                                               "-",
                                               "*",
                                               "DIV",
                                               "MOD",
                                               "concat",
                                               "lcase",
                                               "ucase",
                                               "md5",
                                               "sha",
                                               "unhex",
                                               "cast_as_date",
                                               "curdate",
                                               "current_timestamp",
                                               "date_add_interval"};
constexpr std::string_view kPureInPreviews[] = {
    "=",  "<>",     "<",      "<=",       ">",   ">=",   "between", "isnull", "isnotnull",
    "if", "ifnull", "nullif", "coalesce", "abs", "left", "substr",  "trim"};

// A view's constant column is no literal: an outer join can make it NULL.
bool is_made_of_literals(Item* item, int depth, std::vector<Field*>* columns) {
  if (columns != nullptr && item->real_item()->type() == Item::FIELD_ITEM)
    return columns->push_back(static_cast<Item_field*>(item->real_item())->field), true;
  if (item->get_item_splocal() != nullptr) return true;
  if (item->type() == Item::CONST_ITEM || item->type() == Item::NULL_ITEM)
    return item->basic_const_item() && item->is_evaluable_expression();
  if (columns != nullptr && item->type() == Item::COND_ITEM && depth > 0) {
    return std::ranges::all_of(items_of(*static_cast<Item_cond*>(item)->argument_list()),
                               [&](Item& term) { return is_made_of_literals(&term, depth - 1, columns); });
  }
  Item_func* f = item->type() == Item::FUNC_ITEM && depth > 0 ? item->get_item_func() : nullptr;
  return f != nullptr && !f->is_expensive() &&
         (std::ranges::count(kPureFunctions, f->func_name()) != 0 ||
          (columns != nullptr && std::ranges::count(kPureInPreviews, f->func_name()) != 0)) &&
         std::all_of(f->arguments(), f->arguments() + f->argument_count(),
                     [&](Item* argument) { return is_made_of_literals(argument, depth - 1, columns); });
}

}  // namespace

// MariaDB aborts if a row is asked for its value or its type of field.
bool is_plain_constant(Item* item) {
  return item->const_item() && item->cmp_type() != ROW_RESULT && is_made_of_literals(item, kNestingMax, nullptr);
}

bool is_plain_expression(Item* item, std::vector<Field*>* columns) {
  return is_made_of_literals(item, kNestingMax, columns);
}

Item* without_cache(Item* item) {
  Item* example = item->type() == Item::CACHE_ITEM ? static_cast<Item_cache*>(item)->get_example() : nullptr;
  return example != nullptr && is_plain_constant(example) ? example : item;
}

}  // namespace ndb::mariadb
