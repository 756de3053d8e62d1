// Wakes many sleeping threads with one system call. Woken one by one, each would take the processor from the thread
// that has yet to wake the others.
#pragma once
#include <array>
#include <atomic>
#include <cstdint>

#include "base/ids.h"

namespace ndb::client::detail {

class Alarms {
 public:
  // Any number will do. Threads with the same one wake together, so a sleeper has to look why it is awake.
  using Number = std::uint8_t;
  static constexpr std::size_t kInWord = 32, kWords = 256 / kInWord;
  class Set {
   public:
    void add(Number n) {
      words_[n / kInWord] |= std::uint32_t{1} << n % kInWord;
      empty_ = false;
    }
    bool empty() const { return empty_; }

   private:
    friend class Alarms;
    std::array<std::uint32_t, kWords> words_{};
    bool empty_ = true;
  };

  // While `reason` is 0, for at most so long, which may be kNever. Whoever changes it calls ring() afterwards.
  void sleep(Number n, const std::atomic<std::uint8_t>& reason, Time most);
  void ring(const Set& set);

 private:
  std::array<std::atomic<std::uint32_t>, kWords> rings_{};  // futexes
};

}  // namespace ndb::client::detail
