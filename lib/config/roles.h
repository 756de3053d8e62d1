// A configuration against the cluster that runs with it. Node groups change, and spares step in, without a new
// generation, so only the catalog knows each data node's real role.
#pragma once
#include "config/diff.h"
#include "meta/spares.h"

namespace ndb::config {

bool is_spare(const Config& config, const Node& node);
std::optional<GroupId> written_group(const Config& config, const Node& node);  // kNoGroup, too
// Writes NodeGroup for these data nodes. The groups that follow for the others may change.
void write_groups(Config* config, const std::map<NodeId, GroupId>& groups);

// Spares that have stepped in become members, and the nodes that they replaced become spares. Returns these pairs, as
// meta::exchanged_roles() does.
std::map<NodeId, NodeId> exchange_roles(Config* config, const meta::Nodes& nodes);

// The text of a file whose nodes make up whole groups only because spares have stepped in, with those roles. Any other
// text stays as it is.
std::string with_exchanged_roles(const std::string& text, const meta::Nodes& nodes);

// What would found the same cluster again. Unchanged while the members make up no whole node groups.
Config with_real_roles(const Config& config, const meta::Nodes& nodes);

bool is_of_role(const Change& change);
// As diff(), but empty if `to` only states the real roles.
std::vector<Change> diff_in_cluster(const Config& from, const Config& to, const meta::Nodes& nodes);

// For check_change().
Members members_of(const meta::Nodes& nodes);

}  // namespace ndb::config
