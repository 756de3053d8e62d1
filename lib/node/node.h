// A data node: one member of the metadata log, the links to its peers, the services that run beside a leader, and W
// workers (docs/internals/ARCHITECTURE.md). A single worker is stepped here; several are parts (worker_part.h).
//
//   frame in -> messages to worker kControl: here
//            -> messages to worker w: its reorg::Mover, else txn::Worker
//
// A step that only brings requests for the only worker is *brief*: it leaves out the control plane, which runs at its
// own messages and timers.
//
// A start: learn the log's leader -> ask for admission (NodeJoins) -> fill the replicas from their primaries -> flush
// an epoch -> ask to be in sync (NodeInSync) -> serve -> leave (NodeDown). A node that finds itself declared dead ends
// with kExitRestart: its rows are stale, and it has to come back as a node restart.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/text.h"
#include "control/plane.h"
#include "env/machine.h"
#include "node/activity.h"
#include "node/client_leases.h"
#include "node/disk_speed.h"
#include "node/disk_watch.h"
#include "node/drain_desk.h"
#include "node/epoch_orders.h"
#include "node/health.h"
#include "node/held_requests.h"
#include "node/lock_keeper.h"
#include "node/read_lease.h"
#include "node/reports.h"
#include "node/server_desk.h"
#include "node/start_progress.h"
#include "node/memory_budget.h"
#include "node/peer_rounds.h"
#include "node/peer_watch.h"
#include "node/worker_links.h"

namespace ndb::node {

// Exit status of the process's machine; ndb-node(8) says what follows.
inline constexpr int kExitStop = 0;
inline constexpr int kExitError = 1;
inline constexpr int kExitRestart = 2;
inline constexpr int kExitRestartInitial = 4;
inline constexpr int kExitThenWait = 8;  // added to a restart: the restarted process waits for a start order

class Node : public env::Machine, private control::Plane::Owner {
 public:
  Node(log::Store& store, NodeOptions options);
  ~Node() override;
  void step(Time now, const env::Event& event, env::Outbox& out) override;
  std::size_t parts() const override { return workers_.alone() ? 0 : workers_.size(); }
  env::Part* part(std::size_t i) override { return workers_[i].part.get(); }
  std::unique_ptr<env::Parcel> parcel_for(std::size_t part) override { return workers_.parcel_for(part); }

  // For tests, reports and the simulator's checks.
  const control::Member& member() const { return member_; }
  const control::Leader& leader() const { return leader_; }
  const control::Driver& driver() const { return plane_.driver(); }
  std::size_t workers() const { return workers_.size(); }
  const txn::Worker& worker(std::size_t i) const { return workers_[i].part->worker(); }
  std::size_t worker_links() const { return workers_.peer_links(); }  // to workers of other data nodes
  std::uint64_t relayed_messages() const { return workers_.relayed(); }
  bool in_sync() const { return context_.in_sync(); }
  bool stopping() const { return stop_ != Stop::no; }
  // It was not declared dead while it ran. A process that has never asked to join passes on the word of the last one.
  bool ends_in_order() const { return start_ == StartStage::waiting ? options_.follows_stop : !was_expelled_; }
  // That it serves, or which nodes it waits for when it cannot continue alone. Empty: its start is under way.
  std::string standing() const { return progress_.standing(start_wanted_, damaged_); }

 private:
  enum class Stop : std::uint8_t { no, draining, flushing, leaving, gone };  // it serves as usual while it drains

  NodeId sender(env::LinkId link) const;   // the data node behind it; 0 = none
  bool on_event(const env::Event& event);  // false: the process ends
  bool step_briefly();                     // false: the rest of the node has news
  void step_fully();
  bool is_steady() const;
  void on_restart_target(const wire::RestartTarget& target);
  void check_recovery(Epoch restart_epoch);
  void on_stop_signal();
  void die_of_full_memory();
  void dispatch(Bytes payload, env::LinkId link, NodeId from);
  void on_control(const wire::Message& m, env::LinkId link);
  void on_client_heartbeat(const wire::Message& m, env::LinkId link);
  void on_server_report(const wire::Message& m, env::LinkId link);
  void release_reports();
  void log_expired_lease(env::LinkId link);
  bool begin();  // false: it cannot, and ends
  void on_workers();
  void raise_epoch(Epoch e);
  void tell_state();
  // --- what the control plane tells
  void on_peer_change(const control::Peers::Change& c) override;
  void on_catalog(std::shared_ptr<const meta::Catalog> catalog) override;
  void on_applied(const control::Member::Applied& entry) override;
  void on_result(const control::Member::Finished& f) override;
  void on_epoch(Epoch present) override { raise_epoch(present); }
  void on_own_drains(const wire::DrainOrders& orders) override;
  void on_epoch_order(const wire::EpochOrder& o) override;

