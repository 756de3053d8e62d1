// The file `synced` beside a worker's redo log: a position up to which that log has been durable
// (store::Disk::flush_and_note). Its 16 bytes are the position and a hash of it. Any other content says nothing.
#pragma once
#include <string>

#include "os/files.h"

namespace ndb::os {

class NotedEnd {
 public:
  static constexpr const char* kName = "synced";

  explicit NotedEnd(const std::string& directory) : directory_(directory), path_(directory + "/" + kName) {}

  std::uint64_t read() const;          // 0 = none
  void write(std::uint64_t position);  // without waiting for the device. After a failure, an earlier one stands
  Failure remove();                    // durably
  bool write_again();                  // the same note, durably, so that the device is used. False: it has failed

 private:
  std::string directory_, path_;
  Fd file_;
};

}  // namespace ndb::os
