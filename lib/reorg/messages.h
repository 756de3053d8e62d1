// Messages of a reorganisation, between workers and to the leader (docs/internals/PROTOCOL.md).
#pragma once
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/ids.h"
#include "meta/table.h"

namespace ndb::reorg {

#pragma pack(push, 1)
// What follows a move_rows.
enum MoveContent : std::uint8_t {
  kMoveOutcomes = 1,  // while cleaning: outcomes of transactions (txn/outcomes.h)
  // While copying: the sender's view, then changes (txn/record.h). Their rows stay share-locked until move_ack.
  kMoveViewAndRows = 2,
};
// move_rows: old primary -> new primary. move_ack: every replica of the new fragment holds the content, or the error.
struct MoveMessage {
  std::uint64_t job;
  std::uint64_t batch;  // the sender's number
  std::uint32_t table;
  std::uint16_t from;
  std::uint16_t to;
  Error error;           // move_ack
  std::uint8_t content;  // MoveContent
  std::uint8_t busy;     // move_ack: Pace::busy() of the sender
};
// sums_request and, followed by {u16 bucket, u64 rows, u64 sum} each, sums_reply: of the moving buckets in [lo, hi).
// The reply repeats the number of the attempt.
struct SumsMessage {
  std::uint64_t job;
  std::uint32_t table;
  std::uint16_t from;
  std::uint16_t to;
  std::uint16_t lo;
  std::uint16_t hi;
  Error error;  // not_ready: a write is under way there, ask again
  std::uint16_t count;
  std::uint32_t attempt;
};
#pragma pack(pop)

// job_report: node -> leader, while a job runs. `view` is that of the distributions, the same for all tables that move
// together: so reports of an earlier phase do not count for a later one.
struct FragmentReport {
  FragmentRef fragment;
  bool done = false;
  Epoch epoch = 0;          // done: what was written for it belongs to this epoch or an earlier one
  Error error = Error::ok;  // why it cannot be done
  std::uint64_t rows = 0;   // moved, compared or dropped so far
  std::uint8_t percent = 0;
};
struct JobReport {
  std::uint64_t job = 0;
  NodeId node = 0;
  std::uint32_t incarnation = 0;
  meta::Phase phase = meta::Phase::none;
  View view = 0;
  std::vector<FragmentReport> fragments;  // those whose primary it is
};
void encode(Writer& w, const JobReport& r);
bool decode(Reader& r, JobReport* j);

}  // namespace ndb::reorg
