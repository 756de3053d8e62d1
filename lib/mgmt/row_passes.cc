#include "mgmt/row_passes.h"

namespace ndb::mgmt {

namespace {
constexpr std::uint64_t kPassTag = std::uint64_t{0x5250} << 48;
}  // namespace

void RowPasses::on_report(Bytes body) {
  Reader r(body);
  wire::PassReport report;
  if (!decode(r, &report)) return;
  if (const auto tally = tallies_.find(report.job); tally != tallies_.end()) tally->second.take(std::move(report));
}

std::optional<std::uint64_t> RowPasses::rows(const meta::Job& job) const {
  if (passes_.contains(job.id)) return passes_.at(job.id).pass().result().rows;
  if (job.rows_pending && tallies_.contains(job.id)) return tallies_.at(job.id).rows(job);
  return {};
}

void RowPasses::watch_jobs(Time now, const meta::Catalog& c, control::Drains& drains) const {
  if (passes_.empty() && tallies_.empty()) return;
  for (const auto& [id, job] : c.jobs) {
    if (const auto passed = rows(job)) drains.watch_job(now, job, *passed);
  }
}

bool RowPasses::on_event(Time now, const env::Event& event, env::Outbox& out) {
  env::Event e = event;
  bool current = false;
  if (e.kind == env::EventKind::link_up || e.kind == env::EventKind::no_link) {
    if (e.tag >> 48 != kPassTag >> 48) return false;
    const auto asked = connects_.extract(e.tag);
    current = !asked.empty();
    if (current) e.tag = asked.mapped();
    if (e.kind == env::EventKind::link_up && !(links_[e.link] = current)) out.close(e.link);
  } else {
    if (!links_.contains(e.link)) return false;
    current = links_[e.link];
    if (e.kind == env::EventKind::link_down) links_.erase(e.link);
  }
  if (current) step_client(now, e, out);
  return true;
}

void RowPasses::step_client(Time now, const env::Event& event, env::Outbox& out) {
  const std::size_t before = out.connects.size();
  client_->step(now, event, out);
  for (env::Outbox::Connect& connect : std::span(out.connects).subspan(before)) {
    const std::uint64_t tag = kPassTag | connects_made_++;
    connects_[tag] = std::exchange(connect.tag, tag);
  }
  while (const client::RequestResult* r = client_->take()) {
    passes_.at(r->tag).answered(now, *r);
    out.wake_at(now);
  }
}

void RowPasses::follow_jobs(const std::shared_ptr<const meta::Catalog>& c, bool in_charge, env::Outbox& out) {
  const bool admitted = !client_ || client_->options().node == c->single_user;
  std::erase_if(passes_, [&](const auto& p) {
    const auto job = c->jobs.find(p.first);
    return !in_charge || !admitted || job == c->jobs.end() || job->second.view != p.second.view() ||
           client::nodes_make_pass(job->second);
  });
  std::erase_if(tallies_, [&](const auto& t) { return !c->jobs.contains(t.first) || !c->jobs.at(t.first).alters(); });
  for (const auto& [id, job] : c->jobs) {
    if (!job.alters()) continue;
    if (client::nodes_make_pass(job)) {
      tallies_.try_emplace(id);
      continue;
    }
    if (!in_charge || !admitted || !job.rows_pending || passes_.contains(id)) continue;
    if (!client_) {
      client::ClientOptions options;
      options.session = options.seed = prng_.next() | 1;
      options.catalog = c;
      options.node = c->single_user;  // it works for that node, and the data nodes serve no other
      client_.emplace(std::move(options));
      client_->heartbeats().enable();
    }
    if (client_->catalog()->view == c->view) passes_.try_emplace(id, *client_, job);
  }
  if (!passes_.empty() || !client_) return;
  client_.reset();
  connects_.clear();
  for (auto& [link, current] : links_) {
    if (std::exchange(current, false)) out.close(link);
  }
}

void RowPasses::step(Time now, control::Member& member, bool in_charge, std::uint64_t p99_us, env::Outbox& out) {
  const auto c = member.catalog();
  if (client_ && client_->catalog()->view < c->view) client_->adopt(c, now, out);
  follow_jobs(c, in_charge, out);
  for (auto& [id, pass] : passes_) {
    out.wake_at(pass.step(now, c->jobs.at(id).pace, p99_us));
    if (pass.pass().ended()) conclude(now, member, c->jobs.at(id), pass.pass().result());
  }
  for (auto& [id, tally] : tallies_) {
    const meta::Job& job = c->jobs.at(id);
    if (!job.rows_pending || !client::nodes_make_pass(job)) continue;
    if (const PassTally::Sum& sum = tally.sum(*c, job); in_charge && sum.ended) conclude(now, member, job, sum.result);
  }
  if (client_) step_client(now, {}, out);
}

void RowPasses::conclude(Time now, control::Member& member, const meta::Job& job, const wire::PassResult& result) {
  if (!asked_.none() && member.proposing(asked_)) return;
  meta::Command command{{}, 0, meta::AdvanceAlteration{job.id, job.view, result.rows}};
  if (const Failure f = result.failure())
    command = {{}, member.catalog()->version, meta::AbortReorg{job.id, f.error, f.text}};
  asked_ = member.propose(now, std::move(command));
}

}  // namespace ndb::mgmt
