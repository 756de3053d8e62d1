// The links of one process to the other processes of its cluster, and the identity of each peer. Every management
// server and data node holds one Peers and passes it the events of each step.
//
// Which side connects (one link for each pair of processes):
//   data node          -> every management server    text port: the request "transporter connect", then frames
//   data node, higher id -> data node, lower id      address and port from the catalog
//   mgm server, higher id -> mgm server, lower id    text port, as above
//   API client         -> data nodes (and management servers)
// The one that connected says Hello first; the other checks it and answers with its own, or with Refused and closes. A
// missing link is tried again every limits::kConnectRetry. A link without a Hello within limits::kHelloTimeout is
// closed.
//
// A data node that has not been let in yet also connects to data nodes with higher ids, which cannot know its address.
// All other data nodes try to connect to data nodes that are down in the catalog, every limits::kMetaElection: a node
// that returns may have a vote in the log without knowing any address. They also try nodes whose link has been missing
// for longer than that, whatever their ids. Management servers of a started cluster do the same among themselves.
//
// A Hello is refused for another protocol version, cluster id or cluster name (both values in the text), a program
// before meta::kOldestServedRelease, a node id that is not in the configuration or is disabled, a node of another kind,
// an incarnation older than the catalog's, and a node id whose holder (another raft id) was heard within the last
// limits::kLease. Clients are refused until the feature level is one that is served (level_gate.h). Values that one
// side does not know yet (0, empty) are not compared. A second Hello of the same process replaces its first link:
// `down`, then `up`.
//
// A data node that is up in the catalog, has no link, and is not dialled by this process anyway, is knocked at: its
// port is connected to every limits::kKnockRetry, and a connection that succeeds is closed again. So every process
// learns at once of a port that refuses connections, which is the failure detector's fast path.
//
// The link of a data node that was declared dead is closed, and so is one between management servers that is silent.
//
// API clients may use seven eighths of all links (Outbox::links_max); the others are for nodes and new connections.
//
// Use: call on_event() first for each event (true: it concerned one of these links and is handled; link_down of a peer
// also leaves a Change), and on_message() first for each message of a frame (true: handled). Call tick() at the end of
// every step, then drain `changes`. adopt() takes a link that a text session has turned over (after it read
// `transporter connect` and called Outbox::upgrade). Costs: small maps only; no allocation in steady state.
#pragma once
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"
#include "env/machine.h"
#include "meta/catalog.h"
#include "wire/messages.h"

namespace ndb::control {

class Peers {
 public:
  // The contents of this process's own Hello. cluster_id and cluster_name are taken over from the catalog by update().
  struct Self {
    wire::PeerKind kind = wire::PeerKind::data;
    NodeId node = 0;
    std::uint64_t raft_id = 0;
    std::uint32_t incarnation = 0;  // 0 = not let in yet
    std::uint16_t port = 0;         // where frame links are accepted
    std::uint8_t workers = 0;
    std::uint64_t cluster_id = 0;
    std::string cluster_name;
    std::uint8_t worker_links = 0;  // so many workers want links of their own with clients
  };
  // Where a management server listens. node 0: from a connect string; its Hello tells its id. port 0: not dialled.
  struct Server {
    NodeId node = 0;
    std::string host;
    std::uint16_t port = 0;
    friend bool operator==(const Server&, const Server&) = default;
  };
  static std::vector<Server> servers_of(const meta::StoredConfig& config);
  struct Change {
    enum class Kind : std::uint8_t {
      up,            // sent a valid Hello
      down,          // its link is gone
      port_refused,  // no link, and its port refuses connections: it is dead, or behind a firewall
      turned_away,   // it refused this process: error and text say why (retries continue)
      stranger,  // a server of another cluster, which has had its first start, was refused; text: that cluster's name
      too_old,   // a server whose program does not know the cluster's feature level was refused
    } kind = Kind::up;
    NodeId node = 0;  // 0: an API client without a node id, or a server whose id is not known yet
    wire::PeerKind peer = wire::PeerKind::data;
    env::LinkId link = 0;  // up, down
    std::uint64_t raft_id = 0;
    std::uint32_t incarnation = 0;  // of its Hello; port_refused: the catalog's at that time
    std::uint64_t session = 0;
    std::uint8_t worker_links = 0;  // of its Hello: 1 + the worker that this link of a client is for
    std::uint64_t cluster = 0;      // stranger: its cluster
    Error error = Error::ok;
    std::string text;
  };
  // The peer's configuration, if it has refused this process as no_such_node; else 0.
  static std::uint64_t generation_of(const Change& refusal);

