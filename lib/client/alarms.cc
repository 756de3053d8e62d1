#include "client/alarms.h"

#include <cerrno>
#include <climits>
#include <ctime>
#include <linux/futex.h>
#include <sys/syscall.h>
#include <unistd.h>

namespace ndb::client::detail {

void Alarms::sleep(Number n, const std::atomic<std::uint8_t>& reason, Time most) {
  timespec until{};
  if (most != kNever) {
    ::clock_gettime(CLOCK_MONOTONIC, &until);
    const Time end = until.tv_nsec + most;
    until = {until.tv_sec + end / kSecond, end % kSecond};
  }
  const timespec* limit = most == kNever ? nullptr : &until;
  std::atomic<std::uint32_t>& word = rings_[n / kInWord];
  for (std::uint32_t seen = word; reason == 0; seen = word) {
    const std::uint32_t bit = std::uint32_t{1} << n % kInWord;
    const long status = ::syscall(SYS_futex, &word, FUTEX_WAIT_BITSET_PRIVATE, seen, limit, nullptr, bit);
    if (status != 0 && errno != EAGAIN) return;
  }
}

void Alarms::ring(const Set& set) {
  for (std::size_t i = 0; i < kWords && !set.empty(); i++) {
    if (set.words_[i] == 0) continue;
    rings_[i]++;
    ::syscall(SYS_futex, &rings_[i], FUTEX_WAKE_BITSET_PRIVATE, INT_MAX, nullptr, nullptr, set.words_[i]);
  }
}

}  // namespace ndb::client::detail
