// The format of the redo log (docs/internals/FORMATS.md): blocks of entries, each block with a checksum and its own
// position. A block holds the entries of one step of a worker. RedoWriter makes blocks, RedoReader reads them.
//
//   block head, 56 bytes   u32 magic · u32 crc32c of all that follows · u32 bytes in all · u32 flags · u64 position ·
//                          u64 life · u64 durable · u64 epoch · u32 crc of the block before · u32 0
//   entry, 28 bytes        u32 bytes in all · u8 kind · u8 0 · u16 fragment · u32 table · u64 sequence · u64 epoch,
//                          then the record
//
// A block continues the log when its crc is right, its position is where it was found (blocks of the ring's previous
// lap have another), and it either has the life of the block before and names that block's crc, or begins a new life. A
// life is one run of the process, named by 64 random bits. Blocks that a crash left after the log's end have an older
// life and are never taken for a continuation. (Nor is a block that begins a life: all before it was durable when it
// was written, so the log never ended before it again.) `durable` says how far the log was durable when the block was
// made. So a block after a damaged place tells a torn tail (cut off; it was never confirmed) from damage to durable
// data (refused).
#pragma once
#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"
#include "env/limits.h"
#include "store/disk.h"
#include "store/single_write.h"

namespace ndb::store {

enum class RedoKind : std::uint8_t {
  record = 1,    // a record of the fragment's stream took effect; the bytes are the stream's own
  complete = 2,  // `epoch` and those before are complete in this log: no later entry belongs to them
  created = 3,   // from here on the fragment exists and is empty: earlier entries about it are void
  dropped = 4,   // ... does not exist any more
  restart = 6,   // the node restarted at the end of `epoch`: records of later epochs before this entry are void
  filled = 7,    // the rows that it had missed came from its peers, logged as of `epoch`: the epochs between the last
                 // complete one and this one are not in the log one by one
  state = 8,     // besides its rows, the fragment has this state of txn from here on, encoded as in a checkpoint
  writes = 9,    // the records from `sequence` on are single writes of this epoch, packed (single_write.h)
};

#pragma pack(push, 1)
struct RedoBlockHead {
  static constexpr std::uint32_t kMagic = 0x31425244;  // "DRB1"
  static constexpr std::uint32_t kFirstOfLife = 1;
  std::uint32_t magic;
  std::uint32_t crc;
  std::uint32_t bytes;
  std::uint32_t flags;
  std::uint64_t position;
  std::uint64_t life;
  std::uint64_t durable;
  Epoch epoch;             // the worker's; no entry of this life so far has a later one
  std::uint32_t previous;  // crc of the block before; 0 in the first of a life
  std::uint32_t reserved;
};
static_assert(sizeof(RedoBlockHead) == 56);
struct RedoEntryHead {
  std::uint32_t bytes;
  RedoKind kind;
  std::uint8_t reserved;
  FragmentId fragment;
  TableId table;
  Sequence sequence;
  Epoch epoch;
};
static_assert(sizeof(RedoEntryHead) == 28);
// The record of a `complete` entry (docs/internals/FEED.md). That of a peer round is followed by kOfPeers.
struct EpochMark {
  static constexpr char kOfPeers = 1;
  Version version = 0;        // of the worker's catalog
  Epoch covers_after = 0;     // in this life, the log has every change of the epochs after this one
  std::uint64_t time_ms = 0;  // when the epoch ended, since 1970
};
#pragma pack(pop)

// Where a reader begins, with what it needs to tell the log's next block from one that an earlier life left there. All
// zeros: the beginning of a new log.
struct RedoPlace {
  std::uint64_t position = 0;  // between two blocks
  std::uint64_t life = 0;      // of the block before
  std::uint32_t previous = 0;  // its crc
};

struct RedoEntry {
  RedoKind kind = RedoKind::record;
  FragmentRef ref;
  Sequence sequence = 0;
  Epoch epoch = 0;
  Bytes record;
  std::uint64_t position = 0;  // of the entry itself
};
// The next entry of a block's entries; false at the end, or when the rest is damaged (then `rest` is not empty).
bool next_redo_entry(Bytes& rest, RedoEntry* e);

// Calls f(const RedoEntry&) with an entry of kind `record` for each record that this one holds. False: it is damaged.
template <class F>
bool each_redo_record(const RedoEntry& e, Writer& scratch, F f) {
  if (e.kind == RedoKind::record) f(e);
  if (e.kind != RedoKind::writes) return true;
  RedoEntry one = e;
  one.kind = RedoKind::record;
  Bytes rest = e.record;
  for (SingleWrite w{}; unpack_next(rest, &w); one.sequence++) {
    scratch.clear();
    put_record(w, e.epoch, scratch);
    one.record = scratch.view();
    f(one);
  }
  return rest.empty();
}

std::uint32_t redo_block_crc(Bytes block);  // what its head must say

// Encodes entries into blocks; its memory is kept. Per step: entries, take(), Disk::append, clear().
// Costs: 20 ns for an entry of 100 bytes, checksum included; no allocation in steady state.
class RedoWriter {
 public:
  // Where the log ends (Recovery's report; 0 for an empty one), and the new life's name: random, never used before.
  RedoWriter(std::uint64_t position, std::uint64_t life) : position_(position), life_(life), durable_(position) {}

