// What a worker of another data node sends on the nodes' link and on a workers' link. Each byte of the input that
// precedes a message chooses the link, and whether a new link, a write or the timer comes first.
#include "node/routes.h"

using namespace ndb;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  constexpr NodeId kPeer = 2;
  constexpr env::LinkId kNodes = 1;
  env::Outbox out;
  node::Routes routes(1, 0);
  Time now = 0;
  env::LinkId own = kNodes + 1;
  routes.begin(now, out);
  routes.node_up(kPeer, kNodes);
  routes.adopt({kPeer, 0, 0, own, own});
  bool damaged = false;
  wire::Message m;
  for (Bytes rest(reinterpret_cast<const char*>(data), size); !rest.empty();) {
    const auto choice = static_cast<unsigned char>(rest.front());
    rest.remove_prefix(1);
    if (!wire::next_message(rest, &m, &damaged)) break;
    now += (choice & 2) != 0 ? limits::kWorkerLinkLook : 0;
    routes.begin(now, out);
    if ((choice & 4) != 0) wire::put_fixed(out.link(kNodes), wire::Type::stream, 0, 0, now);
    if ((choice & 8) != 0) {
      own++;
      routes.adopt({kPeer, 0, 0, own, own});
    }
    if (routes.admits(m, (choice & 1) != 0 ? own : kNodes, kPeer))
      NDB_CHECK(static_cast<wire::Type>(m.type) != wire::Type::worker_link_state);
    routes.sort(0);
    for (const env::LinkId link : std::exchange(out.touched(), {})) out.slot(link) = {};
    NDB_CHECK(routes.direct() <= 1);
  }
  routes.node_down(kPeer);
  NDB_CHECK(routes.direct() == 0);
  return 0;
}
