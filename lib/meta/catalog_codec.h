// Pieces of the catalog's encoding that commands contain too.
#pragma once
#include "meta/catalog.h"

namespace ndb::meta::codec {

void encode(Writer& w, const Generation& g);
void decode(Reader& r, Generation* g);  // malformed: the reader is bad()
RequestId decode_request_id(Reader& r);
void encode(Writer& w, const BackupOptions& o);
void decode(Reader& r, BackupOptions* o);
void encode(Writer& w, const Backup& b);
void decode(Reader& r, Backup* b);
void encode(Writer& w, const Column& c);
void decode(Reader& r, Column* c);
void encode(Writer& w, const OrderedIndex& i);
void decode(Reader& r, OrderedIndex* i);
void encode_tables(Writer& w, const std::vector<TableId>& ids);
std::vector<TableId> decode_tables(Reader& r, std::size_t max);

}  // namespace ndb::meta::codec
