// Pieces of the catalog's encoding; commands contain most of them, too.
#pragma once
#include "meta/catalog.h"

namespace ndb::meta::codec {

// Of a catalog.
inline constexpr std::uint8_t kFormatWithLease = 2;    // 1 is without
inline constexpr std::uint8_t kFormatWithQueues = 3;   // jobs with several tables
inline constexpr std::uint8_t kFormatOfClients = 4;    // nodes, groups and tables only
inline constexpr std::uint8_t kFormatWithBackups = 5;  // and with the paces of jobs
inline constexpr std::uint8_t kFormatWithLevel = 6;    // and with the history
inline constexpr std::uint8_t kFormatWithDatabases = 7;
inline constexpr std::uint8_t kFormatWithTablespaces = 8;

// That of clients, with a numbering in front (meta/numbering.h). A program that would ignore it cannot read this.
inline constexpr std::uint8_t kFormatOfNumberingClients = 0x80 | kFormatOfClients;

void encode(Writer& w, const Job& j, bool paces);
void decode(Reader& r, Job* j, std::uint8_t format);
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
// The table whose bucket map may be shared by reference: the one before, if SharedMap keeps the bytes of both together.
const Table* in_front(const Table* last, TableId id);
bool decode_next(Reader& r, const Table* last, Table* t);  // the table that follows `last` in an encoded catalog
void encode_tables(Writer& w, const std::vector<TableId>& ids);
std::vector<TableId> decode_tables(Reader& r, std::size_t max);

}  // namespace ndb::meta::codec
