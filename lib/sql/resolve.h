// Resolves the names of tables in a statement.
//
// SQLite and the parsers of definitions know a table by one name, that of the catalog: "shop.orders". So before they
// see a statement, `shop.orders`, or `orders` after USE shop, is replaced by that name in quotes, also in front of
// columns. The names of temporary tables, of common table expressions and of SQLite's own tables stay as they are.
#pragma once
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "meta/catalog.h"

namespace ndb::sql {

struct NameContext {
  const meta::Catalog& catalog;
  std::string_view database;  // the current one; empty = the default database
  std::function<bool(const std::string& name)> is_temporary;
};

struct ResolvedStatement {
  std::string sql;        // empty: nothing is left to do, after IF EXISTS
  meta::Database home{};  // of the table that it creates, or gives a new name
  bool missed = false;    // it names a table that the catalog lacks, which a newer one may have
  struct Edit {
    std::size_t begin, end;  // in `sql`
    std::string written;
  };
  std::vector<Edit> edits{};  // ascending
  // A piece of `sql` as the user wrote it. SQLite names the columns of a result after their expressions.
  std::string as_written(const std::string& piece) const;
  std::vector<std::string> as_written(std::vector<std::string> pieces) const;
};

Result<ResolvedStatement> resolve_names(const std::string& statement, const NameContext& context);

// The database that a statement means by this name; that of the default one is empty. Fails with no_such_database.
Result<meta::Database> database_named(const meta::Catalog& catalog, std::string_view name);

}  // namespace ndb::sql
