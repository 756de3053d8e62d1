#include "txn/redo/redo_space.h"

#include <algorithm>

#include "base/probe.h"
#include "meta/new_fragments.h"

namespace ndb::txn {

namespace {
constexpr Time kWarnAgain = 60 * kSecond;
constexpr std::uint16_t kAnyShare = 0xffff;  // on the wire; else an even number of KiB
constexpr std::uint16_t kPausesPlanned = 1;  // added to that
constexpr std::size_t kBacklogMax = limits::kRedoBufferBytesMax / 8;
}  // namespace

RedoSpace::RedoSpace(Context& context, const Persistence& persistence)
    : context_(context), persistence_(persistence), shares_((limits::kDataNodeIdMax + 1) * limits::kWorkersMax, kAny) {}

// Log bytes that each source may have in its streams.
std::uint64_t RedoSpace::share() const {
  if (!persistence_.logs()) return kAny;
  return low_ ? 0 : persistence_.marks().under_way / sources_.size();
}

std::uint64_t RedoSpace::room() const {
  if (!persistence_.logs()) return kAny;
  const std::uint64_t spoken_for = own_ + followed_;
  const std::uint64_t room = persistence_.redo_room();
  return room > spoken_for ? room - spoken_for : 0;
}

bool RedoSpace::fits(std::uint64_t bytes) const {
  const RedoMarks& marks = persistence_.marks();
  const std::uint64_t free = room();
  if (free == kAny || free > bytes + marks.low) return true;
  return free >= marks.ample && free > bytes + marks.reserve;  // a checkpoint frees no more
}

Error RedoSpace::admit(const Replica& r, std::size_t bytes) const {
  if (r.buffer.size() > limits::kStreamBytesMax) return Error::stream_full;
  return admit_piece(r, bytes);
}

std::uint64_t RedoSpace::smallest_share(const Replica& r) const {
  std::uint64_t least = share();
  for (const RemoteReplica& p : r.remotes) least = std::min(least, shares_[place(p.node, p.worker)]);
  return least;
}

Error RedoSpace::admit_piece(const Replica& r, std::size_t bytes) const {
  const std::uint64_t most = smallest_share(r);
  if (most == kAny) return bytes > limits::kRedoUnderWayMax ? Error::txn_too_large : Error::ok;
  if (most == 0 || stalled()) return Error::redo_full;
  const std::uint64_t log_bytes = bytes + kEndBytes;
  if (log_bytes > most) return Error::txn_too_large;
  return own_ + log_bytes > most || context_.open * kEndBytes > most ? Error::redo_full : Error::ok;
}

Error RedoSpace::admit_planned(const Replica& r, std::size_t bytes) const {
  const auto pauses = [&](const RemoteReplica& p) { return paused_elsewhere_.contains(place(p.node, p.worker)); };
  if (paused_ || std::ranges::any_of(r.remotes, pauses)) return Error::redo_full;
  if (const Error e = admit(r, bytes); e != Error::ok) return e;
  return own_ != 0 && own_ + bytes > smallest_share(r) / 2 ? Error::stream_full : Error::ok;
}

bool RedoSpace::has_room_for_planned() const { return !paused_ && paused_elsewhere_.empty() && own_ <= share() / 4; }

void RedoSpace::count(Replica& r) {
  (r.counted_primary ? own_ : followed_) -= r.counted;
  r.counted = r.buffer.size() + kEntryBytes * (r.appended - r.committed);
  r.counted_primary = r.is_primary();
  (r.counted_primary ? own_ : followed_) += r.counted;
}

void RedoSpace::count_source(const Replica& r) {
  if (r.is_primary() || r.primary == 0) return;
  sources_.emplace(r.primary, r.primary_worker);
  recounted_.emplace(r.primary, r.primary_worker);
}

std::uint16_t RedoSpace::share_to_send() const {
  const std::uint64_t bytes = share();
  if (bytes == kAny) return kAnyShare;
  const std::uint64_t even = std::min<std::uint64_t>(bytes >> 10, kAnyShare - 2) / 2 * 2;
  const bool tells = paused_ && context_.catalog->feature_level >= meta::kLevelWithBulkMoves;
  return static_cast<std::uint16_t>(even + (tells ? kPausesPlanned : 0));
}

void RedoSpace::set_share(NodeId node, WorkerId worker, std::uint16_t sent) {
  const bool pauses = sent != kAnyShare && (sent & kPausesPlanned) != 0;
  shares_[place(node, worker)] = sent == kAnyShare ? kAny : std::uint64_t{sent} / 2 << 11;
  if (pauses && context_.catalog->feature_level >= meta::kLevelWithBulkMoves) {
    paused_elsewhere_.insert(place(node, worker));
  } else if (!paused_elsewhere_.empty()) {
    paused_elsewhere_.erase(place(node, worker));
  }
}

void RedoSpace::node_down(NodeId node) {
  for (std::size_t w = 0; w < limits::kWorkersMax; w++) set_share(node, static_cast<WorkerId>(w), kAnyShare);
}

bool RedoSpace::disk_lags() const {
  const store::Disk& disk = persistence_.disk();
  return std::max(disk.backlog(), disk.checkpoint_backlog() / 2) > kBacklogMax / (paused_ ? 2 : 1);
}

RedoSpace::Change RedoSpace::watch() {
  if (!persistence_.logs()) return {};
  const RedoMarks& marks = persistence_.marks();
  const std::uint64_t free = room();
  const bool was_low = low_;
  const bool was_tight = tight_;
  low_ = free < (was_low ? marks.ample : marks.low);
  const std::uint64_t in_ring = persistence_.ring_room();
  tight_ = free < (was_tight ? marks.ample : marks.tight) || in_ring < (was_tight ? marks.roomy : marks.moving);
  const bool was_paused = paused_;
  paused_ = in_ring < marks.moving || disk_lags();
  if (low_ != was_low) NDB_PROBE("txn.redo_low");
  if (low_ && !was_low && (told_ == 0 || context_.now - told_ > kWarnAgain)) {
    told_ = context_.now;
    context_.log(env::Severity::warning, "the redo log is nearly full: writes wait for a checkpoint");
  }
  return {.shares = low_ != was_low || paused_ != was_paused, .room = was_tight && !tight_};
}

}  // namespace ndb::txn
