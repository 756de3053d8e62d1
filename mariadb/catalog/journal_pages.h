// Reads the journal of definitions (meta/journal.h) from a data node that knows at least the given catalog.
#pragma once
#include <map>

#include "meta/catalog.h"
#include "meta/lineage.h"

namespace ndb::mariadb {

class JournalLineage {
 public:
  // With the events up to this catalog, as far as the journal has them and the certificate may read them. A failure is
  // temporary.
  Result<const meta::Lineage*> at(const meta::Catalog& catalog);
  bool is_cut() const { return is_cut_; }  // the journal had forgotten some of those events

 private:
  meta::Lineage lineage_;
  std::uint64_t cluster_ = 0, next_event_ = 1;
  Version version_ = 0;  // it has the events up to this one
  bool is_cut_ = false;
};

class TableIdentities {
 public:
  Result<std::uint64_t> of(const meta::Table& t, const meta::Catalog& catalog);
  Result<const meta::Table*> find(std::uint64_t identity, const meta::Catalog& catalog);  // null: no table has it

 private:
  std::map<TableId, std::uint64_t> known_;
};

}  // namespace ndb::mariadb
