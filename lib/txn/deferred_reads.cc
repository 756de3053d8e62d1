#include "txn/deferred_reads.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kDeferredMax = 8192, kDeferredBytesMax = std::size_t{32} << 20;
constexpr Time kDeferredWait = 3 * kSecond;
}  // namespace

store::Pins& DeferredReads::begin() {
  log_.pins().clear();
  return log_.pins();
}

Error DeferredReads::defer(const wire::Message& m, const Origin& origin) {
  store::Pins pins = std::move(log_.pins());
  if (const Error e = pins.failure(); e != Error::ok) return e;
  if (context_.now >= deadline_) return Error::disk_timeout;
  if (all_.size() >= kDeferredMax || bytes_ > kDeferredBytesMax) return Error::too_many_open;
  NDB_PROBE("disk.request_deferred");
  all_.push_back({m, std::string(m.body), origin, std::move(pins), std::min(deadline_, context_.now + kDeferredWait)});
  bytes_ += m.body.size();
  wake_ = std::min(wake_, all_.back().deadline);
  return Error::ok;
}

// Takes the first one.
void DeferredReads::deliver(std::list<Deferred>& due) {
  Deferred& d = due.front();
  bytes_ -= d.body.size();
  d.head.body = d.body;
  const Time outer = std::exchange(deadline_, d.deadline);
  deliver_(d.head, d.origin.link, d.origin.node);
  deadline_ = outer;
  due.pop_front();
}

void DeferredReads::resume() {
  std::list<Deferred> due;
  work::add(all_.size() / 16);
  wake_ = kNever;
  for (auto at = all_.begin(); at != all_.end();) {
    const auto d = at++;
    if (d->pins.waiting() && context_.now < d->deadline) {
      wake_ = std::min(wake_, d->deadline);
    } else {
      due.splice(due.end(), all_, d);
    }
  }
  for (bool first = true; !due.empty() && (first || !context_.step_full()); first = false) deliver(due);
  if (due.empty()) return;
  all_.splice(all_.begin(), due);
  wake_ = context_.now + Context::kPause;
}

void DeferredReads::end_cursor(const Origin& origin) {
  std::list<Deferred> due;
  work::add(all_.size() / 16);
  for (auto at = all_.begin(); at != all_.end();) {
    if (const auto d = at++; d->origin == origin) due.splice(due.end(), all_, d);
  }
  for (Deferred& d : due) d.deadline = context_.now;
  while (!due.empty()) deliver(due);
}

void DeferredReads::client_down(env::LinkId link) {
  all_.remove_if([&](const Deferred& d) {
    const bool gone = d.origin.link == link && d.origin.node == 0;
    if (gone) bytes_ -= d.body.size();
    return gone;
  });
}

}  // namespace ndb::txn
