#include "failed_start.h"

#include <algorithm>

namespace ndb::node_program {

void report_failed_start(const admin::ConnectString& servers, NodeId id, const Failure& failure) {
  constexpr std::size_t kLineBytes = 400;  // what fits into one line of a request
  std::string text = failure.sentence().substr(0, kLineBytes);
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < ' '; }, ' ');
  for (const client::Endpoint& server : servers.servers) {
    admin::ConnectString one = servers;
    one.servers = {server};
    // The node's log has the sentence in any case.
    (void)admin::Management(one).request("ndb report failure", {{"node", std::to_string(id)}, {"text", text}}, {},
                                         2 * kSecond);
  }
}

}  // namespace ndb::node_program
