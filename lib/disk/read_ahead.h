// Brings parts of files into the page cache on a thread of its own, so that a machine that reads them in sequence never
// waits for the device.
#pragma once
#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <string>
#include <thread>

namespace ndb::os {

class ReadAhead {
 public:
  // True: these bytes have been read, or cannot be. Either way they are asked for, and some megabytes after them.
  bool ready(const std::string& path, std::uint64_t offset, std::size_t bytes);

 private:
  using Piece = std::pair<std::string, std::uint64_t>;  // a path, and a number within that file
  void work(std::stop_token stop);

  std::mutex mutex_;
  std::condition_variable_any changed_;
  std::map<Piece, bool> read_;
  std::deque<Piece> wanted_;
  std::jthread thread_{[this](std::stop_token stop) { work(stop); }};
};

}  // namespace ndb::os
