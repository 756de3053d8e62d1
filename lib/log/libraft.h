// libraft for C++. Libraft behaves alike with versions 0.15 and 0.22, and libraft.cc holds their differences. Only
// lib/log/*.cc include this.
#pragma once
#include <cstdarg>
#include <cstddef>
#include <cstdint>
#include <cstdio>

// raft.h has no extern "C", and its static assertions define types, which C++ forbids.
#ifdef __clang__
#pragma clang diagnostic ignored "-Wkeyword-macro"
#endif
#define static_assert(...)
extern "C" {
#include <raft.h>
}
#undef static_assert

namespace ndb::log {

// libraft names functions like the structs that they take.
using RaftId = unsigned long long;
using ApplyRequest = struct ::raft_apply;
using BarrierRequest = struct ::raft_barrier;
using ChangeRequest = struct ::raft_change;
using TransferRequest = struct ::raft_transfer;
using Raft = struct ::raft;

using EntryType = decltype(raft_entry::type);
using MessageType = decltype(raft_message::type);
inline constexpr auto kAppendEntries = MessageType(1), kAppendEntriesResult = MessageType(2),
                      kRequestVote = MessageType(3), kRequestVoteResult = MessageType(4),
                      kInstallSnapshot = MessageType(5), kTimeoutNow = MessageType(6);

// Files and messages contain these numbers.
static_assert(RAFT_COMMAND == 1 && RAFT_BARRIER == 2 && RAFT_CHANGE == 3);
static_assert(RAFT_STANDBY == 0 && RAFT_VOTER == 1 && RAFT_SPARE == 2);

bool is_pre_vote(const raft_request_vote_result& result);
void set_pre_vote(raft_request_vote_result* result, bool pre_vote);

// Nobody waits for a request. `call` gets a new one, and the callback that frees it. False: libraft has refused it.
template <class Request, class Call>
bool submit(Call call) {
  auto* request = static_cast<Request*>(raft_calloc(1, sizeof(Request)));
  if (request != nullptr && call(request, [](Request* r, auto...) { raft_free(r); }) == 0) return true;
  raft_free(request);
  return false;
}

class Libraft : public Raft {
 public:
  Libraft() : Raft{} {}

  void connect(raft_io_tick_cb on_tick, raft_io_recv_cb on_message);  // in raft_io::start
  void lift_limits();                                                 // before raft_start()
  void tick();
  void receive(raft_message& m);
  void settle(raft_index newest_membership);  // after every call

  raft_term term_of(raft_index index) const;  // 0 = not in the log
  raft_index& committed_membership();
  bool may_campaign();

  // REQUIRES: this member leads. `place` is a member's position in the configuration.
  bool changes_membership() const;
  raft_index match_index(unsigned place) const;
  void make_heartbeat_due(unsigned place);

 private:
  struct QuorumCheck {
    raft_term term = 0;
    raft_time time = 0;
  };
  void tick_as_leader();

  raft_io_tick_cb on_tick_ = nullptr;
  raft_io_recv_cb on_message_ = nullptr;
  [[maybe_unused]] QuorumCheck last_check_;
};

}  // namespace ndb::log
