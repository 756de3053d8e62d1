#include "source_table.h"

#include <algorithm>
#include <map>

#include "base/check.h"
#include "base/text.h"
#include "connector/quoting.h"

namespace ndb::sizing {
namespace {

using TablesByName = std::map<std::string, SourceTable*>;

void read_columns(connector::Session& session, const std::string& in_database, const TablesByName& tables) {
  const std::string query = fmt::format(
      "SELECT table_name, column_name, data_type, column_type, coalesce(collation_name, ''), "
      "coalesce(generation_expression, ''), character_maximum_length, character_octet_length, numeric_precision, "
      "coalesce(numeric_scale, datetime_precision), is_nullable = 'YES', extra LIKE 'VIRTUAL%', "
      "extra LIKE '%auto_increment%' FROM information_schema.columns WHERE {} ORDER BY ordinal_position",
      in_database);
  for (const connector::Row& row : session.rows(query)) {
    const auto table = tables.find(row[0]);
    if (table == tables.end()) continue;  // a view or a sequence
    table->second->columns.push_back({.name = row[1],
                                      .type = row[2],
                                      .full_type = row[3],
                                      .collation = row[4],
                                      .expression = row[5],
                                      .characters = static_cast<std::uint64_t>(row.integer(6)),
                                      .bytes = static_cast<std::uint64_t>(row.integer(7)),
                                      .precision = static_cast<std::uint8_t>(row.integer(8)),
                                      .scale = static_cast<std::uint8_t>(row.integer(9)),
                                      .nullable = row.is_true(10),
                                      .is_virtual = row.is_true(11),
                                      .auto_increment = row.is_true(12)});
  }
}

void read_indexes(connector::Session& session, const std::string& in_database, const TablesByName& tables) {
  const std::string query = fmt::format(
      "SELECT table_name, column_name, sub_part, index_name, index_type, index_comment, non_unique = 0 "
      "FROM information_schema.statistics WHERE {} ORDER BY index_name, seq_in_index",
      in_database);
  for (const connector::Row& row : session.rows(query)) {
    const auto table = tables.find(row[0]);
    if (table == tables.end()) continue;
    const SourceColumn* column = table->second->find(row[1]);
    if (column == nullptr) continue;  // MariaDB has added it, as for system versioning
    std::vector<SourceIndex>& indexes = table->second->indexes;
    auto index = std::ranges::find(indexes, row[3], &SourceIndex::name);
    if (index == indexes.end())
      index = indexes.insert(index, {.name = row[3], .kind = row[4], .comment = row[5], .unique = row.is_true(6)});
    index->parts.push_back({column->name, static_cast<std::uint16_t>(row.integer(2))});
  }
}

}  // namespace

std::string SourceTable::quoted_name() const { return connector::quote_name(database, name); }

const SourceColumn* SourceTable::find(std::string_view column_name) const {
  const auto found = std::ranges::find_if(columns, [&](const auto& c) { return same_name(c.name, column_name); });
  return found == columns.end() ? nullptr : &*found;
}

const SourceColumn& SourceTable::column(std::string_view column_name) const {
  const SourceColumn* found = find(column_name);
  NDB_CHECK(found != nullptr);
  return *found;
}

bool SourceTable::is_indexed(const SourceColumn& c) const {
  return std::ranges::any_of(indexes, [&](const SourceIndex& index) {
    return std::ranges::contains(index.parts, c.name, &SourceIndex::Part::column);
  });
}

bool SourceTable::moves() const {
  constexpr std::string_view kEngines[] = {"InnoDB", "MyISAM", "Aria", "ndbcluster"};
  return std::ranges::contains(kEngines, engine);
}

std::vector<SourceTable> list_tables(connector::Session& session, const std::string& database) {
  session.run("SHOW CREATE DATABASE " + connector::quote_name(database));
  const std::string in_database = "table_schema = " + connector::literal(database);
  const std::string query = fmt::format(
      "SELECT table_name, engine FROM information_schema.tables "
      "WHERE {} AND table_type IN ('BASE TABLE', 'SYSTEM VERSIONED')",
      in_database);
  std::vector<SourceTable> tables;
  for (const connector::Row& row : session.rows(query))
    tables.push_back({.database = database, .name = row[0], .engine = row[1]});
  TablesByName by_name;
  for (SourceTable& table : tables) by_name[table.name] = &table;
  read_columns(session, in_database, by_name);
  read_indexes(session, in_database, by_name);
  return tables;
}

}  // namespace ndb::sizing
