// The move of one database between two servers: reads the facts for the decisions, and carries out the steps.
#pragma once
#include "channel.h"

namespace ndb::migrate {

class Move {
 public:
  explicit Move(const Options& options);

  void lock();  // against another run for this database, until the process ends
  Phase phase() { return phase_of(backward_.mark(), forward_.mark()); }
  // The connection that follows in this phase, or null.
  Channel* channel_in(Phase phase);

  // What speaks against these steps. It changes nothing.
  Sentences obstacles_to(const std::vector<Step>& steps, Phase phase);
  const Survey& survey() const { return survey_; }  // of obstacles_to(), if the steps copy
  void take(Step step);

 private:
  Sentences obstacles_to_copy(Phase phase);
  Sentences obstacles_to_switch();
  Sentences written_without_snapshots(const LogPlace& since);
  std::vector<TableEngine> read_engines();
  connector::Rows sessions_on_source(std::string_view condition);
  void copy();
  bool are_events_at_rest();
  void drain();
  void compare();  // REQUIRES: drain() has run
  void await_writers();
  void require_quiet();

  const Options& options_;
  const std::string& database_;
  Server source_, target_;
  Channel forward_, backward_;
  Survey survey_;
  LogPlace quiet_since_;  // in the source's log
};

}  // namespace ndb::migrate
