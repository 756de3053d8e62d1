#include "listing.h"

#include <algorithm>
#include <chrono>
#include <thread>

#include "connector/inspection.h"
#include "normal_form.h"

namespace ndb::compare {

namespace {

// A table's time has no fractions, so another table that takes its name so soon can look the same.
constexpr std::chrono::duration<double> kYoung{1.1};

// Where a server lists objects other than tables.
struct ObjectList {
  std::string_view kind;  // empty: the column `type` has it
  std::string_view table;
  std::string_view database_column;
  std::string_view name_column;
  std::string_view attributes;
};

// The texts of information_schema have lost characters and backslashes, so the bodies come from elsewhere.
constexpr ObjectList kObjectLists[] = {
    {"database", "information_schema.schemata", "schema_name", "''", "default_collation_name"},
    {"view", "information_schema.views", "table_schema", "table_name", "collation_connection"},
    {"trigger", "information_schema.triggers", "event_object_schema", "trigger_name",
     "event_object_table, action_timing, event_manipulation, action_order, "
     "definer, sql_mode, character_set_client, collation_connection"},
    {"event", "mysql.event", "db", "name",
     "body, execute_at, interval_value, interval_field, starts, ends, on_completion, time_zone, comment, status, "
     "definer, sql_mode, character_set_client, collation_connection"},
    {"", "mysql.proc", "db", "name",
     "param_list, returns, body, aggregate, is_deterministic, sql_data_access, security_type, comment, db_collation, "
     "definer, sql_mode, character_set_client, collation_connection"}};

const ObjectList& list_of(std::string_view kind) {
  return *std::ranges::find_if(kObjectLists, [&](const auto& list) { return list.kind == kind || list.kind.empty(); });
}

// Nothing: it has been dropped meanwhile.
std::optional<Row> show_create(Session& session, const ObjectName& name) {
  try {
    return session.row(fmt::format("SHOW CREATE {} {}", name.kind, name.sql()));
  } catch (const Refusal& refusal) {
    if (refusal.is_about_absent_object()) return std::nullopt;
    throw;
  }
}

// Collects the objects of one database, or only those with one name.
class DefinitionReader {
 public:
  DefinitionReader(Session& session, const std::string& database, Definitions& found, const std::string* only = nullptr)
      : session_(session), database_(database), found_(found), only_(only) {}

  void read_tables() {
    const Rows tables = session_.rows(
        fmt::format("SELECT table_name, table_type, engine, create_time, table_rows, "
                    "abs(unix_timestamp(now(6)) - unix_timestamp(create_time)) < {} FROM information_schema.tables "
                    "WHERE {} AND table_type NOT IN ('VIEW', 'TEMPORARY')",
                    kYoung.count(), condition("table_schema", "table_name")));
    for (const Row& table : tables) {
      const ObjectName name{database_, table[1] == "SEQUENCE" ? "sequence" : "table", table[0]};
      const std::optional<Row> shown = show_create(session_, name);
      if (!shown) continue;
      const std::string& statement = (*shown)[1];
      Definition definition{.lines = table_lines(statement),
                            .engine = table[2],
                            .created = table[3],
                            .estimated_rows = table.integer(4),
                            .exact_parts = {},
                            .is_partitioned = statement.contains("\n PARTITION BY "),
                            .is_young = table.is_true(5)};
      for (const connector::UnclearDefault& unclear : unclear_defaults(statement)) {
        if (auto value = exact_default(session_, name.sql(), unclear))
          definition.exact_parts.emplace_back("default of " + unclear.column, std::move(*value));
      }
      for (const std::string& column : connector::columns_with_unclear_members(statement))
        definition.exact_parts.emplace_back("members of " + column, exact_members(session_, name.sql(), column));
      found_[name] = std::move(definition);
    }
  }

  void read_objects(const ObjectList& list) {
    constexpr std::size_t kFirstAttribute = 3;
    const std::vector<std::string_view> attributes = split_words(list.attributes);
    const Rows objects = session_.rows(fmt::format("SELECT {}, {}, {}, `{}` FROM {} WHERE {}", list.database_column,
                                                   list.kind.empty() ? "lower(type)" : quote_text(list.kind),
                                                   list.name_column, fmt::join(attributes, "`, `"), list.table,
                                                   condition(list.database_column, list.name_column)));
    for (const Row& object : objects) {
      if (!is_own_database(object[0])) continue;
      const ObjectName name{database_, object[1], object[2]};
      Definition definition;
      definition.lines = shown_body(name);
      for (std::size_t i = 0; i < attributes.size(); i++)
        definition.lines.push_back(fmt::format("{}: {}", attributes[i], object[kFirstAttribute + i]));
      found_[name] = std::move(definition);
    }
  }

 private:
  std::string condition(std::string_view database_column, std::string_view name_column) const {
    std::string sql = fmt::format("{} = {}", database_column, literal(database_));
    if (only_ != nullptr) sql += fmt::format(" AND {} = {}", name_column, literal(*only_));
    return sql;
  }

  // The lists ignore case, even where databases do not.
  bool is_own_database(const std::string& listed) {
    return listed == database_ || session_.value("@@lower_case_table_names") != "0";
  }

  Lines shown_body(const ObjectName& name) {
    if (name.kind != "view" && name.kind != "trigger") return {};
    const std::optional<Row> shown = show_create(session_, name);
    if (!shown) return {};
    if (name.kind == "view") return {(*shown)[1]};
    return {fmt::format("body: {}", trigger_body((*shown)[2]))};
  }

  Session& session_;
  const std::string& database_;
  Definitions& found_;
  const std::string* const only_;
};

Listing read_listing_once(Session& session, const std::vector<std::string>& databases) {
  Listing listing;
  for (const std::string& database : databases) {
    // The server opens no table for this, so it sees each under some name, even during a RENAME.
    const Rows present =
        session.rows("SELECT table_name FROM information_schema.tables WHERE table_schema = " + literal(database));
    DefinitionReader reader(session, database, listing.definitions);
    reader.read_tables();
    for (const ObjectList& list : kObjectLists) reader.read_objects(list);
    for (const Row& table : present) {
      const auto is_listed = [&](const char* kind) { return listing.definitions.contains({database, kind, table[0]}); };
      if (std::ranges::none_of(std::array{"table", "sequence", "view"}, is_listed))
        listing.lost.insert({database, "table", table[0]});
    }
  }
  return listing;
}

}  // namespace

Listing read_listing(Session& session, const std::vector<std::string>& databases) {
  Listing listing = read_listing_once(session, databases);
  if (std::ranges::none_of(listing.definitions, [](const auto& entry) { return entry.second.is_young; }))
    return listing;
  std::this_thread::sleep_for(kYoung);
  return read_listing_once(session, databases);
}

std::optional<Definition> read_definition(Session& session, const ObjectName& name) {
  Definitions found;
  DefinitionReader reader(session, name.database, found, &name.own);
  if (name.has_rows())
    reader.read_tables();
  else
    reader.read_objects(list_of(name.kind));
  return find_definition(found, name);
}

}  // namespace ndb::compare
