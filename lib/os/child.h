// A program that this one runs, without a shell.
#pragma once
#include <sys/types.h>

#include <optional>
#include <string>
#include <vector>

#include "os/files.h"

namespace ndb::os {

class Child {
 public:
  // The program beside this one, else on PATH. It runs in `directory`, out of the reach of Ctrl-C, and inherits no open
  // file: a server that kept a pipe of the caller open would make its reader wait.
  static Result<Child> tool(std::vector<std::string> words, const std::string& directory);
  // The same for a server that does not detach itself. It holds the lock of its pid file, as the cluster's servers do.
  static Result<Child> server(std::vector<std::string> words, const std::string& directory,
                              const std::string& pid_file);
  // With this process's terminal and files. `*error` is errno if it does not start.
  static Result<Child> command(std::vector<std::string> words, int* error);
  // A program on PATH that reads what is sent to the socket `*input`. Its output is kept like that of a tool.
  static Result<Child> fed(std::vector<std::string> words, Fd* input);

  // As a shell reports it: 128 and the number of a signal that ended it. Nothing: it still runs.
  std::optional<int> status();
  void signal(int number);
  void signal_group(int number);  // a tool, and the programs that it runs
  std::string output() const;     // of a tool
  std::string errors() const;
  Failure failure();  // of a tool that has ended: its own sentence

 private:
  static Result<Child> detached(std::vector<std::string> words, const std::string& directory, const Fd& kept);
  static Result<Child> with_kept_output(const std::string& name);
  std::string name_;
  pid_t process_ = 0;
  std::optional<int> status_;
  Fd output_, errors_;
};

// Whether a process has ended. It need not be a child.
bool has_ended(pid_t process);
// The process that holds this pid file. The number in a file that nobody holds may be another program's.
std::optional<pid_t> holder_of(const std::string& pid_file);
std::string beside_this_program(const std::string& name);

}  // namespace ndb::os
