// The two configurations on the way to a file: the first still has the nodes that leave, the last does not. Each is the
// file's own text, with its comments, wherever `ndb-config apply` accepts that.
#pragma once
#include "admin/converge/model.h"

namespace ndb::admin::converge {

struct File {
  std::string text;
  config::Config config;                 // with the roles exchanged
  std::map<NodeId, NodeId> exchanged{};  // config::exchange_roles()
};
// Fails with the text's first error.
Result<File> read_file_for(const State& state, std::string text);

// The data nodes and management servers that the file lacks.
std::vector<NodeId> leaving_nodes(const File& file, const State& state);

// Nothing: the cluster has these nodes and parameters. Fails if a running cluster cannot follow.
Result<std::optional<Step>> first_configuration(const File& file, const State& state);
std::string last_configuration(const File& file, const State& state);

}  // namespace ndb::admin::converge
