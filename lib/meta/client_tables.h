// The tables and databases in a client's catalog (docs/internals/FORMATS.md).
//
//   u32 count, tables · databases · u32 count, tables · u8 level · tablespaces · u8 the tablespaces are a filler ·
//   databases with their details · table locks · three times u32 count, tables · the tables with triggers
//
// What follows the level is left out while it is empty. All tables are in the first list, except that the servers of
// release 1.4 spread them over all five.
#pragma once
#include <vector>

#include "meta/catalog.h"

namespace ndb::meta {

// What follows the first list of tables.
void encode_databases_for_client(Writer& w, const Catalog& c);
// Reads all lists, and everything else into `rest`. False: malformed.
bool decode_client_tables(Reader& r, std::vector<Table>* ascending, Catalog* rest);

}  // namespace ndb::meta
