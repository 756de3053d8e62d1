// The replicas of this worker, by table and fragment, and the memory in which their rows live.
//
//   for (Replica& r : replicas) ..   // every replica; the body must neither add nor remove any
//
// A replica that is removed takes its rows with it, too many for one step: they are freed a little at a time.
#pragma once
#include <memory>
#include <vector>

#include "engine/memory.h"
#include "engine/slab.h"
#include "txn/context.h"
#include "txn/replica.h"

namespace ndb::txn {

class Replicas {
 public:
  Replicas(Context& context, const WorkerOptions& options);
  ~Replicas();

  bool empty() const { return size_ == 0; }
  TableState* table(TableId id) const { return id < tables_.size() ? tables_[id].get() : nullptr; }
  // Null: it has no replica on this worker.
  Replica* find(FragmentRef ref) const {
    const TableState* t = table(ref.table);
    return t == nullptr || ref.fragment >= t->replicas.size() ? nullptr : t->replicas[ref.fragment].get();
  }

  struct End {};
  class Iterator {
   public:
    explicit Iterator(const Replicas& all) : tables_(all.tables_) { skip(); }
    Replica& operator*() const { return *tables_[table_]->replicas[fragment_]; }
    Iterator& operator++() {
      fragment_++;
      skip();
      return *this;
    }
    bool operator!=(End) const { return table_ < tables_.size(); }

   private:
    void skip() {
      for (; table_ < tables_.size(); table_++, fragment_ = 0) {
        if (!tables_[table_]) continue;
        const auto& replicas = tables_[table_]->replicas;
        while (fragment_ < replicas.size() && !replicas[fragment_]) fragment_++;
        if (fragment_ < replicas.size()) return;
      }
    }
    const std::vector<std::unique_ptr<TableState>>& tables_;
    std::size_t table_ = 0, fragment_ = 0;
  };
  Iterator begin() const { return Iterator(*this); }
  End end() const { return {}; }

  // For a walk over several steps, during which replicas may come and go: the next one from *at on, which moves past
  // it.
  Replica* next(FragmentRef* at) const;

  // ---- as the catalog demands (Takeover)
  TableState& open_table(const std::shared_ptr<const meta::Table>& table);
  void remove_table(TableId id);  // REQUIRES: its replicas were removed
  Replica& add(TableState& t, FragmentId fragment);
  void remove(std::unique_ptr<Replica> r);
  // The same for one whose rows have moved away. Open snapshots may read it until they end or its memory is needed.
  void remove_later(std::unique_ptr<Replica> r);
  Replica* find_departed(FragmentRef ref, View view) const;  // that the fragment had in this view; null: none
  bool has_departed() const { return !departed_.empty(); }
  void remove_departed(View upto);                           // those that had left by this view
  bool sweep_departed(const store::Compaction& compaction);  // frees rows that they have dropped. False: none is left
  // Gives it the ordered indexes of its table. Those that it had, and its table has no longer, are freed.
  void define_ordered(Replica& r);
  void empty_ordered(Replica& r);  // its ordered indexes have to be built anew
  void place(Replica& r);          // it may hold remnants from now on, as its table says

  // ---- rows
  // Changes of this epoch are about to show. Open snapshots keep the rows that they replace.
  void before_changes(Replica& r, Epoch epoch) {
    if (!versions_.snapshots().empty() && r.role != Role::joining) [[unlikely]]
      r.rows.serve_snapshots(versions_, epoch);
  }
  // Stores a row from a record, a fill or a file. That must not fail while removed rows still use memory.
  Error put(Replica& r, Bytes key, std::uint64_t hash, Bytes image, Sequence sequence) {
    Error e = r.rows.put(key, hash, image, sequence);
    while (e == Error::memory_full && free_some()) e = r.rows.put(key, hash, image, sequence);
    return e;
  }
  void remove_rows(Replica& r);
  // Frees a few hundred removed rows. False: there are none.
  bool free_some();
  void retire(Writer& buffer);  // a large one is taken, and freed in the same way: 32 MiB at once would take 4 ms
  void retire(store::SharedBuffer& buffer);

