// Turning a server into a daemon: fork, a session of its own, a pid file, output to a file. The first process waits for
// the child's result on a pipe: `ndb-mgmd` and `ndb-node` return 0 only when the server serves or waits for other
// nodes, and the child's status with the reason when its start has failed.
//
//   auto d = os::daemonise(options);                     // before any thread is started and any loop is made
//   if (!d) ...                                          // could not even fork
//   if (d->is_caller()) ... d->caller_status()           // the shell's process: the child is up, or has failed
//   ... listen ...
//   d->detach();                                         // stdout and stderr go to the file; the caller still waits
//   ... until it serves ...
//   d->ready("node 1 serves");                           // the caller returns 0
//   or d->failed(1, {Error::in_use, "port 1186 .."});    // the caller gets the failure
#pragma once
#include <string>

#include "base/errors.h"
#include "base/ids.h"
#include "os/files.h"

namespace ndb::os {

struct DaemonOptions {
  std::string pid_path;                             // pid_path(directory, id)
  std::string out_path;                             // out_path(directory, id); stdout and stderr are appended to it
  bool foreground = false;                          // no fork, no redirection; the pid file is still written and held
  std::string awaited = "for the server to start";  // by the caller (os/waiting.h)
};

std::string pid_path(const std::string& directory, NodeId id);  // <directory>/ndb_<id>.pid
std::string out_path(const std::string& directory, NodeId id);  // <directory>/ndb_<id>_out.log

class Daemon {
 public:
  Daemon() = default;
  Daemon(Daemon&&) = default;
  Daemon& operator=(Daemon&&) = delete;
  // In the server: removes the pid file. If the server ends without a result, the caller reports a failure.
  ~Daemon();

  bool is_caller() const { return caller_; }
  int caller_status() const { return status_; }
  // The server's result: a sentence, or with another status than 0 its failure.
  const Failure& caller_failure() const { return failure_; }
  int server() const { return server_; }  // its process
  // In the server.
  void detach();
  bool awaited() const { return static_cast<bool>(pipe_); }  // the caller still waits for a result
  // Sends the result to the caller; only the first one counts.
  void ready(const std::string& text);
  // False: no caller waits, as in the foreground.
  bool failed(int status, const Failure& failure);

 private:
  friend Result<Daemon> daemonise(const DaemonOptions&);
  friend Failure exec_again(char* const argv[], const Daemon& daemon);
  bool caller_ = false;
  int status_ = 0, server_ = 0;
  Failure failure_;
  void hear(int fd, int child);
  void say(int status, const Failure& failure);
  Fd pipe_;  // to the caller, until the result is sent
  std::string out_path_;
  std::string pid_path_;
  Fd pid_lock_;
};

// Returns twice: in the caller with the server's result, in the server at once. The working directory and umask stay.
// Refused with Error::in_use when a living process holds the pid file (a lock, so a stale file does no harm).
Result<Daemon> daemonise(const DaemonOptions& options);

// Starts this program again in this process with the same arguments: how a node restarts itself. Files opened with
// O_CLOEXEC close; daemonise() in the new image finds that it is a daemon already and does not fork. A caller that
// still waits gets its result from the new image. The program is looked up again, so an upgraded one is started.
// Returns only on failure.
Failure exec_again(char* const argv[], const Daemon& daemon);
bool is_started_again();  // by exec_again(); until daemonise()

// A number that differs between a process and each child that it forks after the first call. Cheaper than getpid().
unsigned forks();

}  // namespace ndb::os
