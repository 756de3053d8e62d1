#include "node/peer_exchange.h"

#include <cstring>

#include "base/probe.h"

namespace ndb::node {

void PeerExchange::begin_view() {
  view_ = context_.catalog->view;
  members_.clear();
  for (const auto& [id, node] : context_.catalog->nodes) {
    const bool takes_part = node.state == meta::NodeState::in_sync && node.group != kNoGroup;
    if (takes_part && node.type == meta::NodeType::data) members_.push_back(id);
  }
  for (const NodeId id : members_) told_.at(id) = {};
  note_newest({.view = view_});
}

void PeerExchange::hear(NodeId from, Bytes body) {
  if (body.size() < Progress::kBytesAtLevel12) return;
  Progress progress;
  std::memcpy(static_cast<void*>(&progress), body.data(), std::min(body.size(), sizeof progress));
  note_newest(progress);
  // Release 1.4 does not say whether it speaks for all. If it is the hub, it does.
  const bool is_short = body.size() < sizeof progress;
  if (progress.is_of_all != 0) return note_sum(progress);
  heard_.at(from) = progress;
  if (is_short) heard_.at(from).is_of_all = 1;
}

void PeerExchange::note_newest(const Progress& progress) {
  if (progress.view > newest_.view) newest_ = {.view = progress.view};
  if (progress.view < newest_.view) return;
  newest_.turn = std::max(std::uint64_t{newest_.turn}, std::uint64_t{progress.turn});
  newest_.closing = std::max(Epoch{newest_.closing}, Epoch{progress.closing});
  newest_.closure.wanted = std::max(Epoch{newest_.closure.wanted}, Epoch{progress.closure.wanted});
}

// A former hub's message may arrive after that of its successor.
void PeerExchange::note_sum(const Progress& sum) {
  if (sum.view > of_all_.view) of_all_ = {.view = sum.view};
  if (sum.view < of_all_.view) return;
  of_all_.flushed = std::max(Epoch{of_all_.flushed}, Epoch{sum.flushed});
  const bool has_more_flags = (sum.flags & of_all_.flags) == of_all_.flags;
  if (sum.closing > of_all_.closing || (sum.closing == of_all_.closing && has_more_flags)) {
    of_all_.closing = sum.closing;
    of_all_.flags = sum.flags;
    of_all_.time_ms = sum.time_ms;
  }
  const Epoch wanted = std::max(Epoch{of_all_.closure.wanted}, Epoch{sum.closure.wanted});
  if (sum.closure.left >= of_all_.closure.left) {
    of_all_.closure = sum.closure;
  } else {
    of_all_.closure.is_used |= sum.closure.is_used;
  }
  of_all_.closure.wanted = wanted;
}

void PeerExchange::take_turn() {
  if (newest_.view == view_ && context_.catalog->feature_level >= wire::kLevelWithClosures) newest_.turn++;
}

wire::PeerProgress PeerExchange::sum(const Progress& own) const {
  Progress all = own;
  const auto add = [&](const Progress& other) {
    all.flushed = std::min(Epoch{all.flushed}, Epoch{other.flushed});
    all.flags &= other.closing == own.closing ? other.flags : std::uint8_t{0};
    all.time_ms = std::max(std::uint64_t{all.time_ms}, std::uint64_t{other.time_ms});
    all.closure.add(other.closure);
  };
  if (reports_to_hub()) {
    add(in_this_view(heard_[hub()].is_of_all != 0 ? heard_[hub()] : of_all_));
  } else {
    for (const NodeId id : members_) {
      if (id != context_.options.node) add(in_this_view(heard_[id]));
    }
  }
  all.flags |= Progress::kWaits;
  return all;
}

void PeerExchange::tell(const Progress& own) {
  if (reports_to_hub()) {
    if (is_news_to_hub(own)) send(own, hub());
    return;
  }
  Progress progress = has_hub() ? sum(own) : own;
  progress.is_of_all = has_hub() ? 1 : 0;
  if (has_hub()) NDB_PROBE("node.hub_of_peers");
  for (const NodeId id : members_) {
    if (id != context_.options.node && is_news_to_peer(progress, id)) send(progress, id);
  }
}

bool PeerExchange::is_news_to_peer(const Progress& progress, NodeId peer) const {
  const Progress& told = told_[peer];
  const wire::Closure& closure = progress.closure;
  if (closure.wanted > told.closure.wanted) return true;
  if (told.closure.left < closure.wanted && closure.wanted <= closure.left) return true;
  if (progress.closing == 0) return false;
  if (progress.closing != told.closing || progress.flags != told.flags) return true;
  return progress.flushed != told.flushed && heard_[peer].has(Progress::kWaits);
}

bool PeerExchange::is_news_to_hub(const Progress& own) const {
  const Progress& told = told_[hub()];
  const Progress known = in_this_view(of_all_);
  const wire::Closure& closure = own.closure;
  if (closure.wanted > std::max(Epoch{told.closure.wanted}, Epoch{known.closure.wanted})) return true;
  if (told.closure.left < closure.wanted && closure.wanted <= closure.left) return true;
  if (own.closing == 0) return false;
  if (own.closing > std::max(Epoch{told.closing}, Epoch{known.closing})) return true;
  if (own.flags != 0 && (own.closing != told.closing || own.flags != told.flags)) return true;
  return own.flushed != told.flushed;
}

void PeerExchange::send(Progress progress, NodeId to) {
  const env::LinkId link = context_.plane.peers().link_of(to);
  if (link == 0) return;
  progress.turn = turn();
  told_[to] = progress;
  Writer& w = context_.out->link(link);
  save(wire::add_message(w, wire::Type::peer_progress, kControl, kControl, sizeof progress), progress);
}

}  // namespace ndb::node
