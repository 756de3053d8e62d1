// The tables and databases in a client's catalog (docs/internals/FORMATS.md).
//
//   u32 count, tables that are not recent ·  databases · u32 count, recent tables (meta/recent.h) · u8 level ·
//   tablespaces · u8 the tablespaces are a filler · databases with their details · table locks ·
//   for each further tier, up to the last that has tables: u32 count, its tables ·
//   if there are any, behind all tiers: the tables with triggers
//
// Clients of release 1.0.1 stop reading after the first list, and those of 1.1.0 after the tablespaces. The rest is
// left out while it is empty; the feature level is left out below kLevelWithMarks, the first one that clients need.
#pragma once
#include <array>
#include <vector>

#include "meta/catalog.h"
#include "meta/recent.h"

namespace ndb::meta {

class ClientTables {
 public:
  ClientTables(const Catalog& c, RecentTables recent);
  void add(const Table& t);  // ascending by id. The table must outlive the next call
  // Of the tables that were added. They live as long as this object does, and until its next change.
  std::vector<Bytes> parts();

 private:
  struct List {
    Writer count, tables;
    std::uint32_t size = 0;
    const Table* last = nullptr;
  };

  RecentTables recent_;
  std::array<List, Tables::kTiers> lists_;
  Writer databases_, level_, triggered_;
  bool any_database_;
};

// As encode_for_client(). REQUIRES: `recent` divides the tables as it did those of `before`, which may be null.
void encode_changes_for_client(Writer& w, const Catalog& c, const Tables* before, const RecentTables& recent);
// What follows the list of all tables if none of them is recent.
void encode_databases_for_client(Writer& w, const Catalog& c);
// Reads both lists, and the databases, the level and the tablespaces into `rest`. False: malformed.
bool decode_client_tables(Reader& r, std::vector<Table>* ascending, Catalog* rest);

}  // namespace ndb::meta
