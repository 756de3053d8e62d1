// How a tool finds its cluster: the management servers by the rules of ndb(7), a blocking client of their text
// protocol, and a client::Cluster on the real network.
//
// Which management servers: the argument (--connectstring) when it is not empty, else NDB_CONNECTSTRING, else
// `connectstring = "..."` in ./ndb.toml, else localhost:1186. A connect string is a list of host[:port] with commas or
// semicolons between them; `host=`, `mgmd=`, nodeid=N and bind-address=H may stand in it as in NDB's own.
// Connections leave from the first bind-address; one that follows a server counts for that server's host.
#pragma once
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/errors.h"
#include "base/ids.h"
#include "client/cluster.h"
#include "text/answer.h"

namespace ndb::wire {
struct ClientName;
}

namespace ndb::admin {

inline constexpr std::uint16_t kManagementPort = 1186;

struct ConnectString {
  std::vector<client::Endpoint> servers;
  std::vector<client::Endpoint> data_nodes;  // ndbd=host:port: clients ask them when no management server answers
  NodeId node_id = 0;
  std::string text;                                     // as it was written, for messages
  std::map<std::string, std::string> bind_addresses{};  // as in client::ClientOptions
};
Result<ConnectString> parse_connectstring(std::string_view text);
Result<ConnectString> find_connectstring(const std::string& option);  // refuses a bind-address of another computer
std::string text_of(const std::vector<client::Endpoint>& servers);    // as a connect string

// A conversation with a management server: the first of the list that answers. Every call blocks.
class Management {
 public:
  using Reply = text::Answer;
  using Keys = text::Keys;

  explicit Management(ConnectString servers);
  ~Management();
  Management(const Management&) = delete;
  Management& operator=(const Management&) = delete;

  // Fails with unreachable (no address answers), timed_out, or the error in `result`: a number of the table of errors
  // and the server's words. Of our own commands ("ndb ...") an NDB server gets only one probe without keys per
  // connection; the answer is then "Unknown command", as if it came from that server.
  Result<Reply> request(const std::string& command, const Keys& keys = {}, const std::string& bulk = {},
                        Time timeout = 15 * kSecond);
  // The same for read-only commands: when a server closes the connection without an answer, or is silent for 3 s while
  // there are others, the next server of the list is asked.
  Result<Reply> ask(const std::string& command, const Keys& keys = {}, Time timeout = 15 * kSecond);
  // The last reply that was read whole, also one that refused: what its bulk says besides the sentence.
  const Reply& last_reply() const;
  // 32 hexadecimal digits: the `request` of a change that may be repeated.
  static std::string draw_request_id();

 private:
  Result<Reply> exchange(const std::string& command, const Keys& keys, const std::string& bulk, Time timeout);

  struct Impl;
  std::unique_ptr<Impl> impl_;
};

// The name that new connections give to operators. A program may change it before it connects.
wire::ClientName& process_name();

// Fresh random session and seed, the servers of `c`.
client::ClientOptions client_options(const ConnectString& c);

// Sockets and the clock for the blocking API. The loop runs in the threads that wait (client/cluster.h).
client::MakeHost loop_host();

// Everything together: finds the servers by the rules above and waits for the catalog.
//
// In a directory with an ndb.toml, the file ndb.nodes keeps the addresses of the data nodes. They are asked when no
// management server answers.
//
// `node_patience`: how long an operation waits for a data node that does not run; kNever: as long as for anything else.
Result<std::shared_ptr<client::Cluster>> connect_cluster(const std::string& connectstring = {},
                                                         Time timeout = 3 * kSecond, Time node_patience = kNever,
                                                         bool replays = false);

}  // namespace ndb::admin
