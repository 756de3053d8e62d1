// The deterministic core of a change feed (docs/internals/FEED.md): it reads the redo logs of one member of each node
// group and delivers the changes of durable epochs, each exactly once. client/cluster.h has the blocking interface,
// Feed.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "feed/batch.h"

namespace ndb::feed {
class SpillSpace;
}

namespace ndb::client {

class ClientMachine;

struct FeedOptions {
  static constexpr Epoch kOldest = UINT64_MAX - 1, kNow = UINT64_MAX;
  Epoch after = kNow;  // the feed begins after this epoch
  // None = all. The rows of mysql.ndb_accounts have hashes of passwords: they need this name, or `definitions`.
  std::vector<std::string> tables{};
  // Definitions that an earlier reader has delivered. Without them, a table that was dropped since is left out.
  std::vector<meta::Table> known{};
  Time interval = 200 * kMillisecond;  // a reader that has caught up asks for a durable epoch so often
  // For kNow: how long Cluster::feed() may take to find the present epoch. 0: the first Feed::next() does that.
  Time patience = limits::kClientDeadline;
  bool resumes = false;  // `known` is complete, even if it is empty
  // Deliver the changes of definitions as events, and each row with the definition of its epoch (Batch::has_events).
  bool definitions = false;
  // Leave runs of transactions with one change each packed (Change::run). That saves a busy reader time and memory.
  bool runs = false;
  // Bounds the reader's memory, and must outlive it. A large batch then comes in slices (FeedReader::has_more_slices),
  // which need FeedBeforeImages for the order of a row's changes, and lack Change::applied.
  feed::SpillSpace* spill = nullptr;
  bool releases = false;  // with `definitions`, also deliver the events that only release a new table
};

class FeedReader {
 public:
  explicit FeedReader(FeedOptions options);
  FeedReader(FeedReader&&) noexcept;
  ~FeedReader();

  // Only finds the first epoch, and fails if that takes until the deadline. False: call it again.
  bool begin(Time now, Time deadline, ClientMachine& m);
  // Takes answers and starts calls. Returns the next batch, which is valid until the next step. Null: call it again
  // when a call is answered, or after kPoll.
  const feed::Batch* step(Time now, ClientMachine& m);
  static constexpr Time kPoll = 5 * kMillisecond;
  void close(ClientMachine& m);

  // Finds a durable epoch that includes every commit so far; head() is 0 until then. A new reader does so by itself.
  void find_head();
  bool has_more_slices() const;  // of the same epochs; only the first has their events
  Epoch head() const;
  Epoch position() const;  // REQUIRES: it has had a head
  Epoch durable() const;
  const Failure& failure() const;      // final
  const std::string& trouble() const;  // why it waits; may be empty

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace ndb::client
