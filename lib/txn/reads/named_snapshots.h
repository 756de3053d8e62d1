// Names closed epochs as snapshots (closed_epochs.h), and knows which of them its clients still use.
//
//   client                                 worker 0 of the node of its first read
//     | name, a read in the likely epoch --->|  waits until the last epoch that it has left is closed
//     |<------------------------- that epoch |  the client repeats the read if it is another one
//     | named(the epochs in use) ----------->|
//
// Most snapshots are brief, and the nodes tell each other only the oldest epoch of those. One that lasts becomes a
// listed hold of this node's keeper (keeper.h), so that the versions of all other epochs can go.
#pragma once
#include <map>
#include <set>

#include "txn/reads/closed_epochs.h"
#include "txn/reads/keeper.h"

namespace ndb::txn {

class NamedSnapshots {
 public:
  NamedSnapshots(Context& context, ClosedEpochs& closed, Keeper& keeper)
      : context_(context), closed_(closed), keeper_(keeper) {}

  struct Caller {
    env::LinkId link = 0;
    wire::PublicId id = 0;
    std::uint32_t request = 0;
  };
  void on_name(const Caller& caller, const wire::SnapshotCall& call);
  void on_list(const Caller& caller, Epoch open_from, Reader epochs);
  void on_closure();
  Epoch oldest() const { return oldest_; }  // that it may name, or that is in use and not listed

  void on_time();  // periodic
  void view_changed();
  void client_down(env::LinkId link);

  // ---- for operators
  template <class Each>
  void each_use(Each each) const {
    for (const auto& [link, client] : clients_) {
      for (const auto& [epoch, use] : client.uses) each(link, epoch);
    }
  }
  void revoke(env::LinkId link, Epoch epoch);  // that client's lists no longer hold it

 private:
  struct Use {
    Time since = 0;  // when it was last named, or else listed
    bool is_listed = false;
  };
  struct Client {
    wire::PublicId id = 0;
    std::map<Epoch, Use> uses;
  };
  struct Orphan {  // of a client that may be turning to another node
    Time until = 0;
    Epoch epoch = 0;
    Use use;
  };
  struct Request {
    Caller caller;
    Epoch needed = 0;
    Time until = 0;
  };

  bool may_name();
  bool try_answer(Request& request);  // false: it has to wait
  Error add_use(const Caller& caller, Epoch epoch);
  void refuse(const Caller& caller, Error error) { context_.answer_call(caller.link, caller.request, error); }

  Context& context_;
  ClosedEpochs& closed_;
  Keeper& keeper_;
  std::vector<Request> waiting_;
  std::map<env::LinkId, Client> clients_;
  std::vector<Orphan> orphans_;
  std::size_t uses_ = 0;  // of clients and orphans
  std::set<std::pair<Epoch, wire::PublicId>> revoked_;
  Epoch oldest_ = UINT64_MAX;
  Version judged_at_ = 0;  // of the catalog by which this node stays a member, or not
  bool stays_member_ = false;
};

}  // namespace ndb::txn
