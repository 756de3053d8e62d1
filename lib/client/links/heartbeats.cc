#include "client/links/heartbeats.h"

#include <algorithm>

namespace ndb::client {

namespace {
constexpr Time kLapseRemembered = 60 * kSecond;  // it only chooses between two temporary errors
}  // namespace

void Heartbeats::link_up(Time now, env::LinkId link, WorkerId reader, env::Outbox& out) {
  if (enabled_) beat(now, link, links_[link] = {reader, now}, out);
}

void Heartbeats::on_interval(Time now, env::LinkId link, Bytes body, env::Outbox& out) {
  const auto found = links_.find(link);
  const std::optional<Time> interval = wire::read_client_heartbeat(body);
  if (found == links_.end() || !interval) return;
  found->second.note_lapse(now);
  found->second.interval = *interval;
  beat(now, link, found->second, out);
}

void Heartbeats::Link::note_lapse(Time now) {
  if (now - sent > wire::kIntervalsInLease * interval) lapsed_until = now + kLapseRemembered;
}

bool Heartbeats::link_down(Time now, env::LinkId link) {
  const auto gone = links_.extract(link);
  if (gone.empty()) return false;
  gone.mapped().note_lapse(now);
  return now < gone.mapped().lapsed_until;
}

// Those that are half due go along, so that many links cost one wake-up.
void Heartbeats::send_due(Time now, env::Outbox& out) {
  Time next = kNever;
  for (auto& [id, link] : links_) {
    link.note_lapse(now);
    if (now - link.sent >= link.interval / 2) beat(now, id, link, out);
    next = std::min(next, link.sent + link.interval);
  }
  due_ = next;
}

void Heartbeats::beat(Time now, env::LinkId id, Link& link, env::Outbox& out) {
  wire::write_client_heartbeat(out.link(id), link.reader, link.interval);
  link.sent = now;
  due_ = std::min(due_, now + link.interval);
}

}  // namespace ndb::client
