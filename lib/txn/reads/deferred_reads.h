// Requests that only read, and that wait for rows from data files or for a commit. Their handler has taken back what it
// had written of the reply; the message is delivered again when the rows are in the cache, pinned, or when the stream
// has moved. So it passes all checks anew, and a handler needs no state between its attempts.
//
//   Pins& pins = deferred.begin();       // before the first row
//   .. rows.whole(ref, pins, ..) ..      // some come back empty
//   if (Error e = deferred.defer(m, link); e != Error::ok) .. answer with e ..
#pragma once
#include <functional>
#include <list>
#include <string>

#include "engine/value_log.h"
#include "txn/replicas.h"

namespace ndb::txn {

class DeferredReads {
 public:
  using Deliver = std::function<void(const wire::Message& m, env::LinkId link, NodeId from)>;
  // Who has sent a message, and for which of its cursors.
  struct Origin {
    env::LinkId link = 0;
    NodeId node = 0;           // 0 = a client
    std::uint32_t cursor = 0;  // 0 = none
    friend bool operator==(const Origin&, const Origin&) = default;
  };

  DeferredReads(Context& context, Replicas& replicas, Deliver deliver)
      : context_(context), replicas_(replicas), log_(replicas.value_log()), deliver_(std::move(deliver)) {}

  store::Pins& begin();
  void await_commits(const Replica& r) { awaited_ = &r; }  // instead of rows; defer() has to follow
  bool awaits_commits() const { return awaited_ != nullptr; }
  void note_settled() { notices_++; }  // a primary has said so of an epoch, which counts as a move of its streams
  // Anything but ok: it is not delivered again.
  Error defer(const wire::Message& m, const Origin& origin);
  void end_cursor(const Origin& origin);  // its requests fail now, so that none disturbs the next cursor of that name
  void client_down(env::LinkId link);
  void resume();  // those whose rows have come, or whose time is over
  bool empty() const { return all_.empty(); }
  Time wake() const { return all_.empty() ? kNever : wake_; }

 private:
  struct Deferred {
    wire::Message head;
    std::string body;
    Origin origin;
    store::Pins pins;
    Time deadline = 0;
    FragmentRef behind{};  // whose commits it waits for,
    Sequence mark = 0;     // while its stream is here
    Time again = 0;        // and until then at most; 0: it waits for rows
  };
  bool waits(Deferred& d) const;
  void deliver(std::list<Deferred>& due);

  Context& context_;
  const Replicas& replicas_;
  store::ValueLog& log_;
  const Replica* awaited_ = nullptr;
  const Deliver deliver_;
  std::list<Deferred> all_;
  std::size_t bytes_ = 0;
  std::uint64_t notices_ = 0;
  Time deadline_ = kNever;  // of the message that is being delivered again
  Time wake_ = kNever;
};

}  // namespace ndb::txn