  // Whether a certificate (null: there are none) allows its holder to act as this server.
  static Failure check_server(const env::Identity* who, NodeId node);

  explicit Peers(Self self);

  const Self& self() const { return self_; }
  void set_incarnation(std::uint32_t incarnation) { self_.incarnation = incarnation; }
  void set_cluster(std::uint64_t cluster_id) { self_.cluster_id = cluster_id; }  // before a catalog is known
  void set_port(std::uint16_t port) { self_.port = port; }
  void set_worker_links(std::uint8_t n) { self_.worker_links = n; }

  // The catalog to check Hellos against and to find data nodes in, and the management servers. Call it again when
  // either changed. Links to nodes that the catalog does not allow any more are closed in the next tick().
  void update(std::shared_ptr<const meta::Catalog> catalog, std::vector<Server> servers);
  void update(std::shared_ptr<const meta::Catalog> catalog);
  // The catalog after all stored entries. Until a leader is elected, update() knows only the last snapshot.
  void expect(std::shared_ptr<const meta::Catalog> stored) { stored_ = std::move(stored); }
  const meta::Catalog* newest_catalog() const;  // of these two; may be null
  bool before_first_start() const;              // it knows its cluster, and of no start of it
  // Also links to those servers of the configuration that the list lacks, and no longer to those that it has lost.
  void follow_servers(const std::vector<Server>& configured);
  // An entry of the connect string has its address, or has led to it.
  bool is_named(const Server& configured) const;

  bool on_event(Time now, const env::Event& event, env::Outbox& out);
  bool on_message(Time now, env::LinkId link, const wire::Message& message, env::Outbox& out);
  // An accepted text link that was turned into a frame link in this step.
  void adopt(Time now, env::LinkId link, std::string address);
  void tick(Time now, env::Outbox& out);  // dials, knocks, times out, and requests its next call with wake_at()
  void forget(env::LinkId link);          // another owner reads it from now on
  // Closes accepted links that have not said Hello, the oldest first, at most n. Returns how many.
  std::size_t make_room(std::size_t n, env::Outbox& out);

  // 0 = no such link; only links that have said Hello count.
  env::LinkId link_of(NodeId node) const;
  env::LinkId link_of_raft(std::uint64_t raft_id) const;
  NodeId node_of(env::LinkId link) const;  // 0 also for API clients without an id
  std::uint64_t raft_of(env::LinkId link) const;
  bool known(env::LinkId link) const;                         // has said Hello
  bool awaits_hello(env::LinkId link) const;                  // was accepted, and has said nothing
  wire::PeerKind kind_of(env::LinkId link) const;             // requires known(link)
  std::uint64_t session_of(env::LinkId link) const;           // API clients: TxnId::session; 0 else
  const std::string& address_of(env::LinkId link) const;      // the peer's address text; empty = unknown link
  const wire::Hello* hello_of(env::LinkId link) const;        // nullptr unless known(link)
  std::vector<env::LinkId> links(wire::PeerKind kind) const;  // ascending
  bool has_client(NodeId node) const { return clients_of_.count(node) != 0; }  // an API node with a link here

  std::vector<Change> changes;  // drained by the owner

