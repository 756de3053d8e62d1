#include "node/held_requests.h"

#include <utility>

#include "base/probe.h"
#include "base/work.h"
#include "env/limits.h"

namespace ndb::node {

void HeldRequests::hold(Time now, std::span<const wire::Message> messages, env::LinkId link) {
  for (const wire::Message& m : messages) {
    NDB_PROBE("node.request_awaits_read_lease");
    held_.push_back({.head = m, .body = std::string(m.body), .link = link, .arrival = now});
    bytes_ += held_.back().bytes();
  }
}

void HeldRequests::forget(env::LinkId link) {
  std::erase_if(held_, [&](const Held& held) {
    if (held.link != link) return false;
    bytes_ -= held.bytes();
    return true;
  });
}

void HeldRequests::release(Time now, const Deliver& deliver) {
  const std::uint64_t enough = work::meter.units + (limits::kStepWorkMax / 4);
  while (!empty() && !awaits_renewal(now)) {
    if (work::meter.units >= enough && !is_full()) return;
    Held held = std::move(held_.front());
    held_.pop_front();
    bytes_ -= held.bytes();
    held.head.body = held.body;
    work::add(1);  // a refusal counts nothing
    deliver(held.head, held.link);
  }
}

}  // namespace ndb::node
