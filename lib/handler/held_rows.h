// Rows that a transaction has locked, as they were then. Nobody else can change them, so reading or locking one again
// takes no round trip. The transaction's own changes are elsewhere (own_rows.h), and come first.
#pragma once
#include <map>

#include "client/cluster.h"
#include "handler/key_numbers.h"

namespace ndb::handler {

class HeldRows {
 public:
  // No image: the key is locked and has no row. When it is full, it first forgets all others.
  void add(const client::Table& table, Bytes key, client::Lock lock, Bytes image);
  // Null: it knows of no such lock. The result lasts until the next add().
  const std::string* find(const client::Table& table, Bytes key, client::Lock lock) const;
  void forget(const client::Table& table, Bytes key);  // it may be unlocked
  void clear();

 private:
  struct Rows {
    KeyNumbers identities;
    std::vector<std::pair<client::Lock, std::string>> rows;
  };
  std::map<TableId, Rows> tables_;
  std::size_t bytes_ = 0;
};

}  // namespace ndb::handler
