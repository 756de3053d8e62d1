// A Store in one SQLite file (docs/internals/FORMATS.md): write-ahead log, synchronous=FULL, on a thread of its own.
//
// Promises: what is reported as stored survives the loss of power. Orders are carried out in their order; those that
// wait together share one transaction and one fsync. After the first failed write or fsync nothing more is written:
// that order and all later ones are reported with a status other than 0, failed() is true, and the process has to stop.
// (A failed fsync cannot be repeated: the kernel may have dropped the pages.) A lock beside the file keeps a second
// process away.
//
// A full disk stops nothing at first: the file and its write-ahead log have twice the space that their content needs,
// and reuse it. (While the store is closed, a file beside them reserves the space of the write-ahead log, which SQLite
// removes.) When that is not enough, orders wait for room, as for a slow disk; an order that a step of the machine
// waits for fails after a second.
//
// Requires: open() before anything else. `completed` is called on the store's thread.
#pragma once
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "base/errors.h"
#include "log/store.h"
#include "os/files.h"
#include "os/own_directory.h"
#include "os/sqlite_file.h"

namespace ndb::os {

class SqliteLogStore : public log::Store {
 public:
  using Completed = std::function<void(std::uint64_t tag, int status)>;
  // `path` of the file; its directory exists.
  SqliteLogStore(std::string path, Completed completed);
  ~SqliteLogStore() override;  // carries out what was ordered

  // Locks the store from now on; open() does it, too. in_use: another process holds the lock. `about`: see lock_file().
  Failure lock(std::string_view about = {});
  // Creates the file or checks it: in_use, a file of somebody else, of a newer version, or damaged. Marks the
  // entries of earlier releases (log/earlier_entries.h), and starts the thread.
  Failure open();

  State load() override;
  void set_node(NodeId id);  // whose store it is; durable on return
  void set_raft_id(std::uint64_t id) override;
  void set_term(std::uint64_t term) override;
  void set_vote(std::uint64_t raft_id) override;
  void append_now(const std::vector<log::Entry>& entries) override;
  void append(std::uint64_t tag, std::vector<log::Entry> entries) override;
  void truncate(std::uint64_t from_index) override;
  void put_snapshot(std::uint64_t tag, log::Snapshot snapshot, std::uint64_t keep_from_index) override;
  void put_digest(const log::Digest& digest) override;
  void mirror_catalog(std::shared_ptr<const meta::Catalog> catalog) override;
  bool failed() const override { return failed_; }
  bool disk_full() const override { return disk_full_; }
  // Why it failed; empty while it has not.
  std::string failure() const override;
  // Returns when everything ordered before is done and reported.
  void drain();

 private:
  struct Order {
    std::uint64_t tag = 0;
    std::function<bool()> work;  // inside a transaction; false: failed
    bool reported = false;       // an order that `completed` hears of
  };
  Failure check_or_create();
  Failure create();
  Failure check();
  bool adopt(const std::vector<log::Entry>& marked);
  Failure refuse(const std::string& why) const;
  void order(std::uint64_t tag, bool reported, std::function<bool()> work);
  void order_and_wait(std::function<bool()> work);
  void work();
  bool carry_out(std::deque<Order>& batch);
  bool in_transaction(const std::function<bool()>& work);
  bool wait_for_room(std::deque<Order>& batch);
  void reserve();
  void keep_room() const;
  void look_at_disk();
  bool in_place();
  void carry_out_mirror(std::shared_ptr<const meta::Catalog> catalog);
  bool write_digests();
  bool put_number(const char* key, std::uint64_t value);
  bool write_entries(const std::vector<log::Entry>& entries);
  bool write_snapshot(const log::Snapshot& s, std::uint64_t keep_from_index);
  void fail();

  const std::string path_;
  Completed completed_;
  Fd lock_;
  SqliteFile file_;  // the thread's, once it runs
  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Order> orders_;
  std::shared_ptr<const meta::Catalog> mirror_;    // the newest one that was not written yet
  std::shared_ptr<const meta::Catalog> mirrored_;  // of the thread: what it wrote last
  std::vector<log::Digest> digests_;               // not written yet
  std::string failure_;
  std::uint64_t ordered_ = 0, done_ = 0;
  int impatient_ = 0;  // threads that wait for their orders
  bool ending_ = false;
  std::atomic<bool> failed_{false};
  std::atomic<bool> disk_full_{false};
  // The thread's:
  std::string error_;  // of the last transaction that failed
  bool no_room_ = false;
  std::uint64_t reserve_ = std::uint64_t{2} << 20;  // bytes of the file
  bool reserve_wanted_ = false;
  Time looked_ = 0;               // when the disk was last checked
  std::vector<FilePlace> files_;  // the file, its write-ahead log, the lock
  std::thread thread_;
};

}  // namespace ndb::os
