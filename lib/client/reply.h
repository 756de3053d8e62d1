// What a client does about the reply to a request. classify() only decides; transactions_replies.cc acts.
#pragma once
#include "wire/messages.h"

namespace ndb::client {

// The stage of a request, when it has a plan (transactions_planned.cc).
enum class RequestStage : std::uint8_t {
  plain,    // the owner's operations as they are
  direct,   // they go around the coordinator (transactions_direct.cc)
  reading,  // old rows are read under locks; then
  writing,  // the owner's operations and those that follow
  ending,   // it cannot succeed: its transaction is aborted, then its verdict is reported
};

// What the decision needs to know of the request.
struct RequestFacts {
  bool is_first = true;  // of its transaction, so the client can repeat all of that
  bool aborts = false;
  bool has_more_portions = false;
  RequestStage stage = RequestStage::plain;
  Error verdict = Error::ok;
  bool has_rules = false;  // its plan has brought in other tables
  bool may_race = false;   // its plan has made an insert of a write, and has not lost that race too often
  View view = 0;           // of the client's catalog
};

enum class Reaction : std::uint8_t {
  finish,           // the owner gets the result
  go_on,            // with the next portion, or with the writes that its reads have prepared
  retry,            // as another transaction, after a pause
  replan,           // in the same transaction, under a newer catalog
  undo_and_replan,  // in the same transaction, at once
  undo,             // the request fails, and the transaction too unless the error allows otherwise
  ask,              // for the outcome
};

struct Decision {
  Reaction reaction = Reaction::finish;
  Error error = Error::ok;  // as the owner would hear it
  bool operator==(const Decision&) const = default;
};

Decision classify(const wire::ExecuteReply& reply, const RequestFacts& request);

}  // namespace ndb::client
