// The disk under one worker of a data node: its redo log and its checkpoints. Files and a thread in lib/os, memory with
// faults in lib/sim. One per worker; only that worker calls it.
//
// The redo log is an endless run of bytes with positions that only grow, kept in a ring of files (RedoLayout). Requests
// return at once and are carried out in order; those with a tag end with EventKind::stored(tag, status), status 0 =
// everything it covers is durable, in the order of the calls. A write or fsync that failed is final: failed() says so,
// every later tag ends with a status that is not 0, and nothing is tried again.
//
// A *spill* is a copy of a full file of the ring. It keeps that redo readable after the ring has come round.
//
// A full device is no failure. The ring's space is reserved when the ring is made, so redo always finds room; a
// checkpoint or a spill that finds none ends with kNoRoom.
//
// Costs: append() copies into a buffer, 5 ns and 0.1 ns a byte; no order waits for the device.
#pragma once
#include <algorithm>
#include <cstdint>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"

namespace ndb::store {

// Maps positions of the redo log to files. Every file begins with a header of kHeaderBytes that holds the position of
// its first byte. A file is reused only when nothing in it is needed any more, and its new header is durable before
// anything is written after it. So the readable files are the newest one and those before it without a gap.
struct RedoLayout {
  static constexpr std::uint64_t kHeaderBytes = 4096;
  std::uint64_t file_bytes = 0;
  std::uint32_t files = 0;

  std::uint64_t data_bytes() const { return file_bytes - kHeaderBytes; }
  std::uint64_t capacity() const { return data_bytes() * files; }
  std::uint32_t file_of(std::uint64_t position) const {
    return static_cast<std::uint32_t>(position / data_bytes() % files);
  }
  std::uint64_t first_of(std::uint64_t position) const { return position - position % data_bytes(); }
  std::uint64_t offset_of(std::uint64_t position) const { return kHeaderBytes + position % data_bytes(); }
  // What lies before this position is overwritten once the log has reached `end`.
  std::uint64_t oldest(std::uint64_t end) const {
    return std::max(first_of(end) + data_bytes(), capacity()) - capacity();
  }
  // Bytes that may follow `end` when everything from `keep` on is needed.
  std::uint64_t room(std::uint64_t keep, std::uint64_t end) const { return first_of(keep) + capacity() - end; }
};

enum class RedoFile : std::uint8_t { none, spill, ring };  // which kind of file holds a position

// Of the flushes and probes that have reached the device, without the time that they waited for their turn.
struct SyncTimes {
  std::uint64_t count = 0;
  Time total = 0;
};

// The reading half: at a start, for --dump and --check-files.
class DiskReader {
 public:
  // What a start finds. Redo before `redo_begin` is gone; the log cannot extend beyond `redo_end`, and RedoReader finds
  // its true end. Both 0: no redo.
  struct Inventory {
    std::uint64_t redo_begin = 0, redo_end = 0;
    std::uint64_t ring_begin = 0;              // what lies before is in spills
    std::vector<std::uint64_t> spills{};       // their first positions, ascending
    std::vector<std::uint64_t> checkpoints{};  // finished ones, ascending
    bool next_lost = false;                    // the ring's file after redo_end is missing, or has a damaged header
    std::vector<std::string> notes{};          // what looked wrong, one sentence each
    std::uint64_t noted_end = 0;               // the log has once been durable up to here (Disk::flush_and_note)
  };

  virtual ~DiskReader() = default;

  // False: reading kReadyBytes from here would wait for the device. They are being fetched; ask again soon.
  static constexpr std::size_t kReadyBytes = std::size_t{2} << 20;
  virtual bool redo_ready(std::uint64_t /*position*/) { return true; }
  virtual bool checkpoint_ready(std::uint64_t /*id*/, std::uint64_t /*offset*/) { return true; }

