#include "txn/reads/deferred_reads.h"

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
  const Replica* behind = std::exchange(awaited_, nullptr);
  store::Pins pins = std::move(log_.pins());
  if (behind != nullptr) pins.clear();
  if (const Error e = pins.failure(); e != Error::ok) return e;
  if (context_.now >= deadline_) return behind != nullptr ? Error::not_ready : Error::disk_timeout;
  if (all_.size() >= kDeferredMax || bytes_ > kDeferredBytesMax) return Error::too_many_open;
  const Time deadline = std::min(deadline_, context_.now + kDeferredWait);
  Deferred& d = all_.emplace_back(Deferred{m, std::string(m.body), origin, std::move(pins), deadline});
  bytes_ += m.body.size();
  if (behind != nullptr) {
    NDB_PROBE("txn.read_waits_for_commit");
    d.behind = behind->ref;
    d.mark = behind->appended + behind->committed + notices_;
    d.again = context_.now + std::max(kMillisecond, (context_.now + kDeferredWait - deadline) / 4);
  } else {
    NDB_PROBE("disk.request_deferred");
  }
  wake_ = std::min({wake_, d.deadline, d.again != 0 ? d.again : kNever});
  return Error::ok;
}

bool DeferredReads::waits(Deferred& d) const {
  if (context_.now >= d.deadline || d.again == 0) return context_.now < d.deadline && d.pins.waiting();
  const Replica* r = replicas_.find(d.behind);
  return context_.now < d.again && r != nullptr && r->appended + r->committed + notices_ == d.mark;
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
    if (waits(*d)) {
      wake_ = std::min({wake_, d->deadline, d->again != 0 ? d->again : kNever});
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
