// The cluster log: lines in a file that is started anew when it has grown too long; the older files are kept as
// <path>.1, <path>.2, .. (the highest number is the oldest). Destination: base/log_destination.h.
#pragma once
#include <memory>
#include <string>
#include <string_view>

#include "base/errors.h"
#include "base/log_destination.h"
#include "os/files.h"

namespace ndb::os {

class RotatingLog {
 public:
  static Result<std::unique_ptr<RotatingLog>> open(LogDestination to);
  ~RotatingLog();
  RotatingLog(const RotatingLog&) = delete;
  RotatingLog& operator=(const RotatingLog&) = delete;
  // Without a line end. A full disk loses lines, and has no other effect.
  void add(std::string_view line);

 private:
  explicit RotatingLog(LogDestination to);
  Failure open_file();
  void rotate();

  LogDestination to_;
  Fd file_;
  std::uint64_t bytes_ = 0;
  bool torn_ = false;  // the file ends within a line
};

// Both together.
Result<std::unique_ptr<RotatingLog>> open_log_destination(const std::string& text, const std::string& directory);

}  // namespace ndb::os
