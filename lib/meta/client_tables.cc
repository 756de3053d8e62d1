#include "meta/client_tables.h"

#include <algorithm>

#include "meta/codec/catalog_codec.h"
#include "meta/codec/codec.h"
#include "meta/old_levels.h"

namespace ndb::meta {

namespace {

constexpr int kLateTableLists = 3;  // behind the table locks

bool append_client_tables(Reader& r, std::vector<Table>* tables) {
  const std::size_t before = tables->size();
  for (std::uint32_t n = codec::count(r, limits::kTablesMax - before, 40); n > 0; n--) {
    Table t;
    if (!codec::decode_next(r, tables->size() == before ? nullptr : &tables->back(), &t)) return false;
    tables->push_back(std::move(t));
  }
  return !r.bad();
}

void encode_without_details(Writer& w, const Databases& databases) {
  codec::count(w, databases.all().size());
  for (const Database& d : databases.all()) encode(w, at_level(d, kLevelWithDatabases));
}

void encode_client_tail(Writer& w, const Catalog& c) {
  const bool with_locks = !c.locks.empty() || !c.triggered.empty();
  w.u8(c.feature_level);
  if (!c.disk.unused()) encode(w, c.disk);
  if (!with_locks && std::ranges::none_of(c.databases.all(), &DatabaseDetails::any, &Database::details)) return;
  if (c.disk.unused()) {  // readers take whatever follows the level for tablespaces, and refuse unused ones
    DiskObjects::Lists filler;
    filler.next_id++;
    encode(w, DiskObjects(std::move(filler)));
  }
  codec::flag(w, c.disk.unused());
  encode(w, c.databases);
  if (with_locks) encode(w, c.locks);
}

}  // namespace

void encode_databases_for_client(Writer& w, const Catalog& c) {
  encode_without_details(w, c.databases);
  codec::count(w, 0);
  encode_client_tail(w, c);
  if (c.triggered.empty()) return;
  for (int list = 0; list < kLateTableLists; list++) codec::count(w, 0);
  encode(w, c.triggered);
}

bool decode_client_tables(Reader& r, std::vector<Table>* ascending, Catalog* rest) {
  if (!append_client_tables(r, ascending)) return false;
  if (r.left() == 0) return true;
  const auto first_list = static_cast<std::ptrdiff_t>(ascending->size());
  decode(r, &rest->databases);
  if (!append_client_tables(r, ascending)) return false;
  if (r.left() > 0) rest->feature_level = r.u8();
  if (r.left() > 0) decode(r, &rest->disk);
  if (r.left() > 0) {
    if (codec::flag(r)) rest->disk = {};
    decode(r, &rest->databases);
  }
  if (r.left() > 0) decode(r, &rest->locks);
  std::ranges::inplace_merge(*ascending, ascending->begin() + first_list, {}, &Table::id);
  for (int list = 0; list < kLateTableLists; list++) {
    const auto before = static_cast<std::ptrdiff_t>(ascending->size());
    if (r.bad() || (r.left() > 0 && !append_client_tables(r, ascending))) return false;
    std::ranges::inplace_merge(*ascending, ascending->begin() + before, {}, &Table::id);
  }
  if (r.left() > 0) decode(r, &rest->triggered);
  return !r.bad() && std::ranges::adjacent_find(*ascending, {}, &Table::id) == ascending->end();
}

}  // namespace ndb::meta
