// Where sessions meet the thread that writes the cluster's log. The log trails the cluster, so a session that needs the
// position of an epoch stops the thread there.
#pragma once
#include "server.h"

#include <atomic>
#include <condition_variable>
#include <list>
#include <mutex>

#include "meta/tables.h"

namespace ndb::mariadb {

class LogGate {
 public:
  static constexpr Time kBeat = 20 * kMillisecond;

  // The log writes no further epoch, until await() lets it go on to one.
  class Hold {
   public:
    Hold();
    ~Hold();
    Hold(const Hold&) = delete;
    Hold& operator=(const Hold&) = delete;
    Result<meta::Tables> await(THD* thd, Epoch epoch, Time deadline);  // gives the tables that the log has then

   private:
    std::list<Epoch>::iterator limit_;
  };

  // The log goes on only as far as a Hold asks.
  class Freeze {
   public:
    Freeze();
    ~Freeze();
    Freeze(const Freeze&) = delete;
    Freeze& operator=(const Freeze&) = delete;
  };

  // For the thread:
  void reach(Epoch epoch, const meta::Tables& tables);  // the log is complete up to there
  bool enter(Epoch epoch);                              // waits until it may write that one; false: the gate is closed
  Epoch awaited() const;                                // 0 = none
  bool rest(Time time);                                 // false: the gate is closed

  void set_closed(bool is_closed);  // the server stops
  bool is_closed() const { return is_closed_; }

 private:
  void change(const std::function<void()>& work);

  mutable std::mutex mutex_;
  std::condition_variable changed_;
  std::list<Epoch> limits_;
  std::size_t freezes_ = 0;
  Epoch reached_ = 0;
  meta::Tables tables_;
  std::atomic<bool> is_closed_{true};
};

LogGate& log_gate();

}  // namespace ndb::mariadb