  // Synchronous. Views are valid until the next read.
  virtual Inventory list() = 0;
  // At most max bytes, at least one when position < redo_end; fewer do not mean the end.
  virtual Result<Bytes> read_redo(std::uint64_t position, std::size_t max) = 0;
  // The same; empty = at or after the end.
  virtual Result<Bytes> read_checkpoint(std::uint64_t id, std::uint64_t offset, std::size_t max) = 0;
  virtual Result<std::uint64_t> checkpoint_bytes(std::uint64_t id) = 0;
  // For messages: "'ndb_3_fs/w0/redo.0002' at offset 8192".
  virtual std::string redo_place(std::uint64_t position) const = 0;
  virtual std::string checkpoint_place(std::uint64_t id, std::uint64_t offset) const = 0;
};

class Disk : public DiskReader {
 public:
  // Ends reading. The ring keeps the redo from `keep` on, and the next byte appended has position `end`. On return, all
  // that lies before is durable, and no spill reaches beyond. REQUIRES keep <= end, which Recovery reported (0, 0 on an
  // empty disk); once, before any order.
  virtual void start(std::uint64_t keep, std::uint64_t end) = 0;

  // ---- redo, after start()
  virtual const RedoLayout& layout() const = 0;
  virtual std::uint64_t position() const = 0;  // after the last byte appended
  virtual std::uint64_t durable() const = 0;   // every byte before it is durable; grows before `stored` is delivered
  // Bytes that append() takes now, as limited by the buffer and the ring. A worker refuses new writes with
  // Error::redo_full while this is less than its reserve for what others have committed already.
  virtual std::uint64_t room() const = 0;
  virtual std::size_t backlog() const = 0;  // bytes appended and not written yet
  // Whole blocks (redo.h). False: no room, nothing was taken.
  [[nodiscard]] virtual bool append(Bytes blocks) = 0;
  virtual void flush(std::uint64_t tag) = 0;  // all that was appended before
  // The same, and it notes that end apart from the log, so that a start can tell a damaged end from a torn one. The
  // note survives the process, but not always a loss of power.
  virtual void flush_and_note(std::uint64_t tag) { flush(tag); }
  virtual void probe(std::uint64_t tag) = 0;  // a flush that reaches the device even if nothing was appended
  virtual SyncTimes sync_times() const = 0;
  virtual void trim(std::uint64_t position) = 0;  // the ring need not keep the redo before it
  // Reads durable redo for a feed, up to the end of its file. One read at a time. Once the tag has ended, read_result()
  // has the bytes; they are void if the ring has come round to them, or their spill was removed, meanwhile.
  virtual void read_back(RedoFile from, std::uint64_t position, std::size_t bytes, std::uint64_t tag) = 0;
  virtual Result<Bytes> read_result() = 0;

  // ---- spills, after start(); one at a time is being written
  // Copies the file that begins at this position, unless that leaves fewer than `spare` bytes of the device free.
  // It also ends with kNoRoom if the ring reuses the file meanwhile. REQUIRES: a flush of all of it was ordered.
  virtual void spill(std::uint64_t first, std::uint64_t spare, std::uint64_t tag) = 0;
  virtual void remove_spill(std::uint64_t first) = 0;

  // ---- checkpoints, after start(); one at a time is being written
  virtual void begin_checkpoint(std::uint64_t id) = 0;
  virtual void write_checkpoint(std::uint64_t id, Bytes bytes) = 0;  // in order, copied
  virtual std::size_t checkpoint_backlog() const = 0;  // bytes not written yet; the caller waits while they are many
  // At the end the checkpoint is durable and in place; after a crash before that it does not exist.
  virtual void finish_checkpoint(std::uint64_t id, std::uint64_t tag) = 0;
  // The status of a checkpoint that found the device full. Nothing of it is left, all else is unchanged, and a later
  // one may find space.
  static constexpr int kNoRoom = 2;
  // The checkpoint that is being written has already found the device full: further writes to it are dropped.
  virtual bool out_of_room() const = 0;
  virtual void remove_checkpoint(std::uint64_t id) = 0;  // a finished one, or the one being written
  virtual void sync_removals(std::uint64_t tag) = 0;     // ends when those that were ordered before are durable
  // Before start(): durably removes all checkpoints but this one. False: that is under way; call it again.
  virtual Result<bool> keep_only_checkpoint(std::uint64_t id) = 0;

  virtual bool failed() const = 0;
  virtual Failure failure() const = 0;  // the final failure, else why the last checkpoint had no room; with the path
};

}  // namespace ndb::store
