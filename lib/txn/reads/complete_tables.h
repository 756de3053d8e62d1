// Says whether a table had all its rows at the moment of a snapshot. These tables are filled or emptied by many
// transactions, and no snapshot may show a state in between:
//
//   table                                 incomplete
//   a hidden table of an alteration       until its owner's definition names it
//   a copy that ALTER TABLE fills         while it has its interim name
//   a table that is rewritten in place    until the end of a lock that has it in both modes, `alter` and `write`
//
// The first two end with a new view, so the snapshot's catalog decides. The end of a lock is no new view, so the worker
// notes its epoch. Memory is enough for that, because a worker serves no snapshot from before its start.
#pragma once
#include <map>
#include <set>

#include "txn/context.h"

namespace ndb::txn {

class CompleteTables {
 public:
  explicit CompleteTables(Context& context) : context_(context) {}

  void catalog_changed();
  bool has_rewrite() const { return !in_rewrite_.empty(); }
  // For a member that has missed the rewrite of the table, or of its owner. 0: there was none.
  Epoch complete_since(const meta::Table& table) const;
  void note_complete_since(const meta::Table& table, Epoch epoch);
  // `then` and `epoch`: of the snapshot. `table` is in that catalog.
  bool includes(const meta::Table& table, const meta::Catalog& then, Epoch epoch) const;
  bool is_rewritten_after(TableId table, Epoch epoch) const;  // or right now
  std::string name_when_filled(TableId table) const;          // empty unless its last rewrite has created it

 private:
  Context& context_;
  std::set<TableId> in_rewrite_;
  std::map<TableId, std::string> filled_as_;
  std::map<TableId, Epoch> complete_since_;  // of the tables that have been rewritten
};

}  // namespace ndb::txn
