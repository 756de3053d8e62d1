#include "replica_position.h"

#include <rpl_mi.h>

#include "connections.h"
#include "meta/names.h"
#include "os/files.h"
#include "schema_client.h"
#include "session.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kReplicaFile = "ndb_replica", kPositionPrefix = "gtid_slave_pos_ndb_server";

// Empty: this server has none.
std::string own_position_table() {
  return std::string(trim(text_of_file(in_data_directory(kReplicaFile), meta::kLongNameBytesMax)));
}

// MariaDB's list that says in which table the transactions of each engine store the position.
class PositionTables {
 public:
  PositionTables() { mysql_mutex_lock(&state_.LOCK_slave_state); }
  ~PositionTables() { mysql_mutex_unlock(&state_.LOCK_slave_state); }
  PositionTables(const PositionTables&) = delete;
  PositionTables& operator=(const PositionTables&) = delete;

  bool is_loaded() const { return state_.loaded; }
  // Empty: the engine has none yet.
  std::string own_table() const {
    for (const auto* entry = state_.gtid_pos_tables.load(); entry != nullptr; entry = entry->next) {
      if (entry->table_hton == ndbcluster_hton && entry->state == rpl_slave_state::GTID_POS_AVAILABLE)
        return std::string(view_of(entry->table_name));
    }
    return {};
  }

  // If gtid_pos_auto_engines names the engine, MariaDB would create a table itself.
  void take_over_creation() {
    for (auto* entry = state_.gtid_pos_tables.load(); entry != nullptr; entry = entry->next) {
      if (!is_ours(static_cast<handlerton*>(entry->table_hton))) continue;
      if (entry->state == rpl_slave_state::GTID_POS_AUTO_CREATE)
        entry->state = rpl_slave_state::GTID_POS_CREATE_IN_PROGRESS;
    }
  }

  void use(const std::string& table) {
    if (!own_table().empty()) return;
    LEX_CSTRING name{table.c_str(), table.size()};
    auto* entry = state_.alloc_gtid_pos_table(&name, ndbcluster_hton, rpl_slave_state::GTID_POS_AVAILABLE);
    if (entry == nullptr) throw std::bad_alloc();
    state_.add_gtid_pos_table(entry);
  }

 private:
  rpl_slave_state& state_ = *rpl_global_gtid_slave_state;
};

Failure create_position_table(const std::string& name) {
  meta::Table t;
  place(&t, MYSQL_SCHEMA_NAME.str, name);
  t.columns = {{.name = "domain_id", .type = meta::Type::uinteger, .nullable = false},
               {.name = "sub_id", .type = meta::Type::ubigint, .nullable = false},
               {.name = "server_id", .type = meta::Type::uinteger, .nullable = false},
               {.name = "seq_no", .type = meta::Type::ubigint, .nullable = false}};
  t.primary_key = {0, 1};
  return SchemaClient(nullptr).create(t);
}

Failure adopt_position_table() {
  std::string name = PositionTables().own_table();
  if (name.empty()) {  // replicas of different primaries may have the same server_id
    name = fmt::format("{}{}_{}", kPositionPrefix, global_system_variables.server_id, hex(os::random_seed()));
    if (Failure f = create_position_table(name)) return f;
  }
  if (Failure f = os::write_file_atomically(in_data_directory(kReplicaFile), name + "\n", 0660)) return f;
  PositionTables().use(name);
  return {};
}

// Once for each start of a replica's thread. InnoDB's position is no safer without GTIDs.
void warn_of_repeats(THD* thd) {
  if (std::exchange(Session::of(thd).notes().has_warned_of_repeats, true)) return;
  sql_print_warning(
      "NDB: this replica may apply transactions twice after a crash: it does not use GTIDs; see CHANGE MASTER TO "
      "master_use_gtid = slave_pos");
}

}  // namespace

Failure keep_position_in_cluster(THD* thd) {
  if (thd->rgi_slave == nullptr || !thd->in_multi_stmt_transaction_mode()) return {};  // not a replicated transaction
  if (thd->rgi_slave->rli->mi->using_gtid == Master_info::USE_GTID_NO) warn_of_repeats(thd);
  static std::mutex mutex;
  const std::lock_guard lock(mutex);
  static std::string adopted;  // the file names it
  if (!adopted.empty() && PositionTables().own_table() == adopted) return {};
  PositionTables().take_over_creation();
  const Failure failure = adopt_position_table();
  if (failure) {
    return {failure.error,
            "the replica cannot create the table for its position in the database mysql: " + failure.sentence()};
  }
  adopted = PositionTables().own_table();
  return {};
}

// Only scan_all_gtid_slave_pos_table() and DROP DATABASE list a database under this lock.
bool looks_for_position(THD* thd, const std::string& database) {
  return database == MYSQL_SCHEMA_NAME.str &&
         thd->mdl_context.is_lock_owner(MDL_key::SCHEMA, MYSQL_SCHEMA_NAME.str, "", MDL_EXCLUSIVE);
}

Failure check_position_is_readable(THD* thd) {
  const std::string table = own_position_table();
  if (table.empty()) return {};
  // A replica's threads get their position before they start. If it was missing then, they would start from nothing.
  if (!connections().in_contact() || (thd->slave_thread && !PositionTables().is_loaded()))
    return {Error::unreachable, "the replica's position is in the cluster; run START SLAVE when that is connected"};
  Failure failure = dictionary().find({MYSQL_SCHEMA_NAME.str, table}).failure();
  if (failure.error != Error::no_such_table) return failure;
  return {Error::illegal_change,
          fmt::format("the cluster lacks the replica's position, mysql.{}; remove the file {} and set gtid_slave_pos",
                      table, kReplicaFile)};
}

bool is_position_of_another_server(const std::string& table) {
  return table.starts_with(kPositionPrefix) && table != own_position_table();
}

}  // namespace ndb::mariadb
