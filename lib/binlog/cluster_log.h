// Writes the change feed into a binary log, from where the log ends (docs/internals/FEED.md). It never waits, and all
// that it writes follows from the feed, so every server writes the same groups. After a failure, a new one takes over.
//
//   beginning   only for a new log, or after a gap: it finds the present epoch, and may write an incident there
//   opening     the first batch lists the tables. If a copy is under way, the feed goes back to its creation
//   following   epochs that the log has already only bring definitions and the rows of copies
//
// Whatever the log cannot get or express becomes an incident; the code reports that as Error::feed_gap.
#pragma once
#include <deque>
#include <set>

#include "binlog/copies.h"
#include "binlog/host.h"
#include "binlog/logged_definitions.h"

namespace ndb::binlog {

class ClusterLog {
 public:
  ClusterLog(Host host, const meta::Tables& present_tables);

  Failure step(Time now);  // writes the next batch, as far as the feed and the gate let it
  Failure save_bookmark();

  Epoch epoch() const { return epoch_; }              // the log is complete up to there; 0 = it has not begun
  std::uint64_t time_ms() const { return time_ms_; }  // when that ended; 0 = unknown
  Epoch held_before() const { return held_before_; }  // the gate has stopped the last step at this epoch; 0 = no
  const std::string& why_it_waits() const { return reader_->trouble(); }

 private:
  enum class Stage : std::uint8_t { beginning, opening, following };
  struct Changes {
    explicit Changes(feed::SpillSpace* space) : objects(space), rows(space) {}
    std::optional<Epoch> first_epoch();

    std::deque<feed::Event> events;
    feed::NetChanges objects, rows;
    std::uint64_t time_ms = 0;
  };
  struct Question {
    Gate::Ticket ticket = 0;
    Epoch epoch = 0;  // it includes the commits before the question; 0 = unknown so far
  };

  void open_feed(Epoch after);
  void skip_to_present(std::string incident);
  Failure begin();
  bool goes_back_for_copies(const feed::Batch& first);
  void pass_gap(const Failure& gap);
  void serve_sessions();
  void reach(Epoch epoch);
  bool enter(Epoch epoch);

  Failure read_batch();
  void collect(const feed::Event& e);
  void collect(const feed::Change& change);
  void follow(const feed::Event& e);
  bool needs_rows_of(const meta::Table& interim) const;

  Failure write_epoch(Epoch epoch);
  Failure write_definitions(Epoch epoch);
  Failure write_entry(const Entry& entry);
  Failure write_objects(Epoch epoch);
  Failure write_rows(Epoch epoch);
  Failure write(const Statements& statements);
  Failure write_incident(Epoch epoch, const std::string& reason);
  Result<Group> next_group();
  bool has(Sequence sequence) const { return sequence <= host_.output.last_sequence(); }

  const Host host_;
  Stage stage_ = Stage::opening;
  std::string incident_;  // to begin with
  client::FeedReader* reader_ = nullptr;
  std::set<Epoch> later_starts_;  // for the feed, if the redo logs no longer have its epochs
  std::optional<Changes> batch_;
  CopiedRows copies_{host_.space, host_.parts};
  Schema schema_;
  std::set<TableId> interim_;  // as of the last batch that was read
  Epoch epoch_ = 0, held_before_ = 0;
  Sequence next_sequence_ = 0;
  std::uint64_t time_ms_ = 0;
  Question question_;
  Time bookmark_due_ = 0;
};

}  // namespace ndb::binlog
