// How this server obeys the global read lock of another one. It never takes MariaDB's own lock, so its local tables
// stay writable.
#pragma once
#include "server.h"

#include <atomic>

#include "servers/messages.h"

namespace ndb::mariadb {

class WriteGate {
 public:
  static WriteGate& of(servers::Space space);  // statements or commits
  static servers::Resource lock_of(servers::Space space) {
    return {space, {}, "rows", servers::Mode::shared};
  }  // closes it

  void set_closed(bool is_closed) { is_closed_ = is_closed; }
  bool is_empty() const { return inside_ == 0; }

  // A session's place inside.
  class Pass {
   public:
    explicit Pass(servers::Space space) : gate_(of(space)) {}
    ~Pass() { leave(); }
    Pass(const Pass&) = delete;
    Pass& operator=(const Pass&) = delete;

    Failure enter(THD* thd);  // waits as for MariaDB's backup lock
    void leave();

   private:
    bool try_to_enter();
    WriteGate& gate_;
    bool is_inside_ = false;
  };

 private:
  std::atomic<bool> is_closed_{false};
  std::atomic<std::uint32_t> inside_{0};
};

}  // namespace ndb::mariadb
