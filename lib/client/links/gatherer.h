// Gathers the one-shot transactions of one link into larger frames while its node is busy.
//
// A frame costs both ends as much processor time as a dozen reads. A client that answers each reply with new requests
// for several nodes splits its frames again and again. While the node has not answered the last frame, and answers have
// lately taken twice as long as the fastest one, further requests would only queue there. They wait here instead. On a
// link whose speed is that of the network, and for a client with few transactions, nothing waits.
#pragma once
#include <array>
#include <cstdint>

#include "base/bytes.h"
#include "env/machine.h"

namespace ndb::client {

class Gatherer {
 public:
  static constexpr Time kPatience = 2 * kMillisecond;  // with the last frame, which may be waiting for a lock
  static constexpr std::uint32_t kDeepPipeline = 16;   // transactions of the client
  static constexpr std::uint32_t kEnough = 64;         // requests for a frame

  // The caller writes one request into buffer(), and then names it.
  Writer& buffer() { return gathered_; }
  void added(std::uint32_t request, bool writes) {
    count_++;
    last_ = {request, writes};
  }
  std::uint32_t count() const { return count_; }
  bool empty() const { return count_ == 0; }

  // Until when the answer to the last frame is awaited; 0 = it has come.
  Time awaited_until() const { return awaits_ ? released_at_ + kPatience : 0; }
  // When the requests leave, unless answers come earlier. `open`: the transactions that the client has. `any_awaited`:
  // the latest awaited_until() of the links whose answers will bring requests for this one.
  Time due(std::uint32_t open, Time any_awaited = 0) const;
  void release(Time now, Writer& link);
  void answered(Time now, std::uint32_t request) {
    if (awaits_ && request == awaited_.request) frame_answered(now);
  }

 private:
  struct Request {
    std::uint32_t request = 0;
    bool writes = false;
  };
  void frame_answered(Time now);

  Writer gathered_;
  std::uint32_t count_ = 0;
  Request last_, awaited_;  // the last request of those gathered, and of the last frame
  bool awaits_ = false;
  Time released_at_ = 0;
  std::array<Time, 2> fastest_{kNever, kNever};  // answer to a read, and to a write
  int slow_answers_ = 0;                         // recent ones; a fast answer cancels one
};

}  // namespace ndb::client
