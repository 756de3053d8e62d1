#include "node/workers.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace ndb::node {

Workers::Workers(const NodeOptions& options, control::Peers& peers) : options_(options), peers_(peers) {
  const config::Settings defaults;  // until the configuration is known
  const auto memory = options.workers > 1 ? std::make_shared<txn::NodeMemory>(options.workers) : nullptr;
  all_.resize(options.workers);
  for (WorkerId n = 0; n < options.workers; n++) {
    txn::WorkerOptions o;
    o.node = options.node;
    o.worker = n;
    o.memory_bytes = options.memory_each();
    o.lock_wait = defaults.lock_wait;
    o.inactive = defaults.inactive;
    o.tables_at_once = options.tables_at_once;
    o.accepts_older_epoch = options.accepts_older_epoch;
    o.slice_rows = options.slice_rows;
    o.memory_ahead = options.memory_ahead;
    o.process = options.process;
    o.node_memory = memory;
    WorkerProxy& w = all_[n];
    w.part = std::make_unique<WorkerPart>(o);
    if (n < options.disks.size()) {
      w.part->attach_disk(*options.disks[n], {options.disk_cluster, options.node, n, options.workers},
                          options.seed | 1);
    }
    if (n < options.data_files.size())
      w.part->attach_data_files(*options.data_files[n], options.value_log, options.workers);
    if (n < options.backup_files.size()) w.part->attach_backups(*options.backup_files[n]);
    w.part->tell(&only_);
    accept(w, only_);
  }
}

// ---- the only one, in the node's step

void Workers::begin(Time now, Epoch epoch, env::Outbox& out) {
  epoch_ = epoch;
  out_ = &out;
  if (alone()) all_[0].part->begin(now, epoch, out);
}

void Workers::set_epoch(Epoch epoch) {
  epoch_ = epoch;
  if (alone()) all_[0].part->set_epoch(epoch);
}

void Workers::look() {
  if (!alone()) return;
  all_[0].part->tell(&only_);
  accept(all_[0], only_);
}

void Workers::run() {
  std::erase_if(congested_, [&](env::LinkId link) {
    if (out_->backlog(link) > limits::kFrameBytesFull) return false;
    for (WorkerProxy& w : all_) tell(w, {.kind = Directive::Kind::messages, .link = link, .backlog = 0});
    return true;
  });
  if (!alone()) return;
  all_[0].part->run();
  look();
}

// ---- to the workers

ToWorker& Workers::next_for(WorkerProxy& w) {
  if (w.next) return *w.next;
  if (w.spare.empty()) {
    w.next = std::make_unique<ToWorker>();
  } else {
    w.next = std::move(w.spare.back());
    w.spare.pop_back();
  }
  return *w.next;
}

void Workers::tell(WorkerProxy& w, const Directive& directive) {
  if (alone())
    w.part->obey(directive);
  else
    next_for(w).directives.push_back(directive);
}

std::uint64_t Workers::tell_all(const Directive& directive) {
  mark_++;
  for (WorkerProxy& w : all_) tell(w, directive);
  return mark_;
}

bool Workers::heard(std::uint64_t mark) const {
  return alone() || every([&](const Status& s) { return s.heard >= mark; });
}

// Its bytes are appended to those before it.
void Workers::pass_on(const wire::Message& m, env::LinkId link, NodeId from) {
  relayed_ += from != 0 && link != env::kSelf ? 1 : 0;
  ToWorker& next = next_for(all_[m.to]);
  const std::size_t at = next.bytes.size();
  next.bytes.raw(Bytes(m.body.data() - wire::kMessageHeaderBytes, wire::kMessageHeaderBytes + m.body.size()));
  if (!next.directives.empty()) {
    Directive& last = next.directives.back();
    if (last.kind == Directive::Kind::messages && last.link == link && last.node == from && last.b == at) {
      last.b = next.bytes.size();
      return;
    }
  }
  Directive w;
  w.link = link;
  w.node = from;
  w.a = at;
  w.b = next.bytes.size();
  w.backlog = out_->backlog(link);
  if (w.backlog > limits::kFrameBytesFull) congested_.insert(link);
  next.directives.push_back(std::move(w));
}

void Workers::peer_up(env::LinkId link) {
  if (link >= link_since_.size()) link_since_.resize(link + 1);
  link_since_[link] = mark_;
}

