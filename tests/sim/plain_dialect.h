// Stands in for MariaDB's words in tests of the binary log. Every column is an `int`.
#pragma once
#include "binlog/statement.h"
#include "meta/names.h"
#include "schema/mariadb_dialect.h"

namespace ndb::simtest {

struct PlainDialect final : binlog::Dialect {
  binlog::Name name_of(const meta::Table& t) override {
    return {t.database.empty() ? "main" : t.database, std::string(own_name(t))};
  }
  Result<binlog::TableClauses> clauses_of(const meta::TableState& t, binlog::Zone) override {
    binlog::TableClauses clauses;
    for (std::size_t n = 0; n < t->columns.size(); n++) {
      const std::string name = schema::quoted_name(t->columns[n].name);
      clauses.columns.push_back({name, name + " int", t.identity.columns.at(n)});
    }
    clauses.options = "COMMENT=" + schema::string_literal(t->comment);
    return clauses;
  }
  std::string clause_of(const meta::Table& child, const meta::ForeignKey& key) override {
    return schema::foreign_key_clause(child, key, key.parent);
  }
  std::string encode(const std::string& utf8, const std::string&) override { return utf8; }
};

}  // namespace ndb::simtest
