// The management servers that a node has learnt of, kept for its next start.
//
// The node needs a server to learn where its directory is, so the file cannot be there. It is in --datadir, or else in
// the user's state directory, and is named after the connect string. Its two lines have the cluster's id and the
// servers. It is written only once the connect string lacks one of them.
#pragma once
#include <memory>

#include "os/io_thread.h"
#include "program.h"

namespace ndb::node_program {

// Those of the connect string. If none of them answers, a remembered one that still serves the same cluster.
admin::ConnectString servers_in_reach(const admin::ConnectString& given, const Options& o);

class ServerMemory {
 public:
  ServerMemory(os::Loop& loop, const admin::ConnectString& given, const Options& o, std::uint64_t cluster);
  std::string keep(const std::vector<control::Peers::Server>& servers, bool are_named);  // for node::NodeOptions

 private:
  os::Loop& loop_;
  const std::string path_;
  const std::uint64_t cluster_;
  bool is_needed_;
  bool is_writing_ = false;
  std::string text_, trouble_;  // of the last attempt
  Time next_look_ = 0;
  std::unique_ptr<os::IoThread> thread_;
};

}  // namespace ndb::node_program
