#include "sql/info_tables.h"

#include "info/management.h"
#include "meta/names.h"

namespace ndb::sql {

namespace {

struct InfoVirtualTable : sqlite3_vtab {
  Session::State* state = nullptr;
  const info::Table* table = nullptr;
};

struct InfoCursor : sqlite3_vtab_cursor {
  std::optional<std::vector<info::Row>> rows;
  std::size_t at = 0;
};

InfoCursor& info_cursor(sqlite3_vtab_cursor* c) { return *static_cast<InfoCursor*>(c); }

// The name of the module, which comes first, names the table.
int connect_info(sqlite3* db, void* state, int, const char* const* arguments, sqlite3_vtab** made, char**) {
  const info::Table* table = info_table(arguments[0]);
  const std::string declaration = "CREATE TABLE x (" + table->column_definitions("NOCASE") + ")";
  if (const int rc = sqlite3_declare_vtab(db, declaration.c_str()); rc != SQLITE_OK) return rc;
  *made = new InfoVirtualTable{{}, static_cast<Session::State*>(state), table};
  return SQLITE_OK;
}

Result<info::Contents> read_info(Session::State& s, const info::Table& table) {
  if (Failure f = s.check_process()) return f;
  if (!s.management) return {Error::unreachable, "ndbinfo needs a management server, and this program has none"};
  return table.read({*s.cluster, *s.management});
}

int begin_info_scan(sqlite3_vtab_cursor* cursor, int, const char*, int, sqlite3_value**) {
  InfoCursor& c = info_cursor(cursor);
  auto& v = *static_cast<InfoVirtualTable*>(c.pVtab);
  c.at = 0;
  if (c.rows) return SQLITE_OK;
  auto contents = read_info(*v.state, *v.table);
  if (!contents) {
    v.state->failure = contents.failure();
    sqlite3_free(std::exchange(v.zErrMsg, sqlite3_mprintf("%s", contents.failure().sentence().c_str())));
    return SQLITE_ERROR;
  }
  for (const std::string& warning : contents->warnings)
    v.state->embedded ? sqlite3_log(SQLITE_WARNING, "%s", warning.c_str()) : void(v.state->warnings.insert(warning));
  c.rows = std::move(contents->rows);
  return SQLITE_OK;
}

int give_info_column(sqlite3_vtab_cursor* cursor, sqlite3_context* context, int column) {
  const InfoCursor& c = info_cursor(cursor);
  const info::Value& value = (*c.rows)[c.at][static_cast<std::size_t>(column)];
  if (const auto* number = std::get_if<std::int64_t>(&value)) sqlite3_result_int64(context, *number);
  if (const auto* text = std::get_if<std::string>(&value))
    sqlite3_result_text(context, text->data(), static_cast<int>(text->size()), SQLITE_TRANSIENT);
  return SQLITE_OK;
}

// With xCreate equal to xConnect, a module is a table by itself, and can be declared in other schemas, too.
constexpr sqlite3_module info_module() {
  sqlite3_module m{};
  m.xCreate = m.xConnect = connect_info;
  m.xDestroy = m.xDisconnect = [](sqlite3_vtab* v) { return delete static_cast<InfoVirtualTable*>(v), SQLITE_OK; };
  m.xBestIndex = [](sqlite3_vtab*, sqlite3_index_info* plan) {
    plan->estimatedRows = 100;
    plan->estimatedCost = 100;
    return SQLITE_OK;
  };
  m.xOpen = [](sqlite3_vtab*, sqlite3_vtab_cursor** c) { return *c = new InfoCursor{}, SQLITE_OK; };
  m.xClose = [](sqlite3_vtab_cursor* c) { return delete &info_cursor(c), SQLITE_OK; };
  m.xFilter = begin_info_scan;
  m.xNext = [](sqlite3_vtab_cursor* c) { return info_cursor(c).at++, SQLITE_OK; };
  m.xEof = [](sqlite3_vtab_cursor* c) { return info_cursor(c).at >= info_cursor(c).rows->size() ? 1 : 0; };
  m.xColumn = give_info_column;
  m.xRowid = [](sqlite3_vtab_cursor* c, sqlite3_int64* id) {
    return *id = static_cast<sqlite3_int64>(info_cursor(c).at), SQLITE_OK;
  };
  return m;
}

constexpr sqlite3_module kInfoModule = info_module();

}  // namespace

void add_info_tables(Session::State& s) {
  for (const info::Table& t : info::tables())
    sqlite3_create_module_v2(s.db, meta::full_name(meta::kInfoDatabase, t.name).c_str(), &kInfoModule, &s, nullptr);
}

void attach_info_tables(Session::State& s) {
  const std::string schema(meta::kInfoDatabase);
  if (const char* file = sqlite3_db_filename(s.db, schema.c_str()); file == nullptr || *file != '\0') return;
  for (const info::Table& t : info::tables())
    execute_own(s, fmt::format(R"(CREATE VIRTUAL TABLE IF NOT EXISTS {0}.{1} USING "{0}.{1}")", schema, t.name));
}

const info::Table* info_table(std::string_view full_name) {
  const std::size_t dot = full_name.find('.');
  const bool inside = dot != full_name.npos && same_name(full_name.substr(0, dot), meta::kInfoDatabase);
  return inside ? info::find_table(full_name.substr(dot + 1)) : nullptr;
}

meta::Table definition_of(const info::Table& table) {
  meta::Table t;
  place(&t, meta::kInfoDatabase, table.name);
  for (const info::Column& c : table.columns) {
    const bool text = c.type == info::Type::text;
    t.columns.push_back(
        {std::string(c.name), text ? meta::Type::varchar : meta::Type::bigint, text ? info::kTextCharactersMax : 0});
  }
  return t;
}

}  // namespace ndb::sql
