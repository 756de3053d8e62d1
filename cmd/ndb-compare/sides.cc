#include "sides.h"

namespace ndb::compare {

Both<Rows> ask_both(Both<Session>& sessions, std::string_view statement) {
  for (Session& session : sessions) session.send(statement);
  Both<Rows> answers;
  try {
    answers[kSource] = sessions[kSource].receive();
  } catch (const Refusal&) {
    sessions[kTarget].receive();
    throw;
  }
  answers[kTarget] = sessions[kTarget].receive();
  return answers;
}

}  // namespace ndb::compare
