// A worker that is a part: directives of the node in, parcels out, and clients and other workers on links of its own.
#include <algorithm>

#include "base/probe.h"
#include "base/text.h"
#include "node/worker_part.h"

namespace ndb::node {

void WorkerPart::step(Time now, const env::Event& event, env::Outbox& out) {
  using env::EventKind;
  std::unique_ptr<ToWorker> directives;
  if (event.kind == EventKind::parcel) directives.reset(static_cast<ToWorker*>(event.parcel->release()));
  Epoch epoch = epoch_;
  if (directives != nullptr) epoch = std::max(epoch, directives->epoch);
  const NodeId peer = event.kind == EventKind::frame ? routes_.node_of(event.link) : NodeId{0};
  if (peer != 0) epoch = std::max(epoch, event.epoch);  // however far: epochs order its decisions before ours
  if (event.kind == EventKind::frame && event.epoch > epoch && event.epoch - epoch < limits::kEpochLeapMax) {
    NDB_PROBE("worker.epoch_from_client");
    epoch = event.epoch;
  }
  out.epoch = epoch;
  collected_ = std::min(collected_, out.touched().size());  // output of earlier steps may have left
  begin(now, epoch, out);
  routes_.begin(now, out);
  if (directives != nullptr) {
    hear(*directives);
    FromWorker& r = next();
    r.answers++;
    for (auto& e : directives->empties) spare_.push_back(std::move(e));
    directives->empties.clear();
    directives->directives.clear();
    directives->bytes.clear();
    directives->links.clear();
    directives->peer_links.clear();
    r.empties.push_back(std::move(directives));
  }
  if (peer != 0 && !take_all(event.data, event.link, peer)) routes_.close(event.link);
  if (event.kind == EventKind::frame && owns(event.link) && own_[event.link].client)
    take_foreign(event.data, event.link);
  if (event.kind == EventKind::link_down) link_ended(event.link);
  run();
  client_leases_.expire(now, out, [&](env::LinkId) {
    out.log(env::Severity::info, fmt::format("node {}: the lease of a client of worker {} has expired, link closed",
                                             options_.node, options_.worker));
  });
  routes_.sort(collected_);
  collect();
  out.wake_at(std::min(wake(), routes_.wake()));
}

// ---- in

void WorkerPart::hear(ToWorker& directives) {
  heard_ = directives.mark;
  for (const Directive& w : directives.directives) {
    if (w.kind == Directive::Kind::messages) {
      if (!owns(w.link)) routes_.set_backlog(w.link, w.backlog);
      const bool whole = take_all(directives.bytes.view().substr(w.a, w.b - w.a), w.link, w.node);
      NDB_CHECK(whole);  // the node has looked at each
      continue;
    }
    // Output for a link that has closed, written before the worker knew it: it must not reach the number's next holder.
    if (w.kind == Directive::Kind::client_down) {
      forget_output(w.link);
      link_ended(w.link);  // it closed before it was ours
    }
    if (w.kind == Directive::Kind::node_down && links_[w.node] != 0) forget_output(links_[w.node]);
    if (w.kind == Directive::Kind::node_down) routes_.node_down(w.node);
    if (w.kind == Directive::Kind::node_up) routes_.node_up(w.node, w.link);
    if (w.kind == Directive::Kind::client_here) take_over(w.link, true, w.node);
    obey(w);
    if (w.kind == Directive::Kind::catalog) check_clients();
  }
  for (const WorkerLink& link : directives.peer_links) {
    take_over(link.link, false, 0);
    out_->send_first(link.link);
    routes_.adopt(link);
  }
}

// Messages that the node has passed on, or that a worker of the node `from` has sent. False: the rest is damaged.
bool WorkerPart::take_all(Bytes payload, env::LinkId link, NodeId from) {
  const env::LinkId answers = from != 0 && link != env::kSelf ? links_[from] : link;
  wire::Message run[kRun];
  std::size_t n = 0;
  bool damaged = false;
  while (wire::next_message(payload, &run[n], &damaged)) {
    if (from != 0 && !routes_.admits(run[n], link, from)) continue;
    if (from == 0 && run[n].type == static_cast<std::uint16_t>(wire::Type::client_heartbeat)) {
      if (owns(link)) client_leases_.on_heartbeat(link, run[n].body, *out_);
      continue;
    }
    if (++n < kRun) continue;
    take(run, n, answers, from);
    n = 0;
  }
  take(run, n, answers, from);
  return !damaged;
}

// Messages of a client, which the node has not checked.
void WorkerPart::take_foreign(Bytes payload, env::LinkId link) {
  client_leases_.on_frame(link);
  wire::Message run[kRun];
  std::size_t n = 0;
  bool damaged = false;
  while (wire::next_message(payload, &run[n], &damaged)) {
    const auto type = static_cast<wire::Type>(run[n].type);
    const bool is_request = (type >= wire::Type::execute && type <= wire::Type::outcome) ||
                            type == wire::Type::transaction_user || type == wire::Type::replay;
    if (run[n].to != options_.worker || !is_request) {
      damaged = type != wire::Type::client_heartbeat;
      if (damaged) break;
      client_leases_.on_heartbeat(link, run[n].body, *out_);
      continue;
    }
    if (++n < kRun) continue;
    take(run, n, link, 0);
    n = 0;
  }
  take(run, n, link, 0);
  if (!damaged) return;
  NDB_PROBE("worker.malformed_from_client");
  out_->log(env::Severity::warning, fmt::format("node {}: malformed frame from a client of worker {}, link closed",
                                                options_.node, options_.worker));
  out_->close(link);
}

void WorkerPart::take_over(env::LinkId link, bool client, NodeId api_node) {
  if (link >= own_.size()) own_.resize(link + 1);
  NDB_CHECK(!own_[link].here);
  own_[link] = {true, client, api_node};
  own_links_ += client ? 1 : 0;
}

void WorkerPart::link_ended(env::LinkId link) {
  if (!owns(link)) return;
  // Its number may return as one of the node's before this round ends, and collect() must then see it.
  out_->slot(link).bytes.clear();
  collected_ = 0;
  if (!std::exchange(own_[link], {}).client) return routes_.link_down(link);
  own_links_--;
  client_leases_.forget(link);
  client_down(link);
}

// As control::Peers does for the links of the node: a client that is no longer in the configuration is turned away.
void WorkerPart::check_clients() {
  if (catalog_->generation == 0) return;
  for (env::LinkId link = 1; link < own_.size(); link++) {
    if (!own_[link].here || own_[link].api_node == 0) continue;
    const meta::Node* n = catalog_->node(own_[link].api_node);
    if (n == nullptr || n->type != meta::NodeType::api || n->disabled) out_->close(link);
  }
}

// ---- out

FromWorker& WorkerPart::next() {
  if (next_ != nullptr) return *next_;
  if (spare_.empty()) {
    next_ = std::make_unique<FromWorker>();
    return *next_;
  }
  next_ = std::move(spare_.back());
  spare_.pop_back();
  next_->answers = 0;
  next_->pieces.clear();
  next_->bytes.clear();
  next_->others.clear();
  next_->logs.clear();
  return *next_;
}

// Output for links of the node goes into the next parcel; output for our own links stays in place.
void WorkerPart::collect() {
  std::vector<env::LinkId>& touched = out_->touched();
  std::size_t kept = collected_;
  for (std::size_t i = collected_; i < touched.size(); i++) {
    const env::LinkId link = touched[i];
    if (owns(link)) {
      touched[kept++] = link;
      continue;
    }
    env::Outbox::Out& slot = out_->slot(link);
    slot.touched = false;
    if (slot.bytes.empty()) continue;
    FromWorker& r = next();
    const std::size_t at = r.bytes.size();
    r.bytes.raw(slot.bytes.view());
    r.pieces.push_back({link, at, r.bytes.size()});
    out_->give_back(slot.bytes);
  }
  touched.resize(kept);
  collected_ = kept;
  if (!out_->logs.empty()) {
    std::vector<std::pair<env::Severity, std::string>>& logs = next().logs;
    std::move(out_->logs.begin(), out_->logs.end(), std::back_inserter(logs));
    out_->logs.clear();
  }
}

void WorkerPart::forget_output(env::LinkId link) {
  out_->slot(link).bytes.clear();
  if (next_ == nullptr) return;
  std::erase_if(next_->pieces, [&](const FromWorker::Piece& p) { return p.link == link; });
}

std::unique_ptr<env::Parcel> WorkerPart::parcel() {
  FromWorker& r = next();
  // Details wait for the next answer, unless a start is being watched.
  tell(&r, r.answers != 0 || joining_ || !worker_.persistence().recovered());
  r.epoch = epoch_;
  if (r.answers == 0 && r.pieces.empty() && others_.empty() && r.logs.empty() && !r.has_job && !r.has_backup &&
      r.passes.empty() && !r.has_details && r.status == told_ && !routes_.has_news()) {
    return nullptr;
  }
  std::swap(r.others, others_);
  routes_.take_news(&r.ended_links, &r.confused);
  told_ = r.status;
  return std::move(next_);
}

}  // namespace ndb::node
