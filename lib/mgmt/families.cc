#include "mgmt/families.h"

#include <algorithm>

#include "meta/weights.h"

namespace ndb::mgmt {

namespace {

constexpr double kSmallTableShare = 1.0 / 16;  // of the largest table with even rows

bool is_tied(const meta::Catalog& c, const meta::Table& t) {
  return is_partitioned(t) || std::ranges::any_of(t.children, [&](const std::string& name) {
           const meta::Table* child = c.table(name);
           if (child == nullptr || !is_partitioned(*child)) return false;
           return std::ranges::any_of(child->foreign, [&](const meta::ForeignKey& key) {
             return key.parent == t.name && key.columns == child->distribution_key;
           });
         });
}

Family::Kind family_kind(const meta::Catalog& c, const meta::Table& t, bool is_large) {
  if (t.purpose == meta::Purpose::copy || t.purpose == meta::Purpose::retired) return Family::Kind::fixed;
  if (t.distribution.phase != meta::Phase::none || stays_with_other_rows(c, t)) return Family::Kind::fixed;
  if (is_tied(c, t)) return Family::Kind::tied;
  return is_large ? Family::Kind::large : Family::Kind::small;
}

bool is_relative(const meta::Catalog& c, const Family& family, const meta::Table& t, bool is_requested) {
  const meta::Table& first = *c.table(family.tables.front());
  const meta::Distribution &a = first.distribution, &b = t.distribution;
  if (first.balance != t.balance || a.groups != b.groups || a.map != b.map || a.next != b.next) return false;
  if (family.kind == Family::Kind::tied) return true;
  if (family.kind == Family::Kind::fixed && first.purpose != t.purpose) return false;
  return first.disk.tablespace == t.disk.tablespace && family.requested.empty() != is_requested;
}

// If it cannot be planned, it stays: the log gives the reason.
Family new_family(const meta::Catalog& c, const meta::StartReorg& x, const meta::Table& t, Family::Kind kind) {
  meta::Distribution d = t.distribution;
  if (d.phase == meta::Phase::none && t.purpose != meta::Purpose::retired) {
    auto planned = planned_distribution(c, t, x.drain, x.spread);
    if (planned) d = std::move(*planned);
  }
  Family family;
  family.kind = kind;
  family.map = d.map;
  family.groups = d.groups;
  family.usual = d.next.empty() ? d.map : d.next;
  family.next = family.usual;
  return family;
}

double used_fragments_of(const TableSize& size) {
  const auto has_rows = [](const TableSize::Fragment& fragment) { return fragment.amount.rows > 0; };
  return static_cast<double>(std::ranges::count_if(size.fragments, has_rows));
}

// No move changes these, unlike the bytes of its indexes. So a job gives no table another kind.
Amount bare_rows_of(const TableSize& size) {
  Amount bare = size.total();
  bare.bytes -= bare.rows * size.index_bytes_per_row + used_fragments_of(size) * size.base_bytes;
  return bare;
}

bool is_large_table(const meta::Catalog& c, const meta::Table& t, const Amount& bare, const Amount& largest) {
  const auto exceeds = [&](double share) {
    return bare.bytes > largest.bytes * share || bare.disk_bytes > largest.disk_bytes * share;
  };
  if (exceeds(kSmallTableShare)) return true;
  // One that has left the weights as a large table does not return to them for a few rows less.
  return exceeds(kSmallTableShare / 2) &&
         !meta::follows_weights(t.distribution.groups, t.distribution.map, meta::weights_for(c, t));
}

void add_sparse_base(const TableSize& size, Family* family) {
  const auto is_unmeasured = [](const TableSize::Fragment& f) { return f.amount.rows > 0 && f.buckets.empty(); };
  if (size.sparse_base_bytes == 0 || std::ranges::any_of(size.fragments, is_unmeasured)) return;
  const double per_row = size.sparse_base_bytes * used_fragments_of(size) / size.total().rows;
  std::vector<std::uint16_t> used;
  for (const TableSize::Fragment& fragment : size.fragments) {
    for (const auto& [bucket, amount] : fragment.buckets) {
      used.push_back(bucket);
      family->sparse_shares[bucket] += amount.rows * per_row;
    }
  }
  family->sparse_bases[std::move(used)] += size.sparse_base_bytes;
}

void sum_buckets(const meta::Catalog& c, const Sizes& sizes, Family* family) {
  const meta::Distribution& d = c.table(family->tables.front())->distribution;
  family->buckets.resize(limits::kBuckets);
  family->sparse_shares.resize(limits::kBuckets);
  std::vector<Amount> unmeasured(d.groups.size());
  for (const TableId id : family->tables) {
    const auto size = sizes.find(id);
    if (size == sizes.end()) continue;
    family->base_bytes += size->second.base_bytes;
    add_sparse_base(size->second, family);
    for (std::size_t f = 0; f < unmeasured.size(); f++) {
      const TableSize::Fragment& fragment = size->second.fragments.at(f);
      if (fragment.buckets.empty()) unmeasured[f].add(size->second.movable(f));
      for (const auto& [bucket, amount] : fragment.buckets) family->buckets[bucket].add(amount);
    }
  }
  const std::vector<std::uint32_t> owned = meta::buckets_of_fragments(d.map, d.groups.size());
  for (std::size_t b = 0; b < limits::kBuckets; b++)
    family->buckets[b].add(unmeasured[d.map[b]], 1.0 / owned[d.map[b]]);
}

}  // namespace

std::vector<double> Family::fragment_bytes(const std::vector<FragmentId>& with_map) const {
  std::vector<double> bytes(groups.size());
  std::vector<bool> is_used(groups.size());
  for (std::size_t b = 0; b < with_map.size(); b++) {
    if (buckets[b].bytes <= 0) continue;
    bytes[with_map[b]] += buckets[b].bytes - sparse_shares[b];
    is_used[with_map[b]] = true;
  }
  for (std::size_t f = 0; f < bytes.size(); f++) {
    if (is_used[f]) bytes[f] += base_bytes;
  }
  for (const auto& [used, base] : sparse_bases) {
    is_used.assign(groups.size(), false);
    for (const std::uint16_t b : used) {
      if (!is_used[with_map[b]]) bytes[with_map[b]] += base;
      is_used[with_map[b]] = true;
    }
  }
  return bytes;
}

std::vector<Family> families_of(const meta::Catalog& c, const meta::StartReorg& x, const std::vector<TableId>& tables,
                                const std::set<TableId>& requested, const Sizes& sizes) {
  Amount largest;
  for (const auto& [id, size] : sizes) {
    const Amount bare = bare_rows_of(size);
    if (bare.rows == 0 || family_kind(c, *c.table(id), true) != Family::Kind::large) continue;
    largest = {0, std::max(largest.bytes, bare.bytes), std::max(largest.disk_bytes, bare.disk_bytes)};
  }
  std::vector<Family> families;
  for (const TableId id : tables) {
    const meta::Table& t = *c.table(id);
    const auto size = sizes.find(id);
    const Amount total = size == sizes.end() ? Amount{} : size->second.total();
    const bool is_large = total.rows > 0 && is_large_table(c, t, bare_rows_of(size->second), largest);
    const Family::Kind kind = family_kind(c, t, is_large);
    const bool is_requested = requested.contains(id);
    auto family = std::ranges::find_if(
        families, [&](const Family& f) { return f.kind == kind && is_relative(c, f, t, is_requested); });
    if (family == families.end()) family = families.insert(family, new_family(c, x, t, kind));
    family->tables.push_back(id);
    family->total.add(total);
    if (t.disk.tablespace == 0) family->is_on_disk = false;
    if (family->tablespace == 0) family->tablespace = t.disk.tablespace;
    if (!is_requested) continue;
    family->requested.push_back(id);
    family->total_requested.add(total);
  }
  for (Family& family : families) sum_buckets(c, sizes, &family);
  return families;
}

}  // namespace ndb::mgmt
