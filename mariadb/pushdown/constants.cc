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

// MariaDB fills the cache of a constant at its first use. If that is a trial, nobody hears of an error or a warning.
bool is_cached_cleanly(Item* constant, const Type_handler& type) {
  THD* thd = current_thd;
  const TrialConversion trial(thd);
  Item_cache* cache = type.Item_get_cache(thd, constant);
  if (cache == nullptr || cache->setup(thd, constant)) return false;
  cache->has_value();
  return trial.clean();
}

// A comparison caches each constant that it has to convert.
bool compares_cleanly(Item_func& function) {
  using enum Item_func::Functype;
  constexpr Item_func::Functype kComparisons[] = {EQ_FUNC, EQUAL_FUNC, NE_FUNC, LT_FUNC, LE_FUNC, GE_FUNC, GT_FUNC};
  if (std::string_view(function.func_name()) == "nullif") return false;  // it does not tell as what it compares
  if (!std::ranges::contains(kComparisons, function.functype())) return true;
  const Type_handler* type = static_cast<Item_bool_rowready_func2&>(function).compare_type_handler();
  const auto is_clean = [&](Item* side) { return !side->const_item() || is_cached_cleanly(side, *type); };
  return type == nullptr || std::all_of(function.arguments(), function.arguments() + 2, is_clean);
}

// All uses of a view's column share its expression, and one of them may still hold the string that it returned.
bool may_be_in_use(Item& item) {
  const Item_result type = item.cmp_type();
  return item.real_item() != &item && type != INT_RESULT && type != REAL_RESULT && type != DECIMAL_RESULT;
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

bool PlainExpressions::add(Item* item) { return item->cmp_type() != ROW_RESULT && add(item, 2 * kNestingMax); }

bool PlainExpressions::add(Item* item, int depth) {
  Item* real = item->real_item();
  if (real->type() == Item::FIELD_ITEM) {
    columns_.push_back(static_cast<Item_field*>(real)->field);
    column_items_.push_back(item);
    return true;
  }
  if (is_given(real) || real->type() == Item::TRIGGER_FIELD_ITEM) return true;
  if (depth == 0 || may_be_in_use(*item)) return false;
  const auto is_plain = [&](Item* part) { return add(part, depth - 1); };
  if (real->type() == Item::CACHE_ITEM) {
    Item* example = static_cast<Item_cache*>(real)->get_example();
    return example != nullptr && example->const_item() && is_plain(example) &&
           is_cached_cleanly(example, *real->type_handler());
  }
  if (real->type() == Item::COND_ITEM) {
    return std::ranges::all_of(items_of(*static_cast<Item_cond*>(real)->argument_list()),
                               [&](Item& term) { return is_plain(&term); });
  }
  Item_func* f = real->type() == Item::FUNC_ITEM ? real->get_item_func() : nullptr;
  if (f == nullptr || f->functype() == Item_func::MULT_EQUAL_FUNC || f->is_expensive() || !is_pure(*f)) return false;
  return std::all_of(f->arguments(), f->arguments() + f->argument_count(), is_plain) && compares_cleanly(*f);
}

// The item of a column remembers its last length and whether it was NULL.
void PlainExpressions::restore() const {
  StringBuffer<MAX_FIELD_WIDTH> unused;
  for (Item* column : column_items_) column->val_str(&unused);
}

Item* without_cache(Item* item) {
  Item* example = item->type() == Item::CACHE_ITEM ? static_cast<Item_cache*>(item)->get_example() : nullptr;
  return example != nullptr && is_plain_constant(example) ? example : item;
}

}  // namespace ndb::mariadb
