// What each reply leads to, and the changes of state that a slot refuses.
#include <catch2/catch.hpp>

#include "client/slot.h"

using namespace ndb;

namespace client_reply {

using client::Decision;
using client::Reaction;
using client::RequestFacts;
using client::RequestStage;
using wire::TxnState;

constexpr View kOwnView = 10;

struct Reply {
  TxnState state;
  Error error = Error::ok;
  std::uint16_t results = 1;
  View view = kOwnView;
  std::uint8_t stalled = 0;
};

struct Row {
  const char* name;
  Reply reply;
  RequestFacts request;
  Decision expected;
};

using enum Reaction;
using enum TxnState;

constexpr RequestFacts kFirst{}, kLater{.is_first = false};
constexpr RequestFacts kRacing{.stage = RequestStage::writing, .may_race = true};
constexpr RequestFacts kRacingLater{.is_first = false, .stage = RequestStage::writing, .may_race = true};

// clang-format off
const Row kRows[] = {
    {"a commit", {committed}, kFirst, {finish}},
    {"a commit of a read without a row", {committed, Error::no_such_row}, kFirst, {finish, Error::no_such_row}},
    {"an open transaction", {open}, kLater, {finish}},
    {"an unknown outcome", {unknown}, kLater, {ask, Error::outcome_unknown}},

    {"a portion", {open}, {.has_more_portions = true}, {go_on}},
    {"the reads of a plan", {open, Error::no_such_row}, {.stage = RequestStage::reading}, {go_on, Error::no_such_row}},
    {"the writes of a plan", {open}, {.stage = RequestStage::writing}, {finish}},

    {"a refusal for old rules", {open, Error::stale_view, 0}, kLater, {replan, Error::stale_view}},
    {"a refusal for a table", {open, Error::no_such_table, 0}, kLater, {replan, Error::no_such_table}},
    {"the same error with results", {open, Error::not_ready}, kLater, {finish, Error::not_ready}},
    {"the same error at first", {open, Error::not_ready, 0}, kFirst, {finish, Error::not_ready}},

    {"a temporary error at first", {aborted, Error::deadlock}, kFirst, {retry, Error::deadlock}},
    {"a temporary error later", {aborted, Error::deadlock}, kLater, {finish, Error::deadlock}},
    {"a temporary error of an abort", {aborted, Error::deadlock}, {.aborts = true}, {finish, Error::deadlock}},
    {"a permanent error", {aborted, Error::row_exists}, kFirst, {finish, Error::row_exists}},
    {"single user mode", {aborted, Error::single_user}, kFirst, {finish, Error::single_user}},
    {"a stalled disk", {aborted, Error::redo_full, 0, kOwnView, 1}, kLater, {finish, Error::disk_stalled}},
    {"a temporary verdict", {aborted}, {.stage = RequestStage::ending, .verdict = Error::stale_view}, {retry}},
    {"a permanent verdict", {aborted}, {.stage = RequestStage::ending, .verdict = Error::no_such_row}, {finish}},

    {"no table", {aborted, Error::no_such_table}, kFirst, {finish, Error::no_such_table}},
    {"a node is behind at first", {aborted, Error::no_such_table, 0, 9}, kFirst, {retry, Error::no_such_table}},
    {"a node is behind later", {aborted, Error::bad_row_image, 0, 9}, kLater, {finish, Error::stale_view}},
    {"a large result", {aborted, Error::result_too_large}, kFirst, {finish, Error::result_too_large}},
    {"the client is behind", {aborted, Error::result_too_large, 0, 11}, kFirst, {retry, Error::stale_view}},
    {"a table of the plan is gone", {aborted, Error::no_such_table},
     {.stage = RequestStage::writing, .has_rules = true}, {retry, Error::stale_view}},

    {"a lost race", {aborted, Error::row_exists}, kRacing, {retry, Error::row_changed}},
    {"a lost race later", {aborted, Error::row_exists}, kRacingLater, {finish, Error::row_changed}},
    {"a lost race behind a mark", {undone, Error::row_exists}, kRacingLater, {undo_and_replan, Error::row_changed}},
    {"the same at first", {undone, Error::row_exists}, kRacing, {undo, Error::row_changed}},
    {"a failure behind a mark", {undone, Error::row_exists}, kLater, {undo, Error::row_exists}},
};
// clang-format on

TEST_CASE("each reply has its reaction and its error") {
  for (const Row& row : kRows) {
    INFO(row.name);
    const Reply& r = row.reply;
    RequestFacts request = row.request;
    request.view = kOwnView;
    const Decision decision = client::classify({0, r.error, r.state, r.stalled, r.results, 0, r.view}, request);
    CHECK(decision.reaction == row.expected.reaction);
    CHECK(decision.error == row.expected.error);
  }
}

TEST_CASE("a slot is freed only when nothing is under way, and a plan never reads after it has written") {
  using client::SlotState;
  for (const SlotState busy : {SlotState::ready, SlotState::sent, SlotState::searching, SlotState::pausing,
                               SlotState::must_ask, SlotState::asking, SlotState::replaying})
    CHECK_FALSE(may_follow(busy, SlotState::free));
  CHECK_FALSE(may_follow(SlotState::must_ask, SlotState::sent));  // a write would happen twice
  CHECK_FALSE(may_follow(SlotState::asking, SlotState::sent));
  CHECK_FALSE(may_follow(RequestStage::writing, RequestStage::reading));
}

}  // namespace client_reply
