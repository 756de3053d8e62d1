// The clients with a link to this worker, and replies that wait until their epoch is durable.
#pragma once
#include <deque>
#include <map>
#include <string>
#include <vector>

#include "txn/commit/group_commit.h"
#include "txn/context.h"
#include "wire/replay.h"

namespace ndb::txn {

class Clients {
 public:
  struct Client {
    std::uint64_t session = 0;
    NodeId api_node = 0;
    bool up = false;
    std::shared_ptr<const env::Identity> restricted;  // null: it may use all tables
    wire::PublicId id = 0;
    bool names_users = false;
  };

  explicit Clients(Context& context) : context_(context) {}

  // A link is ignored if another certificate uses its session: it could abort the transactions of that one.
  void up(env::LinkId link, std::uint64_t session, NodeId api_node, std::shared_ptr<const env::Identity> identity,
          wire::PublicId id);
  void on_user(env::LinkId link, Bytes body);  // wire::TransactionUser
  wire::SqlUser user_of(env::LinkId link, std::uint64_t transaction) const;
  wire::Fence fence_of(env::LinkId link, std::uint64_t transaction) const;
  // Table 0 stands for all. A hidden table counts as its owner.
  bool allows(const Client& client, env::Right right, TableId table) const;
  // It may write the table, or one whose foreign key refers to it.
  bool may_share_lock(const Client& client, TableId table) const;
  bool down(env::LinkId link);  // false: there was none
  // Null: no client uses this link.
  const Client* find(env::LinkId link) const {
    return link < clients_.size() && clients_[link].up ? &clients_[link] : nullptr;
  }

  // ---- claimants (wire/replay.h)
  struct Claimant {
    env::LinkId link = 0;
    View caught_up = 0;
    bool is_late = false;  // it has let a period of precedence pass, and has not spoken since
    Time asked = 0, answered = 0;
  };
  void on_caught_up(env::LinkId link, Bytes body);
  std::map<std::uint64_t, Claimant>& claimants() { return claimants_; }  // by session
  bool is_claimant(std::uint64_t session) const { return claimants_.contains(session); }
  bool is_awake(std::uint64_t session);  // it has just answered; this also asks it again
  void note_answer(env::LinkId link);
  void tell(env::LinkId link, const wire::LostTransaction& lost);
  void tell_claimant(std::uint64_t session, const wire::LostTransaction& lost);  // if it is one

  // A reply without results.
  void refuse(env::LinkId link, WorkerId to, std::uint32_t request, Error e,
              wire::TxnState state = wire::TxnState::aborted);
  // No restart goes back behind this epoch: it is durable, or a peer round has stored it (node/peer_rounds.h).
  Epoch stored() const { return std::max(stored_, context_.catalog->durable_epoch); }
  void on_stored(Epoch epoch);
  // Sends the message now, or when the epoch is stored.
  void reply_when_durable(env::LinkId link, Epoch epoch, Bytes message);
  Writer& writer_when_durable(env::LinkId link, Epoch epoch);  // for one message, in the same way
  void on_store_epoch(env::LinkId link, Bytes call);
  void release_replies();  // the catalog is new
  void want_durable(Epoch epoch) { wanted_ = std::max(wanted_, epoch); }
  Epoch durable_wanted() const { return wanted_; }                        // for clients; 0 = none
  Epoch stored_wanted() const { return asked_ > stored() ? asked_ : 0; }  // for held replies
  void note_round(Epoch closing);                                         // of the leader
  void join_peer_round(Epoch closing);                                    // it holds all replies up to that epoch
  Time wake() const { return ask_at_; }
  void ask_for_epoch();  // at wake()

 private:
  struct HeldReplies {
    env::LinkId link = 0;
    Epoch epoch = 0;
    std::size_t count = 0;
    Writer messages{};
  };

  Error check_store_epoch(const Client& client, View view) const;
  void plan_asking();
  const wire::SqlUser* find_user(env::LinkId link, std::uint64_t transaction) const;

  Context& context_;
  // By link, and by the number modulo limits::kClientWritesMax, which no two open transactions of a client share.
  std::map<env::LinkId, std::vector<wire::TransactionUser>> users_;
  std::vector<Client> clients_;                        // by link
  std::multimap<std::uint64_t, std::string> holders_;  // of sessions: the certificate of each link
  std::deque<HeldReplies> held_;                       // ascending by epoch
  std::size_t waiting_ = 0;                            // replies in all of them
  Epoch wanted_ = 0;                                   // a client that asked for an outcome waits for this epoch
  std::map<std::uint64_t, Claimant> claimants_;
  GroupCommit group_;
  Epoch asked_ = 0;  // for held replies
  Epoch stored_ = 0;
  Time ask_at_ = kNever;
};

}  // namespace ndb::txn
