// The row locks that the reads of one statement have taken at READ COMMITTED. The statement keeps a lock only if it
// has used the row. Rows that it has rejected, or has locked ahead and never reached, are unlocked when it ends.
//
// The data nodes count the grants of each lock (wire::kUnlock), and the statement cancels only its own. So a lock stays
// if an earlier statement or a constraint relies on it.
#pragma once
#include <map>

#include "client/cluster.h"
#include "handler/key_numbers.h"

namespace ndb::handler {

class ProvisionalLocks {
 public:
  struct Grant {
    const client::Table* table;  // the row's, or the hidden table of one of its unique indexes
    std::string key;
    client::Lock lock;
    TableId row_table;
    std::uint32_t row;  // its number in Rows
  };

  // `locked` and `key` name the row itself, or an index row that leads to it.
  void add(const client::Table& table, Bytes row_key, const client::Table& locked, Bytes key, client::Lock lock);
  void use(const client::Table& table, Bytes image);
  void reject(const client::Table& table, Bytes image);  // cancels one use()
  std::vector<const Grant*> unused() const;
  std::vector<Grant> withdraw_last(std::size_t count);  // the caller cancels these grants itself

 private:
  struct Rows {
    KeyNumbers identities;
    std::vector<std::uint64_t> uses;
  };
  std::uint32_t number_of(const client::Table& table, Bytes key);
  std::uint64_t& uses_of(const client::Table& table, Bytes image);

  std::map<TableId, client::Table> tables_;  // those of the caller may be closed before the statement ends
  std::map<TableId, Rows> rows_;
  std::vector<Grant> grants_;
};

}  // namespace ndb::handler
