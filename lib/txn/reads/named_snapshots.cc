#include "txn/reads/named_snapshots.h"

#include "base/probe.h"
#include "meta/members.h"

namespace ndb::txn {
namespace {

constexpr Time kListedAfter = 200 * kMillisecond;
constexpr Time kListArrivesWithin = 100 * kMillisecond;

// The others go on without a node only after its lease has ended, or after it has learned one of these things.
bool stays_member(const meta::Catalog& c, NodeId id) {
  const meta::Node* self = c.node(id);
  if (self == nullptr || self->state != meta::NodeState::in_sync || self->group == kNoGroup) return false;
  if (meta::is_leaving(c, *self) || meta::being_drained(c, self->group)) return false;
  return c.seals.empty() && meta::holds_fragments(c, self->group);
}

}  // namespace

bool NamedSnapshots::may_name() {
  const meta::Catalog& c = *context_.catalog;
  if (std::exchange(judged_at_, c.version) != c.version) stays_member_ = stays_member(c, context_.node);
  return stays_member_ && context_.serving() && !context_.stopping;
}

// The frame of the call has raised this worker's epoch to the client's.
void NamedSnapshots::on_name(const Caller& caller, const wire::SnapshotCall& call) {
  if (context_.worker != 0) return refuse(caller, Error::bad_message);
  if (call.argument != context_.catalog->view) return refuse(caller, Error::stale_view);
  if (waiting_.size() >= limits::kHeldEpochsMax) return refuse(caller, Error::too_many_open);
  if (call.snapshot >= context_.epoch || !may_name() || !closed_.note_use()) return refuse(caller, Error::not_ready);
  Request request{caller, context_.epoch - 1, context_.now + wire::kNamingPatience};
  // An earlier refusal says nothing about the present.
  if (!closed_.last().is_offered()) request.needed = std::max(request.needed, closed_.last().left + 1);
  if (try_answer(request)) return;
  NDB_PROBE("txn.snapshot_awaits_closure");
  oldest_ = std::min(oldest_, request.needed);
  waiting_.push_back(request);
}

bool NamedSnapshots::try_answer(Request& request) {
  const wire::Closure& last = closed_.last();
  if (last.left >= request.needed && !last.is_offered()) {
    const bool is_refused = last.offered_from == wire::Closure::kRefused || !closed_.note_use();
    if (is_refused) return refuse(request.caller, Error::not_ready), true;
    request.needed = last.offered_from;
  }
  if (last.left < request.needed) return closed_.want(request.needed), false;
  NDB_PROBE("txn.snapshot_is_named");
  const Epoch epoch = last.left;
  Writer answer;
  answer.u64(epoch);
  context_.answer_call(request.caller.link, request.caller.request, add_use(request.caller, epoch), answer.view());
  return true;
}

Error NamedSnapshots::add_use(const Caller& caller, Epoch epoch) {
  Client& client = clients_[caller.link];
  client.id = caller.id;
  if (client.uses.size() >= limits::kClientEpochsMax / 2 || uses_ >= limits::kHeldEpochsMax / 2)
    return Error::too_many_open;
  if (revoked_.contains({epoch, caller.id})) return Error::not_ready;
  const auto [use, is_new] = client.uses.try_emplace(epoch);
  uses_ += is_new ? 1 : 0;
  if (!use->second.is_listed) use->second.since = context_.now;
  oldest_ = std::min(oldest_, epoch);
  return Error::ok;
}

void NamedSnapshots::on_closure() {
  work::add(waiting_.size());
  std::vector<Request> requests = std::exchange(waiting_, {});
  for (Request& request : requests) {
    if (!try_answer(request)) waiting_.push_back(request);
  }
}

// An epoch that is new here was named on an earlier link. The workers accept it if they still hold it.
void NamedSnapshots::on_list(const Caller& caller, Epoch open_from, Reader epochs) {
  if (context_.worker != 0 || epochs.left() > limits::kClientEpochsMax * sizeof(Epoch))
    return refuse(caller, Error::bad_message);
  const bool awaits_answer = epochs.left() != 0;
  if (!awaits_answer && !clients_.contains(caller.link)) return;
  Client& client = clients_[caller.link];
  client.id = caller.id;
  work::add(1 + epochs.left() / 32);
  std::map<Epoch, Use> uses;
  while (epochs.left() >= sizeof(Epoch)) {
    const Epoch epoch = epochs.u64();
    const auto known = client.uses.find(epoch);
    if (known != client.uses.end()) {
      uses.insert(*known);
    } else if (!revoked_.contains({epoch, caller.id}) && uses_ + uses.size() < limits::kHeldEpochsMax) {
      uses.emplace(epoch, Use{context_.now - kListedAfter});
    }
  }
  if (open_from != 0) uses.insert(client.uses.lower_bound(open_from), client.uses.end());
  uses_ += uses.size() - client.uses.size();
  client.uses = std::move(uses);
  const bool can_keep = context_.in_sync(context_.node) && context_.serving() && !context_.stopping;
  if (awaits_answer) context_.answer_call(caller.link, caller.request, can_keep ? Error::ok : Error::not_ready);
}

void NamedSnapshots::on_time() {
  if (uses_ == 0 && waiting_.empty() && oldest_ == UINT64_MAX) return keeper_.list_named({});
  std::erase_if(waiting_, [&](const Request& request) {
    if (context_.now >= request.until) refuse(request.caller, Error::not_ready);
    return context_.now >= request.until;
  });
  uses_ -= std::erase_if(orphans_, [&](const Orphan& orphan) { return context_.now >= orphan.until; });
  const bool reaches_all =
      std::ranges::all_of(context_.members(), [&](const Context::Member& m) { return context_.can_reach(m.node); });
  // A worker that refuses may be short of memory.
  const Time listed_after = closed_.last().offered_from == wire::Closure::kRefused ? 0 : kListedAfter;
  std::vector<Epoch> listed;
  oldest_ = UINT64_MAX;
  const auto review = [&](Epoch epoch, Use& use) {
    const bool is_due = use.is_listed ? !reaches_all : context_.now - use.since >= listed_after;
    if (is_due) use = {context_.now, true};
    if (use.is_listed) listed.push_back(epoch);
    if (!use.is_listed || context_.now - use.since < kListArrivesWithin) oldest_ = std::min(oldest_, epoch);
  };
  work::add(uses_ / 4);
  for (auto& [link, client] : clients_) {
    for (auto& [epoch, use] : client.uses) review(epoch, use);
  }
  for (Orphan& orphan : orphans_) review(orphan.epoch, orphan.use);
  for (const Request& request : waiting_) oldest_ = std::min(oldest_, request.needed);
  if (!listed.empty()) NDB_PROBE("txn.named_snapshot_is_listed");
  keeper_.list_named(std::move(listed));
}

void NamedSnapshots::view_changed() {
  for (const Request& request : std::exchange(waiting_, {})) refuse(request.caller, Error::stale_view);
}

void NamedSnapshots::client_down(env::LinkId link) {
  std::erase_if(waiting_, [&](const Request& request) { return request.caller.link == link; });
  const auto client = clients_.extract(link);
  if (client.empty()) return;
  for (const auto& [epoch, use] : client.mapped().uses)
    orphans_.push_back({context_.now + limits::kHoldLasts, epoch, use});
}

// One that is forgotten here appears in lists again, but its hold never returns.
void NamedSnapshots::revoke(env::LinkId link, Epoch epoch) {
  Client& client = clients_.at(link);
  if (revoked_.size() >= limits::kHeldEpochsMax) revoked_.erase(revoked_.begin());
  revoked_.emplace(epoch, client.id);
  uses_ -= client.uses.erase(epoch);
}

}  // namespace ndb::txn
