// A client's links to data nodes: opened when a request needs them, closed when the catalog says that the node is gone.
#pragma once
#include <string>
#include <vector>

#include "client/context.h"
#include "env/machine.h"

namespace ndb::client {

struct Peer {
  enum class State : std::uint8_t { idle, connecting, greeting, up } state = State::idle;
  NodeId node = 0;
  std::string host;
  std::uint16_t port = 0;
  std::uint32_t incarnation = 0;
  env::LinkId link = 0;
  std::uint32_t connects = 0;  // part of the connect's tag
  Time next_connect = 0;
  bool wanted = false;  // a request waits for it
  bool closing = false;
  bool lost = false;    // its link died, or its port refused, under the present catalog
  bool silent = false;  // asked for the catalog and did not answer; nothing was heard from it since
  Time since = 0;       // of the state
  View view = 0;        // the newest one heard of
  View caught_up = 0;   // what this link has said last (wire/replay.h)
  // The node's workers may accept links of their own (wire::Hello::worker_links). Until such a link is up, requests for
  // its worker use the node's link.
  std::uint8_t worker_links = 0;
  std::uint8_t worker_link = 0;  // 1 + the worker of this link; 0 = the node's link
  std::vector<Peer> workers;
};

class Links {
 public:
  explicit Links(Context& context) : context_(context) {}

  // The peer, if its link is ready for requests. Otherwise null, and a link is opened.
  Peer* up(NodeId node, Time now, env::Outbox& out);
  Peer* up(const Route& r, Time now, env::Outbox& out);
  Time patience(const Route& r, Time now, env::Outbox& out);  // with a route that is not up
  Peer* peer(NodeId node, std::uint8_t worker_link = 0);
  Peer* peer_of_link(env::LinkId link);
  // The next connected node after this one that is not silent. If there is none, all get another chance.
  Peer* next_responsive(NodeId after);
  bool any_lost() const;
  bool misses(const meta::Group& group);  // no member in sync can be reached, so none will take over

  void keep_table_locks(Time now, env::Outbox& out);  // a node without a link to their owner would end them
  void connect_peers(Time now, env::Outbox& out);
  void reach_all(Time now, env::Outbox& out);  // the data nodes in sync. REQUIRES: there is a catalog
  std::size_t serving_nodes() const;           // of these, those with a link
  void greet(Writer& w, std::uint8_t worker_link) const;
  void close(Peer& p, env::Outbox& out);
  void catalog_changed(Time now, env::Outbox& out);
  void follow_certificate(env::Outbox& out) {  // data nodes learn when a renewed one expires
    if (out.certificate_expires_s != certificate_expires_s_) [[unlikely]]
      introduce_again(out);
  }

  void on_link_up(Time now, const env::Event& e, env::Outbox& out);
  // Both return the peer that is without a link now; null if the event is outdated.
  const Peer* on_link_down(env::LinkId link);
  const Peer* on_no_link(std::uint64_t tag);
  void on_hello(Time now, Peer& p, Bytes body, env::Outbox& out);
  void on_refused(Time now, Peer& p, Bytes body, env::Outbox& out);

 private:
  struct LinkEnd {
    NodeId node = 0;  // 0 = none
    std::uint8_t worker_link = 0;
  };
  Peer* peer_of_tag(std::uint64_t tag);
  void connect_peer(Peer& p, Time now, env::Outbox& out);
  void introduce(const Peer& p, env::Outbox& out) const;
  void introduce_again(env::Outbox& out);

  Context& context_;
  std::int64_t certificate_expires_s_ = 0;  // as the data nodes know it
  std::vector<Peer> peers_;                 // by node id; made when a catalog names it
  std::vector<LinkEnd> link_end_;           // by link
};

}  // namespace ndb::client
