// The control plane of one process: its member of the metadata log, its links to the other processes of the cluster,
// and the services that work beside the log's leader (failure detection, epochs, reorganisations, indexes, backups).
// Every data node and every management server has one, so any of them can lead.
//
// A Plane owns these parts and connects them: it carries what one of them leaves for the others, sends their messages
// and answers those that concern no one else. Its owner is told the rest.
//
// In each step the owner calls, in this order:
//
//   begin(now, out)
//   on_message(), stored(), peers().on_event()   as the event requires
//   run()                                        the parts act until nothing is left; this calls the owner
//   ...                                          the owner acts: it may propose and send
//   finish()                                     sends what is left, and requests the next step
//
// Costs: a step in which nothing of this happens costs a few comparisons; rows pass through every step.
#pragma once
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>

#include "control/alterations.h"
#include "control/backups.h"
#include "control/catalog_feed.h"
#include "control/drains.h"
#include "control/driver.h"
#include "control/epochs.h"
#include "control/former_members.h"
#include "control/index_watch.h"
#include "control/leader.h"
#include "control/level_gate.h"
#include "control/live.h"
#include "control/lost_copies.h"
#include "control/member.h"
#include "control/member_changes.h"
#include "control/peers.h"
#include "control/roll_call.h"
#include "control/slow_disks.h"
#include "control/storage_watch.h"
#include "control/stall.h"
#include "env/machine.h"
#include "log/store.h"
#include "reorg/messages.h"
#include "wire/messages.h"

namespace ndb::control {

class Plane {
 public:
  // What a data node and a management server do differently.
  class Owner {
   public:
    virtual void on_peer_change(const Peers::Change& change) = 0;
    virtual void on_applied(const Member::Applied& entry) { (void)entry; }      // each entry, in order
    virtual void on_catalog(std::shared_ptr<const meta::Catalog> catalog) = 0;  // after one or more entries
    virtual void on_result(const Member::Finished& result) = 0;                 // of a proposal that this process made
    // The epoch clock of this process has begun an epoch, and orders a step of closing one.
    virtual void on_epoch(Epoch present) { (void)present; }
    virtual void on_epoch_order(const wire::EpochOrder& order) { (void)order; }
    virtual void on_own_drains(const wire::DrainOrders& orders) { (void)orders; }

   protected:
    ~Owner() = default;
  };

  // `self` has the member's raft id. `snapshot_entries`: of the metadata log, for tests; 0 = as many as usual.
  Plane(log::Store& store, Peers::Self self, std::uint64_t seed, std::uint32_t snapshot_entries, Owner& owner);
  Plane(const Plane&) = delete;
  Plane& operator=(const Plane&) = delete;

  void begin(Time now, env::Outbox& out) {
    now_ = now;
    out_ = &out;
  }
  // The member takes part in the log from now on; with `bootstrap` it begins a new one (Member::bootstrap).
  Failure start(bool bootstrap);
  bool started() const { return started_; }
  void stored(const env::Event& event);  // a completion of the log's store
  // False: the message is for the owner. Those of links that have not said Hello are dropped.
  bool on_message(env::LinkId link, const wire::Message& message);
  void saw_epoch(env::LinkId link, Epoch epoch);  // of a frame
  void run();
  void finish();

  void send(env::LinkId link, wire::Type type, Bytes body);
  // To all management servers, and to the leader if it is a data node.
  void tell_servers(wire::Type type, Bytes body);
  // A data node's reports, which the leader needs; it may be this process.
  void report(const wire::EpochReport& report);
  void report(const reorg::JobReport& report);
  std::optional<wire::DiskVerdict> report(const wire::DiskSpeed& speed);  // answers if this process leads

  // Obeys an order of `ndb set live` (live.h). Returns the name of the parameter.
  std::string set_live(std::string_view order);
  const LiveValues& live() const { return live_; }
  // As configured and as set here. Parameters of which each data node has its own value: live().settings().
  const config::Settings& settings() const { return settings_; }

  struct Votes {
    std::size_t all = 0, own = 0, others = 0;  // own, others: of those that this process has a link to
  };
  Votes votes() const;
  Time store_stall() const { return store_stall_.lasted(); }  // for how long the log's disk has not answered

  Member& member() { return member_; }
  const Member& member() const { return member_; }
  Peers& peers() { return peers_; }
  const Peers& peers() const { return peers_; }
  Leader& leader() { return leader_; }
  const Leader& leader() const { return leader_; }
  Drains& drains() { return drains_; }
  const Driver& driver() const { return driver_; }
  // The last catalog that the owner was told.
  const std::shared_ptr<const meta::Catalog>& catalog() const { return catalog_; }
  // The member's catalog, if its feature level is served (level_gate.h). Otherwise one without a configuration.
  std::shared_ptr<const meta::Catalog> served_catalog() const;
  bool awaits_level() const;  // the owner must neither act as the leader nor propose changes
  const std::string& refusal() const { return gate_.refusal(); }  // if there is one, the process has to end
  std::shared_ptr<EncodedCatalog> encoded_catalog() { return feed_.whole(*catalog_); }

 private:
  void run_services();
  void drain();
  void drain_changes();
  void configure();
  void watch_store();
  void judge_disk(env::LinkId link, Bytes body);
  void send_to_members();
  void send_epoch_orders();
  void send_drain_orders();
  void receive(std::uint64_t from_raft_id, Bytes message);
  void relay(env::LinkId link, Bytes body);
  bool idle() const {
    return member_.sends.empty() && member_.applied.empty() && member_.finished.empty() && peers_.changes.empty();
  }

  Owner& owner_;
  Member member_;
  Peers peers_;
  LevelGate gate_;
  Leader leader_;
  Drains drains_;
  Driver driver_;
  Backups backups_;
  Alterations alterations_;
  LostCopies lost_copies_;
  MemberChanges member_changes_;
  FormerMembers former_members_;
  RollCall roll_call_;
  IndexWatch index_watch_;
  StorageWatch storage_watch_;
  SlowDisks slow_disks_;
  EpochClock epochs_;
  CatalogFeed feed_;
  Stall store_stall_;
  LiveValues live_;
  config::Settings settings_;
  std::uint64_t settings_generation_ = 0;  // of the configuration that they are from
  std::uint8_t settings_level_ = 0;        // some defaults depend on the feature level
  std::shared_ptr<const meta::Catalog> catalog_;
  bool started_ = false;
  Time now_ = 0;
  env::Outbox* out_ = nullptr;  // of the present step
};

}  // namespace ndb::control
