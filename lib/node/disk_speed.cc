#include "node/disk_speed.h"

#include <algorithm>

#include "base/text.h"
#include "wire/trouble.h"

namespace ndb::node {

namespace {
double in_milliseconds(Time time) { return static_cast<double>(time) / kMillisecond; }
}  // namespace

Time DiskSpeed::slowest_mean() {
  workers_.resize(context_.workers.size());
  Time slowest = 0;
  for (std::size_t i = 0; i < workers_.size(); i++) {
    WorkerSyncs& worker = workers_[i];
    const store::SyncTimes& all = context_.workers[i].details.syncs;
    if (const auto count = static_cast<Time>(all.count - worker.counted.count); count != 0)
      worker.mean = std::max((all.total - worker.counted.total) / count, kMicrosecond);
    worker.counted = all;
    slowest = std::max(slowest, worker.mean);
  }
  return slowest;
}

void DiskSpeed::report(Time stall, bool is_sound, bool has_left) {
  if (context_.now < next_report_ || !context_.admitted() || context_.options.disks.empty()) return;
  if (context_.catalog->feature_level < wire::kLevelWithSlowDisks) return;
  next_report_ = context_.now + wire::kDiskSpeedBeat;
  sync_ = std::max(slowest_mean(), stall >= wire::kDiskSpeedBeat ? stall : 0);
  const wire::DiskSpeed speed{.incarnation = context_.incarnation,
                              .sync_us = static_cast<std::uint32_t>(std::min<Time>(sync_ / kMicrosecond, UINT32_MAX)),
                              .is_sound = is_sound,
                              .has_left = has_left};
  if (const auto verdict = context_.plane.report(speed)) on_verdict(*verdict);
}

bool DiskSpeed::on_message(env::LinkId link, const wire::Message& m) {
  if (static_cast<wire::Type>(m.type) != wire::DiskVerdict::kType) return false;
  const control::Peers& peers = context_.plane.peers();
  if (!peers.known(link) || peers.kind_of(link) == wire::PeerKind::api) return true;
  if (const auto verdict = wire::read_record<wire::DiskVerdict>(m.body)) on_verdict(*verdict);
  return true;
}

// The figures stay those of the first verdict, because the cluster log records each new text.
void DiskSpeed::on_verdict(const wire::DiskVerdict& verdict) {
  verdict_ = verdict;
  if (!verdict.is_slow) {
    trouble_.clear();
  } else if (trouble_.empty() && verdict.peer != 0 && sync_ >= wire::kSlowSync) {
    trouble_ = fmt::format("{}: a sync takes {:.0f} ms, and {:.1f} ms on node {}", wire::kDiskIsSlow,
                           in_milliseconds(sync_), in_milliseconds(verdict.peer_sync_us * kMicrosecond), verdict.peer);
  }
}

bool DiskSpeed::is_doubted() const { return verdict_.must_probe || sync_ >= wire::kSlowSync; }

}  // namespace ndb::node
