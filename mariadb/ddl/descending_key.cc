#include "descending_key.h"

#include "definition.h"
#include "schema/key_order.h"

namespace ndb::mariadb {
namespace {

// A longer index no longer serves a foreign key, which then needs its own.
bool is_within_limits(meta::Table t) {
  add_supporting_indexes(&t);
  return !check_definition(t);
}

}  // namespace

void follow_descending_key(THD* thd, const meta::Table& t, meta::OrderedIndex* index) {
  const std::vector<meta::OrderedIndex::Part> suffix = schema::descending_suffix(t, *index);
  if (suffix.empty()) return;
  std::string_view name = index->name;
  if (schema::is_internal(*index)) {
    // It must have exactly the columns of its unique key, in which only NULLs can be equal.
    const auto is_nullable = [&](const meta::OrderedIndex::Part& p) { return t.columns[p.column].nullable; };
    if (std::ranges::none_of(index->parts, is_nullable)) return;
    name = name.substr(0, name.rfind('$'));
  } else {
    index->parts.insert(index->parts.end(), suffix.begin(), suffix.end());
    if (is_within_limits(t)) return;
    index->parts.resize(index->parts.size() - suffix.size());
  }
  warn(thd, fmt::format("index '{}' has equal values in ascending order of the primary key, in spite of DESC", name));
}

}  // namespace ndb::mariadb