  store::ValueLog& value_log() { return value_log_; }
  const store::ValueLog& value_log() const { return value_log_; }

  // ---- memory
  void set_memory(std::uint64_t bytes);  // DataMemory divided by the number of workers
  void share_memory() {                  // with the other workers, before and after each step
    if (claim_.is_shared()) renew_claim();
  }
  const MemoryClaim& claim() const { return claim_; }
  store::Memory& memory() { return memory_; }
  store::Slab& slab() { return slab_; }
  store::VersionPool& versions() { return versions_; }
  const store::VersionPool& versions() const { return versions_; }
  void limit_versions();  // to the free memory; now and then
  // New rows are refused when little is left; the rest is for changes that were accepted already.
  bool room_for_writes() { return claim_.covers(wanted()) || claims_room(); }
  // The same for rows of this size, which may also fill the slots that deleted rows have left.
  bool room_for_row(Bytes image) { return room_for_writes() || room_in_slots(image); }
  // Indexes may need new pages for rows that need none. They get a part of the reserve.
  bool room_for_indexes() const { return wanted() < claim_.for_indexes(); }
  // Background work that has taken `own_bytes` here must not take `more_bytes`, or inserts would soon be refused.
  bool is_crowded_by(std::uint64_t own_bytes, std::uint64_t more_bytes);
  std::uint64_t bytes_for_sorting() const;  // that an index build may take now
  bool is_freeing() const;                  // dropped or deleted rows still take memory
  // Memory that open transactions will need when they commit.
  void promise(std::uint64_t bytes) { promised_ += bytes; }
  void release_promise(std::uint64_t bytes) { promised_ -= bytes; }
  // The images of large open updates. They count as used memory in reports and warnings; only promises refuse writes.
  void hold_images(std::uint64_t bytes) { held_images_ += bytes; }
  void release_images(std::uint64_t bytes) { held_images_ -= bytes; }
  std::uint64_t memory_reported() const { return std::min(memory_.used_bytes() + held_images_, claim_.total()); }
  // A node in sync must apply what other primaries have accepted. It rather exceeds DataMemory than dies with its
  // group. A joining node may exceed it, too, until its outdated rows are gone. What compaction will free does not
  // count.
  bool overdrawn();
  std::uint64_t memory_used() const { return std::min(memory_.used_bytes(), claim_.total()); }
  // Called for every heartbeat, so each call counts a limited number of tables; the result is the last complete one.
  std::uint64_t primary_rows();

 private:
  std::uint64_t wanted() const { return memory_.used_bytes() + promised_ + slab_.reserved_bytes(); }
  std::uint64_t bytes_for_versions() const;
  void renew_claim();
  bool claims_room();
  bool room_in_slots(Bytes image) const;

  Context& context_;
  MemoryClaim claim_;
  std::uint64_t promised_ = 0, held_images_ = 0;
  store::ValueLog value_log_;  // outlives rows and old versions
  store::Memory memory_;
  store::Slab slab_;
  store::VersionPool versions_;
  std::vector<std::unique_ptr<TableState>> tables_;  // by id
  std::size_t size_ = 0;                             // their replicas
  std::vector<std::unique_ptr<TableState>> dropped_tables_;
  std::vector<std::unique_ptr<Replica>> dropped_replicas_;
  struct Departed {
    View left = 0;
    std::unique_ptr<Replica> replica{};
    store::CompactionPlace swept{.hash = store::CompactionPlace::kBehindRows};
  };
  std::deque<Departed> departed_;
  std::vector<std::unique_ptr<store::Fragment>> dropped_rows_;
  std::vector<std::unique_ptr<store::Tree>> dropped_trees_;
  std::vector<Writer> retired_;
  std::size_t rows_at_ = 0;  // primary_rows(): the next table to count
  std::uint64_t rows_sum_ = 0, rows_known_ = 0;
};

}  // namespace ndb::txn
