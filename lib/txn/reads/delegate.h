// A busy keeper of a large cluster (keeper.h) leaves most of a round to *delegates*. Each passes it on to some workers,
// and answers for them all with their highest top. The keeper repeats a round that gets lost.
#pragma once
#include <map>
#include <set>

#include "txn/context.h"
#include "txn/messages.h"

namespace ndb::txn {

class Delegate {
 public:
  explicit Delegate(Context& context) : context_(context) {}

  void on_round(Bytes message, NodeId keeper);  // a Round, and a RoundMember for each worker
  void on_answer(const Round& answer, Context::Member from);

 private:
  struct Passed {
    Round round{};
    std::set<Context::Member> silent;
  };

  Context& context_;
  std::map<NodeId, Passed> rounds_;  // the last one of each keeper
};

}  // namespace ndb::txn
