// Whether this server can run an event.
#pragma once
#include "server.h"

class Event_timed;

namespace ndb::mariadb {

enum class Fitness : std::uint8_t {
  fit,
  doubtful,  // the server is read-only or lacks a table; but the event may only read, or create that table
  unfit,     // its definer has no right to it here
};

Fitness fitness_for(THD* background, const Event_timed& event);

}  // namespace ndb::mariadb
