// One of the two servers of a move: its option file, a session, and its binary log.
#pragma once
#include <cstdint>
#include <functional>
#include <set>

#include "connector/session.h"
#include "obstacles.h"
#include "os/files.h"
#include "program.h"

namespace ndb::migrate {

struct LogPlace {
  std::string file;
  std::int64_t offset = 0;
};

class Server {
 public:
  Server(std::string side, const std::string& file);  // "source" or "target"

  const std::string& side() const { return side_; }
  const Settings& settings() const { return settings_; }
  connector::Session& session() { return session_; }
  // For statements that change the session's settings.
  connector::Session new_session() const { return connector::Session(login_, session_.label()); }
  // An option file by which another program logs in like the session, and reads no other option.
  std::string login_path() const;
  std::string defaults_option() const { return "--defaults-file=" + login_path(); }
  // The clauses of CHANGE MASTER by which the other server reaches this one.
  const std::string& master_clauses() const { return master_clauses_; }

  // Both include all commits so far.
  std::string gtid_position();
  LogPlace log_end();
  // The tables of the database whose rows the log has changed since then; "" stands for a statement that ran in it.
  // Unlike the list of sessions, the log also shows the other servers of a cluster.
  std::set<std::string> tables_written_since(const LogPlace& place, const std::string& database);

 private:
  void await_log();

  std::string side_;
  connector::Login login_;
  std::string master_clauses_;
  os::Fd login_file_;
  connector::Session session_;
  Settings settings_;
};

// Asks until the answer is true, or throws Timeout. `what` completes "waiting ..".
void wait_until(const std::string& what, std::chrono::seconds timeout, const std::function<bool()>& is_done);

}  // namespace ndb::migrate
