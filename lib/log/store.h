// What one member of the metadata log keeps on disk: entries, snapshots, its term and its vote. lib/os keeps it in
// SQLite, lib/sim in memory, with faults.
#pragma once
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"

namespace ndb::meta {
struct Catalog;
}

namespace ndb::log {

// Bytes that copies share: snapshots are as large as all tables' definitions.
class Blob {
 public:
  Blob() = default;
  Blob(std::string bytes) : shared_(std::make_shared<Shared>()) {
    shared_->bytes = new std::string(std::move(bytes));
  }                                                    // NOLINT
  Blob(const char* text) : Blob(std::string(text)) {}  // NOLINT
  // The first thread that needs the bytes makes them: for a snapshot, that is the store's. They must not be empty.
  // That thread also frees what `make` holds: an old catalog takes milliseconds once it shares no table any more.
  using Make = std::function<std::string()>;
  static Blob deferred(Make make) {
    Blob b;
    b.shared_ = std::make_shared<Shared>();
    b.shared_->deferred = true;
    b.shared_->make = std::make_shared<const Make>(std::move(make));
    return b;
  }
  const std::string& str() const {
    static const std::string none;
    if (shared_ == nullptr) return none;
    if (const auto make = shared_->bytes == nullptr ? shared_->make.load() : nullptr) {
      const auto* made = new std::string((*make)());
      if (const std::string* known = nullptr; !shared_->bytes.compare_exchange_strong(known, made)) delete made;
      shared_->make = std::shared_ptr<const Make>();
    }
    return *shared_->bytes;
  }
  operator Bytes() const { return str(); }  // NOLINT
  bool empty() const { return shared_ == nullptr || (!shared_->deferred && str().empty()); }
  std::size_t size() const { return str().size(); }

 private:
  struct Shared {
    bool deferred = false;
    std::atomic<std::shared_ptr<const Make>> make;  // until there are bytes
    std::atomic<const std::string*> bytes{nullptr};
    ~Shared() { delete bytes.load(); }
  };
  std::shared_ptr<Shared> shared_;
};

struct Entry {
  std::uint64_t index = 0;
  std::uint64_t term = 0;
  std::uint16_t type = 0;  // raft's: 1 command, 2 barrier, 3 membership change
  std::string data;
};
struct Snapshot {
  std::uint64_t index = 0, term = 0;
  std::uint64_t membership_index = 0;
  std::string membership;  // raft's encoding
  Blob data;               // an encoded catalog
  bool present() const { return index != 0; }
};
// What an entry did when this member applied it. A replay has to do the same (stored.h).
struct Digest {
  std::uint64_t index = 0;
  std::uint64_t entry = 0;   // block_hash() of its data
  std::uint64_t effect = 0;  // meta::digest_of()
};

// Durable state of one member. The synchronous calls are durable when they return (an election waits for them, a row
// never does); the others end with an event EventKind::stored that carries their tag, in the order of the calls.
class Store {
 public:
  struct State {
    std::uint64_t raft_id = 0;  // 0 = an empty store
    NodeId node = 0;            // the management server whose store it is; 0 = not known
    std::uint64_t term = 0, vote = 0;
    Snapshot snapshot;
    std::vector<Entry> entries;     // consecutive; the first follows the snapshot's trailing or has index 1
    std::vector<Digest> digests{};  // ascending; those of the last second before a crash may be missing
    std::uint64_t last_index() const { return entries.empty() ? snapshot.index : entries.back().index; }
  };
  virtual ~Store() = default;
  virtual State load() = 0;
  virtual void set_raft_id(std::uint64_t id) = 0;                  // durable on return
  virtual void set_term(std::uint64_t term) = 0;                   // durable on return; clears the vote
  virtual void set_vote(std::uint64_t raft_id) = 0;                // durable on return
  virtual void append_now(const std::vector<Entry>& entries) = 0;  // durable on return: only before the log runs
  virtual void append(std::uint64_t tag, std::vector<Entry> entries) = 0;
  virtual void truncate(std::uint64_t from_index) = 0;  // in order with appends, no completion
  // Entries before keep_from_index are deleted; keep_from_index > snapshot.index: all entries are. One atomic change.
  virtual void put_snapshot(std::uint64_t tag, Snapshot snapshot, std::uint64_t keep_from_index) = 0;
  // A synchronous call was not durable when it returned, or the state could not be read: no further call is allowed.
  virtual bool failed() const { return false; }
  virtual std::string failure() const { return {}; }  // the reason as text
  virtual bool disk_full() const { return false; }    // it continues in the space that it has, or waits for more
  // Replaces that of the same index. Durable with the next mirror; may be dropped once a snapshot contains the entry.
  virtual void put_digest(const Digest& digest) = 0;
  // The catalog after an applied entry, for inspection with the sqlite3 shell.
  virtual void mirror_catalog(std::shared_ptr<const meta::Catalog> catalog) { (void)catalog; }
};

}  // namespace ndb::log
