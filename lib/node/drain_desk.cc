#include "node/drain_desk.h"

namespace ndb::node {

// A finished order is sent once, and stays until this node has its view.
void DrainDesk::on_orders(NodeId proposer, const wire::DrainOrders& orders) {
  std::erase_if(orders_, [&](const auto& o) { return o.second.proposer == proposer && o.second.order.done_in == 0; });
  for (const wire::DrainOrder& order : orders.items)
    orders_[order.id] = {order, proposer, context_.now + wire::kDrainOrderLasts};
  reported_.erase(proposer);
  noted_.clear();
}

bool DrainDesk::is_void(const Ordered& ordered) const {
  const meta::Catalog& catalog = *context_.catalog;
  if (context_.now >= ordered.until) return true;
  if (ordered.order.done_in != 0) return catalog.view >= ordered.order.done_in;
  const meta::Node* proposer = catalog.node(ordered.proposer);
  return proposer != nullptr && proposer->type == meta::NodeType::data && proposer->state == meta::NodeState::down;
}

void DrainDesk::tell_workers() {
  std::erase_if(orders_, [&](const auto& entry) { return is_void(entry.second); });
  const auto order_of = [](const auto& entry) -> const wire::DrainOrder& { return entry.second.order; };
  if (std::ranges::equal(orders_, told_, {}, order_of)) return;
  told_.clear();
  std::ranges::transform(orders_, std::back_inserter(told_), order_of);
  const auto all = std::make_shared<wire::DrainOrders>(wire::DrainOrders{told_});
  context_.workers.tell_all({.kind = Directive::Kind::drains, .drains = all});
}

std::optional<wire::DrainReport> DrainDesk::sum_of_workers(const wire::DrainOrder& order) const {
  wire::DrainReport sum{order.id, order.round};
  for (const WorkerProxy& worker : context_.workers) {
    const auto report = std::ranges::find(worker.status.drains, order.id, &wire::DrainReport::id);
    if (report == worker.status.drains.end() || report->round != order.round) return std::nullopt;
    sum.add(*report);
  }
  return sum;
}

// The notes go first, because a report may end the drain.
void DrainDesk::report() {
  const control::Peers& peers = context_.plane.peers();
  wire::DrainNotes notes;
  for (const WorkerProxy& worker : context_.workers)
    std::ranges::copy(worker.status.drain_notes, std::back_inserter(notes.items));
  if (std::exchange(noted_, notes.items) != notes.items) {
    for (const env::LinkId link : peers.links(wire::PeerKind::mgm)) wire::write_record(context_.out->link(link), notes);
  }
  std::map<NodeId, wire::DrainReports> by_proposer;
  for (const auto& [id, ordered] : orders_) {
    if (const auto sum = sum_of_workers(ordered.order)) by_proposer[ordered.proposer].items.push_back(*sum);
  }
  for (const auto& [proposer, reports] : by_proposer) {
    if (std::exchange(reported_[proposer], reports.items) == reports.items) continue;
    if (proposer == context_.options.node) {
      context_.plane.drains().on_reports(context_.now, proposer, reports);
    } else if (const env::LinkId link = peers.link_of(proposer)) {
      wire::write_record(context_.out->link(link), reports);
    }
  }
}

}  // namespace ndb::node
