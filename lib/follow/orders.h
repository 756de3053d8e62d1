// How an applier changes definitions: lib/schema plans each step, and the applier's owner has it carried out.
#pragma once
#include "follow/merge.h"
#include "follow/target.h"
#include "schema/requests.h"
#include "schema/steps.h"

namespace ndb::follow {

// Without a command, there is nothing to do.
struct Order : schema::Request {
  meta::TableIdentity identity{};  // as in meta::Provenance
  bool optional = false;           // it repeats no event, and a refusal is no failure
  explicit operator bool() const { return !command.empty(); }
  std::string text() const { return text::write_request(command, keys, bulk); }
};
Order once(const Target& target, Order order);  // as an optional one; none if it has been given for this event

// `unchecked`: its foreign keys may precede their parents, and its rows are not tested.
Order definition_order(const char* verb, const TableState& state, bool unchecked);  // "create" or "redefine"
Order alter_order(const meta::AlterTable& change, const meta::Table& t);
Order rename_order(const meta::Table& t, const meta::Table& to);
Order drop_order(const meta::Table& t, bool unchecked);
Order database_order(const std::string& verb, const meta::Database& d);
meta::Table with_suffix(meta::Table t, const std::string& suffix);  // to its name

// By which the columns of `here` get their names in `wanted`, and leave those of its new columns free.
std::vector<schema::Rename> renames_towards(const TableState& here, const TableState& wanted);
// The order for schema::next_column_step().
Order column_order(const TableState& here, const TableState& wanted, bool rebuilds);
// The next step by which a table of the target gets this definition, or is created if there is none.
Result<Order> order_towards(Target& target, const TableState& here, const TableState& goal, bool rebuilds);

}  // namespace ndb::follow
