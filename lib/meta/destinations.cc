#include "meta/destinations.h"

#include <algorithm>

#include "base/hash.h"
#include "meta/codec/catalog_codec.h"
#include "meta/codec/codec.h"

namespace ndb::meta {

namespace {

void write_layout(Writer& w, const std::vector<GroupId>& groups, const BucketMap& map) {
  codec::count(w, groups.size());
  for (const GroupId group : groups) w.u32(group);
  w.raw(Bytes(reinterpret_cast<const char*>(map.begin()), map.size() * sizeof(FragmentId)));
}

Destination read_destination(Reader& r) {
  Destination to;
  to.tables = codec::decode_tables(r, limits::kTablesMax);
  if (!std::ranges::is_sorted(to.tables)) r.fail();
  to.origin = r.u64();
  to.groups.resize(codec::count(r, limits::kFragmentsMax, sizeof(GroupId)));
  for (GroupId& group : to.groups) group = r.u32();
  std::vector<FragmentId> map(limits::kBuckets);
  for (FragmentId& f : map) {
    f = r.u16();
    if (f >= to.groups.size() || to.groups[f] == kNoGroup) r.fail();
  }
  to.next = std::move(map);
  return to;
}

}  // namespace

Destinations::Destinations(std::vector<Destination> all) {
  if (!all.empty()) shared_ptr::operator=(std::make_shared<const std::vector<Destination>>(std::move(all)));
}

bool operator==(const Destinations& a, const Destinations& b) {
  if (a.get() == b.get()) return true;
  return a && b && *a == *b;
}

std::uint64_t origin_of(const Distribution& d) {
  Writer w;
  write_layout(w, d.groups, d.map);
  return block_hash(w.view());
}

const Destination* find_destination(const Destinations& all, TableId table) {
  if (!all) return nullptr;
  for (const Destination& to : *all) {
    if (std::ranges::binary_search(to.tables, table)) return &to;
  }
  return nullptr;
}

bool is_reachable(const Catalog& c, const Table& t, const Destination& to, const std::vector<GroupId>& drain) {
  const Distribution& d = t.distribution;
  if (t.purpose == Purpose::copy || d.phase != Phase::none) return false;
  if (to.origin != origin_of(d) || to.next == d.map) return false;
  const std::size_t old = old_fragments(d);
  if (to.groups.size() < old || !std::equal(d.groups.data(), d.groups.data() + old, to.groups.data())) return false;
  std::vector<bool> owns(to.groups.size());
  for (const FragmentId f : to.next) owns[f] = true;
  for (std::size_t f = 0; f < owns.size(); f++) {
    const GroupId group = to.groups[f];
    if (group == kNoGroup) continue;
    if (c.primary(group, 0) == 0) return false;
    if (owns[f] && std::ranges::count(drain, group) != 0) return false;
  }
  return true;
}

void encode(Writer& w, const Destinations& all) {
  codec::count(w, all ? all->size() : 0);
  if (!all) return;
  for (const Destination& to : *all) {
    codec::encode_tables(w, to.tables);
    w.u64(to.origin);
    write_layout(w, to.groups, to.next);
  }
}

void decode(Reader& r, Destinations* all) {
  std::vector<Destination> read(codec::count(r, kDestinationsMax, limits::kBuckets * sizeof(FragmentId)));
  for (Destination& to : read) to = read_destination(r);
  *all = Destinations(std::move(read));
}

}  // namespace ndb::meta
