#include "txn/maintenance/index_builder.h"

#include <algorithm>

#include "base/probe.h"
#include "base/work.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kRowsBeside = 64, kRowsAlone = 1024;  // in one step, with and without clients
constexpr Time kPauseBeside = 200 * kMicrosecond;
constexpr Time kClientsRemembered = 100 * kMillisecond;  // their requests are often further apart than two pieces
constexpr Time kPauseForColumns = 10 * kMillisecond;
constexpr Time kPauseWithoutMemory = kSecond;
constexpr Time kTellNoMemory = 60 * kSecond;
}  // namespace

void IndexBuilder::table_changed(TableState& t) {
  store::OrderedIndexes::Orders orders;
  for (const meta::OrderedIndex& index : t.table->ordered) {
    const auto known =
        std::find_if(t.orders.begin(), t.orders.end(), [&](const auto& o) { return o->id() == index.id; });
    orders.push_back(known != t.orders.end() ? *known : std::make_shared<store::SortOrder>(index, t.shape));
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
  if (context_.now < next_piece_) return;
  next_piece_ = kNever;
  if (building_.empty()) return;
  work::Doing doing("building an ordered index");
  if (!replicas_.room_for_writes()) {
    NDB_PROBE("txn.index_waits_for_memory");
    next_piece_ = context_.now + kPauseWithoutMemory;
    if (told_full_ != 0 && context_.now - told_full_ < kTellNoMemory) return;
    told_full_ = context_.now;
    const TableState* t = replicas_.table(building_.back().table);
    context_.log(env::Severity::warning, "an index of table '" + (t == nullptr ? std::string() : t->table->name) +
                                             "' waits: there is no room for it in DataMemory");
    return;
  }
  const std::uint64_t served = context_.counters.reads + context_.counters.writes + context_.counters.scans;
  if (std::exchange(served_, served) != served) beside_until_ = context_.now + kClientsRemembered;
  const bool beside = context_.now < beside_until_;
  Replica* r = replicas_.find(building_.back());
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
