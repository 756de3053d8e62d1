// Orders to processes to stop, to restart or to start, as long as they matter.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/ids.h"

namespace ndb::mgmt {

struct Orders {
  struct Ordered {
    bool restarts = false;
    Time at = 0;
    std::uint64_t incarnation = 0;  // of the process that was told
    bool initial = false;           // it deletes its files
    bool link_lost = false;         // since the order; the next process may connect before the log knows of the end
  };
  std::map<NodeId, Ordered> ordered;  // stop or restart was ordered, and the node is not known to have gone down since
  std::map<NodeId, Time> told_to_start;
  std::map<NodeId, std::string> ended;  // why they ended, from the node's last message
  std::map<NodeId, Time> too_old;       // when they were last refused for their program's feature level
  std::map<NodeId, std::vector<std::string>> started_with;  // ServerOptions::started_with of the other servers
  Time system_stop = 0;                                     // the whole cluster was ordered to stop; 0 = no
  Time leave_behind_nodes = kNever;                         // a shutdown of everything: this server ends last
  Time leave_behind_ordered = kNever;  // a stop of this server alone: those that were told before it go first
  std::uint32_t next_request = 1;      // numbers of node_order messages
};

}  // namespace ndb::mgmt
