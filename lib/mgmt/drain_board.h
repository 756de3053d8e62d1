// Whom drains wait for, and what they have ended lately, as the data nodes tell it (wire/drain.h).
#pragma once
#include <map>

#include "wire/drain.h"

namespace ndb::mgmt {

struct Session;

class DrainBoard {
 public:
  bool post(Time now, const wire::DrainNote& note);  // true: it is new
  std::vector<std::string> sentences(Time now) const;
  // One of this project's replies gets the keys `drain1`, `drain2` and so on: the notes that its session has not had.
  void write_reply(Time now, Session& session, std::string_view reply, Writer& out) const;

 private:
  struct Posted {
    std::uint64_t number = 0;
    Time told_until = 0;  // to the sessions that are open by then
    Time until = 0;
  };
  std::map<std::string, Posted> notes_;
  std::uint64_t last_ = 0;
};

}  // namespace ndb::mgmt
