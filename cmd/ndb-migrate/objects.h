// What neither a dump nor replication carries over correctly: accounts, events, and the counters of sequences.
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
  std::string settings;    // a SET statement for the session that defines it
  std::string head, tail;  // its CREATE OR REPLACE statement, before and behind the state
};

std::vector<Event> read_events(Server& server, const std::string& database);
void change_events(Server& server, const std::string& database, Event::State from, Event::State to);
// The server gets exactly these events, and runs none of them.
void mirror_events(Server& server, const std::string& database, const std::vector<Event>& events);

// MariaDB does not log what a DEFAULT draws from a sequence for a table with triggers.
void copy_sequences(Server& source, Server& target, const std::string& database);

}  // namespace ndb::migrate
