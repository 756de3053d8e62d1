// Changes of tables, databases and tablespaces, by way of a management server.
#pragma once
#include "admin/client.h"
#include "admin/tablespaces.h"
#include "meta/databases.h"
#include "meta/names.h"

namespace ndb::meta {
struct AlterDatabase;
struct AlterTable;
struct DropDatabase;
struct ExchangeTable;
struct Provenance;
struct RenameTables;
struct TableChange;
}  // namespace ndb::meta

namespace ndb::admin {

// Each returns the version of the catalog in which the change is visible. Client::last_reply() has the rest.
Result<Version> create_table(Client& tool, const meta::Table& table, bool if_not_exists);
Result<Version> create_table(Client& tool, const meta::Table& table, bool if_not_exists, const meta::Provenance& from);
Result<Version> alter_table(Client& tool, const meta::AlterTable& change, const meta::Table& table);
// `from`: the table as known here. The job of the reply, if there is one, runs on.
Result<Client::Reply> redefine_table(Client& tool, const meta::Table& definition, const meta::Table& from,
                                     bool dry_run = false);
Result<Client::Reply> change_table(Client& tool, const meta::TableChange& change, const meta::Table& from,
                                   bool dry_run);
Result<Version> rename_tables(Client& tool, const meta::RenameTables& renames);
Result<Version> exchange_table(Client& tool, const meta::ExchangeTable& exchange);  // under Client::table_lock()
Result<Version> await_redefinition(Client& tool, const Client::Reply& started);     // fails if its job does
// Waits for the end of this job at most. Fails if it is rolled back.
Result<Version> await_alteration(Client& tool, std::uint64_t id,
                                 const std::function<bool(const view::Job&)>& is_far_enough,
                                 const std::function<bool()>& gives_up = {});
Result<Version> release_table(Client& tool, const std::string& name);  // which Client::holder() holds, or its job
Result<Version> drop_table(Client& tool, const std::string& name, bool if_exists);
Result<Version> drop_parent(Client& tool, const std::string& name);  // meta::DropTable::unchecked

// meta::place() puts a table into a database.
Result<Version> create_database(Client& tool, const meta::CreateDatabase& x);
Result<Version> alter_database(Client& tool, const meta::AlterDatabase& x);
Result<Version> drop_database(Client& tool, const meta::DropDatabase& x);  // with its tables

}  // namespace ndb::admin
