#include "mgmt/row_passes.h"

namespace ndb::mgmt {

namespace {
constexpr std::uint64_t kPassTag = std::uint64_t{0x5250} << 48;
}  // namespace

const RowPass* RowPasses::find(std::uint64_t job) const { return passes_.contains(job) ? &passes_.at(job) : nullptr; }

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
  std::erase_if(passes_, [&](const auto& p) {
    return !in_charge || !c->jobs.contains(p.first) || c->jobs.at(p.first).view != p.second.view();
  });
  for (const auto& [id, job] : c->jobs) {
    if (!in_charge || !job.alters() || !job.rows_pending || passes_.contains(id)) continue;
    if (!client_) {
      client::ClientOptions options;
      options.session = options.seed = prng_.next() | 1;
      options.catalog = c;
      client_.emplace(std::move(options));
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
    if (!pass.ended() || (!asked_.none() && member.proposing(asked_))) continue;
    meta::Command command{{}, 0, meta::AdvanceAlteration{id, pass.view(), pass.rows()}};
    if (const Failure f = pass.failure()) command = {{}, c->version, meta::AbortReorg{id, f.error, f.text}};
    asked_ = member.propose(now, std::move(command));
  }
  if (client_) step_client(now, {}, out);
}

}  // namespace ndb::mgmt
