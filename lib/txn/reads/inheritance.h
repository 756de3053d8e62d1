// A node that comes into sync has no old versions. So that the snapshots which are open survive the loss of its peers,
// each of its workers, the *heir*, fetches their versions from the other members of the group, one after the other:
//
//   heir                                         peer
//     | which snapshots are older than I? -------->|
//     |<--------------- their epochs and catalogs -|
//     | holds them: later changes leave versions here
//     | the versions of this fragment ------------>|  once it has all changes that the heir had by then
//     |<---------------------------------- a batch-|  for each fragment, as often as it takes
//     | ====== the snapshots can be read here ======
//
// One request is under way at a time.
#pragma once
#include "txn/commit/clients.h"
#include "txn/reads/complete_tables.h"
#include "txn/reads/holds.h"

namespace ndb::txn {

inline constexpr wire::Type kHeirAsks{185}, kHeirIsAnswered{186};

class Inheritance {
 public:
  Inheritance(Context& context, Replicas& replicas, Clients& clients, Holds& holds, CompleteTables& complete)
      : context_(context), replicas_(replicas), clients_(clients), holds_(holds), complete_(complete) {}

  bool is_under_way() const { return !peers_.empty(); }
  void view_changed();  // after Holds
  void on_time();       // at wake()
  Time wake() const { return ask_at_; }
  void on_question(const wire::Message& m, env::LinkId link, NodeId from);
  void on_answer(Bytes body, NodeId from);

 private:
  enum class Verdict : std::uint8_t { done, more, later };
#pragma pack(push, 1)
  struct Question {  // then a list of epochs, and a key
    std::uint64_t number = 0;
    View view = 0;
    View member_since = 0;
    std::uint32_t table = 0;  // 0: it asks for the snapshots, and lists those that it has
    std::uint16_t fragment = 0;
    std::uint8_t is_patient = 0;  // it waits for keepers that have yet to name their epochs
    Epoch held_since = 0;         // no change that the heir had when it began to hold is of a later epoch
  };
#pragma pack(pop)

  // ---- as the heir
  void ask();
  bool take_snapshots(Reader& in);
  bool take_versions(Reader& in, Verdict verdict);
  void next_peer(bool has_all);
  // ---- as the peer
  Verdict write_snapshots(const Question& q, const std::vector<Epoch>& known, Writer& w);
  Verdict write_versions(const Question& q, std::vector<Epoch> epochs, Bytes from_key, Writer& w, bool* missed);

  Context& context_;
  Replicas& replicas_;
  Clients& clients_;
  Holds& holds_;
  CompleteTables& complete_;
  View member_since_ = UINT64_MAX;
  Time began_ = 0, ask_at_ = kNever;
  std::uint64_t number_ = 0;   // of the last question
  std::vector<NodeId> peers_;  // from the back
  // ---- of the present peer
  std::vector<Epoch> epochs_;           // empty: it has not said yet
  std::vector<FragmentRef> fragments_;  // from the back
  std::string next_key_;
  Epoch held_since_ = 0;
};

}  // namespace ndb::txn