// A client whose link is for one worker belongs to that worker alone.
void Workers::client_changed(const control::Peers::Change& c) {
  using Kind = control::Peers::Change::Kind;
  const bool up = c.kind == Kind::up;
  if (!up && c.kind != Kind::down) return;
  // A client that writes nothing needs no session beyond its link, and must not choose one that a writer uses.
  const auto identity = out_->identity(c.link);
  const bool reader = identity && !identity->has(env::Right::write);
  Directive directive{.kind = up ? Directive::Kind::client_up : Directive::Kind::client_down,
                      .node = c.node,
                      .link = c.link,
                      .a = reader ? sessions_.next() : c.session,
                      .b = wire::id_of_client(c.session),
                      .identity = identity};
  if (c.worker_links == 0) {
    tell_all(directive);
    return;
  }
  WorkerProxy& w = all_[c.worker_links - 1u];
  mark_++;
  if (up) {
    directive.kind = Directive::Kind::client_here;
    tell(w, directive);
    w.next->links.push_back(c.link);
  } else {  // before it went there
    std::erase(next_for(w).links, c.link);
    tell(w, directive);
  }
}

std::unique_ptr<env::Parcel> Workers::parcel_for(std::size_t part) {
  WorkerProxy& w = all_[part];
  if (w.under_way == kUnderWayMax) return nullptr;
  const auto its = [&](const WorkerLink& link) { return link.ours == part; };
  const bool links = std::ranges::any_of(arriving_, its);
  if ((!w.next || w.next->directives.empty()) && w.told_epoch == epoch_ && !links) return nullptr;
  ToWorker& next = next_for(w);
  next.mark = mark_;
  next.epoch = w.told_epoch = epoch_;
  next.empties.swap(w.empties);
  std::erase_if(next.links, [&](env::LinkId link) { return !peers_.known(link); });  // closed in this same step
  for (env::LinkId link : next.links) peers_.forget(link);
  std::ranges::copy_if(arriving_, std::back_inserter(next.peer_links), its);
  std::erase_if(arriving_, its);
  for (const WorkerLink& link : next.peer_links) next.links.push_back(link.link);
  w.under_way++;
  return std::move(w.next);
}

bool Workers::behind() const {
  return std::any_of(begin(), end(),
                     [](const WorkerProxy& w) { return w.next && w.next->bytes.size() > limits::kPartBytesFull; });
}

// ---- their links to other workers

void Workers::link_ended(env::LinkId link) {
  const auto found = std::ranges::find(arriving_, link, &WorkerLink::link);
  if (found == arriving_.end()) return;
  ended_links_.push_back(*found);
  arriving_.erase(found);
}

void Workers::close_links_to(NodeId node) {
  for (const WorkerLink& link : arriving_) {
    if (link.node == node) out_->close(link.link);
  }
  std::erase_if(arriving_, [&](const WorkerLink& link) { return link.node == node; });
}

std::size_t Workers::peer_links() const {
  std::size_t n = arriving_.size();
  for (const WorkerProxy& w : all_) n += w.status.peer_links;
  return n;
}

// ---- from the workers

Epoch Workers::on_parcel(const env::Event& event) {
  WorkerProxy& w = all_[event.tag];
  std::unique_ptr<FromWorker> r(static_cast<FromWorker*>(event.parcel->release()));
  NDB_CHECK(w.under_way >= r->answers);
  w.under_way -= r->answers;
  for (auto& e : r->empties) w.spare.push_back(std::move(e));
  r->empties.clear();
  const Epoch epoch = r->epoch;  // raised by its clients; its output carries that epoch
  send_pieces(*r);
  for (auto& [severity, text] : r->logs) out_->log(severity, std::move(text));
  ended_links_.insert(ended_links_.end(), r->ended_links.begin(), r->ended_links.end());
  for (const NodeId node : r->confused) {
    if (peers_.link_of(node) == 0) continue;
    out_->log(env::Severity::warning,
              fmt::format("node {}: messages of node {} are out of sequence, link closed", options_.node, node));
    out_->close(peers_.link_of(node));
  }
  Bytes rest = r->others.view();
  wire::Message m;
  bool damaged = false;
  while (wire::next_message(rest, &m, &damaged)) {
    if (m.to < all_.size()) pass_on(m, env::kSelf, options_.node);
  }
  NDB_CHECK(!damaged);
  accept(w, *r);
  if (w.empties.size() < kEmptiesMax) w.empties.push_back(std::move(r));
  return epoch;
}

