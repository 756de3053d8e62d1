// A worker with its mover: everything of a node that touches rows. The only worker of a node is stepped by the node, in
// its thread; several are parts (env/machine.h), spoken to by parcels (parcel.h), and on links of their own by
// clients and by the workers of other data nodes (routes.h).
//
// One step: begin, then directives and messages in order, then run.
#pragma once
#include <map>
#include <memory>
#include <string>

#include "node/client_leases.h"
#include "node/epoch_steps.h"
#include "node/fragment_passes.h"
#include "node/held_requests.h"
#include "node/parcel.h"
#include "node/routes.h"
#include "reorg/mover.h"
#include "txn/monitoring/bucket_census.h"
#include "txn/worker.h"

namespace ndb::node {

class WorkerPart final : public env::Part, private reorg::RowAccess, private reorg::Mover::Sender {
 public:
  explicit WorkerPart(txn::WorkerOptions options);
  void attach_disk(store::Disk& disk, const store::DiskIdentity& identity, std::uint64_t life) {
    worker_.persistence().attach_disk(disk, identity, life);
  }
  void attach_data_files(store::DataFiles& files, const store::ValueLogOptions& options, std::uint32_t workers) {
    worker_.disk_data().attach(files, options, workers);
  }
  void attach_backups(feed::BackupFiles& files) { worker_.backup().attach(files); }
  const txn::Worker& worker() const { return worker_; }

  // --- in the node's thread
  void begin(Time now, Epoch epoch, env::Outbox& out);
  void set_epoch(Epoch epoch);
  void obey(const Directive& w);
  // A few messages at once, so that their rows are fetched together.
  static constexpr std::size_t kRun = 64;
  void take(const wire::Message* m, std::size_t n, env::LinkId link, NodeId from);
  void run();
  // The state after the step, and what else is new. Details only when they are requested, or due and wanted.
  void tell(FromWorker* r, bool details = true);
  // After a step that has only served requests. False: more than Status::peer has news that cannot wait for a timer.
  bool tell_briefly(Status* s) const;

  // --- as a part
  void step(Time now, const env::Event& event, env::Outbox& out) override;
  std::unique_ptr<env::Parcel> parcel() override;
  Time wake() const;

