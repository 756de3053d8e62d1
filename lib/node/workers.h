// The workers of a data node, as the node sees them: what each has said last, and what is waiting for it. The only
// worker of a node is stepped by the node, in its own step. Several are parts, which orders and messages reach in
// parcels (parcel.h).
//
// In each step of the node: begin(), then orders and messages, then run().
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "control/peers.h"
#include "env/machine.h"
#include "base/prng.h"
#include "node/options.h"
#include "node/parcel.h"
#include "node/worker_part.h"

namespace ndb::node {

struct WorkerProxy {
  std::unique_ptr<WorkerPart> part;
  Status status;
  Details details;
  reorg::JobReport job;
  bool job_news = false;
  wire::BackupProgress backup;
  std::uint64_t reports = 0;  // answered
  std::string fragments;
  // of a part
  std::unique_ptr<ToWorker> next;
  std::vector<std::unique_ptr<ToWorker>> spare;
  std::vector<std::unique_ptr<FromWorker>> empties;
  Epoch told_epoch = 0;
  unsigned under_way = 0;  // parcels without an answer
};

class Workers {
 public:
  Workers(const NodeOptions& options, control::Peers& peers);

  std::size_t size() const { return all_.size(); }
  bool alone() const { return all_.size() == 1; }
  const WorkerProxy& operator[](std::size_t i) const { return all_[i]; }
  auto begin() const { return all_.begin(); }
  auto end() const { return all_.end(); }

  void begin(Time now, Epoch epoch, env::Outbox& out);
  void set_epoch(Epoch epoch);  // the node has moved forward to it
  void look();                  // the state of the only worker, as it is within the step
  void run();
  bool run_briefly() {  // the only one; as WorkerPart::tell_briefly()
    all_[0].part->run();
    return all_[0].part->tell_briefly(&all_[0].status);
  }
  Time wake() const { return alone() ? all_[0].part->wake() : kNever; }
  // Since the last call: whether a worker has begun to be filled, has read its files, or is at another stage of a
  // backup.
  struct News {
    bool fills = false, recovered = false, backup = false;
  };
  News take_news() { return std::exchange(news_, {}); }

  // --- to them
  void tell(std::size_t worker, const Directive& w) {
    if (worker < all_.size()) tell(all_[worker], w);
  }
  std::uint64_t tell_all(const Directive& w);  // the mark that tells when all have received it
  bool heard(std::uint64_t mark) const;
  void pass_on(const wire::Message& m, env::LinkId link, NodeId from);  // a message for one that is a part
  void peer_up(env::LinkId link);                                       // it has said Hello
  void client_changed(const control::Peers::Change& c);
  std::unique_ptr<env::Parcel> parcel_for(std::size_t part);
  bool behind() const;  // too much input waits for a part

  // --- their links to the workers of other data nodes (worker_links.h)
  void give_link(const WorkerLink& link) { arriving_.push_back(link); }  // with the worker's next parcel
  void link_ended(env::LinkId link);                                     // perhaps one that waits for that parcel
  void close_links_to(NodeId node);                                      // those that wait
  std::vector<WorkerLink> take_ended_links() { return std::exchange(ended_links_, {}); }
  std::size_t peer_links() const;                     // in use, or waiting
  std::uint64_t relayed() const { return relayed_; }  // messages from other data nodes that pass_on() has got

  // --- from them
  Epoch on_parcel(const env::Event& event);  // the epoch that its worker is in
  // Their reports on the running job as one. False: one has not seen the present phase yet, and will report later.
  bool job_report(reorg::JobReport* report, bool* news) const;
  void job_told();
  wire::BackupProgress backup_progress() const;  // the stage of the slowest

  // --- what holds for all of them
  template <class Predicate>
  bool any(Predicate p) const {
    return std::any_of(begin(), end(), [&](const WorkerProxy& w) { return p(w.status); });
  }
  template <class Predicate>
  bool every(Predicate p) const {
    return std::all_of(begin(), end(), [&](const WorkerProxy& w) { return p(w.status); });
  }
  std::vector<TableId> indexing() const;  // tables with ordered indexes that some worker has not finished
  bool recovered() const;
  Epoch restored() const;              // 1 + the epoch that all workers' files gave back exactly
  std::optional<Epoch> reach() const;  // as in wire::Heartbeat
  bool awaits_target() const;          // some recovery waits for the cluster (txn::RecoveryTarget)
  Epoch filled_epoch() const;          // the latest; see txn::Worker

 private:
  static constexpr unsigned kUnderWayMax = 2;  // one in work, one waiting; further directives collect in the next
  static constexpr std::size_t kEmptiesMax = 8;

  static ToWorker& next_for(WorkerProxy& w);
  void tell(WorkerProxy& w, const Directive& directive);
  void accept(WorkerProxy& w, FromWorker& r);
  void send_pieces(const FromWorker& r);

  const NodeOptions& options_;
  Prng sessions_{~options_.seed};  // of readers
  control::Peers& peers_;
  std::vector<WorkerProxy> all_;
  Epoch epoch_ = 1;
  env::Outbox* out_ = nullptr;
  FromWorker only_;                        // of the worker that is stepped here
  std::uint64_t mark_ = 0;                 // of the last directive to all
  std::vector<std::uint64_t> link_since_;  // by link: the mark of its peer's Hello
  std::set<env::LinkId> congested_;        // a worker believes so until it is told otherwise
  News news_;
  std::vector<WorkerLink> arriving_, ended_links_;
  std::uint64_t relayed_ = 0;
};

}  // namespace ndb::node
