// Where sessions meet the writer of the log. The log trails the cluster, so a session that needs a position waits.
//
//   the session needs                     it calls
//   the position of a snapshot            hold(), takes the snapshot, allow(), waits for reached(), release()
//   a position after all earlier commits  ask(), and waits for has_answered()
//   a position that stays                 freeze(), the same as for a snapshot, and later thaw()
#pragma once
#include <map>

#include "meta/tables.h"

namespace ndb::binlog {

class Gate {
 public:
  using Ticket = std::uint64_t;  // from 1

  // ---- for sessions
  Ticket hold();                         // the log begins no further epoch
  void allow(Ticket hold, Epoch epoch);  // ... beyond this one
  void release(Ticket hold);
  void freeze();  // the log goes on only as far as a hold allows
  void thaw();
  Ticket ask() { return ++asked_; }
  bool has_answered(Ticket question) const;
  Epoch reached() const { return reached_; }              // the log is complete up to there
  const meta::Tables& tables() const { return tables_; }  // that it has then

  // ---- for the log
  bool is_open_for(Epoch epoch) const;
  Epoch awaited() const;  // by a hold; 0 = none
  Ticket open_question() const { return asked_ > answered_ ? asked_ : 0; }
  void answer(Ticket question);  // and all earlier ones
  void reach(Epoch epoch, const meta::Tables& tables);

 private:
  std::map<Ticket, Epoch> limits_;
  Ticket holds_ = 0, asked_ = 0, answered_ = 0;
  Ticket holds_before_freeze_ = 0;
  std::size_t freezes_ = 0;
  bool stands_still_ = false;  // it has caught up since it was frozen
  Epoch reached_ = 0;
  meta::Tables tables_;
};

}  // namespace ndb::binlog
