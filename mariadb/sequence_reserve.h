// The values of a sequence that this server has drawn for its running statements.
//
// MariaDB hands out the value in its memory before it calls the engine. So a statement draws its values when it begins,
// and the last statement to end gives back what is unused. A statement that reads no rows draws just one value for each
// NEXTVAL, and has nothing to give back. Any other keeps a spare value installed.
#pragma once
#include "server.h"

#include <deque>
#include <map>
#include <mutex>

#include "sequence_lock.h"
#include "sequence_row.h"

namespace ndb::mariadb {

class SequenceReserve final : public Handler_share {
 public:
  struct Demand {  // of a statement
    std::size_t values = 0;
    bool is_open = false;  // it may want more
  };

  SequenceLock lock;  // for all calls but leave()

  // For each of the statement's handlers.
  Failure enter(const SequenceRow& row, const THD& session, const std::function<Demand()>& demand);
  bool leave(const THD& session);  // true: give_back() should follow
  Failure give_back(const SequenceRow& row);

  // MariaDB has moved from the installed value to this state, by NEXTVAL or by SETVAL.
  Failure follow(const SequenceRow& row, const THD& session, const SequenceState& moved);
  Failure redefine(const SequenceRow& row, const SequenceRow::Change& change);

  void install(SEQUENCE& in_memory) const;  // REQUIRES: enter() has succeeded
  bool is_empty() const { return values_.empty(); }

 private:
  struct Unused {
    SequenceState before, drawn;
  };
  struct User {
    Demand demand;  // that is left
    std::size_t handlers = 0;
  };

  Demand total_demand();
  void count_draw(const THD& session);
  Failure renew(const SequenceRow& row, std::size_t wanted, const SequenceRow::Change& change = {});
  Failure use_first(const SequenceRow& row);
  Failure claim(const SequenceRow& row, const SequenceState& moved);
  void note_installed();
  void keep_only(const Unused& installed);

  std::mutex users_mutex_;
  std::map<const THD*, User> users_;
  std::deque<Unused> values_;
  std::optional<SequenceState> left_;       // in the cluster
  std::optional<SequenceState> installed_;  // what MariaDB hands out next; without values_, nobody has drawn it
  std::size_t drawn_together_ = 1;
  bool is_durable_ = false;            // one of the statements that share the values may need that
  bool has_unforeseen_draws_ = false;  // so every statement keeps a spare value
};

}  // namespace ndb::mariadb
