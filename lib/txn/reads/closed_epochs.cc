#include "txn/reads/closed_epochs.h"

#include "base/probe.h"
#include "wire/snapshot.h"

namespace ndb::txn {
namespace {

constexpr Time kRefusedAfterTrouble = 100 * kMillisecond;
// Closures tell whether snapshots are still in use, and which versions can go.
constexpr Time kClosureEvery = wire::kNamingLasts, kLastClosuresEvery = limits::kBeat;
// Each one makes the readers that are under way repeat their guess.
constexpr Time kClosureWithoutVersionsEvery = 4 * kClosureEvery;

// Its snapshots may not be listed anywhere yet.
bool has_lost_member(const meta::Catalog& before, const meta::Catalog& now) {
  const auto is_member = [](const meta::Node* n) {
    return n != nullptr && n->state == meta::NodeState::in_sync && n->group != kNoGroup;
  };
  return std::ranges::any_of(before.nodes, [&](const auto& entry) {
    const meta::Node *was = &entry.second, *is = now.node(entry.first);
    return is_member(was) && (!is_member(is) || is->incarnation != was->incarnation);
  });
}

}  // namespace

bool ClosedEpochs::is_member() const {
  return context_.in_sync(context_.node) && context_.catalog->node(context_.node)->group != kNoGroup;
}

void ClosedEpochs::want(Epoch epoch) {
  wanted_ = std::max(wanted_, epoch);
  context_.enter(epoch + 1);
}

void ClosedEpochs::on_closure(View view, const wire::Closure& all) {
  if (view != context_.catalog->view) return;
  const bool is_asked = all.wanted > last_.wanted && all.is_used != 0;
  last_.wanted = all.wanted;
  const bool is_refused = all.left >= all.wanted && all.offered_from == wire::Closure::kRefused;
  if (all.left > last_.left) {
    last_ = all;
    closed_ = std::max(closed_, Epoch{all.left});
    closed_at_ = context_.now;
    if (all.is_used == 0 || all.offered_from == wire::Closure::kRefused) end_offering();
    if (all.left > offered_upto_) awaits_closure_ = false;
    if (offers()) holds_.note_offered(offered_in_, all.left);
    narrow_hold();
  }
  if (is_asked && !is_refused) begin_offering();
  review_guard();
  release_replies();
}

// ---- offering

bool ClosedEpochs::note_use() {
  if (!begin_offering()) return false;
  used_until_ = context_.now + wire::kNamingLasts;
  return true;
}

// Versions that are kept in vain must not crowd out those of snapshots, so it stops well before their limit.
bool ClosedEpochs::may_offer() const {
  const store::VersionPool& versions = replicas_.versions();
  if (context_.now < refuses_until_ || versions.used_bytes() > versions.budget_bytes() / 4) return false;
  return holds_.can_vouch() && !complete_.has_rewrite();
}

// It begins with its present epoch. So no read that it has refused for want of versions is of an offered one.
bool ClosedEpochs::begin_offering() {
  if (offers()) return true;
  const meta::Catalog& c = *context_.catalog;
  if (c.feature_level < wire::kLevelWithClosures || !is_member() || !may_offer() || meta::has_lost_group(c)) {
    refuses_until_ = std::max(refuses_until_, context_.now + kRefusedAfterTrouble);
    return false;
  }
  NDB_PROBE("txn.epochs_are_offered");
  offered_from_ = context_.epoch;
  offered_in_ = c.view;
  holds_.begin_offer();
  context_.enter(offered_from_ + 1);
  review_guard();
  return true;
}

void ClosedEpochs::end_offering() {
  if (!offers()) return;
  offered_from_ = 0;
  offered_upto_ = context_.epoch - 1;
  awaits_closure_ = true;
  holds_.note_offered(offered_in_, offered_upto_);
}

void ClosedEpochs::review_guard() {
  const bool has_closures = context_.catalog->feature_level >= wire::kLevelWithClosures;
  context_.guards_epochs = has_closures && (offers() || awaits_closure_);
}

void ClosedEpochs::narrow_hold() {
  if (!offers() && last_.oldest > offered_upto_) return holds_.end_offer();
  if (context_.now - narrowed_at_ < limits::kHoldNarrowing) return;
  narrowed_at_ = context_.now;
  holds_.narrow_offer(last_.oldest);
}

void ClosedEpochs::tend() {
  if (offers() && (!may_offer() || !holds_.has_offer_from(context_.epoch))) {
    NDB_PROBE("txn.offer_is_withdrawn");
    end_offering();
    refuses_until_ = std::max(refuses_until_, context_.now + kRefusedAfterTrouble);
    want(context_.epoch);
  }
  if (clients_.stored() <= closed_) return;
  closed_ = clients_.stored();
  release_replies();
}

// ---- guarding

// The versions that it keeps say which rows have changed.
bool ClosedEpochs::may_have_changed(const Replica& r, Bytes key, std::uint64_t hash, Epoch after) const {
  if (context_.top <= after) return false;
  if (!holds_.has_offer_from(after)) return true;
  const store::OldVersions* versions = r.rows.old_versions();
  const store::ReadPoint point{.epoch = after};
  if (versions == nullptr || !versions->any_after(point)) return false;
  return key.empty() || versions->find(key, hash, point) != nullptr;
}

bool ClosedEpochs::note_shown(const Replica& r, Bytes key, std::uint64_t hash) {
  if (!may_have_changed(r, key, hash, closed_)) return false;
  NDB_PROBE("txn.open_epoch_is_shown");
  if (closed_ + 1 >= context_.epoch || may_have_changed(r, key, hash, context_.epoch - 1))
    context_.enter(context_.epoch + 1);
  shown_ = context_.epoch - 1;
  return true;
}

Writer& ClosedEpochs::writer_after_all_changes(env::LinkId link) {
  return writer_for(link, std::max(context_.top, context_.epoch - 1));
}

Writer& ClosedEpochs::hold(env::LinkId link, Epoch epoch) {
  if (epoch <= closed_ || link == kOwnLink) return context_.writer(link);
  NDB_PROBE("txn.reply_awaits_closure");
  want(epoch);
  if (held_.empty() || held_.back().link != link || held_.back().epoch != epoch) held_.push_back({link, epoch});
  return held_.back().messages;
}

void ClosedEpochs::hold_back(env::LinkId link, std::size_t from) {
  Writer& output = context_.writer(link);
  Writer& held = writer_when_closed(link);
  if (&held == &output) return;
  held.raw(output.view().substr(from));
  output.truncate(from);
}

void ClosedEpochs::release_replies() {
  work::add(held_.size() / 16);
  std::erase_if(held_, [&](const HeldReplies& held) {
    if (context_.guards_epochs && held.epoch > closed_) return false;
    context_.writer(held.link).raw(held.messages.view());
    return true;
  });
}

// ---- changes around it

// A node that is no member hears of no closure, but a durable epoch is closed, too.
void ClosedEpochs::on_time() {
  if (!context_.guards_epochs && !holds_.has_offer_from(context_.epoch)) return;
  if (!is_member()) {
    if (!held_.empty()) clients_.want_durable(wanted_);
    return;
  }
  Time pause = kLastClosuresEvery;
  if (offers()) pause = replicas_.versions().used_bytes() == 0 ? kClosureWithoutVersionsEvery : kClosureEvery;
  if (wanted_ <= last_.left && context_.now - closed_at_ >= pause) want(context_.epoch);
}

// No snapshot from before the end of a rewrite can read its table (complete_tables.h).
void ClosedEpochs::catalog_changed() {
  review_guard();
  if (context_.guards_epochs) tend();
}

void ClosedEpochs::view_changed(const meta::Catalog& before) {
  end_offering();
  last_ = {};
  if (!is_member()) awaits_closure_ = true;
  if (holds_.has_offer_from(context_.epoch) && has_lost_member(before, *context_.catalog)) holds_.prolong_offer();
  review_guard();
}

void ClosedEpochs::client_down(env::LinkId link) {
  std::erase_if(held_, [&](const HeldReplies& held) { return held.link == link; });
}

}  // namespace ndb::txn
