// The inside of os::FileDisk, for file_disk.cc (opening, orders), file_disk_thread.cc (the thread that carries them
// out) and file_disk_read.cc.
#pragma once
#include <atomic>
#include <condition_variable>
#include <deque>
#include <map>
#include <future>
#include <mutex>
#include <optional>
#include <set>
#include <thread>
#include <vector>

#include "disk/background_reader.h"
#include "disk/direct_file.h"
#include "disk/file_disk.h"
#include "os/files.h"
#include "disk/noted_end.h"
#include "disk/read_ahead.h"
#include "disk/recent_redo.h"
#include "env/limits.h"

namespace ndb::os {

struct FileDisk::Impl {
  static constexpr const char* kUnfinished = ".new";  // ends the name of a file that is being written

  struct Order {
    enum class Kind : std::uint8_t { begin, write, finish, remove, spill, remove_spill, sync };
    Kind kind = Kind::begin;
    std::uint64_t id = 0;  // of a checkpoint; the first position of a spill
    std::uint64_t tag = 0;
    std::string bytes{};
    std::uint64_t spare = 0, copied = 0;  // of a spill
  };

  // ---- set at open
  FileDiskOptions options;
  std::shared_ptr<const FileKey> key;  // null: the files are not encrypted
  bool read_only = false;
  std::vector<Fd> files;                       // by number; none = not there
  std::vector<store::RedoFileHeader> headers;  // after start() the thread's
  std::vector<std::string> notes;
  bool first_lost =
      false;           // the first file is missing beside others, or its header is damaged: the log may not be empty
  std::string buffer;  // of reads
  std::uint64_t ring_begin = 0;  // as list() found it
  std::string reading_path;      // a checkpoint or a spill
  Fd reading;
  std::future<Failure> removal;      // of other checkpoints, before the start
  std::unique_ptr<ReadAhead> ahead;  // until start(); none when the files are only looked at

  // ---- the worker's side
  bool started = false;
  std::uint64_t keep = 0, end = 0, checkpoint_id = 0;
  std::string gathered;           // of that checkpoint
  std::size_t ordered_bytes = 0;  // of it, before those
  BackgroundReader reader;        // for feeds, unless `recent` has their bytes
  RecentRedo recent{limits::kRecentRedoBytes};
  std::string recalled;  // from there, by the last read; empty: the reader has its result

  // ---- shared
  mutable std::mutex mutex;
  std::condition_variable changed;
  Writer fresh;                // appended, not taken by the thread yet
  std::uint64_t fresh_at = 0;  // its position
  struct Flush {
    std::uint64_t tag, position;
    bool is_noted = false;
    bool is_probe = false;
  };
  store::SyncTimes syncs;
  std::deque<Flush> flushes;
  std::deque<Order> orders;  // of checkpoints and spills
  bool ending = false;
  Failure why;
  std::atomic<bool> broken{false};
  std::atomic<std::uint64_t> durable{0}, written{0};
  std::atomic<std::size_t> checkpoint_backlog{0};
  std::atomic<std::uint64_t> given_up{0};  // the last checkpoint that ran out of room

  // ---- the thread's
  Writer writing;
  std::set<std::uint32_t> touched;        // files written since they were synced
  std::vector<FilePlace> places;          // of the redo files
  std::map<std::string, FilePlace> kept;  // by path: checkpoints and spills that a start may need
  Time looked = 0;                        // when the files were last checked
  DirectAppender redo_out, checkpoint_out, spill_out;
  Fd checkpoint, spill_from, spill_to;
  std::string spilling;  // a piece
  std::uint64_t checkpoint_at = 0, writing_id = 0;
  std::uint64_t too_little = 0;  // free bytes that were recently not enough for a checkpoint
  Time ran_out_at = 0;           // when
  std::optional<NotedEnd> noted_end;
  std::thread thread;

  std::string path(const std::string& name) const { return options.directory + "/" + name; }
  std::string redo_path(std::uint32_t n) const;
  std::string checkpoint_path(std::uint64_t id) const;
  std::string spill_path(std::uint64_t position) const;
  std::string path_to_read(std::uint64_t position) const;  // of redo, before start()
  Result<int> open_to_read(const std::string& file);

  void adopt_header(const std::vector<std::string>& names);
  Failure look(bool* found);
  Failure adopt();
  Failure make_file(std::uint32_t n);
  void work();
  void redo_round(const std::deque<Flush>& wanted, std::uint64_t at);
  Failure write_redo(std::uint64_t position, Bytes bytes);
  Failure sync_redo();
  void count_sync(Time began);
  void look_at_files();
  Failure carry_out(Order& o);
  int on_checkpoint(const Order& o, const char** what);
  Failure remove_spills_beyond(std::uint64_t position, const std::vector<std::uint64_t>& spills);
  int begin_spill(const Order& o);
  int copy_piece(Order& o);
  std::optional<int> continue_spill(Order& o);
  void order_gathered();
  void order_flush(std::uint64_t tag, bool is_noted, bool is_probe = false);
  void order(Order o) {
    std::lock_guard lock(mutex);
    orders.push_back(std::move(o));
    changed.notify_all();
  }
  void fail(Failure f) {
    std::lock_guard lock(mutex);
    if (!broken) why = std::move(f);
    broken = true;
  }
};

}  // namespace ndb::os
