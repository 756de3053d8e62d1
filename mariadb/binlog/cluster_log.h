// Writes the change feed into the binary log, from where the log ends. After a failure, a new one takes over.
//
// Whatever the log cannot get or express becomes an incident; the code reports that as Error::feed_gap.
#pragma once
#include "server.h"

#include "logged_rows.h"
#include "long_values.h"
#include "os/spill_file.h"

namespace ndb::mariadb {

class ClusterLog {
 public:
  ClusterLog(THD* thd, client::Cluster& cluster);

  Failure open();
  Failure step();  // writes the next batch, if one comes soon
  void close();

  Epoch epoch() const { return epoch_; }              // the log is complete up to there
  std::uint64_t time_ms() const { return time_ms_; }  // when that ended; 0 = unknown
  std::string why_it_waits();

 private:
  struct Changes {
    explicit Changes(feed::SpillSpace* space) : objects(space), rows(space) {}
    std::optional<Epoch> first_epoch();

    std::vector<feed::Event> events;
    feed::NetChanges objects, rows;
    std::uint64_t time_ms = 0;
  };
  Failure skip_to_present(const std::string& incident);
  Failure collect(const feed::Batch* slice, Changes* changes);
  Failure write_epoch(Epoch epoch, Changes& changes);
  Failure write_changes(Epoch epoch, std::span<const feed::Event> events, Changes& changes);
  Failure write(const Result<LoggedStatements>& statements);
  Failure write_incident(const std::string& reason);
  void follow(const feed::Event& e);
  void reach(Epoch epoch);
  Failure save_bookmark() const;

  THD* thd_;
  client::Cluster& cluster_;
  os::SpillFile space_{mysql_tmpdir};
  LogFile log_;
  LongValues values_{cluster_, space_};
  LoggedRows rows_{thd_, log_, values_, space_};
  client::Feed feed_;
  meta::Tables tables_;  // that are logged, as of epoch_
  Epoch epoch_ = 0;
  std::uint64_t time_ms_ = 0;
  Time bookmark_due_ = 0;
  std::string last_incident_;
};

}  // namespace ndb::mariadb
