// Notices a write that must wait for the next batch, because its order among those of this one matters.
#pragma once
#include "handler/key_numbers.h"
#include "handler/write.h"

namespace ndb::handler {

class BatchOrder {
 public:
  static bool can_follow(const meta::Table& table);  // each foreign key to itself names the primary key
  // `before`: the image of the row that it updates or removes.
  bool admits(const Write& write, Bytes before) const;
  void add(const Write& write, Bytes before);
  bool has_ordered_write_to(const Table& table) const { return has_ordered_ && last_table_ == &table; }
  void clear();

 private:
  const Table* last_table_ = nullptr;
  bool has_ordered_ = false;  // the batch then takes no write to another table
  KeyNumbers claimed_;        // keys that ordered writes have given to rows: changing one could hide a duplicate
  KeyNumbers vacated_;        // keys whose children have yet to leave them
  // In a table that refers to itself:
  KeyNumbers named_;    // parents of written rows, which must neither come nor go later
  KeyNumbers removed_;  // their children must not go later
};

}  // namespace ndb::handler
