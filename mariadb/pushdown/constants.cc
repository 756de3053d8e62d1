#include "constants.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kPureFunctions[] = {"+",
                                               "-",
                                               "*",
                                               "DIV",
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
  if (item->get_item_splocal() != nullptr) return true;
  if (item->type() == Item::CONST_ITEM || item->type() == Item::NULL_ITEM)
    return item->basic_const_item() && item->is_evaluable_expression();
  Item_func* f = item->type() == Item::FUNC_ITEM && depth > 0 ? item->get_item_func() : nullptr;
  return f != nullptr && !f->is_expensive() && std::ranges::count(kPureFunctions, f->func_name()) != 0 &&
         std::all_of(f->arguments(), f->arguments() + f->argument_count(),
                     [&](Item* argument) { return is_made_of_literals(argument, depth - 1); });
}

}  // namespace

bool is_plain_constant(Item* item) {
  constexpr int kNestingMax = 8;
  return item->const_item() && is_made_of_literals(item, kNestingMax);
}

Item* without_cache(Item* item) {
  Item* example = item->type() == Item::CACHE_ITEM ? static_cast<Item_cache*>(item)->get_example() : nullptr;
  return example != nullptr && is_plain_constant(example) ? example : item;
}

}  // namespace ndb::mariadb