  void apply_config();
  void apply_memory();
  bool must_precede_report() const;
  void heartbeat();
  void extend_lease(std::uint64_t leader_number, Time sent, Time lease);
  void tell_leases();
  bool on_read_lease_message(const wire::Message& m, env::LinkId link);
  void disk_progress();
  const char* trouble() const;
  bool serves(const meta::Node& peer);
  void give_up_files();
  bool awaits_disk() const;
  bool has_left_for_speed() const;
  void watch_disk_speed();
  void join();
  void ask_for_sync(const meta::Node& self);
  Epoch durable_wanted();
  const char* reason_to_leave() const;
  void check_own_state();
  void follow_servers();
  void on_order(const wire::Message& m, env::LinkId link);
  void begin_stop(int status, bool forced);
  void cancel_stop(const std::string& why);
  bool drained();
  void announce_drained();
  bool all_are_drained() const;
  bool vote_is_spare() const;
  bool transactions_have_ended();
  void begin_to_flush();
  meta::NodeDown own_stop() const;
  void continue_stop();
  void leave_now(env::Severity severity, std::string why);
  void die(const std::string& why);  // with status 1; the management servers make an event of it
  void log(env::Severity s, std::string text) {
    context_.out->log(s, fmt::format("node {}: {}", options_.node, std::move(text)));
  }
  void give_up_start();

  NodeOptions options_;
  const log::Store& store_;
  control::Plane plane_;
  control::Member& member_;  // of plane_, like the next two
  control::Peers& peers_;
  control::Leader& leader_;
  Workers workers_;
  Context context_;
  Reports reports_{context_};
  StartProgress progress_{context_};
  EnteredEpochs entered_epochs_;
  EpochOrders epoch_orders_{context_, entered_epochs_};
  PeerRounds peer_rounds_{context_, entered_epochs_, [this](Epoch e) { raise_epoch(std::max(e, epoch_)); }};
  PeerWatch peer_watch_{context_};
  ReadLease read_lease_{context_};
  DiskWatch disk_watch_{context_};
  DiskSpeed disk_speed_{context_};
  WorkerLinks worker_links_{context_};
  ClientLeases client_leases_;
  LockKeeper lock_keeper_{context_};
  Activity activity_{context_, progress_};
  DrainDesk drain_desk_{context_};
  ServerDesk server_desk_{context_, lock_keeper_};
  Health health_{context_};
  HeldRequests held_reports_;  // of SQL servers

  std::shared_ptr<const meta::Catalog> expected_;  // by the stored log, until the first step
  std::uint64_t state_told_ = 0;
  MemoryBudget memory_budget_;
  std::uint64_t memory_told_ = 0;

  Time next_heartbeat_ = 0;
  Version told_version_ = 0;
  Version last_change_ = 0;  // the last entry that did more than to end an epoch
  View told_open_ = 0;
  Epoch told_wanted_ = 0;
  std::uint64_t told_used_ = 0;  // of DataMemory
  std::vector<TableId> told_indexing_;
  Time serve_until_ = 0;
  Time read_until_ = 0;  // as the workers were told

  enum class StartStage : std::uint8_t { waiting, asking, joined } start_ = StartStage::waiting;
  meta::RequestId join_request_;
  Time next_join_ = 0;
  meta::RequestId sync_request_;
  bool was_in_sync_ = false;
  bool start_wanted_ = true;
  Time start_until_ = 0;  // StartFailureTimeout; 0 = the start has not begun

  Epoch epoch_ = 1;
  Version admitted_in_ = 0;
  Epoch highest_target_ = 0;  // of a restart, that the workers have been told
  Time control_due_ = 0;      // steps may be brief until then

  Stop stop_ = Stop::no;
  int stop_status_ = kExitStop;
  bool stop_forced_ = false;
  bool was_expelled_ = false;
  bool stop_is_urgent_ = false;            // it needs no drain
  bool stops_for_speed_ = false;           // by the verdict on its disk, and by no order
  bool stop_whole_ = false;                // all data nodes have the order
  std::map<NodeId, env::LinkId> leaving_;  // have said on this link that they are drained; this node has link 0
  Epoch stop_epoch_ = 0;                   // to be durable before the node leaves
  std::uint64_t stop_mark_ = 0;            // the workers take nothing new
  int stop_epochs_left_ = 0;               // after stop_epoch_
  bool lease_returned_ = false;
  std::uint64_t lease_mark_ = 0;  // ... and serve no client
  Time stop_deadline_ = kNever;
  meta::RequestId stop_request_;
  Time in_vain_since_ = kNever;           // since when cluster_in_vain_ is true
  bool cluster_in_vain_ = false;          // some group's rows are in no files any more
  std::map<NodeId, Time> said_to_serve_;  // only the catalog says so, since then
  bool damaged_ = false;                  // our files are damaged, so that no start can use them
  std::uint64_t config_generation_ = 0;   // applied here
};

}  // namespace ndb::node
