// Fetches the journal of definitions from the data nodes (meta/journal.h): all events that they keep, then the new
// ones.
#pragma once
#include <deque>
#include <map>

#include "client/machine.h"

namespace ndb::client {

class JournalReader {
 public:
  // With `identities`, it first fetches those that the tables have now.
  explicit JournalReader(bool identities) : next_table_(identities ? 1 : 0) {}

  // Takes answers and starts calls. True: it has the events of all entries up to this view. Otherwise call it again
  // when a call is answered, or after some milliseconds.
  bool reach(Time now, ClientMachine& m, View view);
  void close(ClientMachine& m) { m.calls().cancel(std::exchange(call_, 0)); }

  std::deque<meta::SchemaEvent>& events() { return events_; }  // the owner removes those that it no longer needs
  std::map<TableId, meta::TableIdentity>& identities() { return identities_; }
  const meta::JournalPage& page() const { return page_; }  // the last one
  Epoch missed() const { return missed_; }                 // it lacks events of this epoch or earlier ones

 private:
  bool take(Bytes answer);

  std::deque<meta::SchemaEvent> events_;
  std::map<TableId, meta::TableIdentity> identities_;
  meta::JournalPage page_;
  std::uint64_t next_event_ = 1;
  TableId next_table_;  // 0: it has all identities
  Version complete_ = 0;
  Epoch missed_ = 0;
  CallId call_ = 0;
  NodeId node_ = 0;  // it asks this one, or the next
  Time not_before_ = 0;
};

}  // namespace ndb::client
