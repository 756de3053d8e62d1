// A process of its own runs the statements that pause a replica. It resumes the replica however its parent ends: by an
// exception, by a signal, or by standing still.
#pragma once
#include <sys/types.h>

#include "message_pipe.h"
#include "sides.h"

namespace ndb::compare {

class ReplicaKeeper {
 public:
  // A statement may take `timeout`, and some seconds more. REQUIRES: this process has one thread
  ReplicaKeeper(const Login& login, const std::string& label, std::chrono::seconds timeout);
  ~ReplicaKeeper();  // without resume(), it waits only briefly for the replica
  ReplicaKeeper(const ReplicaKeeper&) = delete;
  ReplicaKeeper& operator=(const ReplicaKeeper&) = delete;

  // Like those of a Session. The last `undo` that was given resumes the replica.
  Rows rows(const std::string& statement, std::vector<std::string> undo = {});
  std::string value(const std::string& expression) { return rows("SELECT " + expression).at(0)[0]; }

  void resume();  // throws unless the replica goes on

 private:
  bool end_process(std::chrono::seconds patience);

  const std::chrono::seconds patience_;
  MessagePipe pipe_;
  pid_t process_ = 0;  // 0: it has ended, or is left behind
};

}  // namespace ndb::compare
