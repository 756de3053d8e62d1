// Packed runs of single writes on their way to a reader, who may unpack them or leave that to the batch.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "feed/batch.h"
#include "feed/batch_builder.h"
#include "store/single_write.h"

using namespace ndb;

namespace {

struct RunsOfTable {
  meta::Table table;
  Writer entries;
  std::multimap<Epoch, std::string> expected;

  RunsOfTable() {
    table.id = 1;
    table.name = "t";
    table.columns = {{.name = "id", .nullable = false}, {.name = "word", .type = meta::Type::varchar, .length = 9}};
    table.primary_key = {0};
  }

  static std::string text_of(feed::Operation operation, const TxnId& txn, Bytes bytes) {
    return std::to_string(static_cast<int>(operation)) + " " + std::to_string(txn.session) + "." +
           std::to_string(txn.number) + " " + std::string(bytes);
  }

  void add(Prng& prng, Epoch epoch, bool packed) {
    const store::RowShape shape = *store::RowShape::make(table);
    std::deque<std::string> rows;
    std::vector<store::SingleWrite> run;
    for (auto n = packed ? 1 + prng.below(6) : 1; n > 0; n--) {
      const auto operation = static_cast<feed::Operation>(prng.below(3));
      const bool removes = operation == feed::Operation::remove;
      const std::string word(prng.below(3), 'w');
      Writer image;
      REQUIRE(shape.encode({{store::Value::of_int(7), store::Value::of_bytes(word)}}, image) == Error::ok);
      store::KeyBuffer buffer;
      rows.emplace_back(removes ? shape.key_of(image.view(), buffer) : image.view());
      run.push_back({{prng.below(2), prng.below(300)}, 0, rows.back(), removes, operation == feed::Operation::insert});
      expected.emplace(epoch, text_of(operation, run.back().txn, rows.back()));
    }
    Writer body;
    feed::EntryHead head{.kind = feed::EntryKind::writes, .table = table.id, .epoch = epoch};
    if (packed) {
      pack(run, body);
    } else {
      head = {.table = table.id, .epoch = epoch, .session = run[0].txn.session, .number = run[0].txn.number};
      body.put(run[0].change().head);
      body.raw(run[0].bytes);
    }
    put_entry(entries, head, body.view());
  }

  Result<std::multimap<Epoch, std::string>> delivered(bool as_runs) const {
    feed::BatchBuilder builder({}, {table});
    if (as_runs) builder.deliver_runs();
    feed::Batch batch;
    batch.epoch = 20;
    if (Failure f = builder.build(entries.view(), &batch)) return f;
    CHECK(std::ranges::is_sorted(batch.changes, {}, &feed::Change::epoch));
    CHECK(std::ranges::any_of(batch.changes, [](const feed::Change& c) { return !c.run.empty(); }) == as_runs);
    std::multimap<Epoch, std::string> all;
    const auto note = [&](const feed::Change& c) {
      all.emplace(c.epoch, text_of(c.operation, c.txn, c.after.empty() ? c.removed_key : c.after));
    };
    for (feed::Change c : batch.changes) {
      if (c.run.empty()) note(c);
      while (c.next_of_run()) note(c);
    }
    return all;
  }
};

}  // namespace

TEST_CASE("runs: packed or not, changes come by epoch, and within one in the order of the log") {
  Prng prng(GENERATE(range(1U, 21U)));
  RunsOfTable log;
  const std::uint64_t epochs = 1 + prng.below(20);
  for (int i = 0; i < 50; i++) log.add(prng, 1 + prng.below(epochs), i == 0 || prng.chance(0.7));
  for (const bool as_runs : {false, true}) {
    const auto all = log.delivered(as_runs);
    REQUIRE(all.ok());
    CHECK(*all == log.expected);
  }
}

TEST_CASE("runs: a batch is refused if a run is cut short, or has a row that does not fit its table") {
  RunsOfTable log;
  const bool is_cut = GENERATE(false, true);
  const std::vector<store::SingleWrite> run{{{1, 1}, 0, "1234", true, false}, {{1, 2}, 0, "x", false, false}};
  Writer body;
  pack(std::span(run).first(is_cut ? 1 : 2), body);
  if (is_cut) body.truncate(body.size() - 1);
  feed::put_entry(log.entries, {.kind = feed::EntryKind::writes, .table = 1, .epoch = 3}, body.view());
  for (const bool as_runs : {false, true}) CHECK(log.delivered(as_runs).error() == Error::bad_row_image);
}
