// Requests whose answer is under way. Inside lib/mgmt only.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/text.h"
#include "meta/command.h"
#include "mgmt/report.h"
#include "mgmt/session.h"

namespace ndb::mgmt {

// What the nodes hold of the fragments of some tables.
struct Gather {
  std::uint32_t request = 0;  // of the node_order
  std::map<TableId, Replicas> tables;
  std::set<NodeId> missing;  // have not answered yet
  std::set<NodeId> heard;    // have
  bool status = false;       // `ndb status` with fresh: 1
  Fresh fresh;
  std::string live;      // `ndb set live`: what a node that was told so before has in its report
  bool differs = false;  // ... and some node has not
  std::map<NodeId, std::uint64_t> memory_ordered;  // ... and the DataMemory that other requests have set meanwhile
  std::map<NodeId, std::string> files;             // the answers about the name of a new file
};

// Which data nodes have files of a backup (backup_search.h).
struct BackupSearch {
  std::uint64_t backup = 0;
  std::optional<meta::StartBackup> start;  // follows if there are none; empty: their deletion is awaited
  std::string order;                       // the text of the node_order ..
  std::uint32_t request = 0;               // .. and its number
  std::set<NodeId> missing;                // are asked again
  NodeId holder = 0;                       // has said that it has some
  Time until = 0;
};

struct Waiting {
  enum class Kind : std::uint8_t {
    change,
    gather,
    version,
    node_id,
    host_names,
    everywhere,
    backup,
    backup_files,
    seal,
    turn,  // of its certificate (Sessions::must_wait)
    pieces,
    polled,  // `piece` says in each step whether it has answered
    catalog
  } kind = Kind::version;
  env::LinkId link = 0;
  std::uint64_t session = 0;
  Request request;     // what is to be answered
  meta::RequestId id;  // the proposal of a change
  Time deadline = kNever;
  Version above = 0;            // `ndb wait`; everywhere: of the change
  meta::CommandResult outcome;  // everywhere, backup: what is to be answered
  std::unique_ptr<Gather> gather;
  std::unique_ptr<BackupSearch> search;
  std::string bulk;                     // JSON made before the proposal (`ndb apply config`)
  std::function<bool(Session&)> piece;  // makes some more of a long answer; true: it has ended the answer
  bool must_publish = false;            // the answer waits until all SQL servers know the change
  std::shared_ptr<const struct GuestClaim> lock;
  bool done = false;
};

std::string_view without_port(std::string_view address);  // nor brackets

inline bool parse_request_id(std::string_view hex, meta::RequestId* id) {
  if (hex.size() != 32) return false;
  for (std::size_t i = 0; i < 32; ++i) {
    const char c = hex[i];
    std::uint64_t v = 0;
    if (c >= '0' && c <= '9')
      v = static_cast<std::uint64_t>(c - '0');
    else if (c >= 'a' && c <= 'f')
      v = static_cast<std::uint64_t>(c - 'a' + 10);
    else if (c >= 'A' && c <= 'F')
      v = static_cast<std::uint64_t>(c - 'A' + 10);
    else
      return false;
    std::uint64_t& half = i < 16 ? id->high : id->low;
    half = half << 4 | v;
  }
  return true;
}

inline std::string hex_of(const meta::RequestId& id) { return hex(id.high) + hex(id.low); }

}  // namespace ndb::mgmt
