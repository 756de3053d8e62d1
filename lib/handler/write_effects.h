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
  unknown,    // it has to be sent alone
};

struct UpdateEffect {
  Effect effect = Effect::none;
  std::string patch{};  // if there is one, it saves the round trip for the old row
};
UpdateEffect effect_of_update(Transaction& x, const client::Table& table, Bytes before, Bytes after);

// The other tables that a delete may change. Nothing: the outcome can depend on the order of the rows.
std::optional<std::set<TableId>> reach_of_deletes(const meta::Catalog& catalog, const meta::Table& table);

// The keys that the refusable writes of one batch have given to their rows.
class BatchClaims {
 public:
  void add(const client::Table& table, Bytes image);
  bool has_key_of(const client::Table& table, Bytes image) const;  // then this row may change only in a later batch
  void clear() { keys_ = {}; }

 private:
  KeyNumbers keys_;
};

// The parents that the writes of one batch name in their own table. Such a row may be inserted only in a later batch.
class NamedParents {
 public:
  static bool can_follow(const meta::Table& table);  // each foreign key to itself names the primary key
  void add(const client::Table& table, Bytes image);
  bool contains(const client::Table& table, Bytes image) const;
  void clear();

 private:
  KeyNumbers keys_;
};

}  // namespace ndb::handler