  void record(const FragmentRef& ref, Sequence sequence, Epoch epoch, Bytes record) {
    add(RedoKind::record, ref, sequence, epoch, record);
  }
  void writes(const FragmentRef& ref, Sequence first, Epoch epoch, std::span<const SingleWrite> run);
  void state(const FragmentRef& ref, Epoch epoch, Bytes bytes) { add(RedoKind::state, ref, 0, epoch, bytes); }
  // `durable`, in place of a sequence number: an epoch that the metadata log has called durable; 0 = not told.
  void complete(Epoch epoch, const EpochMark& mark = {}, Epoch durable = 0) {
    add(RedoKind::complete, {}, durable, epoch, {reinterpret_cast<const char*>(&mark), sizeof mark});
  }
  void complete_among_peers(Epoch epoch, const EpochMark& mark, Epoch durable) {
    char record[sizeof mark + 1];
    save(record, mark);
    record[sizeof mark] = EpochMark::kOfPeers;
    add(RedoKind::complete, {}, durable, epoch, {record, sizeof record});
  }
  void created(const FragmentRef& ref, Epoch epoch) { add(RedoKind::created, ref, 0, epoch, {}); }
  void dropped(const FragmentRef& ref, Epoch epoch) { add(RedoKind::dropped, ref, 0, epoch, {}); }
  void restarted(Epoch recovered) { add(RedoKind::restart, {}, 0, recovered, {}); }
  void filled(Epoch upto) { add(RedoKind::filled, {}, 0, upto, {}); }

  // Closes the open block. Returns the finished blocks, valid until the next call; durable: Disk::durable().
  Bytes take(std::uint64_t durable, Epoch now);
  void clear() {
    NDB_CHECK(begin_ == buffer_.size());
    buffer_.clear();
    begin_ = 0;
  }

  bool empty() const { return buffer_.empty(); }
  std::size_t bytes() const { return buffer_.size(); }
  // No entry so far has this position or a greater one; every later one has.
  std::uint64_t position() const { return position_ + (buffer_.size() - begin_); }
  // Where a reader begins to see all entries from position() on.
  RedoPlace place() const { return {position_, life_, previous_}; }

 private:
  void add(RedoKind kind, const FragmentRef& ref, Sequence sequence, Epoch epoch, Bytes record) {
    if (buffer_.size() == begin_) open();
    if (epoch > epoch_) epoch_ = epoch;
    const std::size_t n = sizeof(RedoEntryHead) + record.size();
    NDB_CHECK(n <= limits::kFrameBytesMax);
    char* p = buffer_.extend(n);
    save(p, RedoEntryHead{static_cast<std::uint32_t>(n), kind, 0, ref.fragment, ref.table, sequence, epoch});
    if (!record.empty()) std::memcpy(p + sizeof(RedoEntryHead), record.data(), record.size());
    if (buffer_.size() - begin_ >= limits::kRedoBlockBytes) close();
  }
  void open();
  void close();

