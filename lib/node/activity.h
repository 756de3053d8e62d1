// The node's side of wire/activity.h: it knows its clients by name, and passes surveys and kills on to its workers.
#pragma once
#include <deque>
#include <map>

#include "node/server_desk.h"
#include "node/start_progress.h"
#include "wire/activity.h"

namespace ndb::node {

class Activity {
 public:
  Activity(const Context& context, const StartProgress& start) : context_(context), start_(start) {}

  void on_peer_change(const control::Peers::Change& change);
  void on_message(const wire::Message& m, env::LinkId link);  // client_name, survey, kill
  void tick(const ServerDesk& desk) {
    if (context_.now >= next_report_ || sql_servers_changed_) [[unlikely]]
      report(desk);
  }

 private:
  void report(const ServerDesk& desk);
  void answer(const wire::Survey& survey, env::LinkId link);
  void kill(const wire::Kill& order, env::LinkId link);
  void report_certificates() const;
  wire::Meters meters() const;

  const Context& context_;
  const StartProgress& start_;
  const control::Peers& peers_ = context_.plane.peers();
  std::map<env::LinkId, wire::ClientInfo> clients_;
  struct Term {
    std::int64_t expires_s = 0, lifetime_s = 0;
  };
  std::map<env::LinkId, Term> terms_;      // of the certificates of the clients that have told them
  std::deque<wire::ClientInfo> departed_;  // the last ones, since past deadlocks name them
  std::set<env::LinkId> sql_servers_;
  std::map<NodeId, std::uint64_t> connects_;
  bool sql_servers_changed_ = false;
  Time next_report_ = 0;
};

}  // namespace ndb::node
