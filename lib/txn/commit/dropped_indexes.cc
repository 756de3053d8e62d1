#include "txn/commit/dropped_indexes.h"

#include <algorithm>

#include "base/probe.h"
#include "txn/commit/operation_input.h"

namespace ndb::txn {

namespace {

constexpr Time kViewNoteEvery = 20 * kMillisecond;

struct ViewNote {
  View view = 0;
  View awaited = 0;  // the receiver answers if it has reached this one; 0 = never
};

// `before` is null if the worker learns of the table and of a change of its rules at once.
bool has_lost_index(const meta::Table* before, const meta::Table& now) {
  if (before == nullptr) return now.rules_view > now.created;
  const std::vector<TableId> kept = now.hidden();
  return std::ranges::any_of(before->hidden(), [&](TableId id) { return std::ranges::count(kept, id) == 0; });
}

}  // namespace

template <class Visit>
void DroppedIndexes::each_other_worker(Visit visit) const {
  for (const auto& [id, node] : context_.catalog->nodes) {
    if (node.state != meta::NodeState::in_sync || node.group == kNoGroup) continue;
    for (WorkerId w = 0; w < node.workers; w++) {
      const auto known = reached_.find({id, w});
      if (id != context_.node || w != context_.worker) visit(id, w, known == reached_.end() ? View{0} : known->second);
    }
  }
}

bool DroppedIndexes::holds_back(const wire::Execute& head, Bytes operations, View rules) const {
  const meta::Catalog& c = *context_.catalog;
  wire::Operation op;
  Bytes key, payload;
  for (std::uint16_t i = 0; i < head.operations && next_operation(operations, &op, &key, &payload); i++) {
    const meta::Table* t = op.kind >= wire::Op::insert ? c.table(TableId{op.table}) : nullptr;
    if (t == nullptr) continue;
    const bool may_be_dropped =
        rules > c.view && (!t->unique.empty() || !t->copies.empty() || !t->fulltext.empty() || t->has_directory());
    if (!may_be_dropped && !waiting_.contains(t->id)) continue;
    NDB_PROBE("txn.write_waits_for_dropped_index");
    return true;
  }
  return false;
}

void DroppedIndexes::view_changed(const meta::Catalog& before) {
  const meta::Catalog& c = *context_.catalog;
  if (before.view != 0) {
    before.tables.map().differences(c.tables.map(), [&](TableId id, const auto* old, const auto* now) {
      if (now != nullptr && (*now)->owner == 0 && has_lost_index(old == nullptr ? nullptr : old->get(), **now))
        waiting_[id] = (*now)->rules_view;
    });
  }
  if (!waiting_.empty()) {
    each_other_worker([&](NodeId node, WorkerId worker, View) {
      context_.send(node, worker, wire::Type::view_note, ViewNote{c.view});
    });
  }
  settle();
}

void DroppedIndexes::ask() {
  if (waiting_.empty()) return;
  View awaited = 0;
  for (const auto& [table, view] : waiting_) awaited = std::max(awaited, view);
  each_other_worker([&](NodeId node, WorkerId worker, View reached) {
    if (reached < awaited)
      context_.send(node, worker, wire::Type::view_note, ViewNote{context_.catalog->view, awaited});
  });
  context_.next_round = std::min(context_.next_round, context_.now + kViewNoteEvery);
}

void DroppedIndexes::on_note(const wire::Message& m, NodeId from) {
  if (m.body.size() < sizeof(ViewNote)) return;
  const auto note = load<ViewNote>(m.body.data());
  View& reached = reached_[{from, m.from}];
  reached = std::max(reached, note.view);
  if (note.awaited != 0 && note.awaited <= context_.catalog->view)
    context_.send(from, m.from, wire::Type::view_note, ViewNote{context_.catalog->view});
  settle();
}

void DroppedIndexes::settle() {
  settled_ = context_.catalog->view;
  if (waiting_.empty()) return;
  View everywhere = settled_;
  each_other_worker([&](NodeId, WorkerId, View reached) { everywhere = std::min(everywhere, reached); });
  std::erase_if(waiting_, [&](const auto& table) { return table.second <= everywhere; });
  for (const auto& [table, view] : waiting_) settled_ = std::min(settled_, view - 1);
}

}  // namespace ndb::txn
