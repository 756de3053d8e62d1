// Hands out snapshots when no node can name one (named_snapshots.h). Clients ask the worker 0 of the lowest data node
// that they can reach; several keepers at once are safe, so there is no election.
//
// A *round* serves all requests that came before it began:
//
//   client          keeper                         every worker in sync, in one view (holds.h)
//     | keep(open) -->| round(E, its epoch) ------------>| enters E + 1, holds the epochs from max(E, top) on
//     |               |<-------------- top: the highest -| epoch of any record that it has appended or received
//     |<---- epoch ---| E, if no top is higher. Otherwise the highest top, after one more round
//     | keep(list) -->| holds(the epochs in use) ------->| frees the other versions
//
// A commit that anyone has seen is in some top, so it is in the snapshot. After the last round every worker is past the
// snapshot's epoch, so the commits up to it are a fixed set. A round waits for no commit, lock or disk.
#pragma once
#include <deque>
#include <map>
#include <set>

#include "txn/context.h"
#include "txn/messages.h"
#include "wire/snapshot.h"

namespace ndb::txn {

class Keeper {
 public:
  explicit Keeper(Context& context) : context_(context) {}

  void on_call(env::LinkId link, wire::PublicId id, std::uint32_t request, const wire::SnapshotCall& call,
               Reader epochs);
  void on_answer(const Round& round, Context::Member from);
  void end_step() {
    if (context_.now >= wake_) [[unlikely]]
      advance();
  }
  Time wake() const { return wake_; }
  void disturb();  // the view has changed, or a link between nodes
  void client_down(env::LinkId link);
  void list_named(std::vector<Epoch> epochs);  // its lists hold these, too (named_snapshots.h)

  // ---- for operators
  void on_users(env::LinkId link, Bytes body);  // wire::SnapshotUsers
  wire::SnapshotUsers::Item user_of(env::LinkId link, Epoch epoch) const;
  template <class Each>
  void each_use(Each each) const {
    for (const auto& [link, client] : clients_) {
      for (const Epoch epoch : client.used) each(link, epoch);
    }
  }
  void revoke(env::LinkId link, Epoch epoch);  // that client's lists no longer hold it

 private:
  enum class Stage : std::uint8_t { none, waiting, first_round, second_round };
  struct Client {
    std::vector<Epoch> used;
    Stage stage = Stage::none;
    std::uint32_t request = 0;
    View view = 0;
    wire::PublicId id = 0;
    wire::SnapshotUsers users;
    Time users_told = 0;
  };
  struct Orphans {  // the epochs of a client that may be turning to another keeper
    Time until = 0;
    std::vector<Epoch> used;
  };

  void advance();
  void begin_round();
  void send_round();
  void end_round();
  void tell_holds();
  void set_used(Client& client, std::vector<Epoch> used);
  std::uint64_t name() const;

  Context& context_;
  std::map<env::LinkId, Client> clients_;
  std::set<env::LinkId> asking_;
  std::deque<Orphans> orphans_;
  std::vector<Epoch> named_;
  std::size_t epochs_ = 0;  // in all lists
  std::set<std::pair<Epoch, wire::PublicId>> revoked_;

  std::vector<Context::Member> members_;  // of `view_`
  View view_ = 0;
  std::set<Context::Member> silent_;  // in the round under way; empty: there is none
  Epoch proposed_ = 0, top_ = 0;
  Epoch pending_ = 0;  // the snapshot of those in their second round
  Time began_ = 0;

  bool holds_changed_ = false;
  bool holds_any_ = false;
  Time told_ = 0;
  Time wake_ = kNever;
};

}  // namespace ndb::txn
