#include "txn/replication/takeover.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"

namespace ndb::txn {

// Tables that have changed are updated at once. The others follow in settle_some(), if this node's standing has
// changed.
void Takeover::view_changed(const meta::Catalog& before) {
  const meta::Catalog& now = *context_.catalog;
  const meta::Node* self = now.node(context_.node);
  const meta::Group* group = self == nullptr ? nullptr : now.group(self->group);
  const Standing standing = self == nullptr
                                ? Standing{}
                                : Standing{self->group, group == nullptr ? 0 : group->view, self->workers, self->state};
  // A node that has been away may learn of thousands of tables at once. It has no replica then, and serves nobody.
  const bool changed = std::exchange(standing_, standing) != standing;
  const bool idle = replicas_.empty() && (standing.state != meta::NodeState::in_sync || standing.group == kNoGroup);
  const bool all_later = idle && (changed || before.tables.differences(now.tables) > context_.tables_at_once);
  if (changed || all_later) {
    context_.roles_settled = false;
    next_table_ = 0;
    space_.begin_recount();
  }
  if (all_later) return;
  before.tables.map().differences(now.tables.map(), [&](TableId id, const auto*, const auto* table) {
    table == nullptr ? drop_table(id) : update_table(*table);
  });
}

void Takeover::drop_table(TableId id) {
  work::add(1);
  TableState* t = replicas_.table(id);
  if (t == nullptr) return;
  for (auto& r : t->replicas) drop(std::move(r));
  replicas_.remove_table(id);
}

void Takeover::settle_some() {
  if (context_.roles_settled) return;
  work::Doing doing("changing the roles of fragments");
  const meta::Catalog& c = *context_.catalog;
  const TableId first = next_table_;
  for (std::uint32_t n = 0; next_table_ < c.next_table; next_table_++) {
    if (n == context_.tables_at_once || (next_table_ > first && context_.step_full())) {
      NDB_PROBE("txn.roles_change_later");
      return context_.continue_soon();
    }
    const auto* table = c.tables.pointer(next_table_);
    table != nullptr ? update_table(*table) : drop_table(next_table_);
    n += table != nullptr;
  }
  context_.roles_settled = true;
  space_.end_recount();
}

namespace {
constexpr std::uint64_t kRoleUnits = 32;  // of work

// No transaction is left whose changes it might lack.
bool shows_all(const Replica& r) {
  Bytes records = r.buffer.view(r.buffer.begin()), body;
  for (RecordHead head; next_record(records, &head, &body);) {
    if (head.kind == RecordKind::write || head.kind == RecordKind::prepare || head.kind == RecordKind::decide)
      return false;
  }
  return r.prepared.empty();
}

// The view in which the running reorganisation made the fragment; 0 = it is older. When a job is rolled back,
// the next one may reuse its fragment numbers, and a node may learn of both at once. The view tells such fragments
// apart.
View birth(const meta::Distribution& d, FragmentId f) {
  return d.steps.empty() || f < old_fragments(d) ? 0 : d.steps.front().view;
}
}  // namespace

void Takeover::update_table(const std::shared_ptr<const meta::Table>& table) {
  const meta::Catalog& c = *context_.catalog;
  const meta::Node* self = c.node(context_.node);
  const meta::Distribution& d = table->distribution;
  TableState& t = replicas_.open_table(table);
  index_builder_.table_changed(t);
  while (t.replicas.size() > d.groups.size()) {
    drop(std::move(t.replicas.back()), true);
    t.replicas.pop_back();
  }
  t.replicas.resize(d.groups.size());
  for (FragmentId f = 0; f < d.groups.size(); f++) {
    const bool here = self != nullptr && self->group != kNoGroup && d.groups[f] == self->group &&
                      self->state != meta::NodeState::down && c.worker(*self, f) == context_.worker;
    const Replica* r = t.replicas[f].get();
    const View born = birth(d, f);
    const bool another = r != nullptr && born != 0 && r->born != born && r->group_view != 0;
    if (!here || another) drop(std::move(t.replicas[f]), true);
    if (!here) continue;
    work::add(kRoleUnits);
    if (!t.replicas[f]) {
      Replica& made = replicas_.add(t, f);
      made.group = d.groups[f];
      made.born = born;
      made.role = self->state == meta::NodeState::in_sync ? Role::backup : Role::joining;
      persistence_.log_created(made);
      index_builder_.added(made);
    }
    update_replica(*t.replicas[f]);
    index_builder_.review(*t.replicas[f]);
    // The old fragments have given no lease since the last phase but one, and writers leave them out from the next.
    if (d.phase == meta::Phase::switched) t.replicas[f]->row_lease.hold(context_.now);
    space_.count_source(*t.replicas[f]);
  }
  for (const TableId hidden : table->alteration.tables) index_builder_.review(hidden);
}

void Takeover::update_replica(Replica& r) {
  const meta::Group* g = context_.catalog->group(r.group);
  NDB_CHECK(g != nullptr);
  const View view = std::max(g->view, r.born);
  if (view == r.group_view) return;
  const bool restarted = g->restarted > r.group_view;
  r.group_view = view;
  const Context::Home home = context_.home(r.ref);
  const View former_view = r.primaries_view;
  // A node comes into sync in the very next view of its group, so no other primary can have been in between.
  const bool keeps_primary = r.role == Role::joining && !joining() && !restarted && home.node == r.primary;
  if (!keeps_primary || former_view == 0) r.primaries_view = std::max(g->primaries_view(), r.born);
  r.primary = home.node;
  r.primary_worker = home.worker;
  if (joining()) {
    fill_receiver_.restart(r);
    return;
  }
  if (restarted) begin_streams_anew(r, g->restarted);
  if (r.primary == context_.node) {
    if (restarted || !r.is_primary()) {
      r.former_view = std::max(former_view, r.born);
      r.primary_since = r.precedence_view = restarted || former_view == 0 ? 0 : view;
    }
    become_primary(r);
  } else {
    become_backup(r);
  }
}

// The whole cluster was restored from its disks at one epoch: all replicas are equal, no transaction is open, and the
// streams restart at a sequence number on which all replicas agree.
void Takeover::begin_streams_anew(Replica& r, View restarted) {
  NDB_PROBE("txn.streams_begin_anew");
  r.prepared.clear();
  r.pieces.clear();
  r.decided.clear();
  replication_.reset(r, restarted << 20);
}

void Takeover::become_primary(Replica& r) {
  r.fills.clear();
  if (!r.is_primary()) {
    r.role = Role::takeover;
    r.tail_committed = false;
    r.takeover_end = r.appended;
    r.takeover_view = r.group_view;
    r.mark = std::min(r.mark, r.appended);
  }
  if (r.role == Role::takeover || !r.decided.empty()) coordinator_.watch_decisions(r);
  replication_.lead(r, context_.catalog->backups(r.group, r.ref));
}

void Takeover::become_backup(Replica& r) {
  participant_.demote(r, Role::backup);
  r.forbidden.clear();
  r.fills.clear();
  replication_.follow(r);
}

void Takeover::advance(Replica& r) {
  NDB_CHECK(r.role == Role::takeover);
  if (r.committed < r.takeover_end) return;
  for (const RemoteReplica& p : r.remotes) {
    if (p.counts && !replication_.streams_to(p)) return;
  }
  r.tail_committed = true;
  if (r.prepared.empty()) {
    r.role = Role::primary;
    if (r.primary_since != 0)
      r.row_lease.hold(context_.now);  // its predecessor has died, or has acknowledged this view
    if (!r.pieces.view().empty()) participant_.drop_pieces(r);
    coordinator_.adopt(r);
    return;
  }
  in_doubt_.add(r);
  // Ask their anchors soon.
  if (context_.next_round > context_.now + kMillisecond) context_.next_round = context_.now;
}

void Takeover::ask_anchors() {
  in_doubt_.keep_if([&](const Replica& r) {
    if (r.role != Role::takeover || !r.tail_committed) return false;
    r.prepared.each([&](const TxnId& t, const Prepared& q) {
      if (!q.resolved) participant_.ask_anchor(t, q.anchor, r.ref);
    });
    return true;
  });
}

void Takeover::drop(std::unique_ptr<Replica> r, bool has_moved) {
  if (!r) return;
  const bool is_complete = has_moved && context_.in_sync(context_.node) && r->role != Role::joining && shows_all(*r);
  participant_.demote(*r, Role::backup);
  replication_.forget(*r);
  persistence_.log_dropped(*r);
  participant_.finish_undoing(*r, Slice::whole(context_));
  coordinator_.forget(*r);
  fill_sender_.forget(*r);
  in_doubt_.remove(*r);
  NDB_CHECK(r->branches == 0);
  is_complete ? replicas_.remove_later(std::move(r)) : replicas_.remove(std::move(r));
}

}  // namespace ndb::txn
