// Reads the journal of definitions (meta/journal.h) from a data node that knows at least the given catalog.
#pragma once
#include <map>

#include "meta/catalog.h"

namespace ndb::mariadb {

// A page of the events from this number on. Empty: there are no more.
Result<std::vector<meta::SchemaEvent>> journal_from(std::uint64_t number, const meta::Catalog& catalog);

class TableIdentities {
 public:
  Result<std::uint64_t> of(const meta::Table& t, const meta::Catalog& catalog);
  Result<const meta::Table*> find(std::uint64_t identity, const meta::Catalog& catalog);  // null: no table has it

 private:
  std::map<TableId, std::uint64_t> known_;
};

}  // namespace ndb::mariadb
