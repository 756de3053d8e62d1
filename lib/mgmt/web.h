// The pages of a management server, on the address of --metrics-address: for browsers and monitoring systems. Anyone
// who reaches that address may read them; nothing can be changed there.
//
// Promises: at most limits::kWebLinksMax connections; a new one takes the place of the one that has been idle longest.
// One answer at a time: the next request of a connection is read when the answer before it has left, so a slow reader
// costs the bytes of one page. A connection without progress is closed after limits::kWebIdle. A page is made at most
// five times a second, whoever asks.
#pragma once
#include <map>
#include <string>

#include "env/machine.h"
#include "mgmt/http.h"

namespace ndb::mgmt {

struct Context;

inline constexpr std::uint64_t kWebTag = 1;  // of the listener for pages (env::EventKind::link_up)

class Web {
 public:
  explicit Web(Context& context) : context_(context) {}
  // True: it concerned one of these connections.
  bool on_event(const env::Event& event);
  void step();  // at the end of each step
  std::size_t links() const { return links_.size(); }

 private:
  struct Link {
    HttpReader reader;
    Time since = 0;        // of its last request
    bool ends = false;     // when its last answer has left
    bool closing = false;  // it is closed
  };
  struct Page {
    Time made = 0;
    std::string type, body;
  };
  void open(env::LinkId link);
  void serve(env::LinkId id, Link& link);
  HttpAnswer answer(const HttpRequest& request, bool shows_keys);
  const Page& page(const std::string& path, bool openmetrics, bool shows_keys);
  void close(env::LinkId id, Link& link);

  Context& context_;
  std::map<env::LinkId, Link> links_;
  std::map<std::string, Page> pages_;
};

}  // namespace ndb::mgmt
