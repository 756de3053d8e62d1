// Links between the workers of two data nodes (docs/internals/PROTOCOL.md, section 4). The messages have a fixed size
// and are copied as they are; a receiver refuses any other size.
#pragma once
#include "wire/messages.h"

namespace ndb::wire {

#pragma pack(push, 1)

// On the nodes' link, from the lower id to the higher one: "my workers accept links".
struct WorkerLinkOffer {
  std::uint64_t token;  // stands for this connection between the nodes; not 0
};

// The first message on a workers' link, from the node that has received the offer.
struct WorkerLinkHello {
  std::uint64_t token;
  std::uint64_t serial;  // of the link; not 0
  NodeId node;
  WorkerId from;
  WorkerId to;
};

// From worker to worker. A position counts the bytes of the other messages that one of them has sent to the other.
struct WorkerLinkState {
  enum class Kind : std::uint8_t {
    holds,      // on the nodes' link: the sender has the link `serial`; its next message here is at `position`
    lost,       // the same, but it has that link no longer
    continues,  // on the workers' link: the sender's next message here is at `position`
    received,   // on the workers' link: the sender has received everything before `position`
  };
  std::uint64_t serial;
  std::uint64_t position;
  Kind kind;
};

#pragma pack(pop)

template <class Body>
void put_fixed(Writer& w, Type type, WorkerId to, WorkerId from, const Body& body) {
  const std::size_t at = begin_message(w, type, to, from);
  w.put(body);
  end_message(w, at);
}

}  // namespace ndb::wire
