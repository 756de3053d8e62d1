// Checkpoints: all rows of a worker's fragments in one file, written in the background while transactions continue
// (docs/internals/FORMATS.md). Fuzzy: each row is as it was when the scan reached it; replaying redo from `from` on
// brings all rows up to date.
//
//   file    "NDBCKPT1", then chunks: head · for each fragment (fragment · records .. · rows .. · fragment_end) · end
//   chunk   u32 bytes in all · u32 crc32c of all that follows · u32 number, from 0 · u8 kind · u8[3] 0, then its body
//   records the rest of a large state, as records (record.h)
//   rows    for each row: u64 sequence · u16 bytes · image
//   cold    for a fragment with remnants or packed rows: as `rows`, with a ColdRows::Entry for the image
//   copies  u32 table · u16 fragment · u16 0, then as `rows`: rows that have come to a fragment since its `fragment`
//           chunk, and that the redo log lacks. It may stand anywhere behind that chunk
//
// Two guarantees make it usable. 1. A fragment's state reflects every log entry before its `redo_position`, and its
// rows reflect at least those. So recovery replays only later entries of this fragment. Replaying an entry that a row
// reflects already does no harm, because entries carry whole images and all later entries follow. 2. `newest` is at
// least the epoch of everything in the checkpoint, which is usable only when that epoch is durable.
#pragma once
#include <cstdint>
#include <string>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"
#include "store/disk.h"
#include "engine/fragment.h"
#include "store/redo.h"
#include "store/redo_file.h"

namespace ndb::store {

enum class ChunkKind : std::uint8_t {
  head = 1,
  fragment = 2,
  rows = 3,
  fragment_end = 4,
  end = 5,
  records = 6,
  cold = 7,
  copies = 8
};

struct CheckpointHead {
  static constexpr std::uint32_t kVersion = 1;
  DiskIdentity identity;
  std::uint64_t id = 0;
  RedoPlace from;      // replay begins here: not after any fragment's redo_position
  Epoch complete = 0;  // the newest epoch that was complete in the log at `from`
};
struct CheckpointFragment {
  FragmentRef ref;
  Sequence sequence = 0;            // of the stream: reflected by the state, and at least by the rows
  std::uint64_t redo_position = 0;  // RedoWriter::position() when the state was taken
};
struct CheckpointEnd {
  Epoch newest = 0;
  std::uint64_t rows = 0;
  std::uint32_t fragments = 0;
};

// Makes a checkpoint's bytes, a bounded part in each call. Costs: 60 ns a row of 40 bytes.
class CheckpointWriter {
 public:
  // Implemented by the worker.
  class Source {
   public:
    virtual ~Source() = default;
    // Gives the next fragment, in any order and in its current state: *f, its rows as the result, and its other state
    // (prepared transactions, decisions, outcomes: bytes of txn) appended to `state`. Null: there are no more.
    virtual Fragment* next(CheckpointFragment* f, Writer& state) = 0;
    // Appends some of the records that complete the state of that fragment. False: there are no more.
    virtual bool more_state(Writer&) { return false; }
  };

  CheckpointWriter(const CheckpointHead& head, Source& source) : head_(head), source_(source) {}

  // The next part of the file, about bytes_max of it; valid until the next call. Empty only when scanned().
  Bytes step(std::size_t bytes_max);
  // The fragment is dropped or emptied: the writer does not read it any more. (A later log entry records that.)
  void forget(const FragmentRef& ref);
  // The next part of the file, likewise: rows that a fragment has got since the writer began it, as changes.
  Bytes copies(const FragmentRef& ref, Sequence sequence, Bytes changes);
  bool scanned() const { return scanned_; }
  // The end of the file, once scanned(). newest: at least the epoch of every record that took effect so far.
  Bytes end(Epoch newest);

  std::uint64_t rows() const { return total_.rows; }
  std::uint64_t bytes() const { return bytes_; }
  const CheckpointHead& head() const { return head_; }

 private:
  void next_fragment();
  void continue_state();
  void scan_some(std::size_t bytes);
  void scan_cold();
  void end_fragment();
  std::size_t begin_chunk(ChunkKind kind);
  void end_chunk(std::size_t at);

  const CheckpointHead head_;
  Source& source_;
  Writer out_;
  Writer state_;
  std::vector<RowRef> found_;
  std::uint32_t chunks_ = 0;
  std::uint64_t bytes_ = 0;
  CheckpointEnd total_;
  bool open_ = false;         // a fragment is open
  bool in_state_ = false;     // its rows have not begun
  Fragment* rows_ = nullptr;  // its rows; null: forgotten
  FragmentRef ref_;
  std::uint64_t cursor_ = 0;
  std::uint64_t fragment_rows_ = 0, fragment_sum_ = 0;
  bool scanned_ = false;
};

// Reads a checkpoint; everything is checked before it is returned. Any failure names file and offset and is final.
class CheckpointReader {
 public:
  enum class Item : std::uint8_t { fragment, records, rows, fragment_end, end, failed };
  CheckpointReader(DiskReader& disk, std::uint64_t id) : disk_(disk), id_(id) {}

  // The head, and the end: two reads. First, once.
  Failure open();
  const CheckpointHead& head() const { return head_; }
  const CheckpointEnd& end() const { return end_; }
  std::uint64_t size() const { return size_; }
  std::uint64_t offset() const { return offset_; }

  Item next();
  const CheckpointFragment& fragment() const { return fragment_; }
  Bytes state() const { return state_; }  // after Item::fragment or records, until next()
  // After Item::rows, until next(): the rows one by one; false = no more.
  bool row(Sequence* sequence, Bytes* image);
  const FragmentRef& rows_of() const { return rows_of_; }
  bool cold() const { return cold_; }  // they are entries (ColdRows::Entry)
  const Failure& failure() const { return failure_; }

 private:
  Failure fail(std::string what);
  Bytes fetch(std::uint64_t offset, std::size_t n);
  bool read_chunk(ChunkKind* kind, Bytes* body);
  bool parse_head(Bytes body);
  bool parse_end(Bytes body, CheckpointEnd* e);
  Item next_in_fragment(ChunkKind kind, Reader& r, Bytes body);
  Item next_copies(Reader& r, Bytes body);

  DiskReader& disk_;
  const std::uint64_t id_;
  CheckpointHead head_;
  CheckpointEnd end_, counted_;
  CheckpointFragment fragment_;
  FragmentRef rows_of_;
  Bytes state_, rest_;
  std::uint64_t size_ = 0, offset_ = 0;
  std::uint32_t chunks_ = 0;
  bool cold_ = false;
  bool inside_ = false;  // of a fragment
  std::uint64_t fragment_rows_ = 0, fragment_sum_ = 0;
  std::string window_;
  std::uint64_t window_at_ = 0;
  Failure failure_;
};

// A checkpoint as text; `rows` also lists each row's sequence and size.
std::string dump_checkpoint(DiskReader& disk, std::uint64_t id, bool rows = false);
std::string dump_checkpoint_file(Bytes file, bool rows = false);
// A redo or checkpoint file as text, recognised by its first bytes. Empty: it is neither.
std::string dump_store_file(Bytes file);
// Everything a worker's disk holds, checked from end to end: one line for each thing found. False: something is
// damaged.
bool check_disk(DiskReader& disk, std::vector<std::string>* lines);

}  // namespace ndb::store
