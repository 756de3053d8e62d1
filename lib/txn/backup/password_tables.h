// The tables whose records in the redo log have hashes of passwords, those that were dropped or rebuilt included.
#pragma once
#include <set>

#include "meta/catalog.h"

namespace ndb::txn {

class PasswordTables {
 public:
  const std::set<TableId>& as_of(const meta::Catalog& catalog);

 private:
  void add(const meta::Table* table);

  std::set<TableId> ids_;
  std::uint64_t next_event_ = 0;  // of the schema journal
};

}  // namespace ndb::txn