 private:
  enum class Stage : std::uint8_t { upgrading, hello_due, waiting, open, closing };
  struct Link {
    Stage stage = Stage::waiting;
    bool ours = false;       // this side connected and says Hello first
    std::size_t server = 0;  // 1 + index into servers_ that this link came from; 0 = none
    NodeId expected = 0;     // the node that was dialled; 0 = any
    Time deadline = kNever;  // for its Hello; when open, for a process that seems to hang
    Time heard = 0;
    std::string address;
    wire::Hello hello;       // of the peer, when open
    bool of_member = false;  // its data node was not down, when watch() looked last
    bool beats = false;      // the management server at its other end has sent a heartbeat
    Time next_beat = 0;
  };
  struct Dial {              // one for each server entry, and for each data node that is dialled or knocked at
    bool under_way = false;  // a connect, or its link before it is open
    Time next = 0;
    std::uint32_t incarnation = 0;  // in the catalog when the connect began
    Time missed_since = kNever;     // since when it has had no link
  };

  static void advance(Link& link, Stage next);
  void look_after(Time now, env::LinkId id, Link& link, env::Outbox& out);
  void watch(Time now, env::Outbox& out);
  void watch_node(Time now, Link& link);
  void watch_server(Time now, env::LinkId id, Link& link, env::Outbox& out);
  void close_mute(Time now, env::Outbox& out);
  void count_client(const Link& link, bool up);
  bool link_up(Time now, const env::Event& event, env::Outbox& out);
  bool link_down(Time now, env::LinkId id);
  bool no_link(Time now, const env::Event& event);
  Dial* dial_of_tag(std::uint64_t tag);
  Dial* dial_of(const Link& link);
  Link* find(env::LinkId id);
  const Link* find(env::LinkId id) const;
  Link& make(Time now, env::LinkId id, std::string address, bool ours);
  void received_hello(Time now, env::LinkId id, Link& link, Bytes body, env::Outbox& out);
  void received_refusal(Time now, env::LinkId id, Link& link, Bytes body, env::Outbox& out);
  Failure check(const wire::Hello& hello) const;
  Failure check_fresh(Time now, const wire::Hello& hello, const Link& link) const;
  bool loses_to(env::LinkId old_id, const Link& link, const wire::Hello& hello) const;
  void refuse(env::LinkId id, Link& link, const Failure& why, env::Outbox& out);
  void retire(env::LinkId id, env::Outbox& out);  // an open link: `down` now, then close
  void unmap(env::LinkId id, const Link& link);
  void tell(Change::Kind kind, env::LinkId id, const Link& link);
  void say_hello(env::LinkId id, env::Outbox& out, std::uint8_t worker_links = 0);
  void close(env::LinkId id, Link& link, env::Outbox& out);
  void dial_servers(Time now, env::Outbox& out);
  void dial_nodes(Time now, env::Outbox& out);
  void wish(Time t, env::Outbox& out);
  bool wants_server(std::size_t index) const;
  bool is_awaited_server(std::size_t index) const;
  bool let_in() const;

  Self self_;
  std::shared_ptr<const meta::Catalog> catalog_, stored_;
  std::vector<Server> servers_;
  std::uint32_t servers_round_ = 0;  // grows when servers_ changes: answers to older dials are ignored
  std::vector<NodeId> server_ids_;   // learnt from Hellos, beside servers_
  std::vector<Dial> server_dials_;
  std::map<NodeId, Dial> node_dials_;
  std::vector<std::unique_ptr<Link>> links_;  // by id
  std::map<NodeId, env::LinkId> by_node_;     // data nodes and management servers
  std::map<std::uint64_t, env::LinkId> by_raft_;
  std::map<NodeId, std::size_t> clients_of_;  // links of API clients, by their node id; 0: without one
  std::size_t clients_ = 0;
  std::vector<env::LinkId> dialled_;  // links made here, without a Hello
  std::vector<env::LinkId> mute_;     // accepted ones, the oldest first
  std::size_t mute_closed_ = 0;       // since the last log message about them
  Time mute_told_ = 0;
  Time mute_next_ = 0;  // not before
  bool recheck_ = false;
  Time next_ = 0;  // when tick() has something to do; 0 = at once
};

}  // namespace ndb::control
