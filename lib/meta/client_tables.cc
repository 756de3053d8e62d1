#include "meta/client_tables.h"

#include <algorithm>

#include "meta/codec/catalog_codec.h"
#include "meta/codec/codec.h"
#include "meta/features.h"

namespace ndb::meta {

namespace {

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
  const bool with_locks = !c.locks.empty() || c.tables.any_newest() || !c.triggered.empty();
  if (c.feature_level >= kLevelWithMarks) w.u8(c.feature_level);
  if (!c.disk.unused()) encode(w, c.disk);
  if (!with_locks && std::ranges::none_of(c.databases.all(), &DatabaseDetails::any, &Database::details)) return;
  if (c.disk.unused()) {  // release 1.1.0 takes whatever follows the level for tablespaces, and refuses unused ones
    DiskObjects::Lists filler;
    filler.next_id++;
    encode(w, DiskObjects(std::move(filler)));
  }
  codec::flag(w, c.disk.unused());
  encode(w, c.databases);
  if (with_locks) encode(w, c.locks);
}

}  // namespace

ClientTables::ClientTables(const Catalog& c, RecentTables recent)
    : recent_(std::move(recent)), any_database_(!c.databases.empty()) {
  encode_without_details(databases_, c.databases);
  encode_client_tail(level_, c);
  if (!c.triggered.empty()) encode(triggered_, c.triggered);
}

void ClientTables::add(const Table& t) {
  List& list = lists_[recent_.tier_of(t.id)];
  encode(list.tables, t, codec::in_front(list.last, t.id));
  list.last = &t;
  list.size++;
}

std::vector<Bytes> ClientTables::parts() {
  std::size_t last_used = 0;
  for (std::size_t tier = 0; tier < lists_.size(); tier++) {
    lists_[tier].count.clear();
    codec::count(lists_[tier].count, lists_[tier].size);
    if (lists_[tier].size != 0 || !triggered_.empty()) last_used = tier;
  }
  std::vector<Bytes> all;
  const auto add_list = [&](const List& list) { all.insert(all.end(), {list.count.view(), list.tables.view()}); };
  add_list(lists_[0]);
  if (lists_[1].size == 0 && !any_database_ && level_.empty()) return all;
  all.push_back(databases_.view());
  add_list(lists_[1]);
  all.push_back(level_.view());
  for (std::size_t tier = 2; tier <= last_used; tier++) add_list(lists_[tier]);
  if (!triggered_.empty()) all.push_back(triggered_.view());
  return all;
}

void encode_databases_for_client(Writer& w, const Catalog& c) {
  if (c.databases.empty() && c.feature_level < kLevelWithMarks) return;
  encode_without_details(w, c.databases);
  codec::count(w, 0);
  encode_client_tail(w, c);
  if (c.triggered.empty()) return;
  for (Tables::Tier tier = 2; tier < Tables::kTiers; tier++) codec::count(w, 0);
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
  for (Tables::Tier tier = 2; tier < Tables::kTiers; tier++) {
    const auto before = static_cast<std::ptrdiff_t>(ascending->size());
    if (r.bad() || (r.left() > 0 && !append_client_tables(r, ascending))) return false;
    std::ranges::inplace_merge(*ascending, ascending->begin() + before, {}, &Table::id);
  }
  if (r.left() > 0) decode(r, &rest->triggered);
  return !r.bad() && std::ranges::adjacent_find(*ascending, {}, &Table::id) == ascending->end();
}

}  // namespace ndb::meta
