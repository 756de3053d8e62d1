#include "txn/reads/delegate.h"

#include "base/probe.h"

namespace ndb::txn {

void Delegate::on_round(Bytes message, NodeId keeper) {
  NDB_PROBE("txn.round_is_delegated");
  Reader in(message);
  Passed& passed = rounds_[keeper] = {in.get<Round>(), {}};
  while (in.left() >= sizeof(RoundMember)) {
    const auto member = in.get<RoundMember>();
    work::add(1);
    passed.silent.insert({member.node, member.worker});
    if (context_.in_sync(member.node)) context_.send(member.node, member.worker, wire::Type::round, passed.round);
  }
}

void Delegate::on_answer(const Round& answer, Context::Member from) {
  const auto found = rounds_.find(answer.node_of_keeper());
  if (found == rounds_.end()) return;
  auto& [round, silent] = found->second;
  if (answer.keeper != round.keeper || answer.proposed != round.proposed || answer.view != round.view) return;
  if (silent.erase(from) == 0) return;
  round.top = std::max(Epoch{round.top}, Epoch{answer.top});
  if (silent.empty()) context_.send(found->first, 0, wire::Type::round_answer, round);
}

}  // namespace ndb::txn
