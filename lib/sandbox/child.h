// A program that the sandbox runs: one of the other tools, or the user's command.
#pragma once
#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "os/files.h"

namespace ndb::sandbox {

class Child {
 public:
  // The program beside this one, else on PATH. It runs in `directory`, out of the reach of Ctrl-C, and inherits no open
  // file: a server that kept a pipe of the caller open would make its reader wait.
  static Result<Child> tool(std::vector<std::string> words, const std::string& directory);
  // With this process's terminal and files. `*error` is errno if it does not start.
  static Result<Child> command(std::vector<std::string> words, int* error);

  // As a shell reports it: 128 and the number of a signal that ended it. Nothing: it still runs.
  std::optional<int> status();
  void signal(int number);
  std::string output() const;  // of a tool
  Failure failure();           // of a tool that has ended: its own sentence

 private:
  std::string name_;
  pid_t process_ = 0;
  std::optional<int> status_;
  os::Fd output_, errors_;
};

// Whether a process has ended. It need not be a child.
bool has_ended(pid_t process);

}  // namespace ndb::sandbox