  Writer buffer_;
  std::size_t begin_ = 0;   // of the open block in the buffer
  std::uint64_t position_;  // of the open block in the log
  std::uint32_t previous_ = 0;
  std::uint64_t life_;
  bool first_of_life_ = true;
  std::uint64_t durable_;  // as of the last take()
  Epoch epoch_ = 0;
};

struct RedoBlock {
  std::uint64_t position = 0;
  std::uint32_t bytes = 0;
  std::uint32_t crc = 0;
  std::uint64_t life = 0;
  std::uint64_t durable = 0;
  Epoch epoch = 0;
  bool first_of_life = false;
  Bytes entries;
};

// Reads the blocks of a disk's redo log from a block's position on. Checks each one, with its entries, before it is
// returned.
class RedoReader {
 public:
  enum class State : std::uint8_t { block, end, damaged, working };

  // REQUIRES inventory.redo_begin <= position <= inventory.redo_end.
  RedoReader(DiskReader& disk, const DiskReader::Inventory& inventory, const RedoPlace& from);
  // To look for blocks with resync().
  RedoReader(DiskReader& disk, const DiskReader::Inventory& inventory, std::uint64_t position);
  // block: *b is the next one, valid until the next call. end: the log's end, end_position() and cut() say more.
  // damaged: failure() names file and offset; nothing more can be read.
  State next(RedoBlock* b) {
    State s;
    while ((s = next_some(b)) == State::working) {
    }
    return s;
  }
  // The same in bounded pieces: working = call again. (The bytes after the end are searched for blocks.)
  State next_some(RedoBlock* b);
  // Goes to the first block at or after the current position that is valid by itself (the chain cannot be checked).
  // False: there is none.
  bool resync();

  std::uint64_t reading_at() const { return std::max(position_, judged_); }
  std::uint64_t position() const { return position_; }  // of the next block; at the end: where the log ends
  RedoPlace place() const { return {position_, life_, previous_}; }
  // At the end: why the next bytes are no block, and how many bytes after the end belong to blocks that did not become
  // durable and are discarded: 0 = the log ends cleanly.
  const std::string& reason() const { return reason_; }
  std::uint64_t cut_bytes() const { return cut_bytes_; }
  const Failure& failure() const { return failure_; }

 private:
  // The bytes at a position; fewer than n only at redo_end or after a failure.
  Bytes fetch(std::uint64_t position, std::size_t n);
  bool look(std::uint64_t position, RedoBlock* b, std::string* why);
  State begin_to_judge(std::string why);
  State judge_some();
  enum class Found : std::uint8_t { yes, no, not_yet };
  Found find_block(std::uint64_t* position, RedoBlock* b);

  DiskReader& disk_;
  const std::uint64_t end_;
  std::uint64_t position_;
  std::uint32_t previous_ = 0;
  std::uint64_t life_ = 0;
  bool chained_ = false;  // previous_ and life_ are known
  std::string window_;    // bytes of the log from window_at_ on
  std::uint64_t window_at_ = 0;
  std::uint64_t judged_ = 0;  // the bytes after the log's end were searched up to here; 0 = no end found yet
  std::string reason_;
  std::uint64_t cut_bytes_ = 0;
  Failure failure_;
};

// The log as text: one line for each block and entry, from the first block at or after `from` on.
std::string dump_redo(DiskReader& disk, std::uint64_t from = 0);
// The same for one file's bytes; a block that continues in the next file is only named.
std::string dump_redo_file(Bytes file);
std::string_view redo_kind_name(RedoKind k);

}  // namespace ndb::store
