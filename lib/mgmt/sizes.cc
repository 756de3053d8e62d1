#include "mgmt/sizes.h"

#include <algorithm>
#include <charconv>
#include <cmath>

#include "base/text.h"
#include "meta/weights.h"

namespace ndb::mgmt {

namespace {

constexpr std::size_t kReportedKeyBytes = 256;
constexpr std::uint64_t kEmptyIndexBytes = 5600;  // a hash index with one segment
constexpr double kRowsOfSettledFragment = 16;     // so many do not all leave it

// The primary, or else a replica that has the same rows.
const Replica* complete_replica(const Replicas& replicas, FragmentId f) {
  const Replica* found = nullptr;
  for (auto r = replicas.lower_bound({f, 0}); r != replicas.end() && r->first.first == f; ++r) {
    if (r->second.role == "primary" || (found == nullptr && r->second.role != "joining")) found = &r->second;
  }
  return found;
}

const meta::BucketMap& map_for_reads(const meta::Distribution& d) {
  return past_commit_point(d.phase) ? d.next : d.map;
}

// `used`: the number of its fragments with rows.
bool is_sparse(const meta::Distribution& d, double rows, double used) {
  const auto fragments = static_cast<double>(std::ssize(d.groups) - std::ranges::count(d.groups, kNoGroup));
  return 2 * used <= fragments || rows < kRowsOfSettledFragment * fragments;
}

// Snapshots read all replicas, and each replica has all changes.
void add_traffic(const Replicas& replicas, TableSize* size) {
  const double all_rows = std::max(size->total().rows, 1.0);
  std::map<std::pair<std::uint64_t, FragmentId>, IndexUse> largest;
  for (const auto& [place, replica] : replicas) {
    for (const IndexUse& use : replica.index_uses) {
      const std::uint64_t index = use.index & ~meta::OrderedIndex::kByKey;
      size->traffic[index].requests += static_cast<double>(use.lookups);
      size->traffic[index].rows += static_cast<double>(use.rows);
      IndexUse& of_fragment = largest[{index, place.first}];
      of_fragment.changes = std::max(of_fragment.changes, use.changes);
      of_fragment.thousandths = std::max(of_fragment.thousandths, use.thousandths);
    }
  }
  for (const auto& [name, use] : largest) {
    const auto& [index, fragment] = name;
    const double rows = fragment < size->fragments.size() ? size->fragments[fragment].amount.rows : 0;
    size->traffic[index].changes += static_cast<double>(use.changes);
    size->traffic[index].largest_share += static_cast<double>(use.thousandths) / 1000 * rows / all_rows;
  }
}

// Takes a number and the character after it. Anything else ends the line.
std::uint64_t take_figure(std::string_view* line) {
  std::uint64_t n = 0;
  const auto [end, error] = std::from_chars(line->data(), line->data() + line->size(), n);
  const std::size_t taken = error == std::errc{} ? static_cast<std::size_t>(end - line->data()) + 1 : line->size();
  line->remove_prefix(std::min(taken, line->size()));
  return n;
}

// The bytes are sampled, so they only divide the fragment's exact total.
void read_bucket_line(std::string_view line, const meta::BucketMap& map, FragmentId f, TableSize* size) {
  TableSize::Fragment& fragment = size->fragments[f];
  fragment.buckets.clear();
  Amount sum;
  while (!line.empty()) {
    const std::uint64_t bucket = take_figure(&line);
    Amount amount;
    for (double* figure : {&amount.rows, &amount.bytes, &amount.disk_bytes})
      *figure = static_cast<double>(take_figure(&line));
    if (bucket >= map.size() || map[bucket] != f) continue;
    if (!fragment.buckets.empty() && bucket <= fragment.buckets.back().first) break;
    fragment.buckets.emplace_back(static_cast<std::uint16_t>(bucket), amount);
    sum.add(amount);
  }
  const double slots = std::max(size->movable(f).bytes - fragment.amount.rows * size->index_bytes_per_row, 0.0);
  for (auto& [bucket, amount] : fragment.buckets) {
    amount.rows *= fragment.amount.rows / std::max(sum.rows, 1.0);
    amount.bytes = amount.bytes * slots / std::max(sum.bytes, 1.0) + amount.rows * size->index_bytes_per_row;
    amount.disk_bytes *= fragment.amount.disk_bytes / std::max(sum.disk_bytes, 1.0);
  }
}

void read_key_line(std::string_view line, TableSize* size) {
  const std::uint64_t bucket = take_figure(&line);
  if (bucket >= limits::kBuckets) return;
  std::string key;
  for (; line.size() >= 2 && key.size() < kReportedKeyBytes; line.remove_prefix(2)) {
    std::uint8_t byte = '?';
    std::from_chars(line.data(), line.data() + 2, byte, 16);
    key += static_cast<char>(byte);
  }
  size->keys[static_cast<std::uint16_t>(bucket)] = std::move(key);
}

}  // namespace

std::uint64_t whole_number(double figure) {
  return static_cast<std::uint64_t>(std::llround(std::clamp(figure, 0.0, 1e18)));
}

std::vector<TableId> all_table_ids(const meta::Catalog& c) {
  std::vector<TableId> ids;
  ids.reserve(c.tables.size());
  for (const auto& [id, outline] : c.tables.outlines()) ids.push_back(id);
  return ids;
}

Amount TableSize::total() const {
  Amount sum;
  for (const Fragment& fragment : fragments) sum.add(fragment.amount);
  return sum;
}

Amount TableSize::movable(std::size_t fragment) const {
  Amount amount = fragments.at(fragment).amount;
  amount.bytes = std::max(amount.bytes - base_bytes, 0.0);
  return amount;
}

std::map<GroupId, Amount> TableSize::by_group(const meta::Distribution& d) const {
  std::map<GroupId, Amount> sums;
  for (std::size_t f = 0; f < std::min(fragments.size(), d.groups.size()); f++) {
    if (d.groups[f] != kNoGroup) sums[d.groups[f]].add(fragments[f].amount);
  }
  return sums;
}

std::map<GroupId, Amount> TableSize::by_group(const meta::Distribution& d, const std::vector<GroupId>& groups,
                                              const meta::BucketMap& map) const {
  const meta::BucketMap& now = map_for_reads(d);
  if (map == now) return by_group(d);
  const std::vector<std::uint32_t> owned = meta::buckets_of_fragments(now, d.groups.size());
  std::vector<Amount> after(groups.size());
  for (std::size_t b = 0; b < now.size(); b++) {
    if (now[b] < fragments.size() && fragments[now[b]].buckets.empty())
      after[map[b]].add(fragments[now[b]].amount, 1.0 / owned[now[b]]);
  }
  for (const Fragment& fragment : fragments) {
    for (const auto& [bucket, amount] : fragment.buckets) after[map[bucket]].add(amount);
  }
  std::map<GroupId, Amount> sums;
  for (std::size_t f = 0; f < groups.size(); f++) sums[groups[f]].add(after[f]);
  return sums;
}

TableSize size_from_replicas(const meta::Distribution& d, const Replicas& replicas) {
  TableSize size;
  size.fragments.resize(d.groups.size());
  double index_bytes = 0, used_fragments = 0;
  std::uint64_t least_index = UINT64_MAX;
  for (std::size_t f = 0; f < d.groups.size(); f++) {
    if (d.groups[f] == kNoGroup) continue;
    const Replica* r = complete_replica(replicas, static_cast<FragmentId>(f));
    if (r == nullptr) size.is_complete = false;
    if (r == nullptr || r->rows <= r->surplus) continue;
    const double share = 1 - static_cast<double>(r->surplus) / static_cast<double>(r->rows);
    const bool is_detailed = r->slot_bytes != 0;  // earlier releases report only the sum
    size.has_census |= is_detailed;
    size.fragments[f].amount = {static_cast<double>(r->rows - r->surplus),
                                static_cast<double>(is_detailed ? r->slot_bytes : r->bytes) * share,
                                static_cast<double>(r->disk_bytes) * share};
    const std::uint64_t index = r->charged_bytes - std::min(r->charged_bytes, r->slot_bytes);
    index_bytes += static_cast<double>(index) * share;
    least_index = std::min(least_index, index);
    used_fragments++;
  }
  const double rows = size.total().rows;
  const double base = rows == 0 ? 0 : static_cast<double>(std::min(least_index, kEmptyIndexBytes));
  (is_sparse(d, rows, used_fragments) ? size.sparse_base_bytes : size.base_bytes) = base;
  size.index_bytes_per_row = std::max(index_bytes - used_fragments * size.base_bytes, 0.0) / std::max(rows, 1.0);
  for (TableSize::Fragment& fragment : size.fragments) {
    if (fragment.amount.rows == 0) continue;
    fragment.amount.bytes += size.base_bytes + fragment.amount.rows * size.index_bytes_per_row;
  }
  add_traffic(replicas, &size);
  return size;
}

void read_buckets(std::string_view report, const meta::Catalog& c, Sizes* sizes) {
  while (!report.empty()) {
    std::string_view line = report.substr(0, report.find('\n'));
    report.remove_prefix(std::min(line.size() + 1, report.size()));
    const bool is_key = line.starts_with("key.");
    if (!is_key && !line.starts_with("buckets.")) continue;
    line.remove_prefix(line.find('.') + 1);
    const auto size = sizes->find(static_cast<TableId>(take_figure(&line)));
    const std::uint64_t f = take_figure(&line);
    if (size == sizes->end() || f >= size->second.fragments.size() || c.table(size->first) == nullptr) continue;
    if (is_key) {
      read_key_line(line, &size->second);
    } else {
      read_bucket_line(line, map_for_reads(c.table(size->first)->distribution), static_cast<FragmentId>(f),
                       &size->second);
    }
  }
}

}  // namespace ndb::mgmt
