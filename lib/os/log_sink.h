// Destination of log lines: a file, or stderr. One line an entry: time, severity, name, text; control characters inside
// the text become spaces. Lines are collected, and flush() writes them with one system call, once a round of the loop.
#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "env/machine.h"
#include "os/files.h"

namespace ndb::os {

class IoThread;

enum class LogTimes : std::uint8_t { utc, system, legacy };  // local time with its zone; without, in seconds
LogTimes log_times_named(std::string_view word);             // "utc", "system", "legacy"; of another word: utc

class LogSink {
 public:
  // If the path cannot be opened, it complains on stderr and uses stderr.
  LogSink(const std::string& path, std::string name, env::Severity from, LogTimes times = LogTimes::utc);
  ~LogSink();
  // For a process that must not wait for its log, on a busy disk or in a full pipe. If too many writes wait,
  // further lines are lost.
  void write_on(std::shared_ptr<IoThread> thread) { thread_ = std::move(thread); }
  const std::shared_ptr<IoThread>& thread() const { return thread_; }
  void add(env::Severity severity, std::string_view text);
  void flush() noexcept;
  void drain() noexcept;                                       // and waits until they are written
  const std::string& complaint() const { return complaint_; }  // the last text that was an error or worse

 private:
  Fd file_;
  std::string name_;
  env::Severity from_;
  LogTimes times_;
  std::string lines_, complaint_;
  std::shared_ptr<IoThread> thread_;
};

}  // namespace ndb::os
