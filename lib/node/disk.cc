// The node and its workers' disks: recovery before the replicas are filled, checkpoints, and failures, which are final.
#include <algorithm>

#include "base/probe.h"
#include "node/disk_report.h"
#include "node/node.h"
#include "wire/replay.h"
#include "wire/trouble.h"

namespace ndb::node {

// Does this node really serve? After a failure of all nodes the catalog still says so of processes that are gone. The
// incarnation in its first message on the link is proof; otherwise it is believed when it has not been declared dead
// for some time. That needs signs of life: the last member of a group stays "in sync" while its host is off, or while
// its next process waits to be started.
bool Node::serves(const meta::Node& peer) {
  constexpr Time kBelieved = 3 * kSecond;  // longer than the detection of a failure takes
  const wire::Hello* hello = peers_.hello_of(peers_.link_of(peer.id));
  const bool said = peer.state == meta::NodeState::in_sync && hello != nullptr;
  if (said && hello->incarnation == peer.incarnation) return true;
  if (!said || !peer_watch_.hears(peer.id)) {
    said_to_serve_.erase(peer.id);
    return false;
  }
  const Time since = said_to_serve_.try_emplace(peer.id, context_.now).first->second;
  context_.out->wake_at(since + kBelieved);
  return context_.now - since >= kBelieved;
}

// Our files are damaged. If a serving peer has all our rows, we start again without files and fetch them. While the
// cluster is down a peer may bring it back, so we wait for that; when no node can, the files are refused (the log has
// said where they are damaged).
void Node::give_up_files() {
  const meta::Node* self = context_.self();
  const meta::Group* group = self == nullptr ? nullptr : context_.catalog->group(self->group);
  const bool only_tail = !workers_.any([](const Status& s) { return s.damaged && !s.tail_doubted; });
  // Epochs become durable without a node that has no group, so its checkpoint may be ahead of its log. That is still so
  // when it has just become a member of a new group.
  const bool has_no_rows = group == nullptr || (!only_tail && !holds_fragments(*context_.catalog, group->id));
  if (self != nullptr && has_no_rows && context_.catalog->started) {
    log(env::Severity::warning, "its files are damaged, but it holds no rows: starting again with --initial");
    context_.out->exit(kExitRestartInitial);
    return;
  }
  bool helped = false, hope = false;
  if (group != nullptr) {
    for (NodeId id : group->members) {
      const meta::Node* peer = context_.catalog->node(id);
      if (id == options_.node || peer == nullptr) continue;
      hope = true;
      helped = serves(*peer) || helped;
    }
  }
  // Its log may have the only copy of an epoch that a feed still needs.
  if (helped && only_tail) {
    NDB_PROBE("node.restarts_to_cut_tail");
    log(env::Severity::warning,
        "its node group has its rows, so the end of its redo log can be cut off: starting again");
    context_.out->exit(kExitRestart);
    return;
  }
  if (helped) {
    NDB_PROBE("node.gives_up_files");
    log(env::Severity::warning, "its files are damaged, its node group has its rows: starting again with --initial");
    context_.out->exit(kExitRestartInitial);
    return;
  }
  // The other nodes learn this from the leader with their next heartbeats. Exiting now would make the leader wait for
  // this node.
  constexpr Time kTold = kSecond;
  if (cluster_in_vain_ && in_vain_since_ == kNever) in_vain_since_ = context_.now;
  const Time stop_at = !hope ? context_.now : in_vain_since_ == kNever ? kNever : in_vain_since_ + kTold;
  if (stop_at != kNever) context_.out->wake_at(stop_at);
  if (context_.now >= stop_at) {
    die("its files are damaged and no other node has its rows; stopping, nothing was changed");
  }
}

// A tablespace adds a file when it is half full. A node that has left has no rows, but would need that room again.
static bool lacks_next_file(const wire::DiskReport& report, const meta::Catalog& catalog, bool has_left) {
  if (report.trouble.find(" space left") == std::string::npos) return false;
  const auto must_grow = [&](const wire::DiskReport::Space& told) {
    const auto is_its = [&](const auto& space) { return space.id == told.id && space.can_grow(); };
    return told.percent >= 50 && std::ranges::any_of(catalog.disk.spaces(), is_its);
  };
  return has_left || std::ranges::any_of(report.spaces, must_grow);
}

// The leader gives the node up if its group can do without it. Null: the disk gives no reason.
const char* Node::reason_to_leave() const {
  if (disk_watch_.disk_timed_out()) return wire::kDiskTimedOut;
  if (workers_.any([](const Status& s) { return s.redo_runs_out; })) return wire::kRedoRunsOut;
  if (has_left_for_speed()) return wire::kLeftForSlowDisk;
  const meta::Catalog& catalog = *context_.catalog;
  if (catalog.disk.spaces().empty()) return nullptr;
  const bool has_left = stop_ != Stop::no && !in_sync();
  return lacks_next_file(disk_report_of(workers_), catalog, has_left) ? wire::kDataFilesRunOut : nullptr;
}

// A node that was given up restarts when its disk works again. Its process could not close the files before, and as
// long as it runs, operators see why it is down.
bool Node::awaits_disk() const {
  const meta::Node* self = context_.self();
  if (stop_status_ != kExitRestart || self == nullptr) return false;
  // If the log has missed a planned stop, the leader declares the node dead.
  return has_left_for_speed() || (reason_to_leave() != nullptr && self->state == meta::NodeState::down);
}

bool Node::has_left_for_speed() const { return stops_for_speed_ && stop_ == Stop::gone && disk_speed_.must_be_out(); }

// With every heartbeat. A slow node is healthy otherwise, so it leaves by a planned stop.
void Node::watch_disk_speed() {
  const bool is_full = store_.disk_full() || workers_.any([](const Status& s) { return s.disk_full; });
  const bool is_sound = stop_ == Stop::no && !is_full && !disk_watch_.disk_is_late() && reason_to_leave() == nullptr;
  disk_speed_.report(disk_watch_.disk_stall(), is_sound, has_left_for_speed());
  if (disk_speed_.must_be_out() && stop_ == Stop::no && workers_.recovered()) {
    if (may_hold_last_copy(*context_.catalog, options_.node)) return;  // the verdict is outdated
    NDB_PROBE("node.leaves_for_slow_disk");
    log(env::Severity::warning, "its disk is too slow: leaving its node group until the disk is well");
    begin_stop(kExitRestart, false);
    stops_for_speed_ = true;
  } else if (stops_for_speed_ && !disk_speed_.must_be_out() && stop_ != Stop::gone && !lease_returned_) {
    NDB_PROBE("node.stays_despite_slow_disk");
    cancel_stop("no other member has a much faster disk any more");
  }
}

// For people, while the node serves. Empty: no trouble.
const char* Node::trouble() const {
  if (disk_watch_.disk_is_late()) return wire::kDiskHangs;
  if (disk_watch_.refuses_writes()) return wire::kEpochTimedOut;
  if (workers_.any([](const Status& s) { return s.disk_full; })) {
    return "its disk is full: checkpoints wait for room, and so do writes when the redo log is full";
  }
  if (store_.disk_full()) return "its disk is full";
  if (!disk_speed_.trouble().empty()) return disk_speed_.trouble().c_str();
  const auto is_full = [](const WorkerProxy& w) { return w.details.memory_used >= limits::kWorkerBytesMax / 100 * 85; };
  return std::ranges::any_of(workers_, is_full)
             ? "a worker has nearly filled its 56 GiB; spread the tables over more workers"
             : "";
}

void Node::disk_progress() {
  if (options_.disks.empty()) return;
  for (std::size_t i = 0; i < workers_.size(); i++) {
    if (!workers_[i].status.disk_failed) continue;
    if (!workers_.recovered() && !options_.disks[i]->failure()) {  // recovery has logged both epochs
      return die(
          "its files hold durable commits that the metadata log does not know of; nothing was changed: start the "
          "servers with their newest metadata files, or give these commits up with --force-older-epoch");
    }
    // A failed write or fsync is never repeated as if it had succeeded.
    die("its files cannot be used: " + options_.disks[i]->failure().sentence() + "; stopping");
    return;
  }
  if (workers_.any([](const Status& s) { return s.data_files_failed; }))
    return die("a data file cannot be written; stopping");  // the worker has logged why
  if (start_ != StartStage::joined) return;
  damaged_ = damaged_ || workers_.any([](const Status& s) { return s.damaged; });
  if (damaged_) give_up_files();
}

}  // namespace ndb::node
