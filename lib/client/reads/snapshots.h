// A client's snapshots: it opens them, reads rows by key in them, and closes them. A scan names its snapshot in
// ScanOptions. One data node names a snapshot if it can (named_epochs.h); otherwise it takes a round.
//
//   SnapshotId s = m.snapshots().open();
//   ... until !opening(s); if failure(s), only close(s) is left ...
//   ReadId r = m.snapshots().read(s, table, {{hash, key}});
//   ... until answered(r) ...
//   auto images = m.snapshots().take(r);
//
// Opening is repeated while errors are temporary, until the client's deadline. A snapshot that a worker has given up
// is never opened again: that would be another moment.
#pragma once
#include <map>
#include <set>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/reads/keeper_link.h"
#include "client/reads/named_epochs.h"
#include "client/reads/own_rounds.h"
#include "client/types.h"
#include "wire/snapshot.h"

namespace ndb::client {

class Snapshots {
 public:
  using Key = SnapshotKey;
  using Images = std::vector<std::string>;  // one for each key; empty = there was no such row

  Snapshots(Context& context, Links& links, Calls& calls) : context_(context), links_(links), calls_(calls) {}

  // ---- for the owner of the machine
  // Its epoch may be long past, if nothing has been written since.
  SnapshotId open();
  // The same, with a guess of its epoch if it can make one. While it is_proposed(), it can be read, but the results
  // count only if it opens with the same number().
  SnapshotId propose(bool awaits_read = false);  // with that, it opens only after a read, or after insist()
  void insist(SnapshotId id);
  bool is_proposed(SnapshotId id) const {
    return all_.at(id).stage == Stage::proposed || all_.at(id).stage == Stage::guessed;
  }
  wire::SqlUser& user(SnapshotId id) { return all_.at(id).user; }
  bool opening(SnapshotId id) const { return all_.at(id).stage < Stage::open; }
  const Failure& failure(SnapshotId id) const { return all_.at(id).failure; }  // why it could not be opened
  void close(SnapshotId id);                                                   // at any time
  // REQUIRES for these three: it is open, or has been proposed.
  Epoch epoch(SnapshotId id) const { return all_.at(id).epoch; }
  std::uint64_t number(SnapshotId id) const { return all_.at(id).number; }  // for ScanOptions::snapshot
  std::shared_ptr<const Moment> moment(std::uint64_t number) const { return context_.moment(number); }
  ReadId read(SnapshotId id, TableId table, std::vector<Key> keys);
  ReadId read_along(SnapshotId id, TableId table, std::vector<Key> keys);  // on the round trip of another read
  bool answered(ReadId id) const { return reads_.at(id).parts.empty(); }
  Result<Images> take(ReadId id);  // ends it. REQUIRES: answered(id)
  void cancel(ReadId id);          // at any time

  // ---- for the machine
  bool busy() const { return busy_; }
  Time due() const {
    return std::min({keeper_.due(), rounds_.due(), named_.due()});
  }  // for a flush(), even if not busy
  bool wants_flush() const { return fresh_; }
  void flush(Time now, env::Outbox& out);

 private:
  enum class Stage : std::uint8_t {
    pausing,
    queued,  // for the next call to the keeper
    asked,
    granted,       // the catalog of its view has not arrived yet
    awaits_round,  // of its own
    proposed,
    guessed,  // a node is about to name it
    open,
    failed
  };
  struct Retries {
    Time deadline = 0, next_try = 0;
    int attempts = 0;
  };
  struct Snapshot {
    Stage stage = Stage::pausing;
    std::uint64_t number = 0;  // of this attempt
    Epoch epoch = 0;
    View view = 0;  // 0: it is not from a keeper
    std::shared_ptr<const Routing> routing;
    std::shared_ptr<Moment> own;    // null: it is not from a round of its own
    std::shared_ptr<Moment> guess;  // null: it is not, and will not be, named
    NamedEpochs::Question question;
    bool awaits_read = false;
    Retries retries;
    Time reached_at = 0;  // since then some node has been out of reach
    Time opened_at = 0;
    wire::SqlUser user;
    Failure failure;

    void enter(Stage next);
  };
  struct Part {  // the keys of a read that one fragment has
    FragmentId fragment = 0;
    CallId call = 0;  // 0 = none in flight
    std::vector<std::size_t> keys{};
    std::size_t done = 0;
    Retries retries{};
  };
  struct Read {
    std::shared_ptr<const Moment> moment;
    TableId table = 0;
    std::vector<Key> keys;
    Images images;
    std::vector<Part> parts;  // that are not complete
    Failure failure;
  };

  static bool may_follow(Stage last, Stage next);
  Failure advance(Snapshot& s, Time now);
  void talk_to_keeper(Time now, env::Outbox& out);
  void take_guess(Snapshot& s, Epoch epoch);
  void have_named(Snapshot& s, Time now);
  void run_own_rounds(Time now, env::Outbox& out);
  void begin_own_round();
  void take_proposal(Snapshot& s);
  std::shared_ptr<Moment> make_moment(const Snapshot& s, bool is_proposed);
  void name_users(NodeId node, Time now, env::Outbox& out);
  Failure await_catalog(Snapshot& s, Time now);
  void attempt_failed(Snapshot& s, Failure f, Time now);
  void release(Snapshot& s);
  Failure advance(Read& r, Part& p, Time now);
  Failure ask(const Read& r, Part& p);
  bool pause(Retries& retries, Time now);  // false: the deadline has passed

  Context& context_;
  Links& links_;
  Calls& calls_;
  KeeperLink keeper_{context_, links_, calls_};
  OwnRounds rounds_{context_, links_, calls_};
  NamedEpochs named_{context_, links_, calls_, keeper_};
  std::map<SnapshotId, Snapshot> all_;
  std::set<SnapshotId> opening_;
  std::map<ReadId, Read> reads_;
  std::map<std::string, bool> is_local_;  // by address
  NodeSet local_;                         // in this view:
  View local_view_ = 0;
  std::uint64_t last_ = 0;  // of ids and numbers
  Time named_with_ = 0;     // the list of that time
  bool busy_ = false, fresh_ = false;
};

}  // namespace ndb::client
