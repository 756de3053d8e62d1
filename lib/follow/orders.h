// The requests to a management server by which an applier changes definitions. Its owner sends them.
#pragma once
#include "follow/merge.h"
#include "meta/command.h"
#include "text/answer.h"

namespace ndb::follow {

struct Order {
  std::string command{};  // empty: there is nothing to do
  text::Keys keys{};
  std::string bulk{};
  meta::TableIdentity identity{};  // as in meta::Provenance
  bool optional = false;           // a refusal is no failure
  bool last = false;               // it completes the change of its event
  explicit operator bool() const { return !command.empty(); }
};

// `unchecked`: its foreign keys may precede their parents, and its rows are not tested.
Order definition_order(const char* verb, const TableState& t, bool unchecked);  // "create" or "redefine"
Order alter_order(const meta::AlterTable& change, const meta::Table& t);
Order rename_order(const meta::Table& t, const meta::Table& to);
Order revision_order(const meta::Table& t, std::uint32_t revision);
Order drop_order(const meta::Table& t, bool unchecked);
Order database_order(const std::string& verb, const meta::Database& d);

// The next step by which the columns of `here` get their names in `wanted`. Unless the table is to be rebuilt anyway,
// it also adds columns. `revision`: as in meta::AlterTable.
Order column_order(const TableState& here, const TableState& wanted, bool rebuilds, std::uint32_t revision);

}  // namespace ndb::follow
