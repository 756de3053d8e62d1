#include "txn/commit/held_messages.h"

#include "base/probe.h"
#include "txn/commit/operation_input.h"

namespace ndb::txn {
namespace {

constexpr std::size_t kHeldBytesMax = std::size_t{128} << 20;  // further messages take their chance
constexpr Time kHeldRetry = kMillisecond;
constexpr Time kDataFilesAwaited = 2 * kSecond;

// As when a node that fetches rows has fallen behind with its data files.
bool meets_congested_files(const Replicas& replicas, Bytes branch_execute) {
  const auto head = load<BranchExecute>(branch_execute.data());
  const Replica* r = replicas.find({head.table, head.fragment});
  const store::ColdRows* cold = r != nullptr ? r->rows.cold() : nullptr;
  if (cold == nullptr || head.operations == 0) return false;
  return cold->log().admit(cold->placement().space, 0) == Error::disk_overloaded;
}

bool takes_any_lock(Bytes operations, std::uint16_t count) {
  wire::Operation op{};
  for (Bytes key, payload; count > 0 && next_operation(operations, &op, &key, &payload); count--) {
    if (op.kind != wire::Op::read) return true;
  }
  return false;
}

}  // namespace

// Replays have precedence in the fragment, or the transaction's earlier number is still committing there.
[[gnu::noinline]] bool HeldMessages::is_behind_replay(Bytes branch_execute) const {
  Reader rest(branch_execute);
  const auto head = rest.get<BranchExecute>();
  const wire::Lineage lineage = read_lineage(head, rest);
  if (head.branch == 0 && lineage.origin != head.number && participant_.awaits_predecessor(head, lineage)) return true;
  const Replica* r = replicas_.find({head.table, head.fragment});
  if (lineage.base != 0 || r == nullptr || r->precedence_view <= context_.replayed_view) return false;
  if ((head.flags & kBranchWithSteps) != 0) rest.get<wire::Steps>();
  return r->is_primary() && takes_any_lock(rest.raw(rest.left()), head.operations);
}

// The coordinator knows a later view, or the fragment's primary is not ready yet.
bool HeldMessages::is_early(Bytes branch_execute) const {
  if (branch_execute.size() < sizeof(BranchExecute)) return false;
  const auto head = load<BranchExecute>(branch_execute.data());
  if (head.view > context_.catalog->view) return true;
  const bool needs_view = (head.flags & kBranchNeedsView) != 0;
  if (needs_view && load<View>(branch_execute.end() - sizeof(View)) > context_.catalog->view) return true;
  if (meets_congested_files(replicas_, branch_execute)) return true;
  const bool has_lineage = (head.anchor.reserved & kBranchWithLineage) != 0;
  if ((has_lineage || context_.replayed_view != Context::kAllReplayed) && is_behind_replay(branch_execute)) return true;
  if (head.branch != 0) return false;
  const Replica* r = replicas_.find({head.table, head.fragment});
  return !context_.roles_settled || (r != nullptr && r->role == Role::takeover);
}

bool HeldMessages::must_wait(const wire::Message& m, env::LinkId link, Time since) {
  switch (static_cast<wire::Type>(m.type)) {
    case wire::Type::execute: {
      const auto head = load<wire::Execute>(m.body.data());
      if ((head.flags & wire::kAbort) != 0) return false;
      if ((head.flags & wire::kBegin) == 0 && context_.awaits_lease()) return true;
      return gate_.stops({clients_.find(link)->session, head.number}, head, m.body.substr(sizeof head));
    }
    case wire::Type::branch_execute:
      if (context_.awaits_lease() || context_.awaits_read_lease(since)) return true;
      if (!is_early(m.body)) return false;
      return context_.now - since <
             (meets_congested_files(replicas_, m.body) ? kDataFilesAwaited : context_.longest_delay());
    case wire::Type::branch_prepare:
    case wire::Type::branch_reply:
    case wire::Type::branch_prepared:
      return context_.awaits_lease() || context_.awaits_read_lease(since);
    default:
      return false;
  }
}

bool HeldMessages::keep_if_needed(const wire::Message& m, env::LinkId link, NodeId from) {
  if (is_delivering_) return false;
  drop_aborted(m, link, from);
  const std::size_t bytes = sizeof(Held) + m.body.size();
  if (bytes_ + bytes > kHeldBytesMax || !must_wait(m, link, context_.now)) return false;
  NDB_PROBE("txn.message_is_held");
  held_.push_back({m, std::string(m.body), link, from, context_.now});
  bytes_ += bytes;
  next_try_ = std::min(next_try_, context_.now + kHeldRetry);
  return true;
}

// A request that its abort has overtaken would take locks for nobody.
void HeldMessages::drop_aborted(const wire::Message& m, env::LinkId link, NodeId from) {
  const auto type = static_cast<wire::Type>(m.type);
  if (type == wire::Type::execute) {
    const auto abort = load<wire::Execute>(m.body.data());
    if ((abort.flags & wire::kAbort) == 0) return;
    drop_if([&](const Held& h) {
      return h.from == 0 && h.link == link && load<wire::Execute>(h.body.data()).number == abort.number;
    });
  } else if (type == wire::Type::branch_abort && m.body.size() >= sizeof(BranchMessage)) {
    const auto abort = load<BranchMessage>(m.body.data());
    drop_if([&](const Held& h) {
      if (static_cast<wire::Type>(h.message.type) != wire::Type::branch_execute) return false;
      if (h.from != from || h.message.from != m.from || h.body.size() < sizeof(BranchExecute)) return false;
      const auto head = load<BranchExecute>(h.body.data());
      return TxnId{head.session, head.number} == abort.txn() && head.slot == abort.slot;
    });
  }
}

void HeldMessages::client_down(env::LinkId link) {
  drop_if([&](const Held& h) { return h.from == 0 && h.link == link; });
}

void HeldMessages::node_down(NodeId node) {
  drop_if([&](const Held& h) { return h.from == node; });
}

void HeldMessages::drop_if(const std::function<bool(const Held&)>& is_void) {
  std::erase_if(held_, [&](const Held& h) {
    if (!is_void(h)) return false;
    bytes_ -= sizeof h + h.body.size();
    return true;
  });
}

void HeldMessages::resume() {
  is_delivering_ = true;
  bool has_delivered = false;
  drop_if([&](const Held& h) {
    wire::Message m = h.message;
    m.body = h.body;
    if ((has_delivered && context_.step_full()) || must_wait(m, h.link, h.since)) return false;
    deliver_(m, h.link, h.from);
    has_delivered = true;
    return true;
  });
  is_delivering_ = false;
  next_try_ = held_.empty() ? kNever : context_.now + kHeldRetry;
}

}  // namespace ndb::txn
