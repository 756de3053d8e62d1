// The deterministic core of a change feed (docs/internals/FEED.md): it reads the redo logs of one member of each node
// group and delivers the changes of durable epochs, each exactly once. client/cluster.h has the blocking interface,
// Feed.
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "client/definition_feed.h"
#include "client/machine.h"
#include "feed/batch.h"
#include "feed/redo_cursor.h"

namespace ndb::client {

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

  // Only finds the first epoch, and fails if that takes until the deadline. False: call it again.
  bool begin(Time now, Time deadline, ClientMachine& m);
  // Takes answers and starts calls. Returns the next batch, which is valid until the next step. Null: call it again
  // when a call is answered, or after kPoll.
  const feed::Batch* step(Time now, ClientMachine& m);
  static constexpr Time kPoll = 5 * kMillisecond;
  void close(ClientMachine& m);

  // Finds a durable epoch that includes every commit so far; head() is 0 until then. A new reader does so by itself.
  void find_head() {
    head_ = head_wanted_ = 0;
    head_rounds_ = 2;
    state_outdated_ = state_call_ != 0;
    next_state_ = 0;
  }
  bool has_more_slices() const { return slicer_ != nullptr; }  // of the same epochs; only the first has their events
  Epoch head() const { return head_; }
  Epoch position() const { return batch_.epoch; }  // REQUIRES: it has had a head
  Epoch durable() const { return state_.durable; }
  const Failure& failure() const { return failure_; }      // final
  const std::string& trouble() const { return trouble_; }  // why it waits; may be empty

 private:
  struct Log {
    feed::RedoCursor cursor;
    CallId call = 0;
    std::uint64_t position = 0;  // of that call
    Time not_before = 0;
  };
  struct Source {  // of one tenure's changes
    meta::Tenure tenure;
    std::size_t turn = 0;  // of the member that is read
    std::uint32_t incarnation = 0;
    std::vector<Log> logs;         // by worker
    std::map<NodeId, Epoch> gaps;  // members that lack the next epoch
    Time not_before = 0, progress = 0;
    NodeId node() const { return tenure.members[turn % tenure.members.size()]; }
  };
  void poll_state(Time now, ClientMachine& m);
  void on_state(Result<std::string> answer, ClientMachine& m);
  void update_sources(ClientMachine& m);
  void read(Source& s, Time now, ClientMachine& m);
  bool read_log(Source& s, WorkerId worker, Time now, ClientMachine& m);
  void next_member(Source& s, Time now, ClientMachine& m);
  bool seeks_oldest() const { return options_.after == FeedOptions::kOldest && !delivered_; }
  bool has_left(const Source& s, NodeId member, const meta::Catalog& c) const;
  Epoch lacking_until(const Source& s, const meta::Catalog& c) const;
  void on_gap(Epoch available_after);
  bool follow_definitions(Time now, ClientMachine& m);
  const feed::Batch* deliver();
  const feed::Batch* build();

  const FeedOptions options_;
  feed::BatchBuilder builder_;
  std::optional<DefinitionFeed> definitions_;  // if they are wanted
  Epoch through_ = 0;
  bool begun_ = false, delivered_ = false;
  Failure failure_;
  std::string trouble_;

  wire::FeedState state_{};
  meta::History history_;
  CallId state_call_ = 0;
  bool state_outdated_ = false;  // that call is older than find_head()
  NodeId state_node_ = 0;        // it asks this one, or the next
  Time next_state_ = 0, next_epoch_ = 0;
  Epoch wanted_ = 0;  // to become durable
  Epoch head_ = 0, head_wanted_ = 0;
  int head_rounds_ = 0;

  std::map<std::pair<Version, GroupId>, Source> sources_;
  std::unique_ptr<feed::Slicer> slicer_;
  Writer entries_;
  feed::Batch batch_;
};

}  // namespace ndb::client
