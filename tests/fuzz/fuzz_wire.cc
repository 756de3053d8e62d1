// What arrives before a peer is known, and the messages of the control plane. The first byte selects the parser.
#include "mgmt/http.h"
#include "wire/client_lease.h"
#include "wire/client_rights.h"
#include "wire/frame.h"
#include "wire/messages.h"
#include "wire/pass_report.h"
#include "wire/statistics.h"

namespace {

using namespace ndb;
using namespace ndb::wire;

template <class Body>
void body(Bytes input) {
  Reader r(input);
  Body b;
  (void)decode(r, &b);
}

void frame(Bytes input) {
  FrameHeader header;
  (void)open_frame(input, &header);
  bool damaged = false;
  for (Message m; next_message(input, &m, &damaged);) {
  }
}

void http(Bytes input) {
  mgmt::HttpReader reader;
  reader.feed(input);
  int status = 0;
  for (mgmt::HttpRequest r; reader.next(&r, &status) == mgmt::HttpReader::Got::request;) {
  }
}

void client_heartbeat(Bytes input) { (void)read_client_heartbeat(input); }
void client_rights(Bytes input) { (void)read_client_rights(input); }

constexpr void (*kParsers[])(Bytes) = {frame,
                                       http,
                                       body<Hello>,
                                       body<Heartbeat>,
                                       body<HeartbeatOk>,
                                       body<EpochOrder>,
                                       body<EpochReport>,
                                       body<NodeOrder>,
                                       body<Statistics>,
                                       body<PassReport>,
                                       client_heartbeat,
                                       client_rights};

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size > 0) kParsers[data[0] % std::size(kParsers)](Bytes(reinterpret_cast<const char*>(data) + 1, size - 1));
  return 0;
}
