// The named replication connection by which one server follows the other. It also records the phase (plan.h).
//
// Before it follows, the connection names its mark as the primary's log file. No such file exists, so a server that
// restarts applies nothing. And the primary's complaint about that file shows that the login works.
#pragma once
#include <optional>

#include "plan.h"
#include "server.h"

namespace ndb::migrate {

class Channel {
 public:
  Channel(Server& replica, Server& primary, const std::string& database);

  const std::string& name() const { return name_; }
  // Throws Obstacle if the replica follows another server, or for another purpose.
  Mark mark();
  // Why it does not apply exactly the database's changes. Empty: it does. REQUIRES: Mark::following
  std::string trouble();
  std::optional<std::int64_t> lag_seconds();
  // MariaDB forgets the filters when it restarts, unless its option file has these lines.
  std::vector<std::string> option_lines() const;

  // Sets Mark::copying or Mark::reserved, and tests the login.
  void set_mark(Mark mark, std::chrono::seconds timeout);
  // Where follow() begins. REQUIRES: it is marked, and does not follow
  void set_position(const std::string& primary_position);
  void follow(std::chrono::seconds timeout);
  void catch_up(std::chrono::seconds timeout);  // with the primary's commits so far
  void remove();

 private:
  std::optional<connector::Row> read_status();
  void run(std::string_view verb, std::string_view rest = {});
  [[noreturn]] void fail(std::string_view reason) const;

  Server& replica_;
  Server& primary_;
  std::string database_;
  std::string name_;
  std::string tables_;  // a pattern for all of the database
};

}  // namespace ndb::migrate
