// Asks for a cache line that will be needed soon.
#pragma once

namespace ndb {

// To g++, a function that only prefetches has no effect, and it removes the calls. The empty statement is an effect.
inline void prefetch_line(const void* address) noexcept {
  __builtin_prefetch(address);
  asm volatile("");
}

}  // namespace ndb