 private:
  void set_state(std::uint64_t state);
  void set_catalog(const std::shared_ptr<const meta::Catalog>& catalog);
  void set_leases(Time serve_until, Time read_until);
  void hold_requests(std::span<const wire::Message> messages, env::LinkId link);
  void release_requests();
  void client_down(env::LinkId link);
  void run_loopback();
  void disk_progress();
  // Of the last catalog that all replicas obey.
  Version version() const { return worker_.roles_settled() ? worker_.catalog().version : settled_version_; }
  void epoch_progress();
  void tell_status(Status* s) const;
  PeerStatus peer_status() const;
  void tell_details(Details* d);
  void tell_backup(FromWorker* r);
  void tell_job(FromWorker* r);
  std::string fragments_text() const;
  void answer_survey(const Directive& asked);
  void kill(const Directive& asked);
  // worker_part_parcels.cc
  bool owns(env::LinkId link) const { return link < own_.size() && own_[link].here; }
  void hear(ToWorker& directives);
  void take_over(env::LinkId link, bool client, NodeId api_node);
  void link_ended(env::LinkId link);
  bool take_all(Bytes payload, env::LinkId link, NodeId from);
  void take_foreign(Bytes payload, env::LinkId link);
  void check_clients();
  FromWorker& next();
  void collect();
  void forget_output(env::LinkId link);
  // reorg::RowAccess
  bool is_primary(FragmentRef f) const override { return worker_.moves().is_primary(f); }
  reorg::Taken take(FragmentRef from, std::span<const FragmentId> to, std::uint64_t cursor, std::size_t rows_max,
                    Writer& w) override {
    const txn::RowMoves::Taken t = worker_.moves().take(from, to, cursor, rows_max, w);
    return {t.branch, t.next, t.rows, t.waiting, t.again};
  }
  void release(std::uint32_t hold) override {
    if (hold != 0) worker_.moves().release(hold);
  }
  bool lock_again(FragmentRef from, Bytes key, std::uint64_t hash) override {
    return worker_.moves().lock(from, key, hash);
  }
  Error put(FragmentRef to, Bytes changes, std::uint64_t tag) override { return worker_.moves().put(to, changes, tag); }
  Error check_headroom(FragmentRef to, std::size_t bytes) override { return worker_.moves().check_headroom(to, bytes); }
  std::uint64_t outcomes(FragmentRef from, std::uint64_t cursor, Writer& w) const override {
    return worker_.moves().outcomes(from, cursor, w);
  }
  void end_of_outcomes(FragmentRef from, FragmentId to, Writer& w) const override {
    worker_.moves().end_of_outcomes(from, to, w);
  }
  Error put_outcomes(FragmentRef to, Bytes outcomes, std::uint64_t tag) override {
    return worker_.moves().put_outcomes(to, outcomes, tag);
  }
  std::uint64_t drop(FragmentRef from, std::uint64_t cursor, std::size_t rows_max, std::uint32_t* dropped,
                     bool* busy) override {
    return worker_.moves().drop(from, cursor, rows_max, dropped, busy);
  }
  bool freeze(FragmentRef f, std::uint16_t lo, std::uint16_t hi) override { return worker_.moves().freeze(f, lo, hi); }
  bool quiet(FragmentRef f, std::uint16_t lo, std::uint16_t hi) override {
    return worker_.moves().caught_up(f) && worker_.moves().quiet(f, lo, hi);
  }
  store::BucketSum sum(FragmentRef f, std::uint16_t bucket) const override {
    txn::Replica* r = worker_.replica(f);
    return r == nullptr ? store::BucketSum{} : r->rows.bucket_sum(bucket);
  }
  Sequence appended(FragmentRef f) const override { return worker_.moves().appended(f); }
  bool visible(FragmentRef f, Sequence upto) const override { return worker_.moves().visible(f, upto); }
  Epoch epoch() const override { return epoch_; }
  std::uint64_t served() const override { return worker_.counters().reads + worker_.counters().writes; }
  Histogram service_times() const override { return worker_.counters().service_times(); }
  // reorg::Mover::Sender
  bool reachable(NodeId n) const override { return n == options_.node || links_[n] != 0; }
  Writer& to(NodeId n) override { return n == options_.node ? self_ : out_->link(links_[n]); }

  txn::WorkerOptions options_;
  txn::Worker worker_;
  reorg::Mover mover_;
  FragmentPasses passes_{options_, worker_};
  HeldRequests held_requests_;
  std::shared_ptr<const meta::Catalog> catalog_;
  env::LinkId links_[256] = {};  // to data nodes

  Time now_ = 0;
  bool deferred_ = false;  // the last step left the background work to a timer
  Epoch epoch_ = 1;
  env::Outbox* out_ = nullptr;
  Writer self_;  // messages to this node's workers
  Writer self_swap_;
  Writer others_;  // of these, to other nodes

  std::uint64_t state_ = 0;  // the node's view of itself
  bool stopping_ = false;
  bool joining_ = false;  // it fills replicas
  EpochSteps epoch_steps_{worker_, EpochSteps::Round::of_leader}, peer_steps_{worker_, EpochSteps::Round::of_peers};
  Version settled_version_ = 0;
  std::uint64_t reports_ = 0, reports_told_ = 0;
  std::map<TableId, std::uint64_t> reported_;  // tables that were asked about, and for which report last
  txn::BucketCensus census_;                   // of those whose buckets were asked about; the report waits for it
  Time next_details_ = 0;
  reorg::JobReport job_;
  wire::BackupProgress backup_;  // as told last

  // as a part
  struct Own {
    bool here = false;
    bool client = false;  // else a worker of another node
    NodeId api_node = 0;
  };
  std::vector<Own> own_;         // by link: those whose sockets are ours
  std::uint32_t own_links_ = 0;  // of clients
  ClientLeases client_leases_;   // of these
  Routes routes_{options_.node, options_.worker};
  std::size_t collected_ = 0;  // of the outbox's touched links: these are our own
  std::uint64_t heard_ = 0;
  Status told_;
  std::unique_ptr<FromWorker> next_;  // the next parcel, as far as it is known
  std::vector<std::unique_ptr<FromWorker>> spare_;
};

}  // namespace ndb::node
