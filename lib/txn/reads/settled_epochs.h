// Lets a backup replica serve a snapshot before its epoch is durable, so that a client can read all fragments of a node
// group at one node. An epoch is *settled* at a worker when it has left that epoch, and its primaries have committed
// all that can belong to it.
//
//   backup                                primary
//     | settled_wanted(e) ------------------>|  for this epoch, and for those of the next few snapshots
//     |<------- settled(e, what is committed)|  as far as the backup has not acknowledged that
//     |  applies it, and serves the read     |
//
// A notice names all that it relies on, so it stays true whichever messages are lost.
#pragma once
#include <map>

#include "txn/commit/participant.h"

namespace ndb::txn {

class SettledEpochs {
 public:
  using Member = Context::Member;

  SettledEpochs(Context& context, Replicas& replicas, Replication& replication, Participant& participant)
      : context_(context), replicas_(replicas), replication_(replication), participant_(participant) {}

  // ---- as a backup
  enum class Verdict : std::uint8_t { settled, asked, overdue };
  Verdict ask(const Replica& r, Epoch epoch);
  void on_settled(Bytes body, Member from);

  // ---- as a primary
  void on_wanted(Bytes body, Member from);
  void end_step(Epoch last_snapshot) {
    if (!readers_.empty()) announce(last_snapshot);
  }
  Time wake() const { return look_at_; }

 private:
#pragma pack(push, 1)
  struct Notice {  // then the commits
    View group_view = 0;
    Epoch epoch = 0;
  };
  struct Commit {
    TableId table = 0;
    FragmentId fragment = 0;
    Sequence upto = 0;
  };
#pragma pack(pop)
  struct Primary {
    Notice last{};
    int notices = 0;  // since it was asked
    Epoch asked = 0;
    Time asked_at = 0, unanswered_since = kNever;
  };
  struct Backup {
    Epoch told = 0;
    int notices_left = 0;
  };

  View group_view() const;
  void announce(Epoch last_snapshot);
  bool is_settled(Epoch epoch);
  void tell(Member backup, Epoch epoch);

  Context& context_;
  Replicas& replicas_;
  Replication& replication_;
  Participant& participant_;
  std::map<Member, Primary> primaries_;
  std::map<Member, Backup> readers_;
  Epoch wanted_ = 0;
  Epoch settling_ = 0;  // it stays until it is settled, or newer snapshots could starve the older ones
  Time look_at_ = kNever;
  std::vector<Commit> commits_;  // scratch
};

}  // namespace ndb::txn
