#include "disk/sqlite_log_store.h"

#include <algorithm>
#include <chrono>
#include <fcntl.h>
#include <filesystem>
#include <utility>

#include "base/text.h"
#include "disk/sqlite_log_read.h"
#include "disk/sqlite_mirror.h"

namespace ndb::os {

namespace {

constexpr int kBusyMs = 10000;  // a user holds the file's write lock in the sqlite3 shell
constexpr int kFailed = 1;
constexpr std::uint64_t kWalBytes = std::uint64_t{5} << 20;  // SQLite begins it anew after 1000 pages of 4 KiB
constexpr const char* kRoomSuffix = ".room";
constexpr std::uint64_t kLittle = std::uint64_t{1} << 20;  // a disk with fewer free bytes is full for us
constexpr std::uint64_t kReserveMax = std::uint64_t{1} << 30;
constexpr const char* kCreateDigests =
    "CREATE TABLE IF NOT EXISTS digests(idx INTEGER PRIMARY KEY, entry INTEGER NOT NULL, effect INTEGER NOT NULL)";
constexpr Time kLookEvery = kSecond;
constexpr Time kPatience = kSecond;
constexpr Time kTryEvery = 100 * kMillisecond;

}  // namespace

SqliteLogStore::SqliteLogStore(std::string path, Completed completed)
    : path_(std::move(path)), completed_(std::move(completed)) {}

SqliteLogStore::~SqliteLogStore() {
  {
    std::lock_guard lock(mutex_);
    ending_ = true;
    changed_.notify_all();
  }
  if (!thread_.joinable()) return;
  thread_.join();
  file_.close();
  keep_room();
}

// --- opening

Failure SqliteLogStore::lock(std::string_view about) {
  if (lock_) return {};
  auto held = lock_file(path_ + kLockSuffix, about);
  if (!held.ok()) return held.failure();
  lock_ = std::move(*held);
  return {};
}

Failure SqliteLogStore::open() {
  if (Failure f = lock()) return f;
  if (Failure f = file_.open(path_, kBusyMs)) return f;
  if (Failure f = check_or_create()) {
    file_.close();
    return f;
  }
  (void)remove_file(path_ + kRoomSuffix);
  reserve();
  for (const char* suffix : {"", "-wal", kLockSuffix}) files_.emplace_back(path_ + suffix);
  thread_ = std::thread([this] { work(); });
  return {};
}

Failure SqliteLogStore::refuse(const std::string& why) const {
  return {Error::os_failed, "'" + path_ + "' cannot be used as the metadata log: " + why};
}

Failure SqliteLogStore::check_or_create() {
  const auto key = FileKey::of(parent_of(path_));
  if (!key) return key.failure();
  file_.key = *key;
  // Nothing is written until it is clear that the file is ours.
  bool empty = false;
  if (std::string wrong = judge_log_file(file_, &empty); !wrong.empty()) return refuse(wrong);
  std::string mode;
  if (!file_.text("PRAGMA journal_mode=WAL", &mode) || mode != "wal" || !file_.run("PRAGMA synchronous=FULL")) {
    return refuse("write-ahead logging is not possible: " + file_.error());
  }
  return empty ? create() : check();
}

Failure SqliteLogStore::create() {
  bool ok = file_.run("BEGIN IMMEDIATE") &&
            file_.run(
                "CREATE TABLE raft(key TEXT PRIMARY KEY, value INTEGER NOT NULL) WITHOUT ROWID;"
                "CREATE TABLE log(idx INTEGER PRIMARY KEY, term INTEGER NOT NULL, type INTEGER NOT NULL,"
                " data BLOB NOT NULL, crc INTEGER NOT NULL);"
                "CREATE TABLE snapshot(id INTEGER PRIMARY KEY CHECK(id = 1), idx INTEGER NOT NULL,"
                " term INTEGER NOT NULL, membership_index INTEGER NOT NULL, membership BLOB NOT NULL,"
                " data BLOB NOT NULL, crc INTEGER NOT NULL);") &&
            file_.run(kCreateDigests) && create_mirror_tables(file_) &&
            file_.run((fmt::format("PRAGMA application_id={}", kLogApplicationId)).c_str()) &&
            file_.run((fmt::format("PRAGMA user_version={}", kLogVersion)).c_str()) && file_.run("COMMIT");
  if (!ok) return refuse("it cannot be created: " + file_.error());
  std::string directory = std::filesystem::path(path_).parent_path().string();
  return sync_directory(directory.empty() ? "." : directory);
}

Failure SqliteLogStore::check() {
  State s;
  if (std::string wrong = check_log(file_, &s); !wrong.empty()) return refuse(wrong);
  if (is_adopted(file_)) return {};
  const auto marked = log::mark_earlier_entries(&s, read_mirror(file_));
  if (!marked) return refuse(marked.failure().sentence());
  (void)remove_file(path_ + kRoomSuffix);  // the write-ahead log may need that space
  if (in_transaction([&] { return adopt(*marked); }) || (no_room_ && marked->empty())) return {};
  return refuse("it cannot be written: " + error_);
}

// From now on the digests tell what the entries did.
bool SqliteLogStore::adopt(const std::vector<log::Entry>& marked) {
  if (!file_.run(kCreateDigests) || !disown_mirror(file_)) return false;
  SqliteStatement s(file_, "UPDATE log SET data = ?, crc = ? WHERE idx = ?");
  return std::ranges::all_of(marked, [&](const log::Entry& e) {
    return s.blob(file_.sealed(e.data)).number(log_checksum(e)).number(e.index).done();
  });
}

// --- orders

log::Store::State SqliteLogStore::load() {
  State s;
  order_and_wait([this, &s] {
    std::string fault;
    return read_log(file_, &s, &fault);
  });
  return s;
}

void SqliteLogStore::set_node(NodeId id) {
  order_and_wait([this, id] { return put_number("node_id", id); });
}

void SqliteLogStore::set_raft_id(std::uint64_t id) {
  order_and_wait([this, id] { return put_number("raft_id", id); });
}

void SqliteLogStore::set_term(std::uint64_t term) {
  order_and_wait([this, term] { return put_number("term", term) && put_number("vote", 0); });
}

void SqliteLogStore::set_vote(std::uint64_t raft_id) {
  order_and_wait([this, raft_id] { return put_number("vote", raft_id); });
}

void SqliteLogStore::append_now(const std::vector<log::Entry>& entries) {
  order_and_wait([this, &entries] { return write_entries(entries); });
}

void SqliteLogStore::append(std::uint64_t tag, std::vector<log::Entry> entries) {
  order(tag, true, [this, e = std::move(entries)] { return write_entries(e); });
}

void SqliteLogStore::truncate(std::uint64_t from_index) {
  order(0, false, [this, from_index] {
    return SqliteStatement(file_, "DELETE FROM log WHERE idx >= ?").number(from_index).done();
  });
}

void SqliteLogStore::put_snapshot(std::uint64_t tag, log::Snapshot snapshot, std::uint64_t keep_from_index) {
  order(tag, true, [this, s = std::move(snapshot), keep_from_index] { return write_snapshot(s, keep_from_index); });
}

void SqliteLogStore::put_digest(const log::Digest& digest) {
  std::lock_guard lock(mutex_);
  digests_.push_back(digest);
}

void SqliteLogStore::mirror_catalog(std::shared_ptr<const meta::Catalog> catalog) {
  std::lock_guard lock(mutex_);
  mirror_ = std::move(catalog);
  changed_.notify_all();
}

std::string SqliteLogStore::failure() const {
  std::lock_guard lock(mutex_);
  return failure_;
}

void SqliteLogStore::drain() {
  std::unique_lock lock(mutex_);
  std::uint64_t goal = ordered_;
  ++impatient_;
  changed_.notify_all();
  changed_.wait(lock, [&] { return (done_ >= goal && mirror_ == nullptr) || !thread_.joinable(); });
  --impatient_;
}

void SqliteLogStore::order(std::uint64_t tag, bool reported, std::function<bool()> work_of_it) {
  std::unique_lock lock(mutex_);
  orders_.push_back({tag, std::move(work_of_it), reported});
  ++ordered_;
  lock.unlock();
  changed_.notify_all();
}

void SqliteLogStore::order_and_wait(std::function<bool()> work_of_it) {
  std::unique_lock lock(mutex_);
  NDB_CHECK(thread_.joinable());
  orders_.push_back({0, std::move(work_of_it), false});
  std::uint64_t mine = ++ordered_;
  ++impatient_;
  changed_.notify_all();
  changed_.wait(lock, [&] { return done_ >= mine; });
  --impatient_;
}

// --- the thread

void SqliteLogStore::work() {
  std::unique_lock lock(mutex_);
  for (;;) {
    changed_.wait_for(lock, std::chrono::nanoseconds(kLookEvery),
                      [&] { return ending_ || !orders_.empty() || mirror_ != nullptr; });
    if (!orders_.empty()) {
      std::deque<Order> batch = std::move(orders_);
      orders_.clear();
      lock.unlock();
      if (!failed_ && !carry_out(batch) && !(no_room_ && wait_for_room(batch))) fail();
      for (Order& o : batch) {
        if (o.reported) completed_(o.tag, failed_ ? kFailed : 0);
      }
      lock.lock();
      done_ += batch.size();
    } else if (mirror_ != nullptr) {
      const std::shared_ptr<const meta::Catalog> catalog = mirror_;
      lock.unlock();
      if (!failed_) carry_out_mirror(catalog);
      lock.lock();
      if (mirror_ == catalog) mirror_ = nullptr;
    } else if (ending_) {
      const bool unwritten = !digests_.empty() && !failed_;
      lock.unlock();
      if (unwritten) (void)in_transaction([&] { return write_digests(); });
      return;
    }
    changed_.notify_all();
    lock.unlock();
    look_at_disk();
    lock.lock();
  }
}

// All of it, or nothing.
bool SqliteLogStore::in_transaction(const std::function<bool()>& work_of_it) {
  if (file_.run("BEGIN IMMEDIATE") && work_of_it() && file_.run("COMMIT")) {
    no_room_ = false;
    return in_place();
  }
  error_ = file_.error();
  no_room_ = file_.is_full();
  (void)file_.run("ROLLBACK");
  return false;
}

bool SqliteLogStore::carry_out(std::deque<Order>& batch) {
  return in_transaction([&] { return std::all_of(batch.begin(), batch.end(), [](Order& o) { return o.work(); }); });
}

// Writes to a deleted file are lost.
bool SqliteLogStore::in_place() {
  for (const FilePlace& p : files_) {
    if (const Failure f = p.check()) {
      error_ = f.text;
      return false;
    }
  }
  return true;
}

// The log can do without digests and the copy for people, so they do not wait for room. Any other failure would soon
// hit the log, too. An encrypted file has no copy.
void SqliteLogStore::carry_out_mirror(std::shared_ptr<const meta::Catalog> catalog) {
  const auto write = [&] { return write_digests() && (file_.key || write_mirror(file_, mirrored_.get(), *catalog)); };
  if (in_transaction(write)) {
    mirrored_ = std::move(catalog);
  } else if (!no_room_) {
    fail();
  }
}

void SqliteLogStore::fail() {
  std::lock_guard lock(mutex_);
  failure_ = "cannot write '" + path_ + "': " + error_;
  failed_ = true;
}

// --- room

// Lets the content double before the disk has to provide space.
void SqliteLogStore::reserve() {
  std::int64_t pages = 0, page_bytes = 0;
  if (!file_.number("PRAGMA page_count", &pages) || !file_.number("PRAGMA page_size", &page_bytes)) return;
  while (reserve_ < 2 * static_cast<std::uint64_t>(pages * page_bytes) && reserve_ < kReserveMax) reserve_ *= 2;
  reserve_wanted_ = !file_.reserve(reserve_, kWalBytes + reserve_);
}

// Reserves the write-ahead log of the next start. (SQLite could leave the old one, but its content would be applied to
// any other file that is put in this one's place.)
void SqliteLogStore::keep_room() const {
  const std::string path = path_ + kRoomSuffix;
  Fd fd(::open(path.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0644));
  if (fd && reserve_space(fd.get(), kWalBytes + reserve_) != 0) (void)remove_file(path);
}

void SqliteLogStore::look_at_disk() {
  const Time now = monotonic_now();
  if (now - looked_ < kLookEvery) return;
  looked_ = now;
  if (!failed_ && !in_place()) fail();
  auto free = free_bytes(path_);
  disk_full_ = free.ok() && *free < (disk_full_ ? 4 * kLittle : kLittle);
  if (reserve_wanted_ && !disk_full_) reserve();
}

// True: there was some, and the orders were carried out.
bool SqliteLogStore::wait_for_room(std::deque<Order>& batch) {
  Time deadline = kNever;
  while (no_room_) {
    disk_full_ = true;
    {
      std::unique_lock lock(mutex_);
      const Time now = monotonic_now();
      if (impatient_ > 0 && deadline == kNever) deadline = now + kPatience;
      if (ending_ || now >= deadline) return false;
      changed_.wait_for(lock, std::chrono::nanoseconds(kTryEvery));
    }
    if (carry_out(batch)) return true;
  }
  return false;
}

bool SqliteLogStore::write_digests() {
  std::unique_lock lock(mutex_);
  const std::vector<log::Digest> digests = std::exchange(digests_, {});
  lock.unlock();
  if (!file_.run(kCreateDigests)) return false;
  SqliteStatement s(file_, "INSERT OR REPLACE INTO digests(idx, entry, effect) VALUES(?,?,?)");
  for (const log::Digest& d : digests) {
    if (!s.number(d.index).number(d.entry).number(d.effect).done()) return false;
  }
  return file_.run("DELETE FROM digests WHERE idx <= (SELECT idx FROM snapshot)");
}

bool SqliteLogStore::put_number(const char* key, std::uint64_t value) {
  return SqliteStatement(file_,
                         "INSERT INTO raft(key, value) VALUES(?,?) ON CONFLICT(key) DO UPDATE SET "
                         "value=excluded.value")
      .text(key)
      .number(value)
      .done();
}

// A plain INSERT: an entry that exists already is a defect, and refused.
bool SqliteLogStore::write_entries(const std::vector<log::Entry>& entries) {
  SqliteStatement s(file_, "INSERT INTO log(idx, term, type, data, crc) VALUES(?,?,?,?,?)");
  for (const log::Entry& e : entries) {
    if (!s.number(e.index).number(e.term).number(e.type).blob(file_.sealed(e.data)).number(log_checksum(e)).done())
      return false;
  }
  return true;
}

bool SqliteLogStore::write_snapshot(const log::Snapshot& s, std::uint64_t keep_from_index) {
  SqliteStatement put(file_,
                      "INSERT OR REPLACE INTO snapshot(id, idx, term, membership_index, membership, data, crc) "
                      "VALUES(1,?,?,?,?,?,?)");
  put.number(s.index).number(s.term).number(s.membership_index).blob(s.membership).blob(file_.sealed(s.data));
  if (!put.number(log_checksum(s)).done()) return false;
  bool nothing_stays = keep_from_index > s.index;
  SqliteStatement shorten(file_, nothing_stays ? "DELETE FROM log" : "DELETE FROM log WHERE idx < ?");
  if (!nothing_stays) shorten.number(keep_from_index);
  reserve_wanted_ = true;  // the log grows by a snapshot's entries at most before we look again
  return shorten.done();
}

}  // namespace ndb::os
