// Single questions to a worker of a particular data node (wire::Type::feed_state and those after it). A call is not
// repeated: it fails when its link breaks or its time is over.
#pragma once
#include <map>
#include <optional>
#include <string>

#include "client/links/links.h"
#include "wire/messages.h"

namespace ndb::client {

using CallId = std::uint32_t;  // 0 = none

inline constexpr Time kLookupPatience = 2 * kSecond;  // of wire::Type::lookup, for which there is always another way

struct Call {
  NodeId node = 0;
  WorkerId worker = 0;
  wire::Type type = wire::Type::feed_state;
  std::string body;
  Time patience = 5 * kSecond;  // 0: nobody waits for its answer; it ends when it is sent or given up
};

class Calls {
 public:
  Calls(Context& context, Links& links) : context_(context), links_(links) {}

  // ---- for the owner of the machine
  CallId start(Call call);
  bool answered(CallId id) const { return calls_.at(id).answer.has_value(); }
  Result<std::string> take(CallId id);  // ends it. REQUIRES: answered(id)
  void cancel(CallId id) { calls_.erase(id); }
  std::uint64_t answers() const { return answers_; }  // so far

  // ---- for the machine
  Context& context() const { return context_; }
  bool any_open() const { return !calls_.empty(); }
  bool wants_flush() const { return fresh_; }
  void flush(Time now, env::Outbox& out);
  void on_reply(Bytes body);
  void peer_lost(const Peer& p);

 private:
  struct Open {
    Call call;
    Time began = 0;
    bool sent = false;
    std::optional<Result<std::string>> answer{};
  };
  void give_up(Open& o);

  Context& context_;
  Links& links_;
  std::map<CallId, Open> calls_;
  CallId last_ = 0;
  std::uint64_t answers_ = 0;
  bool fresh_ = false;
};

}  // namespace ndb::client
