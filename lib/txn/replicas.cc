#include "txn/replicas.h"

#include <utility>

#include "meta/word_table.h"
#include "txn/owned_rows.h"

namespace ndb::txn {

namespace {
static_assert(limits::kWorkerBytesMax == store::Memory::kPagesMax / 8 * 7 * limits::kPageBytes);
constexpr std::uint64_t kReplicaUnits = 64;  // of work: what a replica owns besides rows is freed

store::Placement placement_of(const meta::Table& table) {
  store::Placement p{.space = table.disk.tablespace};
  for (const std::uint16_t column : table.disk.columns) p.on_disk.set(column);
  for (const meta::OrderedIndex& index : table.ordered) {
    for (const meta::OrderedIndex::Part& part : index.parts) p.indexed.set(part.column);
  }
  return p;
}

store::RowPacker packer_of(const meta::Table& table, const store::RowShape& shape, const Context& context) {
  using Packs = store::RowPacker::Packs;
  if (context.catalog->feature_level < store::kLevelWithPackedRows) return {shape, Packs::none};
  const meta::Table* owner = table.purpose == meta::Purpose::copy ? context.catalog->table(table.owner) : nullptr;
  const Packs packs = context.slice_rows < limits::kSliceRowsMin ? Packs::half : Packs::worthwhile;
  return {shape, packs, store::columns_to_compress(table, owner != nullptr ? *owner : table)};
}
}  // namespace

Replicas::Replicas(Context& context, const WorkerOptions& options)
    : context_(context), claim_(options.node_memory), memory_(0, options.memory_ahead), slab_(memory_) {
  set_memory(options.memory_bytes);
}

Replicas::~Replicas() = default;

void Replicas::set_memory(std::uint64_t bytes) {
  claim_.set_share(bytes);
  renew_claim();
  versions_.set_budget(std::max(bytes_for_versions(), versions_.used_bytes()));
}

// Versions do not count against DataMemory, so no writer fails for them. They give way as the rows grow.
std::uint64_t Replicas::bytes_for_versions() const {
  if (context_.slice_rows < limits::kSliceRowsMin) return 64u << 10;              // in tests, few rows play many
  const std::uint64_t kept = wanted() - std::min(wanted(), slab_.stale_bytes());  // a sweep is about to free those
  const std::uint64_t free = claim_.for_rows() - std::min(claim_.for_rows(), kept);
  const std::uint64_t workers = claim_.total() / std::max<std::uint64_t>(claim_.share(), 1);
  return std::max(limits::old_versions_bytes(claim_.share()), free / std::max<std::uint64_t>(workers, 1));
}

void Replicas::limit_versions() {
  const std::uint64_t bytes = bytes_for_versions();
  while (versions_.used_bytes() > bytes && !context_.step_full()) versions_.give_way();
  versions_.set_budget(std::max(bytes, versions_.used_bytes()));
  if (!departed_.empty() && claim_.is_short(wanted())) remove_departed(UINT64_MAX);
}

void Replicas::renew_claim() {
  claim_.renew(wanted());
  memory_.set_budget(claim_.at_most());
}

bool Replicas::claims_room() {
  renew_claim();
  return claim_.covers(wanted());
}

bool Replicas::room_in_slots(Bytes image) const {
  return wanted() < claim_.for_rows() + slab_.reusable(sizeof(store::Row) + image.size()) && room_for_indexes();
}

// Small work goes on beside a nearly full node, since it is not what fills it.
bool Replicas::is_crowded_by(std::uint64_t own_bytes, std::uint64_t more_bytes) {
  renew_claim();
  const std::uint64_t headroom = std::min(own_bytes, limits::headroom_bytes(claim_.total()));
  return wanted() + more_bytes + headroom > claim_.for_rows();
}

std::uint64_t Replicas::bytes_for_sorting() const {
  constexpr std::uint64_t kMost = 256u << 20;
  if (context_.slice_rows < limits::kSliceRowsMin) return 64 * context_.slice_rows;  // in tests, few rows play many
  const std::uint64_t free = claim_.for_rows() - std::min(claim_.for_rows(), wanted());
  const std::uint64_t workers = claim_.total() / std::max<std::uint64_t>(claim_.share(), 1);
  return std::min({claim_.share() / 32, free / 4 / std::max<std::uint64_t>(workers, 1), kMost});
}

bool Replicas::is_freeing() const {
  if (!dropped_tables_.empty() || !dropped_replicas_.empty() || !dropped_rows_.empty()) return true;
  return slab_.reclaimable_bytes() + slab_.stale_bytes() > std::max(memory_.used_bytes() / 64, 8 * limits::kPageBytes);
}

bool Replicas::overdrawn() {
  const auto needed = [&] {
    const std::uint64_t bytes = memory_.used_bytes() + slab_.reserved_bytes();
    return bytes - std::min(bytes, slab_.reclaimable_bytes() + slab_.stale_bytes());
  };
  renew_claim();
  while (needed() > claim_.left() && free_some()) {
  }
  return !claim_.admit(needed());
}

Replica* Replicas::next(FragmentRef* at) const {
  for (; at->table < tables_.size(); *at = {at->table + 1, 0}) {
    const TableState* t = tables_[at->table].get();
    while (t != nullptr && at->fragment < t->replicas.size()) {
      if (Replica* r = t->replicas[at->fragment++].get()) return r;
    }
  }
  return nullptr;
}

TableState& Replicas::open_table(const std::shared_ptr<const meta::Table>& table) {
  const TableId id = table->id;
  if (id >= tables_.size()) tables_.resize(id + 1);
  if (!tables_[id]) tables_[id] = std::make_unique<TableState>();
  TableState& t = *tables_[id];
  if (t.table == nullptr || (t.table != table && t.table->columns != table->columns)) {
    auto shape = store::RowShape::make(*table);
    NDB_CHECK(shape.ok());
    t.shape = std::move(*shape);
  }
  t.packer = packer_of(*table, t.shape, context_);
  t.holds_word_lists = holds_word_lists(*table);
  t.guarded = table->has_insert_rules() || (table->owner != 0 && table->purpose != meta::Purpose::side);
  t.rules_view = table->rules_view;
  t.closed = table->purpose == meta::Purpose::retired           ? Error::no_such_table
             : table->alteration.phase == meta::Phase::switched ? Error::not_ready
                                                                : Error::ok;
  t.table = table;
  if (t.placement == nullptr && (table->disk.tablespace == 0 || !value_log_.attached())) return t;
  t.placement = std::make_unique<store::Placement>(placement_of(*table));
  for (const auto& r : t.replicas) {
    if (r) place(*r);
  }
  return t;
}

void Replicas::place(Replica& r) {
  if (r.table.placement == nullptr)
    r.table.placement = std::make_unique<store::Placement>(placement_of(*r.table.table));
  r.rows.place(value_log_, r.ref, *r.table.placement);
}

void Replicas::remove_table(TableId id) {
  for (const auto& r : tables_[id]->replicas) NDB_CHECK(r == nullptr);
  for (Departed& d : departed_) {
    if (d.replica->ref.table == id) dropped_replicas_.push_back(std::move(d.replica));
  }
  std::erase_if(departed_, [](const Departed& d) { return d.replica == nullptr; });
  dropped_tables_.push_back(std::move(tables_[id]));
}

Replica& Replicas::add(TableState& t, FragmentId fragment) {
  NDB_CHECK(t.replicas[fragment] == nullptr);
  t.replicas[fragment] = std::make_unique<Replica>(FragmentRef{t.table->id, fragment}, t, slab_, memory_);
  t.replicas[fragment]->made = context_.catalog->view;
  size_++;
  define_ordered(*t.replicas[fragment]);
  if (t.holds_word_lists) t.replicas[fragment]->rows.index_words(meta::kWordColumn);
  if (t.placement != nullptr) place(*t.replicas[fragment]);
  return *t.replicas[fragment];
}

void Replicas::define_ordered(Replica& r) {
  const std::size_t dropped = dropped_trees_.size();
  r.rows.define_ordered(r.table.orders, &dropped_trees_);
  if (dropped_trees_.size() > dropped) context_.continue_soon();
}

void Replicas::empty_ordered(Replica& r) {
  r.rows.empty_ordered(r.table.orders, &dropped_trees_);
  context_.continue_soon();
}

void Replicas::remove(std::unique_ptr<Replica> r) {
  size_--;
  dropped_replicas_.push_back(std::move(r));
  context_.continue_soon();
}

void Replicas::remove_later(std::unique_ptr<Replica> r) {
  if (versions_.snapshots().empty() || r->rows.cold() != nullptr) return remove(std::move(r));
  size_--;
  departed_.emplace_back(context_.catalog->view, std::move(r));
}

Replica* Replicas::find_departed(FragmentRef ref, View view) const {
  for (const auto& [left, r, place] : departed_) {
    if (r->ref == ref && r->made <= view && view < left) return r.get();
  }
  return nullptr;
}

void Replicas::remove_departed(View upto) {
  for (; !departed_.empty() && departed_.front().left <= upto; departed_.pop_front()) {
    dropped_replicas_.push_back(std::move(departed_.front().replica));
    context_.continue_soon();
  }
}

bool Replicas::sweep_departed(const store::Compaction& compaction) {
  work::add(departed_.size() / 8);
  for (Departed& d : departed_) {
    if (!d.replica->rows.ordered().has_stale()) continue;
    while (!compaction.over()) {
      if (d.replica->rows.compact_some(compaction, &d.swept)) continue;
      d.swept = Departed{}.swept;
      break;
    }
    return true;
  }
  return false;
}

void Replicas::remove_rows(Replica& r) {
  if (r.rows.rows() == 0) return;
  dropped_rows_.push_back(r.rows.take_all());
  context_.continue_soon();
}

void Replicas::retire(Writer& buffer) {
  if (buffer.size() <= limits::kPooledBytesMax) return;
  retired_.push_back(std::move(buffer));
  context_.continue_soon();
}

void Replicas::retire(store::SharedBuffer& buffer) {
  if (Writer* memory = buffer.unshared()) retire(*memory);
  buffer.clear();
}

bool Replicas::free_some() {
  if (!retired_.empty()) {
    Writer& w = retired_.back();
    w.size() > limits::kPooledBytesMax ? w.shrink(w.size() - limits::kPooledBytesMax) : retired_.pop_back();
    work::add_bytes(limits::kPooledBytesMax / 2);
  } else if (!dropped_trees_.empty()) {
    if (!dropped_trees_.back()->drop_some()) dropped_trees_.pop_back();
  } else if (!dropped_rows_.empty()) {
    if (!dropped_rows_.back()->drop_some()) dropped_rows_.pop_back();
  } else if (!dropped_replicas_.empty()) {
    if (dropped_replicas_.back()->rows.drop_some()) return true;
    dropped_replicas_.pop_back();
    work::add(kReplicaUnits);
  } else {
    dropped_tables_.clear();
    return false;
  }
  return true;
}

std::uint64_t Replicas::primary_rows() {
  constexpr std::size_t kTables = 128, kMovingWeight = 16;
  for (std::size_t n = 0; n < kTables; n++) {
    if (rows_at_ >= tables_.size()) {
      rows_known_ = std::exchange(rows_sum_, 0);
      rows_at_ = 0;
      break;
    }
    const auto& t = tables_[rows_at_++];
    for (std::size_t f = 0; t && f < t->replicas.size(); f++) {
      const Replica* r = t->replicas[f].get();
      if (r == nullptr || r->role != Role::primary) continue;
      rows_sum_ += owned_rows(*r, t->table->distribution);
      if (!t->table->distribution.next.empty() && r->rows.rows() != 0) n += kMovingWeight;
    }
  }
  return rows_known_;
}

}  // namespace ndb::txn
