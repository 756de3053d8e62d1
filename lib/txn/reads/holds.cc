#include "txn/reads/holds.h"

#include "base/probe.h"

namespace ndb::txn {

namespace {
constexpr std::uint64_t kClientAsKeeper = std::uint64_t{1} << 63;  // in its name
constexpr std::uint64_t kInheritance = 0;                          // as a keeper, until the real ones have renewed
constexpr std::uint64_t kLostMembers = 1;                          // as a keeper of the epochs that they have named
constexpr Time kSecondRoundWithin = kSecond;                       // of a client
}  // namespace

Holds::Hold::Hold(Holds& holds, Epoch epoch, bool is_open) : holds_(holds), epoch_(epoch) {
  store::VersionPool& pool = holds.replicas_.versions();
  const auto handle = pool.add_snapshot(*this, epoch);
  handle_ = is_open ? handle : pool.fix_snapshot(handle, epoch);
}

void Holds::Hold::evict() {
  const bool is_open = handle_ && !(*handle_)->second.fixed;
  holds_.evicted_upto_ = std::max(holds_.evicted_upto_, is_open ? holds_.context_.epoch : epoch_);
  release();
}

void Holds::Hold::release() {
  if (const auto handle = std::exchange(handle_, std::nullopt)) holds_.replicas_.versions().remove_snapshot(*handle);
}

bool Holds::OfKeeper::any_in(Epoch first, Epoch last) const {
  if (open != nullptr && open->lasts() && open->epoch() <= last) return true;
  for (auto at = fixed.lower_bound(first); at != fixed.end() && at->first <= last; ++at) {
    if (at->second.lasts()) return true;
  }
  return false;
}

bool Holds::any_in(Epoch first, Epoch last) const {
  if (has_offer_from(last)) return true;
  return std::ranges::any_of(keepers_, [&](const auto& keeper) { return keeper.second.any_in(first, last); });
}

void Holds::on_message(const wire::Message& m, NodeId from) {
  Reader in(m.body);
  if (static_cast<wire::Type>(m.type) == wire::Type::holds) {
    const auto head = in.get<HeldEpochs>();
    if (!in.bad() && in.left() <= limits::kHeldEpochsMax * 2 * sizeof(Epoch)) narrow(head, in);
  } else if (const auto round = in.get<Round>(); in.done()) {
    waiting_.erase(from);
    if (!answer(from, round)) waiting_[from] = round;
  }
}

void Holds::answer_rounds() {
  std::erase_if(waiting_, [&](const auto& round) { return answer(round.first, round.second); });
}

// False: it may be answered later. A keeper that is behind begins another round when it learns of the view.
bool Holds::answer(NodeId to, Round round) {
  const meta::Catalog& c = *context_.catalog;
  if (round.view < c.view) return true;
  if (round.view > c.view || !can_vouch()) return false;
  enter_round(keepers_[round.keeper], round.proposed);
  round.top = context_.top;
  context_.send(to, 0, wire::Type::round_answer, round);
  return true;
}

bool Holds::can_vouch() const {
  // A writer that knows of a dropped index no longer maintains it, although this view still has it.
  if (context_.writers_are_ahead()) return false;
  return member_since_ <= context_.catalog->view && context_.serving() && context_.roles_settled;
}

void Holds::enter_round(OfKeeper& keeper, Epoch proposed) {
  context_.enter(proposed + 1);
  keeper.last_round = std::max(keeper.last_round, proposed);
  last_round_ = std::max(last_round_, proposed);
  const Epoch from = std::max(proposed, context_.top);
  keeper.renewed = context_.now;
  if (keeper.open == nullptr || !keeper.open->lasts()) keeper.open = std::make_unique<Hold>(*this, from, true);
  note_view(from);
}

void Holds::note_view(Epoch epoch) {
  KnownView& known = views_[context_.catalog->view];
  if (known.catalog == nullptr) known.catalog = context_.catalog;
  known.first = std::min(known.first, epoch);
  known.last = std::max(known.last, epoch);
}

Result<Epoch> Holds::on_round(env::LinkId link, wire::PublicId client, const wire::SnapshotCall& call) {
  const meta::Catalog& c = *context_.catalog;
  const Epoch epoch = call.snapshot;
  if (call.argument != c.view) return Error::stale_view;
  if (!can_vouch() || meta::has_lost_group(c) || context_.step_overfull()) return Error::not_ready;
  if (epoch == 0 || epoch >= context_.epoch + limits::kEpochLeapMax) return Error::bad_message;
  std::size_t held = 0;
  for (const auto& [name, other] : keepers_) held += other.fixed.size();
  work::add(2 + keepers_.size() / 8);
  if (held >= limits::kHeldEpochsMax) return Error::too_many_open;
  OfKeeper& keeper = keepers_[client | kClientAsKeeper];
  keeper.link = link;
  enter_round(keeper, epoch);
  const bool is_first = call.step == wire::SnapshotStep::propose;
  if (is_first && context_.top > epoch) return context_.top;
  if (keeper.open->epoch() > epoch) return Error::snapshot_interrupted;
  keeper.fixed.try_emplace(epoch, *this, epoch, false);
  return context_.top;
}

void Holds::retain(env::LinkId link, wire::PublicId client, Epoch open_from, Reader epochs) {
  const std::uint64_t name = client | kClientAsKeeper;
  if (epochs.left() > limits::kClientEpochsMax * sizeof(Epoch)) return;
  if (!keepers_.contains(name) && inherited_.empty()) return;
  keepers_[name].link = link;
  narrow({name, open_from}, epochs);
}

void Holds::client_down(env::LinkId link) {
  for (auto& [name, keeper] : keepers_) {
    if (keeper.link != link) continue;
    keeper.link = 0;
    keeper.open.reset();
    keeper.renewed = context_.now;
  }
}

void Holds::revoke(env::LinkId link, Epoch epoch) {
  for (auto& [name, keeper] : keepers_) {
    if (keeper.link == link) keeper.fixed.erase(epoch);
  }
}

void Holds::narrow(const HeldEpochs& head, Reader epochs) {
  work::add(1 + epochs.left() / 8);
  std::map<Epoch, Hold> fixed;
  OfKeeper& keeper = keepers_[head.keeper];
  keeper.renewed = context_.now;
  while (epochs.left() >= sizeof(Epoch)) {
    const Epoch epoch = epochs.u64();
    if (const auto held = keeper.fixed.find(epoch); held != keeper.fixed.end() && held->second.lasts()) {
      fixed.insert(keeper.fixed.extract(held));
    } else if (keeper.link == 0 ? is_readable(epoch) : has_inherited(epoch)) {
      fixed.try_emplace(epoch, *this, epoch, false);
    }
  }
  keeper.fixed = std::move(fixed);
  Epoch open_from = head.open_from & ~kOnlyLaterRounds;
  if (open_from != head.open_from && keeper.last_round < open_from) open_from = 0;
  if (open_from == 0 || keeper.open == nullptr || !keeper.open->lasts()) {
    keeper.open.reset();
  } else if (open_from > keeper.open->epoch()) {
    keeper.open = std::make_unique<Hold>(*this, open_from, true);
  }
  if (keeper.fixed.empty() && keeper.open == nullptr) keepers_.erase(head.keeper);
  forget_views();
}

void Holds::forget_views() {
  std::erase_if(views_, [&](const auto& view) {
    return view.first != context_.catalog->view && !any_in(view.second.first, view.second.last);
  });
  std::erase_if(inherited_, [&](Epoch epoch) { return !any_in(epoch, epoch); });
  if (replicas_.versions().has_garbage()) context_.continue_soon();
}

// ---- offers

void Holds::begin_offer() {
  if (!has_offer_from(context_.epoch)) offer_ = std::make_unique<Hold>(*this, context_.epoch, true);
  note_view(context_.epoch);
}

void Holds::note_offered(View view, Epoch upto) {
  last_round_ = std::max(last_round_, upto);
  if (const auto known = views_.find(view); known != views_.end())
    known->second.last = std::max(known->second.last, upto);
}

void Holds::narrow_offer(Epoch from) {
  if (from == 0 || !has_offer_from(from - 1)) return;
  offer_ = std::make_unique<Hold>(*this, from, true);
  forget_views();
}

void Holds::prolong_offer() {
  NDB_PROBE("txn.offer_outlives_member");
  OfKeeper& keeper = keepers_[kLostMembers];
  keeper.renewed = context_.now;
  if (!keeper.any_in(0, offer_->epoch())) keeper.open = std::make_unique<Hold>(*this, offer_->epoch(), true);
}

void Holds::end_offer() {
  if (std::exchange(offer_, nullptr) != nullptr) forget_views();
}

// ---- inheriting

std::vector<Epoch> Holds::readable_in(View view) const {
  const KnownView& known = views_.at(view);
  std::set<Epoch> epochs;
  for (const auto& [name, keeper] : keepers_) {
    for (auto at = keeper.fixed.lower_bound(known.first); at != keeper.fixed.end() && at->first <= known.last; ++at) {
      if (at->second.lasts() && (view >= member_since_ || inherited_.contains(at->first))) epochs.insert(at->first);
    }
  }
  return {epochs.begin(), epochs.end()};
}

bool Holds::may_grant_more_before(View view) const {
  Epoch last = 0;
  for (auto at = views_.begin(); at != views_.end() && at->first < view; ++at) last = std::max(last, at->second.last);
  return has_offer_from(last) || std::ranges::any_of(keepers_, [&](const auto& keeper) {
           const Hold* open = keeper.second.open.get();
           return open != nullptr && open->lasts() && open->epoch() <= last;
         });
}

void Holds::begin_inheriting(View view, const KnownView& known, const std::vector<Epoch>& epochs) {
  views_.try_emplace(view, known);
  OfKeeper& keeper = keepers_[kInheritance];
  keeper.renewed = context_.now;
  for (const Epoch epoch : epochs) {
    if (!any_in(epoch, epoch)) {
      awaited_.insert(epoch);
      inherited_.erase(epoch);
      keeper.fixed.erase(epoch);  // one that was evicted
    }
    keeper.fixed.try_emplace(epoch, *this, epoch, false);
  }
}

void Holds::keep_inheriting() {
  if (const auto keeper = keepers_.find(kInheritance); keeper != keepers_.end()) keeper->second.renewed = context_.now;
}

void Holds::end_inheriting(const std::vector<Epoch>& complete) {
  for (const Epoch epoch : complete) {
    awaited_.erase(epoch);
    inherited_.insert(epoch);
  }
  const auto keeper = keepers_.find(kInheritance);
  for (const Epoch epoch : std::exchange(awaited_, {})) {
    if (keeper != keepers_.end()) keeper->second.fixed.erase(epoch);
  }
  forget_views();
}

Result<const meta::Catalog*> Holds::catalog_of(Epoch epoch, View view) const {
  const auto known = views_.find(view);
  if (view < member_since_ && (known == views_.end() || !has_inherited(epoch))) {
    if (member_since_ == UINT64_MAX) return Error::stale_view;  // its client does not know that this node has been away
    return epoch <= evicted_upto_ ? Error::snapshot_too_old : Error::snapshot_interrupted;
  }
  if (known != views_.end() && epoch >= known->second.first && epoch < context_.epoch && any_in(epoch, epoch))
    return known->second.catalog.get();
  return epoch <= evicted_upto_ ? Error::snapshot_too_old : Error::snapshot_interrupted;
}

void Holds::view_changed() {
  context_.top = std::max(context_.top, context_.epoch - 1);  // rows may have come without their records
  if (context_.in_sync(context_.node)) return void(member_since_ = std::min(member_since_, context_.catalog->view));
  member_since_ = UINT64_MAX;
  keepers_.clear();
  offer_.reset();
  awaited_.clear();
  forget_views();
}

void Holds::expire() {
  // The hold for lost members keeps the versions of all later epochs, too. It must not cost an older snapshot its own.
  const store::VersionPool& versions = replicas_.versions();
  if (versions.used_bytes() > versions.budget_bytes() / 2) keepers_.erase(kLostMembers);
  for (auto& [name, keeper] : keepers_) {
    if (keeper.link != 0 && context_.now - keeper.renewed > kSecondRoundWithin) keeper.open.reset();
  }
  const auto has_expired = [&](const auto& keeper) {
    return keeper.second.link == 0 && context_.now - keeper.second.renewed > limits::kHoldLasts;
  };
  if (std::erase_if(keepers_, has_expired) != 0) NDB_PROBE("txn.hold_expires");
  if (!views_.empty()) forget_views();
  replicas_.remove_departed(oldest_view());
}

}  // namespace ndb::txn
