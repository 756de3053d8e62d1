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

// A view's constant column is no literal: an outer join can make it NULL.
bool is_made_of_literals(Item* item, int depth) {
  if (is_given(item)) return true;
  Item_func* f = item->type() == Item::FUNC_ITEM && depth > 0 ? item->get_item_func() : nullptr;
  return f != nullptr && !f->is_expensive() && std::ranges::count(kPureFunctions, f->func_name()) != 0 &&
         std::all_of(f->arguments(), f->arguments() + f->argument_count(),
                     [&](Item* argument) { return is_made_of_literals(argument, depth - 1); });
}

// A generated column could use it, or it only reads the session's state or the statement's time.
bool is_pure(Item_func& function) {
  if (function.functype() == Item_func::GUSERVAR_FUNC) return true;
  Item::vcol_func_processor_result found;
  const bool is_refused = function.check_vcol_func_processor(&found);
  return !is_refused && (found.errors & ~uint{VCOL_SESSION_FUNC | VCOL_TIME_FUNC}) == 0;
}

bool is_made_of_columns(Item* item, int depth, std::vector<Field*>* columns) {
  item = item->real_item();
  if (item->type() == Item::FIELD_ITEM) {
    columns->push_back(static_cast<Item_field*>(item)->field);
    return true;
  }
  if (is_given(item) || item->type() == Item::TRIGGER_FIELD_ITEM) return true;
  if (depth == 0) return false;
  const auto is_plain = [&](Item* part) { return is_made_of_columns(part, depth - 1, columns); };
  if (item->type() == Item::CACHE_ITEM) {
    Item* example = static_cast<Item_cache*>(item)->get_example();
    return example != nullptr && example->const_item() && is_plain(example);
  }
  if (item->type() == Item::COND_ITEM) {
    return std::ranges::all_of(items_of(*static_cast<Item_cond*>(item)->argument_list()),
                               [&](Item& term) { return is_plain(&term); });
  }
  Item_func* f = item->type() == Item::FUNC_ITEM ? item->get_item_func() : nullptr;
  if (f == nullptr || f->functype() == Item_func::MULT_EQUAL_FUNC || f->is_expensive() || !is_pure(*f)) return false;
  return std::all_of(f->arguments(), f->arguments() + f->argument_count(), is_plain);
}

}  // namespace

bool is_given(Item* item) {
  if (item->get_item_splocal() != nullptr) return true;
  if (item->type() != Item::CONST_ITEM && item->type() != Item::NULL_ITEM) return false;
  return item->basic_const_item() && item->is_evaluable_expression();
}

// MariaDB aborts if a row is asked for its value or its type of field.
bool is_plain_constant(Item* item) {
  return item->const_item() && item->cmp_type() != ROW_RESULT && is_made_of_literals(item, kNestingMax);
}

bool is_plain_expression(Item* item, std::vector<Field*>* columns) {
  return item->cmp_type() != ROW_RESULT && is_made_of_columns(item, 2 * kNestingMax, columns);
}

Item* without_cache(Item* item) {
  Item* example = item->type() == Item::CACHE_ITEM ? static_cast<Item_cache*>(item)->get_example() : nullptr;
  return example != nullptr && is_plain_constant(example) ? example : item;
}

}  // namespace ndb::mariadb
