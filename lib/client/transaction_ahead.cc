// A request of a Transaction that is under way while its owner prepares the next one. The machine takes one request at
// a time, so the operations that are collected meanwhile wait here.
#include "client/cluster.h"
#include "client/core.h"

namespace ndb::client {

Failure Transaction::send_ahead(std::function<void(Error, Bytes)> each) {
  if (Failure f = await()) return f;
  if (collected() == 0) return {};
  if (!marks_.empty() && marks_.back().collected > 0) return execute(each);  // that takes several requests
  auto ahead = std::make_unique<detail::RequestAhead>();
  ahead->each = std::move(each);
  core_->with([&](ClientMachine& m) {
    core_->answer(handle_).ready = false;
    start(m, marks_.empty() ? 0 : wire::kWithSteps, &ahead->sent);
  });
  ahead_ = std::move(ahead);
  return {};
}

Failure Transaction::await() {
  if (over_) return {Error::txn_aborted, {}};
  if (ahead_ == nullptr) return {};
  const auto ahead = std::move(ahead_);
  detail::Answer a;
  if (is_watched()) {
    watch_wait(&a);
  } else {
    core_->exchange([](ClientMachine&) {}, true, [&] { return (a = core_->answer(handle_)).ready; });
  }
  if (!a.ready) stop_waiting(true, &a);
  if (Failure f = finish(a, ahead->sent, ahead->each)) return refuse(std::move(f));
  collect_again(ahead->next.view());
  return {};
}

// For a call that cannot fail alone.
Failure Transaction::await_or_end() {
  Failure f = await();
  return f ? end_with(std::move(f)) : f;
}

void Transaction::collect_again(Bytes operations) {
  core_->with([&](ClientMachine& m) {
    for (Reader r(operations); r.left() > 0;) {
      const auto op = r.get<wire::Operation>();
      const Bytes key = r.raw(op.key_bytes);
      m.add(handle_, op.kind, op.table, op.hash, key, r.raw(op.payload_bytes), op.flags);
    }
  });
}

}  // namespace ndb::client
