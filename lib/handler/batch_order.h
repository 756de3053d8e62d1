// Notices a write that must wait for the next batch, because its order among those of this one matters.
#pragma once
#include "client/cluster.h"
#include "handler/key_numbers.h"

namespace ndb::handler {

class BatchOrder {
 public:
  struct Write {
    const client::Table* table;
    Bytes before, after;  // no image: there is no such row
    bool refusable;
    bool changes_children;
  };

  static bool can_follow(const meta::Table& table);  // each foreign key to itself names the primary key
  bool admits(const Write& write) const;
  void add(const Write& write);
  void clear();

 private:
  KeyNumbers claimed_;  // keys that refusable writes have given to rows: changing one could hide a duplicate
  KeyNumbers vacated_;  // keys whose children have yet to leave them
  // In a table that refers to itself:
  KeyNumbers named_;    // parents of written rows, which must neither come nor go later
  KeyNumbers removed_;  // their children must not go later
};

}  // namespace ndb::handler
