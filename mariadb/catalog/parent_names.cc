#include "parent_names.h"

#include <sql_parse.h>

#include "foreign_keys.h"
#include "meta/names.h"
#include "meta/origin.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

std::string qualified_name(const TableName& name) { return quoted_name(name.database) + "." + quoted_name(name.table); }

// Divides the text of a missing parent: behind the child's database, another database, or else at the first dot.
TableName awaited_parent(const meta::Catalog& catalog, const meta::Table& child, const std::string& text) {
  std::size_t dot = text.find('.');
  if (const meta::Database* database = catalog.databases.in_front_of(text)) dot = database->name.size();
  if (text.starts_with(child.database + ".")) dot = child.database.size();
  if (dot == text.npos || dot == 0) return {std::string(meta::kDefaultDatabase), text};
  return {text.substr(0, dot), text.substr(dot + 1)};
}

// The test of check_fk_parent_table_access().
bool may_refer_to(THD* thd, const TableName& name) {
  if (!meta::wrong_name(name.database).empty() || !meta::wrong_name(name.table).empty())
    return true;  // no table has it
  const LEX_CSTRING database{name.database.c_str(), name.database.size()}, table{name.table.c_str(), name.table.size()};
  TABLE_LIST list;
  list.init_one_table(&database, &table, nullptr, TL_IGNORE);
  return !check_some_access(thd, COL_DML_ACLS | REFERENCES_ACL, &list) && list.grant.want_privilege == NO_ACL;
}

}  // namespace

TableName parent_of(const meta::Catalog& catalog, const meta::Table& child, const meta::ForeignKey& key) {
  const meta::Table* parent = catalog.table(key.parent);
  return parent != nullptr ? TableName::of(*parent) : awaited_parent(catalog, child, key.parent);
}

Failure resolve_parent(THD* thd, const meta::Table& child, const TableName& parent, meta::ForeignKey* key) {
  dictionary().refresh_if_in_contact(os::monotonic_now());
  const auto now = dictionary().catalog();
  if (!now) return now.failure();
  const meta::Catalog& catalog = **now;
  const meta::Table* found = parent.is(TableName::of(child)) ? &child : find_table(catalog, parent);
  key->parent = found != nullptr ? found->name : parent.in_cluster();
  if (found != nullptr) return {};
  const TableName awaited = awaited_parent(catalog, child, key->parent);
  const bool means_another = catalog.table(key->parent) != nullptr || is_called(child, key->parent) ||
                             catalog.databases.find(parent.database) != find_database(catalog, parent.database) ||
                             (!awaited.is(parent) && !may_refer_to(thd, awaited));
  if (key->unchecked && !means_another) return {};
  return {Error::bad_definition,
          fmt::format("foreign key {}: no such table: {}{}", quoted_name(key->name), qualified_name(parent),
                      key->unchecked ? ", and the cluster would take another table for it" : "")};
}

Failure check_waiting_children(const meta::Catalog& catalog, const TableName& name) {
  const std::string text = name.in_cluster();
  for (const TableId id : catalog.tables.without_parents()) {
    const meta::Table& child = *catalog.table(id);
    if (!is_defined_by_mariadb(child)) continue;  // the other front ends mean any spelling
    for (const meta::ForeignKey& key : child.foreign) {
      if (!key.unchecked || !same_name(key.parent, text)) continue;
      const TableName awaited = awaited_parent(catalog, child, key.parent), own = TableName::of(child);
      if (awaited.is(name) || (own.database == name.database && same_in_mariadb(key.parent, text))) continue;
      return unsupported(fmt::format("table {} while a foreign key of {} waits for {}: the cluster takes them for one",
                                     qualified_name(name), qualified_name(own), qualified_name(awaited)));
    }
  }
  return {};
}

}  // namespace ndb::mariadb
