// The tables about open transactions and their locks. Those of the server show the transactions of this process.
#include <map>

#include "client/context.h"
#include "info/rows.h"

namespace ndb::info {
namespace {

using Open = view::Activity::Transaction;
using ListedLock = client::Inspected<wire::RowLock>::Item;

// The open transactions, and the clients that own them.
class Owners {
 public:
  Owners(const Sources& sources, Contents* out) : activity_(sources.management.activity()) {
    if (!activity_) return;
    for (const wire::ClientInfo& client : activity_->clients) {
      nodes_[client.id] = client.node;
      if (client.name == sources.cluster.options().name) own_.insert(client.id);
    }
    for (const Open& t : all()) by_id_[t.id] = &t;
    for (const NodeId node : activity_->silent) warn_of_silence(node, out);
    if (activity_->left_out != 0)
      out->warnings.push_back(
          fmt::format("the youngest {} transactions and snapshots are left out", activity_->left_out));
  }
  Owners(const Owners&) = delete;
  Owners& operator=(const Owners&) = delete;

  Failure failure() const { return activity_.failure(); }
  const std::vector<Open>& all() const { return activity_->transactions; }  // REQUIRES: no failure()
  const Open* find(std::uint64_t id) const { return by_id_.contains(id) ? by_id_.at(id) : nullptr; }
  NodeId client_node(const Open* t) const {
    return t != nullptr && nodes_.contains(t->client) ? nodes_.at(t->client) : 0;
  }
  // Turns the last row into one of a server's table, or removes it.
  void keep_if_own(const Open* t, Contents* out) const {
    if (t == nullptr || !own_.contains(t->client)) return out->rows.pop_back();
    out->rows.back().insert(out->rows.back().begin(), value_of(if_any(t->user.connection)));
  }

 private:
  const Result<view::Activity> activity_;
  std::map<view::PublicId, const Open*> by_id_;
  std::map<view::PublicId, NodeId> nodes_;
  std::set<view::PublicId> own_;
};

const char* operation_word(wire::Op op) {
  if (op == wire::Op::insert) return "INSERT";
  if (op == wire::Op::remove) return "DELETE";
  return op > wire::Op::insert ? "UPDATE" : "READ";
}

void add_lock(const ListedLock& item, Contents* out) {
  using enum wire::RowLock::Flags;
  const wire::RowLock& l = item.value;
  add_row(out, item.node, item.worker, l.table, l.fragment, l.row, if_any(l.transaction),
          (l.flags & kExclusive) != 0 ? "X" : "S", (l.flags & kWaits) != 0 ? "W" : "H",
          (l.flags & kFirstHolder) != 0 ? "*" : "", operation_word(l.operation), l.duration_ms, l.number,
          if_any(l.waits_for));
}

template <class Add>
Failure each_lock(const Sources& sources, Contents* out, Add add) {
  const auto locks = client::inspect_locks(sources.cluster);
  if (!locks) return locks.failure();
  for (const ListedLock& item : locks->items) add(item);
  warn_of_gaps(*locks, out);
  for (const NodeId node : locks->incomplete)
    out->warnings.push_back(fmt::format("node {} has more locks than are listed", node));
  return {};
}

Failure fill_transactions(const Sources& sources, bool of_server, Contents* out) {
  const Owners owners(sources, out);
  if (Failure f = owners.failure()) return f;
  for (const Open& t : owners.all()) {
    if (t.node == 0) continue;
    const char* state = t.state == "committing" ? "Committing" : t.state == "preparing" ? "Preparing" : "Started";
    add_row(out, t.node, t.worker, t.id, state, t.operations, t.pending_operations, t.idle_ms / 1000,
            owners.client_node(&t), kNull);
    if (of_server) owners.keep_if_own(&t, out);
  }
  return {};
}

Failure fill_operations(const Sources& sources, bool of_server, Contents* out) {
  const Owners owners(sources, out);
  if (Failure f = owners.failure()) return f;
  return each_lock(sources, out, [&](const ListedLock& item) {
    const wire::RowLock& l = item.value;
    const Open* t = owners.find(l.transaction);
    const bool has_coordinator = t != nullptr && t->node != 0;
    const char* read = (l.flags & wire::RowLock::kExclusive) != 0 ? "READ-EX" : "READ-SH";
    add_row(out, item.node, item.worker, if_any(l.transaction),
            l.operation < wire::Op::insert ? read : operation_word(l.operation),
            (l.flags & wire::RowLock::kWaits) != 0 ? "WaitLock" : "Prepared", l.table, l.fragment,
            owners.client_node(t), kNull, has_coordinator ? std::optional(t->node) : std::nullopt, kNull,
            has_coordinator ? std::optional(t->worker) : std::nullopt);
    if (of_server) owners.keep_if_own(t, out);
  });
}

}  // namespace

Failure fill_cluster_transactions(const Sources& s, Contents* out) { return fill_transactions(s, false, out); }
Failure fill_server_transactions(const Sources& s, Contents* out) { return fill_transactions(s, true, out); }
Failure fill_cluster_operations(const Sources& s, Contents* out) { return fill_operations(s, false, out); }
Failure fill_server_operations(const Sources& s, Contents* out) { return fill_operations(s, true, out); }

Failure fill_cluster_locks(const Sources& sources, Contents* out) {
  return each_lock(sources, out, [&](const ListedLock& item) { add_lock(item, out); });
}

Failure fill_server_locks(const Sources& sources, Contents* out) {
  const Owners owners(sources, out);
  if (Failure f = owners.failure()) return f;
  return each_lock(sources, out, [&](const ListedLock& item) {
    add_lock(item, out);
    owners.keep_if_own(owners.find(item.value.transaction), out);
  });
}

}  // namespace ndb::info
