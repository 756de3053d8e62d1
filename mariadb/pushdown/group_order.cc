#include "group_order.h"

namespace ndb::mariadb {
namespace {

enum_field_types stored_type(Item& item) {
  const Item* real = item.real_item();
  return real->type() == Item::FIELD_ITEM ? static_cast<const Item_field*>(real)->field->real_type()
                                          : item.field_type();
}

bool sorts_by_number(Item& item) { return stored_type(item) == MYSQL_TYPE_ENUM || stored_type(item) == MYSQL_TYPE_SET; }
bool sorts_as_text(Item& item) { return item.cmp_type() == STRING_RESULT && !sorts_by_number(item); }

// Bytes that compare as the numbers do, once they are rounded as for MariaDB's own sort.
std::string decimal_key(const my_decimal& number, const Item& item) {
  const auto scale = static_cast<decimal_digits_t>(std::min<int>(item.decimals, DECIMAL_MAX_SCALE));
  std::string key(static_cast<std::size_t>(decimal_bin_size(DECIMAL_MAX_PRECISION, scale)), '\0');
  number.to_binary(reinterpret_cast<uchar*>(key.data()), DECIMAL_MAX_PRECISION, scale, 0);
  return key;
}

}  // namespace

// MariaDB looks only at the first max_sort_length bytes of a text, and plugins have orders of their own.
bool GroupOrder::can_sort(const ORDER* order) {
  for (; order != nullptr; order = order->next) {
    Item& item = **order->item;
    if (item.cmp_type() == STRING_RESULT && !item.type_handler()->is_traditional_scalar_type()) return false;
    if (sorts_as_text(item) && item.max_char_length() > current_thd->variables.max_sort_length) return false;
  }
  return true;
}

GroupOrder::GroupOrder(const ORDER* order, const std::vector<GroupQuery::Key>& keys) {
  THD* thd = current_thd;
  for (; order != nullptr; order = order->next) add_term(*order->item, order->direction == ORDER::ORDER_DESC);
  for (const GroupQuery::Key& key : keys) {
    Item* item = key.expression != nullptr ? key.expression : new (thd->mem_root) Item_field(thd, key.field->field);
    if (item == nullptr) throw std::bad_alloc();
    add_term(item, false);
  }
}

void GroupOrder::add_term(Item* item, bool descending) {
  terms_.push_back({item, descending, sorts_as_text(*item) ? item->collation.collation : &my_charset_bin});
}

GroupOrder::Key GroupOrder::key_of(Item& item) {
  THD* thd = current_thd;
  Key key;
  if (sorts_by_number(item) || item.cmp_type() == INT_RESULT) {
    const longlong number = item.val_int();
    key = item.unsigned_flag || sorts_by_number(item) ? Key(static_cast<ulonglong>(number)) : Key(number);
  } else if (item.cmp_type() == REAL_RESULT) {
    key = item.val_real();
  } else if (item.cmp_type() == DECIMAL_RESULT) {
    my_decimal buffer;
    if (const my_decimal* number = item.val_decimal(&buffer)) key = decimal_key(*number, item);
  } else if (stored_type(item) == MYSQL_TYPE_TIMESTAMP2) {  // local times repeat when the clocks go back
    NativeBuffer<STRING_BUFFER_USUAL_SIZE> bytes;
    if (!item.val_native(thd, &bytes)) key = std::string(bytes.ptr(), bytes.length());
  } else if (item.cmp_type() == TIME_RESULT) {
    key = item.field_type() == MYSQL_TYPE_TIME ? item.val_time_packed(thd) : item.val_datetime_packed(thd);
  } else {
    StringBuffer<STRING_BUFFER_USUAL_SIZE> buffer;
    if (const String* text = item.val_str(&buffer)) key = std::string(text->ptr(), text->length());
  }
  return item.null_value ? Key() : key;
}

void GroupOrder::add_present_row() {
  for (const Term& term : terms_) keys_.push_back(key_of(*term.item));
}

bool GroupOrder::precedes(std::size_t a, std::size_t b) const {
  for (std::size_t i = 0; i < terms_.size(); i++) {
    const Key &x = keys_[a * terms_.size() + i], &y = keys_[b * terms_.size() + i];
    const auto *s = std::get_if<std::string>(&x), *t = std::get_if<std::string>(&y);
    const int order = s != nullptr && t != nullptr
                          ? terms_[i].collation->strnncollsp(s->data(), s->size(), t->data(), t->size())
                          : static_cast<int>(y < x) - static_cast<int>(x < y);
    if (order != 0) return (order < 0) != terms_[i].descending;
  }
  return false;
}

}  // namespace ndb::mariadb
