// What a management server does with a file that it reads by itself, where nobody is there to accept a warning.
#pragma once
#include "config/diff.h"
#include "mgmt/context.h"

namespace ndb::mgmt {

bool lowers_memory(const config::Change& change);

// The text to propose in place of this one: a node keeps its DataMemory if its rows need it, or if that is unknown and
// the file takes back a rise. Logs that, and what the file undoes.
// REQUIRES: the catalog has a configuration.
std::string reloaded_text(const Context& context, const std::string& text);

// The server's file gives nodes other hosts, ports or directories, and will be the next generation once the log has a
// leader. That may need the votes of these very nodes, so they start with the file.
bool file_moves_nodes(const Context& context);
// Logs why a starting node is not told of such a file.
void warn_of_refused_move(const Context& context, NodeId node);

}  // namespace ndb::mgmt
