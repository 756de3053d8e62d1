// A management server: one machine that holds a member of the metadata log, the links to the other processes, the
// services that run beside the leader, and the text sessions of operators (docs/internals/PROTOCOL.md).
//
// Promises
//  * First start: the management server with the lowest node id begins the log and proposes the configuration as
//    generation 1. It waits until every other management server (except silent ones of `nowait`) has said Hello, and
//    begins only when no process that has said Hello, data nodes included, knows of a cluster. The others wait to be
//    admitted; one that has all lower ids in `nowait` begins when these are silent. A server that lost its files is
//    admitted again.
//  * Until its first start, a cluster gives way to the started one of a data node that calls: the server ends with
//    kExitJoin, returns as a member of that cluster, and proposes its file there.
//  * When two servers have each begun a cluster, the one with the higher node id ends, unless its cluster is in use.
//  * Every text request is answered once, in order; a change is answered when it is applied in this server's catalog.
//    A session never waits for another one. A restarted server answers questions about the catalog when it has caught
//    up with the log, or after ten seconds.
//  * No peer can stop the server by what it sends: malformed text is answered, malformed frames close their link.
//
// The text port is the only one, except for pages (web.h): data nodes and other management servers turn a text link
// into frames with `transporter connect`. Costs: a session costs some 300 bytes and its unfinished input.
#pragma once
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/prng.h"
#include "control/plane.h"
#include "env/machine.h"
#include "mgmt/context.h"
#include "mgmt/web.h"

namespace ndb::mgmt {

class Server final : public env::Machine, private ServerCore, private control::Plane::Owner {
 public:
  Server(log::Store& store, ConfigFiles& files, ServerOptions options);
  ~Server() override;
  void step(Time now, const env::Event& event, env::Outbox& out) override;

  std::shared_ptr<const meta::Catalog> catalog() const { return member_.catalog(); }
  bool leading() const { return member_.leading(); }
  control::Member& member() { return member_; }
  const control::Leader& leader() const { return leader_; }  // for tests
  // That it serves, or which nodes it waits for. Empty: its start is under way.
  std::string standing() const;

 private:
  // --- server_quorum.cc
  bool vote_is_needed() const;
  std::string no_quorum() const override;
  void watch_quorum();
  // --- server.cc: events, messages, what the control plane tells
  void on_event(const env::Event& event);
  void on_frame(const env::Event& event);
  void on_message(env::LinkId link, const wire::Message& message);
  bool runs_passes() const;
  void act();
  void leave(int status, bool alone) override;
  bool leaving() const override { return leave_status_ >= 0 || orders_.leave_behind_ordered != kNever; }
  void set_live(const std::string& text) override;
  void end_live_values();
  void hand_over();
  bool waits_to_leave();
  void on_peer_change(const control::Peers::Change& change) override;
  void on_applied(const control::Member::Applied& entry) override;
  void on_catalog(std::shared_ptr<const meta::Catalog> catalog) override;
  void on_result(const control::Member::Finished& result) override;
  std::int64_t now_s() const { return context_.now_s(); }

  // --- server_start.cc: from nothing to a running member
  bool knows_newest_config() const;
  void load();
  void begin();
  bool may_begin() const;
  void try_first_start();
  void start_member(bool bootstrap);
  bool applies_file() const;
  bool file_is_pending() const override;
  void propose_file();
  void refuse_file(const std::string& why);
  void check_file_against_catalog();
  void fail(std::string text);  // logs and exits with status 1
  std::string not_confirmed() const override;
  void check_current();
  bool is_current() const override;
  bool has_old_catalog() const override { return !has_caught_up_; }
  bool caught_up() const override;
  bool cluster_known() const;
  bool known_to_others() const;  // a server or a data node that has said Hello knows of a cluster
  std::vector<control::Peers::Server> servers() const;

  // --- server_rejoin.cc: peers that know of another cluster
  void on_hello(const wire::Hello& hello);
  void on_stranger(const control::Peers::Change& c);
  void on_turned_away(const control::Peers::Change& change);
  bool replaces_failed_log();
  void rejoin(std::uint64_t cluster, const std::string& why);

  ServerOptions options_;
  log::Store& store_;
  ConfigFiles& files_;
  Prng prng_;
  control::Plane plane_;
  control::Member& member_;  // of plane_, like the next two
  control::Peers& peers_;
  control::Leader& leader_;
  std::uint64_t stored_cluster_ = 0;  // as the stored log says, until the catalog is known
  std::shared_ptr<const meta::Catalog> stored_catalog_;
  meta::Generation stored_config_;
  bool must_bootstrap_ = false;  // nothing stored here, and the lowest id: this server makes the first start
  Time first_start_from_ = 0;    // until then, `nowait` servers and data nodes of an existing cluster can say Hello
  bool was_empty_ = false;       // nothing was stored here at the start
  bool file_checked_ = false;
  Time rival_since_ = kNever;  // a server with a lower id and another cluster has refused this one since then
  Version told_until_ = 0;     // an earlier run of this server has reported entries up to here as events
  bool is_current_ = false;
  bool has_caught_up_ = false;
  Time current_at_latest_ = 0;          // questions about the catalog wait so long for it
  Time alone_since_ = kNever;           // no leader of the log is known since then
  std::string told_no_quorum_;          // into our log
  Time led_since_ = kNever;             // a leader of the log has been known since then
  std::optional<config::Config> file_;  // the configuration file, parsed
  meta::RequestId file_request_;
  std::shared_ptr<const meta::Catalog> seen_;  // the last one that on_catalog() told
  Time now_ = 0;
  env::Outbox* out_ = nullptr;  // during a step

  NodeIds node_ids_;
  Orders orders_;
  std::map<std::string, std::map<NodeId, std::uint64_t>> told_live_;  // incarnations, by parameter
  std::map<std::pair<NodeId, NodeId>, int> ports_;
  bool gives_vote_back_ = false;   // this server asks to be demoted before it ends
  std::uint64_t told_leader_ = 0;  // that was asked
  Time promotion_over_ = kNever;   // until then, a vote that this leader gave before may still arrive
  int leave_status_ = -1;          // this server ends with this status, at the latest at leave_at_; -1 = it does not
  Time leave_at_ = kNever;
  Monitor monitor_;
  RowPasses passes_{options_.seed ^ 0x7061};
  TableSizes sizes_;
  LoadMonitor load_;
  Surveys surveys_;
  DrainBoard drain_board_;
  ArchiverBoard archivers_{options_.archivers};
  BackupWatch backups_;
  HealthBoard health_;
  GuestClaims claims_{options_.seed};
  Context context_;
  Sessions sessions_{context_};
  Web web_{context_};
  Access access_{context_};
  ClusterLog log_{context_};
};

}  // namespace ndb::mgmt
