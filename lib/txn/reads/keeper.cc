#include "txn/reads/keeper.h"

#include "base/probe.h"

namespace ndb::txn {
namespace {

constexpr Time kRoundPatience = 100 * kMillisecond;
constexpr Time kRoundPausePerWorker = 4 * kMicrosecond;  // in a large cluster, more requests share a round
constexpr std::size_t kWorkersWithoutPause = 8;
constexpr std::size_t kNodesWithoutDelegates = 8, kClientsWithoutDelegates = 1, kDelegates = 3;

}  // namespace

std::uint64_t Keeper::name() const {
  const meta::Node* self = context_.catalog->node(context_.node);
  return std::uint64_t{context_.node} << 32 | (self == nullptr ? 0 : self->incarnation);
}

void Keeper::set_used(Client& client, std::vector<Epoch> used) {
  epochs_ += used.size() - client.used.size();
  holds_changed_ = holds_changed_ || used != client.used;
  client.used = std::move(used);
}

void Keeper::on_call(env::LinkId link, wire::PublicId id, std::uint32_t request, const wire::SnapshotCall& call,
                     Reader epochs) {
  const auto refuse = [&](Error e) { context_.answer_call(link, request, e); };
  if ((call.snapshot & wire::kKeepLeave) != 0) return client_down(link), refuse(Error::ok);
  if (context_.worker != 0 || epochs.left() > limits::kClientEpochsMax * sizeof(Epoch))
    return refuse(Error::bad_message);
  if (!context_.in_sync(context_.node) || !context_.serving()) return refuse(Error::not_ready);
  Client& client = clients_[link];
  client.id = id;
  wake_ = context_.now;
  if ((call.snapshot & wire::kKeepList) != 0) {
    std::vector<Epoch> used(epochs.left() / sizeof(Epoch));
    for (Epoch& epoch : used) epoch = epochs.u64();
    std::erase_if(used, [&](Epoch epoch) { return revoked_.contains({epoch, id}); });
    work::add(used.size() / 16);
    if (epochs_ + used.size() - client.used.size() > limits::kHeldEpochsMax) return refuse(Error::too_many_open);
    set_used(client, std::move(used));
  }
  client.stage = Stage::none;
  asking_.erase(link);
  if ((call.snapshot & wire::kKeepOpen) == 0) return refuse(Error::ok);
  if (client.used.size() >= limits::kClientEpochsMax || epochs_ >= limits::kHeldEpochsMax)
    return refuse(Error::too_many_open);
  client.stage = Stage::waiting;
  client.request = request;
  client.view = call.argument;
  asking_.insert(link);
}

void Keeper::client_down(env::LinkId link) {
  auto client = clients_.extract(link);
  asking_.erase(link);
  if (client.empty() || client.mapped().used.empty()) return;
  orphans_.push_back({context_.now + limits::kHoldLasts, std::move(client.mapped().used)});
}

// Both rounds of a snapshot have to be in one view, and a broken link may have lost a message.
void Keeper::disturb() {
  if (!silent_.empty()) NDB_PROBE("txn.round_begins_again");
  silent_.clear();
  pending_ = 0;
  for (const env::LinkId link : asking_) clients_.at(link).stage = Stage::waiting;
  if (wake_ == kNever) return;
  holds_changed_ = true;
  wake_ = context_.now;
}

// ---- for operators

void Keeper::on_users(env::LinkId link, Bytes body) {
  auto users = wire::read_record<wire::SnapshotUsers>(body);
  if (!users || users->items.size() > wire::SnapshotUsers::kMax) return;
  clients_[link].users = std::move(*users);
  clients_[link].users_told = context_.now;
}

wire::SnapshotUsers::Item Keeper::user_of(env::LinkId link, Epoch epoch) const {
  if (!clients_.contains(link)) return {epoch, 0, {}};
  const Client& client = clients_.at(link);
  const auto told = std::ranges::find(client.users.items, epoch, &wire::SnapshotUsers::Item::epoch);
  if (told == client.users.items.end()) return {epoch, 0, {}};
  const auto since_ms = static_cast<std::uint64_t>((context_.now - client.users_told) / kMillisecond);
  return {epoch, told->age_ms + since_ms, told->user};
}

// One that is forgotten here appears in lists again, but its hold never returns.
void Keeper::revoke(env::LinkId link, Epoch epoch) {
  Client& client = clients_.at(link);
  if (revoked_.size() >= limits::kHeldEpochsMax) revoked_.erase(revoked_.begin());
  revoked_.emplace(epoch, client.id);
  epochs_ -= std::erase(client.used, epoch);
  holds_changed_ = true;
  wake_ = context_.now;
}

// ---- rounds

void Keeper::begin_round() {
  const meta::Catalog& c = *context_.catalog;
  began_ = context_.now;
  if (!context_.in_sync(context_.node) || meta::has_lost_group(c)) {  // the commits of a lost group are known to nobody
    for (const env::LinkId link : std::exchange(asking_, {}))
      context_.answer_call(link, clients_.at(link).request, Error::not_ready);
    return;
  }
  bool is_wanted = false;
  for (const env::LinkId link : asking_) {
    Client& client = clients_.at(link);
    if (client.stage == Stage::waiting && client.view <= c.view) client.stage = Stage::first_round;
    is_wanted = is_wanted || client.stage != Stage::waiting;
  }
  work::add(1 + asking_.size() / 4);
  if (!is_wanted) return;
  if (std::exchange(view_, c.view) != c.view) members_ = context_.members();
  top_ = proposed_ = std::max({context_.epoch, pending_, Epoch{1}});
  context_.enter(proposed_ + 1);
  send_round();
  holds_changed_ = true;
}

// Delegates cost two more hops, so only a keeper that is in demand uses them. The nodes take turns.
void Keeper::send_round() {
  const Round round{name(), view_, proposed_, 0};
  work::add(members_.size());
  const auto nodes = static_cast<std::size_t>(std::ranges::count(members_, 0, &Context::Member::worker));
  const bool delegates = nodes > kNodesWithoutDelegates && asking_.size() > kClientsWithoutDelegates;
  std::vector<std::vector<RoundMember>> shares(delegates ? kDelegates : 0);
  std::size_t others = 0;
  for (const Context::Member& m : members_) {
    if (delegates && m.node != context_.node) {
      if (m.worker == 0) others++;
      shares[others % kDelegates].push_back({m.node, m.worker});
      continue;
    }
    silent_.insert(m);
    context_.send(m.node, m.worker, wire::Type::round, round);
  }
  for (const std::vector<RoundMember>& share : shares) {
    const Context::Member delegate{share[proposed_ % share.size()].node, 0};
    silent_.insert(delegate);
    context_.send(delegate, wire::Type::round, round, share);
  }
}

void Keeper::on_answer(const Round& round, Context::Member from) {
  if (round.proposed != proposed_ || round.view != view_ || silent_.erase(from) == 0) return;
  top_ = std::max(top_, Epoch{round.top});
  if (silent_.empty()) end_round();
}

void Keeper::end_round() {
  const Epoch earlier = std::exchange(pending_, 0);
  std::erase_if(asking_, [&](env::LinkId link) {
    Client& client = clients_.at(link);
    NDB_CHECK(client.stage != Stage::none);
    if (client.stage == Stage::waiting) return false;
    if (client.stage == Stage::first_round && top_ > proposed_) {
      NDB_PROBE("txn.snapshot_needs_second_round");
      client.stage = Stage::second_round;
      pending_ = top_;
      return false;
    }
    const std::uint64_t answer[] = {client.stage == Stage::first_round ? proposed_ : earlier, view_};
    NDB_CHECK(answer[0] != 0);
    client.stage = Stage::none;
    client.used.push_back(answer[0]);
    epochs_++;
    work::add(2);
    context_.answer_call(link, client.request, Error::ok, Bytes(reinterpret_cast<const char*>(answer), sizeof answer));
    return true;
  });
  holds_changed_ = true;
  wake_ = context_.now;
}

// ---- holds

void Keeper::list_named(std::vector<Epoch> epochs) {
  if (epochs == named_) return;
  named_ = std::move(epochs);
  holds_changed_ = true;
  wake_ = context_.now;
}

void Keeper::tell_holds() {
  for (; !orphans_.empty() && orphans_.front().until <= context_.now; orphans_.pop_front())
    epochs_ -= orphans_.front().used.size();
  std::vector<Epoch> used = named_;
  for (const auto& [link, client] : clients_) used.insert(used.end(), client.used.begin(), client.used.end());
  for (const Orphans& orphans : orphans_) used.insert(used.end(), orphans.used.begin(), orphans.used.end());
  work::add((clients_.size() + used.size()) / 4);
  std::ranges::sort(used);
  used.erase(std::unique(used.begin(), used.end()), used.end());
  HeldEpochs head{name(), pending_ != 0 ? pending_ : silent_.empty() ? 0 : proposed_};
  holds_any_ = !used.empty() || head.open_from != 0;
  if (head.open_from == 0) head.open_from = kOnlyLaterRounds | (proposed_ + 1);
  for (const Context::Member& m : context_.members()) context_.send(m, wire::Type::holds, head, used);
  holds_changed_ = false;
  told_ = context_.now;
}

void Keeper::advance() {
  if (!silent_.empty() && context_.now - began_ >= kRoundPatience) disturb();
  const Time pause = members_.size() > kWorkersWithoutPause ? std::ssize(members_) * kRoundPausePerWorker : 0;
  const bool may_begin = context_.now - began_ >= pause;
  if (silent_.empty() && !asking_.empty() && may_begin) begin_round();
  const auto next_list = [&] {
    return holds_changed_ ? told_ + limits::kHoldNarrowing : holds_any_ ? told_ + limits::kHoldRenewal : kNever;
  };
  if (context_.now >= next_list()) tell_holds();
  wake_ = next_list();
  if (!silent_.empty() || !asking_.empty())
    wake_ = std::min(wake_, began_ + (silent_.empty() && !may_begin ? pause : kRoundPatience));
}

}  // namespace ndb::txn
