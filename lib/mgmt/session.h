// One connection of the management protocol.
#pragma once
#include <map>
#include <string>

#include "env/machine.h"
#include "text/commands.h"
#include "text/json.h"
#include "text/reply.h"
#include "text/request.h"
#include "text/stock_events.h"

namespace ndb::mgmt {

// The server speaks the text protocol everywhere.
namespace stock = text::stock;
using text::Json;
using text::Reply;
using text::reply_header;
using text::Request;
using text::RequestReader;

struct Session {
  Session(Time now, env::LinkId l, std::uint64_t n, std::string peer)
      : link(l), number(n), address(std::move(peer)), reader(text::commands()), since(now) {}

  env::LinkId link;
  std::uint64_t number;  // links are used again, numbers are not
  std::string address;   // of the peer, with its port
  RequestReader reader;
  std::shared_ptr<const env::Identity> identity;  // null: there is no TLS
  std::string audited;                            // the change that has not been answered yet
  Time since = 0;  // time of its last whole request; before the first one, of its connection
  Time opened = since;
  std::uint64_t drain_notes = 0;  // it has had those up to this number
  bool useful = false;            // it has made a request
  std::uint32_t client_version = 0;
  std::size_t received = 0;   // bytes since its last whole request
  std::size_t arrived = 0;    // bytes of the text event that is being read; 0 = none is
  std::size_t pipelined = 0;  // requests that have followed each other without a pause
  bool busy = false;          // an answer is under way: later requests wait in the reader
  bool ending = false;        // nothing more is read
  bool listening = false;     // `listen event`: one way from now on
  bool parsable = false;
  std::map<int, int> levels;  // of `listen event`: category -> level
};

}  // namespace ndb::mgmt
