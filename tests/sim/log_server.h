// An SQL server with ndb_log_bin: the real binlog::ClusterLog and binlog::Gate, a log in memory, and one session that
// keeps reading positions. Some writes fail, and a crash costs the log its last groups.
#pragma once
#include "binlog/cluster_log.h"
#include "cluster_run.h"
#include "log_replica.h"
#include "plain_dialect.h"
#include "spill_memory.h"

namespace ndb::simtest {

enum class LogFlaw : std::uint8_t {
  ignores_holds,
  answers_at_once,
  trusts_stale_bookmark,
  forgets_last_group,
  never_goes_back,
  hides_new_values,  // a copy claims to be repeatable
  none
};

// What a session has seen.
struct LogSight {
  binlog::Sequence position = 0;
  Epoch epoch = 0;                    // the log must have had all of it
  std::optional<ReplicaRows> rows{};  // of a snapshot at exactly that position
};

class LogServer final : public sim::Actor, binlog::Input, binlog::Output {
 public:
  // `last_commit`: the epoch of the newest acknowledged commit.
  LogServer(ClusterRun& run, LogFlaw flaw, const Epoch& last_commit)
      : run_(run), prng_(run.prng.next()), flaw_(flaw), last_commit_(last_commit) {}

  bool has_begun() const { return bookmark_.epoch != 0; }
  const std::vector<LoggedGroup>& groups() const { return groups_; }
  const std::vector<LogSight>& sights() const { return sights_; }

  Time act(Time now, client::ClientMachine& m) override;
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override;

 private:
  struct Session {
    enum class Stage : std::uint8_t { idle, asking, opening, holding, reading } stage = Stage::idle;
    Time next = 0;
    binlog::Gate::Ticket ticket = 0;
    client::SnapshotId snapshot = 0;
    client::ScanHandle scan = client::kNoScan;
    store::RowShape shape;
    LogSight sight;
  };
  void write_log();
  void serve_session();
  void begin_session();
  void open_snapshot();
  void begin_reading();
  void read_rows();
  void end_session();
  binlog::Sequence position() const { return groups_.empty() ? 0 : groups_.back().sequence; }
  Failure append(LoggedGroup group);

  client::FeedReader& open_feed(const client::FeedOptions& options) override;
  Result<const feed::Batch*> next_slice() override;
  bool holds_objects(const meta::Table&) override { return false; }
  Failure add_object(const feed::NetChange&, binlog::ObjectChanges*) override { return {Error::internal, {}}; }

  binlog::Sequence last_sequence() const override;
  Failure write(const binlog::Group& group, const binlog::Statement& statement) override;
  Failure write_incident(const binlog::Group& group, const std::string& reason) override;
  Failure add_rows(const binlog::Group&, const meta::Tables::Pointer& table, feed::NetChanges& changes) override;
  Failure commit(const binlog::Group& group) override;
  binlog::Bookmark read_bookmark() override;
  Failure write_bookmark(const binlog::Bookmark& bookmark) override;

  ClusterRun& run_;
  Prng prng_;
  const LogFlaw flaw_;
  const Epoch& last_commit_;
  std::vector<LogSight> sights_;
  // On its disk:
  std::vector<LoggedGroup> groups_;
  binlog::Bookmark bookmark_;
  // In its memory:
  Time now_ = 0;
  client::ClientMachine* machine_ = nullptr;
  PlainDialect dialect_;
  SpillMemory space_{256};
  feed::ValueParts parts_{&space_};
  std::optional<client::FeedReader> reader_;
  std::vector<LoggedGroup::Row> uncommitted_;
  binlog::Gate gate_;
  std::optional<binlog::ClusterLog> log_;
  Session session_;
};

}  // namespace ndb::simtest
