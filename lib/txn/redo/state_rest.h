// What the state of a replica (replica_state.h) has left out because one step could not copy it. It follows the state
// as records that have no place in the stream: `piece` and `prepare` for its prepared transactions, as they were when
// the state was taken, and then `outcomes`. These are as fuzzy as rows are: the stream's records may repeat them.
#pragma once
#include <vector>

#include "txn/outcomes.h"
#include "txn/record.h"

namespace ndb::txn {

class Replicas;

class StateRest {
 public:
  StateRest() = default;
  explicit StateRest(FragmentRef ref) : ref_(ref) {}
  // An anchor in table 0 stands for pieces without a record yet. They are added first, and written last.
  void add_changes(const TxnId& t, const Anchor& anchor, const store::SharedBuffer& changes) {
    changes_.push_back({t, anchor, changes});
  }
  void add_outcomes(const Outcomes& outcomes) { sessions_ = outcomes.sessions_newest_first(); }

  bool has_changes() const { return !changes_.empty(); }
  bool empty() const { return !has_changes() && sessions_.empty(); }
  // Appends records of about so many bytes. REQUIRES: !empty().
  void write_some(Replicas& replicas, std::size_t bytes, Writer& w);

 private:
  struct Changes {
    TxnId txn;
    Anchor anchor;
    store::SharedBuffer bytes;
    std::uint32_t written = 0;
  };
  static bool write_changes(Changes& c, std::size_t bytes, Writer& w);

  FragmentRef ref_;
  std::vector<Changes> changes_;
  std::vector<std::uint64_t> sessions_;  // whose outcomes are to be written
};

}  // namespace ndb::txn
