#include "txn/maintenance/index_builder.h"

#include <algorithm>

#include "base/probe.h"
#include "base/work.h"
#include "meta/new_fragments.h"
#include "meta/ties.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kRowsBeside = 64, kRowsAlone = 1024;  // in one step, with and without clients
constexpr Time kPauseBeside = 200 * kMicrosecond;
constexpr std::uint64_t kRowsNotPostponed = 256;  // of a replica: a build of its own would cost more
constexpr std::uint64_t kRowsBeforeLoad = 4096;   // a larger replica keeps its trees while a client fills it
constexpr Time kLookAtLoads = 5 * kSecond;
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
    if (!r->rows.ordered().is_postponed()) wanted(r->ref);
  }
  if (loading_.erase(t.table->id) != 0) review(t.table->id);
}

// ---- replicas that are being filled

bool IndexBuilder::is_filled_by_job(const Replica& r) const {
  const meta::Table& table = *r.table.table;
  return meta::receives_copies(*context_.catalog, table, r.ref.fragment) ||
         meta::is_being_rebuilt(*context_.catalog, table);
}

void IndexBuilder::postpone(Replica& r) const {
  const bool plays_large = context_.slice_rows < limits::kSliceRowsMin;  // in tests, few rows play many
  r.rows.postpone_ordered(plays_large ? 2 : kRowsNotPostponed);
}

void IndexBuilder::added(Replica& r) {
  if (r.role == Role::joining || is_filled_by_job(r)) postpone(r);
}

void IndexBuilder::postpone(TableId table) {
  const TableState* t = replicas_.table(table);
  if (t == nullptr) return;
  for (const auto& r : t->replicas) {
    if (r && r->rows.rows() <= kRowsBeforeLoad && r->rows.ordered().complete()) postpone(*r);
  }
  if (loading_.insert_or_assign(table, UINT64_MAX).second)
    context_.log(env::Severity::info, "table '" + t->table->name + "' is being filled; its indexes follow the rows");
  next_look_ = std::min(next_look_, context_.now + kLookAtLoads);
}

bool IndexBuilder::resume(TableId table) {
  if (loading_.erase(table) != 0) review(table);
  for (auto f = queued_.lower_bound({table, 0}); f != queued_.end() && f->first.table == table; ++f) {
    if (f->second) return false;
  }
  return true;
}

void IndexBuilder::resume_paused() {
  std::vector<TableId> paused;
  for (auto& [table, rows_before] : loading_) {
    std::uint64_t rows = 0;
    if (const TableState* t = replicas_.table(table)) {
      work::add(1 + t->replicas.size() / 16);
      for (const auto& r : t->replicas) rows += r ? r->rows.rows() : 0;
    }
    if (std::exchange(rows_before, rows) == rows) paused.push_back(table);
  }
  for (const TableId table : paused) resume(table);
  next_look_ = loading_.empty() ? kNever : context_.now + kLookAtLoads;
}

void IndexBuilder::review(Replica& r) {
  if (!r.rows.ordered().is_postponed() || (r.role == Role::joining && !r.filled)) return;
  if (!is_filled_by_job(r)) wanted(r.ref);
}

void IndexBuilder::review(TableId table) {
  const TableState* t = replicas_.table(table);
  if (t == nullptr) return;
  for (const auto& r : t->replicas) {
    if (r) review(*r);
  }
}

// The cluster may restart from these rows, without a fill. A replica with few rows goes on waiting for its peer's.
void IndexBuilder::recovered() {
  for (Replica& r : replicas_) {
    if (!r.rows.ordered().complete() && !is_filled_by_job(r)) wanted(r.ref);
  }
  builds_recovered_ = !building_.empty();
}

// ---- building

void IndexBuilder::wanted(const FragmentRef& f) {
  Replica* r = replicas_.find(f);
  if (r == nullptr) return;
  r->rows.resume_ordered();
  if (r->rows.ordered().complete()) return;
  if (queued_.insert_or_assign(f, r->rows.ordered().has_reserved_memory()).second) building_.push_back(f);
  next_piece_ = std::min(next_piece_, context_.now);
}

std::vector<TableId> IndexBuilder::unfinished() const {
  constexpr std::size_t kReplicasListed = 512;
  std::vector<TableId> tables;
  std::size_t listed = 0;
  for (const auto& [ref, was_postponed] : queued_) {
    if (++listed > kReplicasListed) return {0};  // too many to tell
    tables.push_back(ref.table);
    if (was_postponed && context_.catalog->feature_level >= meta::kLevelWithBulkMoves)
      tables.push_back(meta::unready_copies_of(ref.table));
  }
  return tables;
}

void IndexBuilder::step() {
  if (context_.now >= next_expiry_) expire_hash_orders();
  if (context_.now >= next_look_) resume_paused();
  if (context_.now < next_piece_) return;
  next_piece_ = kNever;
  if (!building_.empty()) build_next();
  builds_recovered_ = builds_recovered_ && is_busy();
}

// Only an index whose remaining entries cannot fit leaves the last memory to the clients.
bool IndexBuilder::lacks_memory(const Replica& r) {
  if (r.rows.ordered().has_reserved_memory() || r.rows.ordered().complete()) return false;
  const std::uint64_t rest = unbuilt_bytes(r.rows);
  return (replicas_.is_crowded_by(0, rest) && replicas_.is_crowded_by(rest, 0)) || !replicas_.room_for_writes();
}

void IndexBuilder::build_next() {
  const work::Doing doing("building an ordered index");
  const bool beside = clients_.are_active();
  Replica* r = replicas_.find(building_.back());
  if (r != nullptr && r->rows.ordered().is_postponed()) r = nullptr;  // it is a new replica of that fragment
  const bool lacks_room = r != nullptr && lacks_memory(*r);
  const bool lacks_columns = r != nullptr && r->rows.cold() != nullptr && r->rows.cold()->lacks_indexed_columns();
  is_blocked_ = lacks_room || lacks_columns;  // a pass brings such columns to memory
  if (lacks_room) {
    NDB_PROBE("txn.index_waits_for_memory");
    queued_[r->ref] = false;  // a job that waited for it could never bring more memory
    warn_of_memory(r->table);
  }
  if (is_blocked_) {
    const auto is_urgent = [&](const FragmentRef& f) { return queued_.at(f); };
    const auto urgent = std::find_if(building_.begin(), building_.end() - 1, is_urgent);
    const bool has_urgent = urgent != building_.end() - 1;
    std::rotate(building_.begin(), has_urgent ? urgent + 1 : building_.end() - 1, building_.end());
    next_piece_ = context_.now + (lacks_room && !has_urgent ? kPauseWithoutMemory : kPauseForColumns);
    return;
  }
  if (r == nullptr || !r->rows.build_some(beside ? kRowsBeside : kRowsAlone, replicas_.bytes_for_sorting())) {
    queued_.erase(building_.back());
    building_.pop_back();
  }
  if (!building_.empty()) next_piece_ = context_.now + (beside ? kPauseBeside : 0);
}

void IndexBuilder::warn_of_memory(const TableState& t) {
  if (told_full_ != 0 && context_.now - told_full_ < kTellNoMemory) return;
  told_full_ = context_.now;
  context_.log(env::Severity::warning,
               "an index of table '" + t.table->name + "' waits: there is no room for it in DataMemory");
}

}  // namespace ndb::txn
