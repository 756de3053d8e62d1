#include "binlog/logged_keys.h"

#include <algorithm>
#include <span>

namespace ndb::binlog {
namespace {

bool innodb_can_link(const meta::Column& child, const meta::Column& parent) {
  if (is_integer(child.type) || is_integer(parent.type)) return child.type == parent.type;
  return child.collation == parent.collation;
}

bool is_unchanged_for_key(const meta::Column& a, const meta::Column& b) {
  return meta::same_type(a, b) && a.nullable == b.nullable && a.auto_increment == b.auto_increment;
}

}  // namespace

bool LoggedKey::can_stay_as(const LoggedKey& other) const {
  const std::size_t known = std::min(columns.size(), other.columns.size());
  return clause == other.clause && std::ranges::equal(std::span(columns).first(known),
                                                      std::span(other.columns).first(known), is_unchanged_for_key);
}

std::vector<LoggedKey> logged_keys(const meta::Table& child, const meta::Tables& tables, Dialect& dialect) {
  std::vector<LoggedKey> keys;
  for (const meta::ForeignKey& key : child.foreign) {
    LoggedKey logged{key.name, key.parent, dialect.clause_of(child, key), {}};
    for (const std::uint16_t column : key.columns) logged.columns.push_back(child.columns[column]);
    const meta::Table* parent = tables.find(key.parent);
    bool sides_agree = true;
    for (std::size_t i = 0; parent != nullptr && i < key.parent_columns.size(); i++) {
      const int column = parent->column(key.parent_columns[i]);
      if (column < 0) break;
      logged.columns.push_back(parent->columns[static_cast<std::size_t>(column)]);
      sides_agree = sides_agree && innodb_can_link(logged.columns[i], logged.columns.back());
    }
    if (sides_agree) keys.push_back(std::move(logged));
  }
  std::ranges::sort(keys, {}, &LoggedKey::clause);
  return keys;
}

}  // namespace ndb::binlog