// Output for a link number that has another holder by now is dropped.
void Workers::send_pieces(const FromWorker& r) {
  for (const FromWorker::Piece& p : r.pieces) {
    if (!peers_.known(p.link) || p.link >= link_since_.size() || r.status.heard < link_since_[p.link]) continue;
    out_->link(p.link).raw(r.bytes.view().substr(p.begin, p.end - p.begin));
  }
}

[[gnu::flatten]] void Workers::accept(WorkerProxy& w, FromWorker& r) {
  news_.fills |= w.status.filled_epoch == 0 && r.status.filled_epoch != 0;
  news_.recovered |= (!w.status.recovered && r.status.recovered) || (!w.status.reach && r.status.reach);
  w.status = r.status;
  if (r.has_details) std::swap(w.details, r.details);
  if (r.has_job) {
    std::swap(w.job, r.job);
    w.job_news = true;
  }
  if (!r.passes.empty() && out_ != nullptr) {
    for (const env::LinkId link : peers_.links(wire::PeerKind::mgm)) out_->link(link).raw(r.passes.view());
    r.passes.clear();
  }
  if (r.has_backup) {
    news_.backup |= r.backup.stage != w.backup.stage || r.backup.attempt != w.backup.attempt;
    std::swap(w.backup, r.backup);
  }
  if (options_.worker_links && options_.workers > 1) {
    std::uint32_t links = 0;
    for (const WorkerProxy& each : all_) links += each.status.own_links;
    // Half of the places: the rest is for clients without any link. Beyond that a client's workers share one.
    const std::size_t places = out_ != nullptr ? out_->links_max : limits::kLinksMax;
    peers_.set_worker_links(links < places / 2 ? options_.workers : std::uint8_t{0});
  }
  if (r.reports > w.reports) {
    w.reports = r.reports;
    std::swap(w.fragments, r.fragments);
  }
}

bool Workers::job_report(reorg::JobReport* report, bool* news) const {
  *report = all_[0].job;
  *news = all_[0].job_news;
  for (std::size_t i = 1; i < all_.size(); i++) {
    const reorg::JobReport& j = all_[i].job;
    if (j.job != report->job || j.phase != report->phase || j.view != report->view) return false;
    report->fragments.insert(report->fragments.end(), j.fragments.begin(), j.fragments.end());
    *news = *news || all_[i].job_news;
  }
  return true;
}

void Workers::job_told() {
  for (WorkerProxy& w : all_) w.job_news = false;
}

wire::BackupProgress Workers::backup_progress() const {
  wire::BackupProgress sum = all_[0].backup;
  for (std::size_t i = 1; i < all_.size() && sum.stage != wire::BackupStage::failed; i++) {
    const wire::BackupProgress& p = all_[i].backup;
    if (p.backup != sum.backup || p.attempt != sum.attempt) return {};  // one of them has not seen the catalog yet
    if (p.stage == wire::BackupStage::failed) return p;
    sum.stage = std::min(sum.stage, p.stage);
    sum.epoch = std::max(sum.epoch, p.epoch);
    sum.rows += p.rows;
    sum.changes += p.changes;
    sum.bytes += p.bytes;
  }
  return sum;
}

bool Workers::recovered() const {
  return every([](const Status& s) { return s.recovered; });
}

Epoch Workers::restored() const {
  Epoch e = UINT64_MAX;
  for (const WorkerProxy& w : all_) e = std::min(e, w.status.restored);
  return recovered() ? e : 0;
}

std::optional<Epoch> Workers::reach() const {
  std::optional<Epoch> lowest = UINT64_MAX;
  for (const WorkerProxy& w : all_) lowest = std::min(lowest, w.status.reach);
  return lowest;
}

bool Workers::awaits_target() const {
  return any([](const Status& s) { return s.reach && !s.recovers_to && !s.recovered && !s.damaged; });
}

Epoch Workers::filled_epoch() const {
  Epoch e = 0;
  for (const WorkerProxy& w : all_) e = std::max(e, w.status.filled_epoch);
  return e;
}

std::vector<TableId> Workers::indexing() const {
  if (std::ranges::all_of(all_, [](const WorkerProxy& w) { return w.status.indexing.empty(); })) return {};
  std::vector<TableId> all;
  for (const WorkerProxy& w : all_) all.insert(all.end(), w.status.indexing.begin(), w.status.indexing.end());
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all.size() > wire::Heartbeat::kIndexingTold ? std::vector<TableId>{0} : all;
}

}  // namespace ndb::node
