#include "sql_rows.h"

#include <algorithm>

#include "base/text.h"
#include "client/side_table.h"
#include "meta/declared.h"
#include "meta/names.h"
#include "meta/origin.h"
#include "schema/mariadb_dialect.h"
#include "meta/server_image.h"
#include "sql_definitions.h"
#include "sql_text.h"
#include "store/ascii.h"

namespace ndb::changes {
namespace {

constexpr std::size_t kStatementBytes = 256 << 10, kLongPieceBytes = 256 << 10, kUuidBytes = 16;

using schema::is_sequence;

std::vector<std::uint16_t> shown_columns(const meta::Table& t) {
  std::vector<std::uint16_t> shown;
  for (const std::uint16_t n : declared_columns(t)) {
    if (schema::is_digest(t.columns[n])) continue;
    if (!t.columns[n].hidden && !(t.columns[n].name == schema::kSequenceStateColumn && is_sequence(t)))
      shown.push_back(n);
  }
  return shown;
}

// MariaDB stores the five groups of a UUID of version 1 to 5 in reverse order. Empty: this is no such UUID.
std::string uuid_from_stored(Bytes stored) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(stored[i]); };
  if (byte(6) < 0x80 || byte(8) == 0 || byte(8) > 0x80) return {};
  return fmt::format("{}{}{}{}{}", stored.substr(12, 4), stored.substr(10, 2), stored.substr(8, 2), stored.substr(6, 2),
                     stored.substr(0, 6));
}

}  // namespace

Failure SqlRows::print(const feed::Batch& batch) {
  feed::NetChanges changes(nullptr);
  for (const feed::Change& c : batch.changes) {
    const meta::Table& t = *c.table->definition;
    if (t.purpose == meta::Purpose::side) parts_.add(c);
    if (t.owner == 0 && c.operation < feed::Operation::define) changes.add(c, batch.epoch);
  }
  facts_.clear();
  while (changes.front() != nullptr) {
    const feed::Table& table = *changes.front()->table;
    Rows rows;
    for (; changes.front() != nullptr && changes.front()->table == &table; changes.pop())
      rows.push_back(*changes.front());
    if (Failure f = reaches_sql(*table.definition) ? print_table(table, rows) : Failure{}) return f;
  }
  parts_.forget(batch.epoch);
  return {};
}

Failure SqlRows::print_table(const feed::Table& table, const Rows& rows) {
  const meta::Table& t = *table.definition;
  for (const Row& row : rows) {
    if (Failure f = remove(table, row)) return f;
  }
  Clauses names = t.names(shown_columns(t));
  for (std::string& name : names) name = schema::quoted_name(name);
  const std::string head = fmt::format("{} INTO {} ({}) VALUES ", t.hidden_key() < 0 ? "REPLACE" : "INSERT",
                                       sql_name(t), fmt::join(names, ","));
  std::string statement;
  const auto finish = [&] {
    if (!statement.empty()) out_.put(std::exchange(statement, {}) + ";\n");
    out_.flush_if_large();
    variables_ = 0;
  };
  for (const Row& row : rows) {
    if (row.after.empty()) continue;
    const Result<std::string> values = tuple(table, row.key, row.after);
    if (!values) return values.failure();
    statement += (statement.empty() ? head : ",") + *values;
    if (statement.size() > kStatementBytes || variables_ != 0) finish();
  }
  finish();
  return {};
}

// Without a primary key, a row is known by all its values, and an update removes the old one.
Failure SqlRows::remove(const feed::Table& table, const Row& row) {
  const meta::Table& t = *table.definition;
  if (t.hidden_key() < 0) {
    if (row.after.empty())
      out_.put(fmt::format("DELETE FROM {} WHERE {};\n", sql_name(t), key_condition(table, row.key)));
    return {};
  }
  if (!row.existed || is_sequence(t)) return {};
  if (row.before.empty()) {
    return {Error::no_feed, fmt::format("table '{}' has no primary key, so its changes need the old rows; 'ndb-config "
                                        "set FeedBeforeImages=1' records them from now on",
                                        t.name)};
  }
  Clauses same, exact;
  for (const std::uint16_t n : shown_columns(t)) {
    const meta::Column& c = t.columns[n];
    const store::Value value = table.shape.get(row.before, n);
    if (value.reference)
      return {Error::no_feed,
              fmt::format("table '{}' has long values but no primary key, so a changed row cannot be found", t.name)};
    const std::string name = schema::quoted_name(c.name), old = literal(t, n, value);
    const bool is_text = c.collation != meta::Collation::none && old != "0";
    if (c.type == meta::Type::float32) {  // a dump has only six of its digits
      exact.push_back(fmt::format("{} <=> {} DESC", name, old));
      same.push_back(fmt::format("({0} <=> {1} OR {0} = CAST(CONCAT(CAST({1} AS FLOAT)) AS FLOAT))", name, old));
      continue;
    }
    same.push_back(is_text ? fmt::format("BINARY CONVERT({} USING utf8mb4) <=> BINARY {}", name, old)
                           : fmt::format("{} <=> {}", name, old));
  }
  const std::string order = exact.empty() ? "" : fmt::format(" ORDER BY {}", fmt::join(exact, ", "));
  out_.put(fmt::format("DELETE FROM {} WHERE {}{} LIMIT 1;\n", sql_name(t), fmt::join(same, " AND "), order));
  return {};
}

