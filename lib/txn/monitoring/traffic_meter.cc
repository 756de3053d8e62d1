#include "txn/monitoring/traffic_meter.h"

#include "store/text.h"
#include "txn/replicas.h"

namespace ndb::txn {
namespace {

constexpr std::uint32_t kSampleDistanceMax = 400;
constexpr std::uint32_t kHotKeyHits = 3;
constexpr std::size_t kFragmentsEndedAtOnce = 1024;
constexpr std::size_t kIndexesCountedMax = 256;
constexpr std::uint64_t kPeriodsOfIdleIndex = 3600;  // then its count is forgotten

wire::ReplicaCounters::Waits& waits_of(Replica& r, wire::Op kind) {
  return kind == wire::Op::read_shared ? r.counters.totals.shared : r.counters.totals.exclusive;
}

// The key is still in its stored form.
wire::FragmentTraffic take_period(Replica& r) {
  FragmentCounters& c = r.counters;
  c.totals = c.exact();
  c.until_sample = {};  // so the next operation activates it again
  c.is_active = false;
  const wire::Traffic now{c.totals.reads(), c.totals.writes(), c.totals.examined_rows,
                          c.totals.shared.begun + c.totals.exclusive.begun};
  const wire::Traffic before = std::exchange(c.reported, now);
  FragmentCounters::Vote vote = std::exchange(c.vote, {});
  const bool is_hot = vote.hits >= kHotKeyHits;
  return {r.ref.table,
          r.ref.fragment,
          {now.reads - before.reads, now.writes - before.writes, now.scanned_rows - before.scanned_rows,
           now.lock_waits - before.lock_waits},
          vote.samples,
          is_hot ? vote.hits : 0,
          is_hot ? std::move(vote.key) : ""};
}

// The changes of a directory count even if nobody looks anything up, but not those that fill it.
void watch_directory(const Replicas& replicas, Replica& r, Time now) {
  const TableId id = r.table.table->owner;
  const TableState* owner = id == 0 ? nullptr : replicas.table(id);
  if (owner == nullptr || !std::ranges::contains(owner->table->ordered, r.ref.table, &meta::OrderedIndex::directory))
    return;
  r.rows.ordered().each_complete([&](const store::Tree& tree) { r.counters.index_uses.count(r, tree, 0, 0, now); });
}

}  // namespace

std::string key_as_text(const TableState& table, Bytes key) {
  std::string text;
  if (!table.shape.valid_key(key)) return text;
  for (const std::uint16_t number : table.table->primary_key) {
    const meta::Column& column = table.table->columns[number];
    const store::Value value = table.shape.next_of_key(key, number);
    text += (text.empty() ? "" : ", ") + column.name + "=";
    const bool is_binary = column.type == meta::Type::binary || column.type == meta::Type::varbinary;
    is_binary ? store::put_hex(value.bytes, &text) : store::value_to_text(column, value, &text);
  }
  return text;
}

void TrafficMeter::activate(Replica& r) {
  if (!std::exchange(r.counters.is_active, true)) active_.push_back(r.ref);
}

[[gnu::noinline]] void TrafficMeter::sample(Replica& r, wire::Op kind, std::uint64_t hash, Bytes key) {
  activate(r);
  FragmentCounters::Vote& vote = r.counters.vote;
  const std::uint64_t skipped = prng_.below(std::min(4 * (vote.samples + 2), kSampleDistanceMax));
  r.counters.until_sample[static_cast<std::size_t>(kind)] = static_cast<std::int16_t>(skipped);
  r.counters.totals.operations[static_cast<std::size_t>(kind)] += skipped + 1;
  vote.samples++;
  if (key.empty()) return;
  if (vote.hash != hash) {
    if (vote.lead != 0) return void(vote.lead--);
    vote.hash = hash;
    vote.hits = 0;
  }
  vote.lead++;
  if (++vote.hits == kHotKeyHits) vote.key = key;
}

void TrafficMeter::count_scan(Replica& r, bool begins, std::uint64_t examined, std::uint64_t returned) {
  activate(r);
  r.counters.totals.scans += begins ? 1 : 0;
  r.counters.totals.examined_rows += examined;
  r.counters.totals.returned_rows += returned;
}

void TrafficMeter::count_wait(Replica& r, wire::Op kind) {
  activate(r);
  waits_of(r, kind).begun++;
}

void TrafficMeter::end_wait(Replica& r, wire::Op kind, bool granted, Time waited) {
  wire::ReplicaCounters::Waits& waits = waits_of(r, kind);
  (granted ? waits.granted : waits.failed)++;
  (granted ? r.counters.totals.granted_wait_us : r.counters.totals.failed_wait_us) +=
      static_cast<std::uint64_t>(waited / kMicrosecond);
}

void TrafficMeter::count_lookups(Replica& r, const store::Tree& tree, const Ranges& ranges, Time now) {
  const store::SortOrder& order = tree.order();
  const auto columns = static_cast<std::uint16_t>(order.shared_values(ranges.first, ranges.last).size());
  if (columns == 0) return;
  if (r.table.table->owner != 0 || !order.home(ranges.first, ranges.last))
    r.counters.index_uses.count(r, tree, ranges.count, ranges.rows, now);
  // For the survey, a look-up that asks all fragments counts once: at the fragment of the first bucket.
  if (r.ref.fragment != r.table.table->distribution.map[0]) return;
  const std::tuple name(r.ref.table, order.id(), columns);
  if (lookups_.size() >= kIndexesCountedMax && !lookups_.contains(name)) return;
  Lookups& lookups = lookups_[name];
  lookups = {lookups.count + ranges.count, period_};
}

// Only those that a directory could serve. A lock in a directory follows a look-up there, which has counted.
void TrafficMeter::count_locks(Replica& r, const store::Tree& tree, const Ranges& ranges, Time now) {
  const store::SortOrder& order = tree.order();
  if (r.table.table->owner != 0 || ranges.first != ranges.last) return;
  if (order.shared_values(ranges.first, ranges.last).size() != order.columns()) return;
  r.counters.index_uses.count(r, tree, ranges.count, ranges.rows, now);
}

std::vector<wire::IndexLookups> TrafficMeter::lookups() const {
  std::vector<wire::IndexLookups> all;
  all.reserve(lookups_.size());
  for (const auto& [name, lookups] : lookups_)
    all.push_back({std::get<0>(name), std::get<1>(name), std::get<2>(name), lookups.count});
  return all;
}

bool TrafficMeter::end_period(const Replicas& replicas, Time now, std::size_t most, wire::LoadReport* report) {
  std::vector<wire::FragmentTraffic>& busiest = report->fragments;
  const auto is_busier = [](const auto& a, const auto& b) { return a.traffic.load() > b.traffic.load(); };
  if (ending_.empty()) ending_.swap(active_);
  for (std::size_t n = 0; n < kFragmentsEndedAtOnce && !ending_.empty(); n++, ending_.pop_back()) {
    Replica* r = replicas.find(ending_.back());
    if (r == nullptr || !r->counters.is_active) continue;
    work::add(2);
    busiest.push_back(take_period(*r));
    if (busiest.back().traffic.writes != 0) r->counters.written_at = now;
    if (busiest.back().traffic.writes != 0) watch_directory(replicas, *r, now);
    std::push_heap(busiest.begin(), busiest.end(), is_busier);
    if (busiest.size() <= most) continue;
    std::pop_heap(busiest.begin(), busiest.end(), is_busier);
    report->others.add(busiest.back().traffic);
    busiest.pop_back();
  }
  if (!ending_.empty()) return false;
  for (wire::FragmentTraffic& f : busiest) {
    const TableState* table = f.key.empty() ? nullptr : replicas.table(f.table);
    f.key = table == nullptr ? "" : key_as_text(*table, f.key);
  }
  period_++;
  std::erase_if(lookups_, [&](const auto& index) { return period_ - index.second.period > kPeriodsOfIdleIndex; });
  if (lookups_.size() >= kIndexesCountedMax)  // a busy index is the likeliest to take the place
    lookups_.erase(std::ranges::min_element(lookups_, {}, [](const auto& index) { return index.second.count; }));
  return true;
}

}  // namespace ndb::txn
