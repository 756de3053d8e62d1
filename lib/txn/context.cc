#include "txn/context.h"

#include "base/check.h"

namespace ndb::txn {

void OpenViews::begin(View v) {
  if (!open_.empty() && open_.back().view == v) {
    open_.back().transactions++;
  } else {
    open_.push_back({v, 1});
  }
}

void OpenViews::end(View v) {
  for (Open& o : open_) {
    if (o.view != v) continue;
    NDB_CHECK(o.transactions > 0);
    o.transactions--;
    break;
  }
  while (!open_.empty() && open_.front().transactions == 0) open_.pop_front();
}

bool Context::in_sync(NodeId id) const {
  const meta::Node* n = catalog->node(id);
  return n != nullptr && n->state == meta::NodeState::in_sync;
}

std::vector<Context::Member> Context::members() const {
  std::vector<Member> all;
  for (const auto& [id, n] : catalog->nodes) {
    if (n.type != meta::NodeType::data || n.state != meta::NodeState::in_sync || n.group == kNoGroup) continue;
    for (WorkerId w = 0; w < std::max<WorkerId>(n.workers, 1); w++) all.push_back({id, w});
  }
  return all;
}

void Context::answer_call(env::LinkId link, std::uint32_t request, Error error, Bytes result) {
  Writer& w = writer(link);
  const std::size_t at = wire::begin_message(w, wire::Type::call_reply, 0, worker);
  w.u32(request);
  w.put(error);
  w.raw(result);
  wire::end_message(w, at);
}

Context::Home Context::home(FragmentRef ref) const {
  const meta::Table* t = catalog->table(ref.table);
  if (t == nullptr || ref.fragment >= t->distribution.groups.size()) return {};
  Home h{true, catalog->primary(t->distribution.groups[ref.fragment], ref), 0};
  if (const meta::Node* n = catalog->node(h.node)) h.worker = catalog->worker(*n, ref.fragment);
  return h;
}

}  // namespace ndb::txn
