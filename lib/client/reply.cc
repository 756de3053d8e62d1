#include "client/reply.h"

namespace ndb::client {
namespace {

// Errors after which the same request may succeed and nothing has happened. A cluster in single user mode stays so.
bool worth_repeating(Error e) { return is_temporary(e) && e != Error::single_user; }

// A table that the plan has brought in is gone, or another client has inserted a row that a write was to insert.
Error error_of_plan(Error error, const RequestFacts& request) {
  if (request.stage == RequestStage::plain) return error;
  if (error == Error::no_such_table && request.has_rules) return Error::stale_view;
  if (error == Error::row_exists && request.may_race && request.stage == RequestStage::writing)
    return Error::row_changed;
  return error;
}

// The node may not know a new table or column yet.
bool node_is_behind(const wire::ExecuteReply& reply, const RequestFacts& request) {
  if (reply.state != wire::TxnState::aborted || reply.view >= request.view) return false;
  return reply.error == Error::no_such_table || reply.error == Error::bad_row_image;
}

Error error_for_owner(const wire::ExecuteReply& reply, const RequestFacts& request) {
  // This client does not know a new column, and has cut its portions for narrower rows.
  if (reply.error == Error::result_too_large && reply.view > request.view) return Error::stale_view;
  if (!request.is_first && node_is_behind(reply, request)) return Error::stale_view;
  if (reply.error == Error::redo_full && reply.stalled != 0) return Error::disk_stalled;
  return error_of_plan(reply.error, request);
}

Decision classify_open(const wire::ExecuteReply& reply, const RequestFacts& request) {
  if (reply.results == 0 && !request.is_first && wire::is_about_catalog(reply.error))
    return {Reaction::replan, reply.error};
  const bool goes_on = request.stage == RequestStage::reading || request.has_more_portions;
  return {goes_on ? Reaction::go_on : Reaction::finish, error_for_owner(reply, request)};
}

Decision classify_aborted(const wire::ExecuteReply& reply, const RequestFacts& request) {
  const Error error = error_for_owner(reply, request);
  if (!request.is_first || request.aborts) return {Reaction::finish, error};
  if (worth_repeating(error) || node_is_behind(reply, request)) return {Reaction::retry, error};
  if (request.stage == RequestStage::ending && worth_repeating(request.verdict)) return {Reaction::retry, error};
  return {Reaction::finish, error};
}

Decision classify_undone(const wire::ExecuteReply& reply, const RequestFacts& request) {
  const Error error = error_of_plan(reply.error, request);
  // The next plan finds the row that another client has inserted.
  if (error == Error::row_changed && !request.is_first) return {Reaction::undo_and_replan, error};
  return {Reaction::undo, error};
}

}  // namespace

Decision classify(const wire::ExecuteReply& reply, const RequestFacts& request) {
  switch (reply.state) {
    case wire::TxnState::open:
      return classify_open(reply, request);
    case wire::TxnState::aborted:
      return classify_aborted(reply, request);
    case wire::TxnState::undone:
      return classify_undone(reply, request);
    case wire::TxnState::unknown:
      return {Reaction::ask, Error::outcome_unknown};
    case wire::TxnState::committed:
      break;
  }
  return {Reaction::finish, error_for_owner(reply, request)};
}

}  // namespace ndb::client
