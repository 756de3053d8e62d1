// What a management server does when a peer knows of another cluster than its own, or of one that it has forgotten.
#include <algorithm>

#include "base/probe.h"
#include "base/text.h"
#include "config/image.h"
#include "mgmt/commands.h"
#include "mgmt/server.h"

namespace ndb::mgmt {

namespace {
// The other server may just have returned to the cluster of the data nodes. Then they call this one, too.
constexpr Time kRivalPatience = 3 * limits::kRefusedRetry;
}  // namespace

void Server::rejoin(std::uint64_t cluster, const std::string& why) {
  if (leave_status_ >= 0) return;
  NDB_PROBE("mgmt.rejoins");
  out_->log(env::Severity::warning, why);
  Rejoining next;
  next.cluster = cluster;
  next.with_set_aside = cluster == options_.cluster_set_aside;
  next.had_served = seen_->generation != 0 || !options_.insists;
  next.config_text = options_.config_text;
  // A server that has no file has the text from its own first start, or from that of another server.
  if (options_.config_text.empty() && provisional(context_)) next.config_text = seen_->config()->text;
  if (options_.rejoining != nullptr) *options_.rejoining = std::move(next);
  leave_status_ = kExitJoin;
  leave_at_ = now_;
}

void Server::on_hello(const wire::Hello& hello) {
  if (!hello.of_started_cluster()) return;
  if (hello.kind == wire::PeerKind::data && hello.raft_id == options_.raft_id) {  // see --force-quorum
    return rejoin(
        hello.cluster_id,
        fmt::format("node {} continues with a copy of this server's metadata; joining as a new member", hello.node));
  }
  if (!was_empty_ || catalog()->generation != 0) return;
  const bool would_stay_apart = options_.alone && options_.gives_way && hello.kind == wire::PeerKind::data;
  if (hello.cluster_id == options_.cluster_set_aside || would_stay_apart)
    rejoin(hello.cluster_id,
           fmt::format("node {} belongs to cluster '{}'; joining it", hello.node, hello.cluster_name));
}

// This server has begun a cluster before the members of its own could call.
void Server::on_stranger(const control::Peers::Change& c) {
  if (!options_.gives_way || !peers_.before_first_start()) return;
  const meta::Catalog& own = *peers_.newest_catalog();
  if (own.name != c.text && !own.name.empty() && !own.name.starts_with(config::kDefaultNamePrefix)) return;
  const meta::Node* node = own.node(c.node);
  const bool is_own_node = c.peer == wire::PeerKind::data && node != nullptr && node->type == meta::NodeType::data;
  if (c.cluster != options_.cluster_set_aside && !(is_own_node && provisional(context_))) return;
  rejoin(c.cluster,
         fmt::format("node {} belongs to cluster '{}'; giving up the empty one here to join it", c.node, c.text));
}

// The log that was put back may contradict that of a node that was started with --force-quorum.
bool Server::replaces_failed_log() {
  if (options_.cluster == 0 || was_empty_ || store_.failed()) return false;
  rejoin(options_.cluster, "the metadata log that was set aside does not fit: " + member_.failure);
  return true;
}

void Server::on_turned_away(const control::Peers::Change& c) {
  // A server that was removed would answer from its old catalog for ever. A peer that is behind may not know it yet.
  const std::uint64_t known = std::max(stored_config_.number, seen_->generation);
  if (c.error == Error::no_such_node && known != 0 && control::Peers::generation_of(c) > known)
    return fail("this management server was removed from the cluster: " + c.text + "; disable its service");
  // A server with a lower node id has begun another cluster. This one gives way if its cluster serves no node yet.
  if (c.peer != wire::PeerKind::mgm || c.error != Error::wrong_cluster || c.node == 0 || c.node > options_.node) return;
  if (options_.alone || seen_->started) return;
  for (const log::MemberInfo& m : member_.log().members()) {
    if (m.raft_id != options_.raft_id && peers_.link_of_raft(m.raft_id) != 0) return;
  }
  rival_since_ = std::min(rival_since_, now_);
  if (options_.gives_way && now_ < rival_since_ + kRivalPatience) return;
  fail(
      fmt::format("management server {} has begun another cluster: {}; of two such servers the one with the higher "
                  "node id ends; start it with --initial to let it join",
                  c.node, c.text));
}

}  // namespace ndb::mgmt
