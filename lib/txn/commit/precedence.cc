#include "txn/commit/precedence.h"

#include "base/probe.h"
#include "meta/disruption.h"

namespace ndb::txn {
namespace {

constexpr Time kHistoryLasts = limits::kClientDeadline;  // a slow client may have yet to become a claimant
constexpr Time kHistoryIsNeededAtLeast = kSecond;
constexpr Time kLateReplaysAwaited = 5 * kSecond;  // the largest log takes a fraction of that

// Clients have to hear of a joining node, too, in order to be its claimants in time.
bool nodes_have_changed(const meta::Catalog& before, const meta::Catalog& now) {
  const auto has_new_state = [&](const auto& entry) {
    const meta::Node* old = before.node(entry.first);
    return entry.second.type == meta::NodeType::data && (old == nullptr || old->state != entry.second.state);
  };
  const auto has_new_view = [&](const auto& entry) { return entry.second.view > before.view; };
  return std::ranges::any_of(now.nodes, has_new_state) || std::ranges::any_of(now.groups, has_new_view);
}

}  // namespace

// 0: this node's group is as it was, has no rows, or has restarted from its disks.
View Precedence::view_of_new_primaries(const meta::Catalog& before) const {
  const meta::Catalog& now = *context_.catalog;
  const meta::Group* group = context_.in_sync(context_.node) ? now.group(now.node(context_.node)->group) : nullptr;
  const bool has_changed = group != nullptr && group->view > before.view && group->restarted <= before.view;
  return has_changed && holds_fragments(now, group->id) ? group->view : 0;
}

// False: it has no replica of such a table.
bool Precedence::mark_moving_tables(const meta::Catalog& before) {
  const meta::Catalog& now = *context_.catalog;
  bool has_marked = false;
  before.tables.map().differences(now.tables.map(), [&](TableId id, const auto*, const auto*) {
    const meta::Table* old = before.table(id);
    TableState* state = replicas_.table(id);
    if (old == nullptr || state == nullptr || !takes_operations(now.table(id))) return;
    if (keeps_branches(*old, now.table(id))) return;
    for (const std::unique_ptr<Replica>& r : state->replicas) {
      if (r == nullptr) continue;
      r->precedence_view = now.view;
      has_marked = true;
    }
  });
  return has_marked;
}

void Precedence::view_changed(const meta::Catalog& before) {
  const meta::Catalog& now = *context_.catalog;
  const View new_primaries = view_of_new_primaries(before);
  if (new_primaries != 0) {
    const bool is_spent = are_all_done_ && context_.now >= history_began_ + kHistoryIsNeededAtLeast;
    if (is_spent) history_.end();  // its room is needed now
    history_.begin(new_primaries);
    history_began_ = context_.now;
  }
  const bool has_moving_tables = !clients_.claimants().empty() && mark_moving_tables(before);
  if (new_primaries != 0 || has_moving_tables) begin_period(now.view);
  if (has_moving_tables || nodes_have_changed(before, now)) tell_claimants();
  if (context_.replayed_view == Context::kAllReplayed) ended_view_ = now.view;
}

// A period that runs is not prolonged, so no series of views holds a request for longer.
void Precedence::begin_period(View view) {
  if (context_.replayed_view == Context::kAllReplayed) period_ends_ = context_.now + wire::kReplayPrecedence;
  context_.replayed_view = ended_view_;
  wanted_view_ = view;
  context_.replays_awaited_until = context_.now + kLateReplaysAwaited;
  review();
}

void Precedence::tell_claimants() {
  for (const auto& [session, claimant] : clients_.claimants()) {
    Writer& link = context_.writer(claimant.link);
    save(wire::add_message(link, wire::Type::view_news, 0, context_.worker, sizeof(View)), context_.catalog->view);
  }
}

void Precedence::review() {
  const bool runs = context_.replayed_view != Context::kAllReplayed;
  if (!runs && context_.lock_history == nullptr && context_.now >= context_.replays_awaited_until) {
    next_review_ = kNever;
    return;
  }
  View replayed = wanted_view_;
  are_all_done_ = true;
  for (auto& [session, claimant] : clients_.claimants()) {
    if (claimant.caught_up >= wanted_view_) continue;
    are_all_done_ = false;
    if (runs && context_.now >= period_ends_) claimant.is_late = true;
    if (!claimant.is_late) replayed = std::min(replayed, claimant.caught_up);
  }
  if (are_all_done_) context_.replays_awaited_until = 0;
  if (runs && replayed < wanted_view_) {
    NDB_PROBE("txn.replays_have_precedence");
    context_.replayed_view = std::max(replayed, ended_view_);
    next_review_ = period_ends_;
    return;
  }
  context_.replayed_view = Context::kAllReplayed;
  ended_view_ = context_.catalog->view;
  const Time history_ends = history_began_ + kHistoryLasts;
  if (context_.now >= history_ends) history_.end();
  next_review_ = context_.lock_history != nullptr ? history_ends : kNever;
}

}  // namespace ndb::txn