std::string SqlRows::key_condition(const feed::Table& table, Bytes key) {
  const meta::Table& t = *table.definition;
  Clauses same;
  for (const std::uint16_t n : t.primary_key)
    same.push_back(
        fmt::format("{} = {}", schema::quoted_name(t.columns[n].name), literal(t, n, table.shape.next_of_key(key, n))));
  return fmt::format("{}", fmt::join(same, " AND "));
}

Result<std::string> SqlRows::tuple(const feed::Table& table, Bytes key, Bytes image) {
  const meta::Table& t = *table.definition;
  std::string list;
  for (const std::uint16_t n : shown_columns(t)) {
    const store::Value value = table.shape.get(image, n);
    const Result<std::string> text = value.reference ? long_literal(table, key, n, value) : literal(t, n, value);
    if (!text) return text.failure();
    list += (list.empty() ? "(" : ",") + *text;
  }
  return list + ")";
}

// Two kinds of value depend on what the catalog lacks, so the statement asks the target about its column.
std::string SqlRows::literal(const meta::Table& t, std::uint16_t column, const store::Value& value) {
  const meta::Column& c = t.columns[column];
  std::string plain = value_literal(c, value);
  if (value.is_null() || !is_defined_by_mariadb(t)) return plain;
  if (c.type == meta::Type::binary && value.bytes.size() == kUuidBytes) {
    const std::string uuid = uuid_from_stored(value.bytes);
    if (!uuid.empty())
      return fmt::format("IF({} = 'uuid', {}, {})", column_fact(t, column, "data_type"), schema::hex_literal(uuid),
                         plain);
  }
  const bool may_have_escapes = c.collation == meta::Collation::utf8mb4_bin && !t.server_rule.empty();
  if (may_have_escapes && value.bytes.find_first_of("\xF3\xF4") != Bytes::npos) {
    out_.put(require(column_fact(t, column, "character_set_name") + " LIKE 'utf%'",
                     text_literal(fmt::format("column {} of {} has a character that Unicode lacks", c.name, t.name))));
  }
  return plain;
}

std::string SqlRows::column_fact(const meta::Table& t, std::uint16_t column, std::string_view fact) {
  std::string variable = fmt::format("@ndb_{}_{}_{}", fact, t.id, column);
  if (facts_.insert(variable).second) {
    out_.put(
        fmt::format("SET {} = (SELECT {} FROM information_schema.columns WHERE table_schema = {} AND table_name = {} "
                    "AND column_name = {});\n",
                    variable, fact, text_literal(database_of(t)), text_literal(meta::own_name(t)),
                    text_literal(t.columns[column].name)));
  }
  return variable;
}

// A value that the cluster has replaced since then cannot be read any more. If the feed has not shown it either, the
// row usually has it already, and a later batch brings the new one.
Result<std::string> SqlRows::long_literal(const feed::Table& table, Bytes key, std::uint16_t column,
                                          const store::Value& value) {
  const meta::Table& t = *table.definition;
  const std::string variable = fmt::format("@ndb_value_{}", variables_++);
  Result<std::string> bytes = long_bytes(t, value);
  if (!bytes && (bytes.error() != Error::row_changed || t.hidden_key() >= 0)) return bytes.failure();
  if (!bytes) {
    out_.put(fmt::format("SET {} = IFNULL((SELECT {} FROM {} WHERE {}), '0');\n", variable,
                         schema::quoted_name(t.columns[column].name), sql_name(t), key_condition(table, key)));
    return variable;
  }
  if (is_ascii(t.columns[column])) bytes = store::without_ascii_escapes(*bytes);
  out_.put(fmt::format("SET {} = X'';\n", variable));
  for (std::size_t at = 0; at < bytes->size(); at += kLongPieceBytes) {
    out_.put(fmt::format("SET {0} = CONCAT({0}, {1});\n", variable,
                         schema::hex_literal(Bytes(*bytes).substr(at, kLongPieceBytes))));
    out_.flush_if_large();
  }
  out_.put(require(variable + " IS NOT NULL",
                   fmt::format("'a value has {} bytes; raise max_allowed_packet'", bytes->size())));
  const bool takes_bytes = is_binary(t.columns[column].type) || is_ascii(t.columns[column]);
  return takes_bytes ? variable : fmt::format("CONVERT({} USING utf8mb4)", variable);
}

Result<std::string> SqlRows::long_bytes(const meta::Table& t, const store::Value& value) {
  const store::LongValue reference = store::LongValue::of(value.bytes).value();
  std::string bytes;
  if (parts_.use(reference, &bytes)) return bytes;
  bytes.clear();
  const auto now = cluster_.catalog();
  const meta::Table* same = now->table(t.id);
  const auto table = cluster_.table(same != nullptr ? same->name : t.name);
  if (!table) return table.error() == Error::no_such_table ? Failure{Error::row_changed, {}} : table.failure();
  if (table->definition().side == 0) return {Error::row_changed, {}};
  if (Failure f = client::SideTable(cluster_, *table).read(value, [&](Bytes piece) { bytes += piece; })) return f;
  return bytes;
}

}  // namespace ndb::changes
