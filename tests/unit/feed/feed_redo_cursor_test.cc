// A cursor finds its place in a redo log, and never passes over a change that it cannot deliver.
#include <catch2/catch.hpp>

#include "feed/redo_cursor.h"
#include "feed/redo_redaction.h"
#include "store/record.h"

using namespace ndb;
using store::RecordKind;

namespace {

struct Log {
  store::RedoWriter writer{0, 1};
  std::string bytes;
  std::uint64_t begin = 0;
  meta::History history;
  std::set<TableId> hidden;

  void record(RecordKind kind, std::uint64_t txn, Epoch epoch, std::size_t size = 30) {
    Writer w;
    w.put(store::RecordHead{static_cast<std::uint32_t>(32 + size), kind, 0, 1, 1, txn, epoch});
    w.raw(std::string(size, 'x'));
    writer.record({1, 0}, 0, epoch, w.view());
  }
  // A piece of 1000 bytes, or the pieced record after so many.
  void pieced(RecordKind kind, std::uint64_t txn, Epoch epoch, std::uint32_t pieces_before) {
    const std::string changes(kind == RecordKind::piece ? 1000 : 0, 'x');
    Writer w;
    w.put(store::RecordHead{static_cast<std::uint32_t>(36 + changes.size()), kind, changes.empty(), 1, 1, txn, epoch});
    w.u32(pieces_before * 1000);
    w.raw(changes);
    writer.record({1, 0}, 0, epoch, w.view());
  }
  void complete(Epoch epoch, store::EpochMark mark = {}) {
    writer.complete(epoch, mark);
    bytes += writer.take(0, epoch);
    writer.clear();
  }
  std::string piece(std::uint64_t position, std::size_t wanted) const {
    std::string part = position < begin ? "" : bytes.substr(position, wanted);
    if (hidden.empty()) return part;
    part = bytes.substr(position, std::max(wanted, feed::bytes_through_first_block(position, part)));
    feed::redact(position, hidden, &part);
    return part;
  }
  // The transactions after an epoch, then "gap" if there is one.
  std::string read(Epoch after, Epoch durable) const {
    feed::RedoCursor cursor(after);
    Writer entries;
    for (int i = 0; i < 1000 && cursor.through() < durable && cursor.gap() == 0; i++) {
      if (const auto w = cursor.wanted())
        cursor.on_bytes(w->position, {begin, bytes.size(), durable}, piece(w->position, w->bytes));
      cursor.advance(durable, history);
      cursor.take(cursor.through(), &entries);
    }
    std::string seen;
    Bytes rest = entries.view(), changes;
    for (feed::EntryHead h; next_entry(rest, &h, &changes);) seen += std::to_string(h.number) + " ";
    return seen + (cursor.gap() != 0 ? "gap" : cursor.through() < durable ? "stuck" : "end");
  }
};

}  // namespace

TEST_CASE("a feed resumes after any epoch, however long ago a transaction was prepared and however large blocks are") {
  const std::size_t size = GENERATE(30u, 20'000u, 1'500'000u);
  Log log;
  log.record(RecordKind::prepare, 99, 1);
  for (Epoch e = 1; e <= 12; e++) {
    log.record(RecordKind::write, e, e, size);
    if (e == 11) log.record(RecordKind::commit, 99, e);
    log.complete(e);
  }
  CHECK(log.read(0, 2) == "1 2 end");
  CHECK(log.read(9, 12) == "10 11 99 12 end");
  CHECK(log.read(11, 13) == "12 gap");
  log.begin = 100;  // the ring has overwritten the prepare record
  CHECK(log.read(0, 12) == "gap");
  CHECK(log.read(9, 12) == "10 gap");
  CHECK(log.read(11, 12) == "12 end");
  log.bytes[log.bytes.size() - 10] ^= 1;
  CHECK(log.read(11, 12) == "gap");
}

TEST_CASE("epochs that a restart undid are left out, and those that a node missed are a gap") {
  Log log;
  for (Epoch e = 1; e <= 2; e++) {
    log.record(RecordKind::write, e, e);
    log.complete(e, {.version = 5});
  }
  log.writer = store::RedoWriter(log.bytes.size(), 2);
  log.record(RecordKind::write, 20, 2);
  log.complete(2, {.version = 7, .covers_after = 1});
  log.writer = store::RedoWriter(log.bytes.size(), 3);
  log.record(RecordKind::write, 5, 5);
  log.complete(5, {.version = 9, .covers_after = 4});
  log.history.rollbacks = {{6, 1}};
  CHECK(log.read(0, 5) == "1 20 gap");
  CHECK(log.read(4, 5) == "5 end");
}

TEST_CASE("a feed goes back for the pieces of a record, and reports a gap if they are gone") {
  Log log;
  log.pieced(RecordKind::piece, 98, 1, 0);  // its transaction gives up
  for (std::uint32_t e = 1; e <= 12; e++) {
    log.pieced(e < 12 ? RecordKind::piece : RecordKind::write, 99, e, e - 1);
    log.record(RecordKind::write, e, e, 20'000);
    log.complete(e);
  }
  CHECK(log.read(0, 2) == "1 2 end");
  CHECK(log.read(10, 12) == "11 99 12 end");
  log.begin = 100;
  CHECK(log.read(10, 12) == "11 gap");
}

TEST_CASE("no piece of a redacted log shows a hidden table's bytes, and a cursor reads all the rest") {
  const std::size_t size = GENERATE(30u, 700'000u);
  const std::string secret(40, '#');
  Log log;
  for (Epoch e = 1; e <= 4; e++) {
    log.writer.state({2, 0}, e, secret);
    log.record(RecordKind::write, e, e, size);
    log.writer.record({2, 0}, 0, e, secret);
    log.complete(e);
  }
  log.hidden = {2};
  CHECK(log.read(0, 4) == "1 0 2 0 3 0 4 0 end");
  CHECK(log.read(3, 4) == "4 0 end");
  for (const bool is_damaged : {false, true}) {
    if (is_damaged) log.bytes[sizeof(store::RedoBlockHead) + offsetof(store::RedoEntryHead, table)] = 1;
    for (std::size_t at = 0; at < log.bytes.size(); at += 1 + log.bytes.size() / 100) {
      for (const std::size_t wanted : {10u, 150u, 1000u}) REQUIRE(log.piece(at, wanted).find("####") == Bytes::npos);
    }
  }
  CHECK(log.read(0, 4) == "gap");
}
