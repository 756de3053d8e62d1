// What neither a dump nor replication carries over correctly: accounts, events, and sequences.
#pragma once
#include "server.h"

namespace ndb::migrate {

// An account that the target has with another login keeps that login and its global privileges.
void create_accounts(Server& source, Server& target, const Survey& survey);
void copy_grants(Server& source, Server& target, const Survey& survey);  // REQUIRES: the objects exist

// An event runs on one server only. It is ENABLE there, and DISABLE ON SLAVE on the other one, which we call dormant.
struct Event {
  enum class State { enabled, dormant, disabled };
  std::string name;
  State state = State::disabled;
  bool runs_once = false;
  std::string last_time;  // of its one run, or the end of its schedule; may be empty
  std::string time_zone;
  std::string settings;    // a SET statement for the session that defines it
  std::string head, tail;  // its CREATE OR REPLACE statement, before and behind the state
};

std::vector<Event> read_events(Server& server, const std::string& database);
bool runs_events(const Server& server);
// Enabled events become dormant, except those whose one run is imminent.
void stop_events(Server& server, const std::string& database);
void start_events(Server& server, const std::string& database);  // the dormant ones
// The server gets exactly these events, and runs none of them.
void mirror_events(Server& server, const std::string& database, const std::vector<Event>& events);

// MariaDB does not log what a DEFAULT draws from a sequence for a table with triggers, and a replica with filters
// skips ALTER SEQUENCE.
void copy_sequences(Server& source, Server& target, const std::string& database);

}  // namespace ndb::migrate
