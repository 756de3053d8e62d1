#include "txn/maintenance/index_builder.h"

#include <algorithm>

#include "base/probe.h"
#include "base/work.h"
#include "meta/ties.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kRowsBeside = 64, kRowsAlone = 1024;  // in one step, with and without clients
constexpr Time kPauseBeside = 200 * kMicrosecond;
constexpr Time kClientsRemembered = 100 * kMillisecond;  // their requests are often further apart than two pieces
constexpr Time kPauseForColumns = 10 * kMillisecond;
constexpr Time kPauseWithoutMemory = kSecond;
constexpr Time kTellNoMemory = 60 * kSecond;
constexpr Time kHashOrderAfterUse = 3600 * kSecond;
constexpr Time kHashOrderAfterConversion = 10 * kSecond;  // until all clients know of it
constexpr Time kExpiryPeriod = kSecond;

// The least that the entries take which a build has yet to make.
std::uint64_t unbuilt_bytes(const store::Fragment& rows) {
  constexpr std::uint64_t kLeastEntryBytes = 12;
  const std::uint64_t built = rows.rows() * store::scan_progress(rows.ordered().building()) >> 32;
  return (rows.rows() - built) * kLeastEntryBytes;
}
}  // namespace

std::vector<std::uint64_t> IndexBuilder::orders_of(const meta::Table& table, const meta::OrderedIndex& index) {
  const std::uint64_t by_hash = index.id & ~meta::OrderedIndex::kByKey, by_key = id_by_key(table, index);
  if (table.ties == meta::Ties::by_hash || by_hash == by_key) return {by_hash};
  if (table.ties == meta::Ties::converting) {
    hash_orders_.try_emplace({table.id, by_hash}, context_.now + kHashOrderAfterConversion);
    next_expiry_ = std::min(next_expiry_, context_.now + kExpiryPeriod);
  }
  if (!hash_orders_.contains({table.id, by_hash})) return {by_key};
  return {by_key, by_hash};
}

const store::Tree* IndexBuilder::use(Replica& r, std::uint64_t id) {
  const meta::OrderedIndex* index = r.table.table->ordered_index(id);
  if (index != nullptr && index->ends_with_key() && index->id != id) {
    const auto [kept, is_new] = hash_orders_.try_emplace({r.ref.table, id}, 0);
    // Right after a conversion, any client may still ask for it. Only one that goes on asking keeps it for long.
    const Time left = kept->second - context_.now;
    const bool is_just_converted = left > kHashOrderAfterConversion / 2 && left <= kHashOrderAfterConversion;
    if (!is_just_converted) kept->second = context_.now + kHashOrderAfterUse;
    next_expiry_ = std::min(next_expiry_, context_.now + kExpiryPeriod);
    if (is_new) table_changed(r.table);
  }
  return r.rows.ordered().find(id);
}

void IndexBuilder::expire_hash_orders() {
  for (auto kept = hash_orders_.begin(); kept != hash_orders_.end();) {
    work::add(1);
    TableState* t = replicas_.table(kept->first.first);
    if (t != nullptr && t->table->ties == meta::Ties::converting)
      kept->second = context_.now + kHashOrderAfterConversion;
    if (t != nullptr && context_.now < kept->second) {
      ++kept;
      continue;
    }
    kept = hash_orders_.erase(kept);
    if (t != nullptr) table_changed(*t);
  }
  next_expiry_ = hash_orders_.empty() ? kNever : context_.now + kExpiryPeriod;
}

void IndexBuilder::table_changed(TableState& t) {
  store::OrderedIndexes::Orders orders;
  for (meta::OrderedIndex index : t.table->ordered) {
    for (const std::uint64_t id : orders_of(*t.table, index)) {
      index.id = id;
      const auto known = std::ranges::find(t.orders, id, &store::SortOrder::id);
      orders.push_back(known != t.orders.end() ? *known : std::make_shared<store::SortOrder>(index, t.shape));
    }
  }
  if (orders == t.orders) return;
  t.orders = std::move(orders);
  for (const auto& r : t.replicas) {
    if (!r) continue;
    replicas_.define_ordered(*r);
    if (!r->rows.ordered().complete()) wanted(r->ref);
  }
}

void IndexBuilder::wanted(const FragmentRef& f) {
  const Replica* r = replicas_.find(f);
  if (r == nullptr || r->rows.ordered().complete()) return;
  if (std::find(building_.begin(), building_.end(), f) == building_.end()) building_.push_back(f);
  next_piece_ = std::min(next_piece_, context_.now);
  list_unfinished();
}

void IndexBuilder::list_unfinished() {
  unfinished_.clear();
  for (const FragmentRef& f : building_) unfinished_.push_back(f.table);
  std::sort(unfinished_.begin(), unfinished_.end());
  unfinished_.erase(std::unique(unfinished_.begin(), unfinished_.end()), unfinished_.end());
}

void IndexBuilder::step() {
  if (context_.now >= next_expiry_) expire_hash_orders();
  if (context_.now < next_piece_) return;
  next_piece_ = kNever;
  if (building_.empty()) return;
  work::Doing doing("building an ordered index");
  const std::uint64_t served = context_.counters.reads + context_.counters.writes + context_.counters.scans;
  if (std::exchange(served_, served) != served) beside_until_ = context_.now + kClientsRemembered;
  const bool beside = context_.now < beside_until_;
  Replica* r = replicas_.find(building_.back());
  // Only an index whose remaining entries cannot fit leaves the last memory to the clients.
  const std::uint64_t rest = r == nullptr ? 0 : unbuilt_bytes(r->rows);
  const bool crowds = replicas_.is_crowded_by(0, rest) && replicas_.is_crowded_by(rest, 0);
  if (crowds || !replicas_.room_for_writes()) {
    NDB_PROBE("txn.index_waits_for_memory");
    next_piece_ = context_.now + kPauseWithoutMemory;
    if (told_full_ != 0 && context_.now - told_full_ < kTellNoMemory) return;
    told_full_ = context_.now;
    const TableState* t = replicas_.table(building_.back().table);
    context_.log(env::Severity::warning, "an index of table '" + (t == nullptr ? std::string() : t->table->name) +
                                             "' waits: there is no room for it in DataMemory");
    return;
  }
  if (r != nullptr && r->rows.cold() != nullptr && r->rows.cold()->lacks_indexed_columns()) {
    std::rotate(building_.begin(), building_.end() - 1, building_.end());  // a pass brings them to memory first
    next_piece_ = context_.now + kPauseForColumns;
    return;
  }
  if (r == nullptr || !r->rows.build_some(beside ? kRowsBeside : kRowsAlone)) {
    building_.pop_back();
    list_unfinished();
  }
  if (!building_.empty()) next_piece_ = context_.now + (beside ? kPauseBeside : 0);
}

}  // namespace ndb::txn
