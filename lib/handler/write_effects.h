// What the constraints of a table can make of a write, and so whether an engine may send it together with others.
//
// SQL tests constraints after each row, but the cluster after each request. A batch must therefore never hide a
// violation that lasts only from one of its rows to a later one.
#pragma once
#include <set>

#include "handler/transaction.h"

namespace ndb::handler {

enum class Effect : std::uint8_t {
  none,       // no row can refuse it, and it changes no other
  hidden,     // the same, but rows of hidden tables may follow it
  refusable,  // a constraint may refuse it
  cascading,  // the same, and other rows may refer to what it changes
  unknown,    // it has to be sent alone
};

struct UpdateEffect {
  Effect effect = Effect::none;
  std::string patch{};  // if there is one, it saves the round trip for the old row
};
UpdateEffect effect_of_update(Transaction& x, const client::Table& table, Bytes before, Bytes after);

// A new place in an ordered index may lie in a range that another transaction has locked, so such a write can wait.
// An empty `before` stands for any row with the same primary key.
bool may_move_in_index(const client::Table& table, Bytes before, Bytes after);

// The other tables that deletes or updates may change. Nothing: the outcome can depend on the order of the rows, in a
// way that BatchOrder does not notice.
using Reach = std::optional<std::set<TableId>>;
Reach reach_of_deletes(const meta::Catalog& catalog, const meta::Table& table, bool are_leaves);  // leaf_probe.h
Reach reach_of_updates(const meta::Catalog& catalog, const meta::Table& table);

}  // namespace ndb::handler
