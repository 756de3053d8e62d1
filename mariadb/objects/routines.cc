// The state of a routine or an event is its row in mysql.proc or mysql.event.
#include <sp.h>
#include <sp_cache.h>

#include "local_objects.h"
#include "local_tables.h"
#include "system_table.h"

namespace ndb::mariadb {
namespace {

class RowObjects : public LocalObjects {
 public:
  RowObjects(THD* thd, const char* table) : table_(thd, table) {}

  Result<ObjectNames> list(const std::vector<std::string>& databases, const meta::Catalog&) override {
    ObjectNames names;
    const auto rows = table_.read([&](const SystemRow& row) {
      if (std::ranges::contains(databases, row.at("db"))) names.insert(name_in(row));
      return false;
    });
    return rows ? Result<ObjectNames>(names) : rows.failure();
  }

  ObjectName key_of(const ObjectName& name) const override {
    std::string weights(2 * name.name.size(), '\0');
    weights.resize(my_charset_utf8mb3_general_ci.strnxfrm(
        reinterpret_cast<uchar*>(weights.data()), weights.size(), static_cast<uint>(name.name.size()),
        reinterpret_cast<const uchar*>(name.name.data()), name.name.size(), 0));
    return {name.kind, name.database, weights};
  }

  Result<Objects> read(const ObjectNames& names) override {
    ObjectNames keys;
    for (const ObjectName& name : names) keys.insert(key_of(name));
    const auto rows = table_.read([&](const SystemRow& row) { return keys.contains(key_of(name_in(row))); });
    if (!rows) return rows.failure();
    Objects objects;
    for (const SystemRow& row : *rows) objects[name_in(row)] = state_of_row(row);
    return objects;
  }

  Failure write(const ObjectChanges& changes, const meta::Catalog&) override {
    std::vector<SystemRow> rows;
    for (const auto& [name, state] : changes) {
      if (state) rows.push_back(row_in_state(*state));
    }
    SCOPE_EXIT([] { sp_cache_invalidate(); });
    return table_.replace(
        [&](const SystemRow& row) {
          const auto change = changes.find(name_in(row));
          return change != changes.end() && !change->second;
        },
        rows);
  }

  std::string body(Bytes state) const override { return row_in_state(state)["body_utf8"]; }

 private:
  static ObjectName name_in(const SystemRow& row) {
    return {row.contains("type") ? row.at("type") : "EVENT", row.at("db"), row.at("name")};
  }

  SystemTable table_;
};

class Routines final : public RowObjects {
 public:
  explicit Routines(THD* thd) : RowObjects(thd, "proc"), thd_(thd) {}

  std::string definition(Bytes state) const override {
    SystemRow row = row_in_state(state);
    row.erase("created");
    row.erase("modified");
    return state_of_row(row);
  }

  // As in MariaDB, the grants go with DROP PROCEDURE, but not with DROP DATABASE.
  Failure write(const ObjectChanges& changes, const meta::Catalog& catalog) override {
    if (Failure failure = RowObjects::write(changes, catalog)) return failure;
    if (sp_automatic_privileges == 0 || opt_noacl) return {};
    for (const auto& [name, state] : changes) {
      if (state || !is_shared_database(catalog, name.database)) continue;
      if (Failure failure = revoke(name)) return failure;
    }
    return {};
  }

 private:
  Failure revoke(const ObjectName& name) {
    SCOPE_EXIT([this] { close_mysql_tables(thd_); });
    for (const enum_sp_type type : {SP_TYPE_FUNCTION, SP_TYPE_PROCEDURE, SP_TYPE_PACKAGE, SP_TYPE_PACKAGE_BODY}) {
      const Sp_handler* kind = Sp_handler::handler(type);
      if (name.kind != kind->type_str()) continue;
      if (!revoke_routine_grants(thd_, name.database.c_str(), name.name.c_str(), kind)) return error_of(thd_);
    }
    return {};
  }

  THD* thd_;
};

// The scheduler notes each run in the row. Other servers must know that only of an event that runs once.
class ScheduledEvents final : public RowObjects {
 public:
  explicit ScheduledEvents(THD* thd) : RowObjects(thd, "event") {}
  std::string essence(Bytes state) const override {
    SystemRow row = row_in_state(state);
    if (!row.contains("execute_at")) row.erase("last_executed");
    return state_of_row(row);
  }
  std::string version(Bytes state) const override {
    SystemRow row = row_in_state(state);
    row.erase("last_executed");
    row.erase("status");
    return state_of_row(row);
  }
  // MariaDB's scheduler may have noted a run before the statement has ended. That run is refused.
  std::string as_defined(Bytes state, const Objects& before) const override {
    SystemRow row = row_in_state(state), old = row_in_state(before.empty() ? "" : before.begin()->second);
    if (!row.contains("last_executed") || row["last_executed"] == old["last_executed"]) return std::string(state);
    row.erase("last_executed");
    row["status"] = "ENABLED";
    return state_of_row(row);
  }
};

}  // namespace

std::unique_ptr<LocalObjects> local_routines(THD* thd) { return std::make_unique<Routines>(thd); }
std::unique_ptr<LocalObjects> local_events(THD* thd) { return std::make_unique<ScheduledEvents>(thd); }

}  // namespace ndb::mariadb
