// What a write costs its client while the table is being altered, and that the altered table has it.
#include <catch2/catch.hpp>

#include "sim/alteration.h"
#include "sim/cluster_run.h"

namespace {

using ndb::Error;
using ndb::wire::Op;

class CountingWriter : public ndb::sim::Actor {
 public:
  explicit CountingWriter(ndb::simtest::ClusterRun& run) : run_(run) {
    run.world.start(run.cluster.add_client(*this, ndb::simtest::kClientLimit));
  }

  // Returns the number of requests that it took.
  std::uint64_t write(Op op, std::uint64_t id, std::uint64_t value, Error expected = Error::ok) {
    next_ = {op, id, value};
    outcome_.reset();
    run_.world.run_until([&] { return outcome_.has_value(); }, ndb::simtest::kClientLimit);
    CHECK(outcome_ == expected);
    return sent_;
  }

  ndb::Time act(ndb::Time now, ndb::client::ClientMachine& m) override {
    if (!next_ || !m.catalog()) return now + ndb::kMillisecond;
    ndb::env::Outbox unused;
    m.adopt(run_.cluster.newest(), now, unused);
    const auto [op, id, value] = *std::exchange(next_, {});
    sent_ = m.counts().sent;
    const ndb::client::Handle h = m.open();
    const std::string key = run_.table.key(id);
    const std::string payload = op == Op::remove   ? ""
                                : op == Op::update ? run_.table.patch(value)
                                                   : run_.table.image(id, value, std::to_string(++images_));
    m.add(h, op, run_.table.id(), run_.table.hash(key), key, payload);
    m.send(h, ndb::wire::kCommit);
    return now + ndb::kMillisecond;
  }
  void answered(ndb::Time, const ndb::client::RequestResult& r, ndb::client::ClientMachine& m) override {
    outcome_ = r.error;
    sent_ = m.counts().sent - sent_;
    m.release(r.handle);
  }
  void lost() override {}

 private:
  ndb::simtest::ClusterRun& run_;
  std::optional<std::tuple<Op, std::uint64_t, std::uint64_t>> next_;
  std::optional<Error> outcome_;
  std::uint64_t sent_ = 0, images_ = 0;
};

// Table `t` has rows 1 to kRows, each with its id as its value. Its alteration crawls through its first pass.
struct SlowAlteration {
  static constexpr std::uint64_t kRows = 200;
  explicit SlowAlteration(const std::function<void(ndb::meta::Table&)>& change) {
    REQUIRE(run.begin());
    writer.emplace(run);
    for (std::uint64_t id = 1; id <= kRows; id++) writer->write(Op::insert, id, expected[id] = id);
    ndb::meta::Table t = *run.cluster.newest()->table("t");
    change(t);
    // The second order follows the first without a pause, so it arrives before the pass begins.
    const auto is_accepted = [](const ndb::text::Answer& answer) { CHECK(answer.ok()); };
    run.cluster.op().order({"ndb redefine table", {}, ndb::simtest::definition_json(t), true, is_accepted, {}});
    REQUIRE(run.ask("ndb set reorg", {{"rate", "1"}}).ok());
    run.world.run_for(ndb::kSecond);
    REQUIRE(run.cluster.newest()->table("t")->alteration.phase == ndb::meta::Phase::copying);
  }
  const ndb::meta::Table& finish() {
    REQUIRE(run.ask("ndb set reorg", {{"rate", "0"}}).ok());
    REQUIRE(run.world.run_until([&] { return run.cluster.newest()->current_job() == nullptr; }, 60 * ndb::kSecond));
    REQUIRE(run.table.find(*run.cluster.newest(), "t"));
    std::map<std::uint64_t, std::uint64_t> found;
    for (const auto& [id, image] : run.scan_all()) found[id] = run.table.value_of(image);
    CHECK(found == expected);
    CHECK(run.world.failure().empty());
    return *run.cluster.newest()->table("t");
  }
  ndb::simtest::ClusterRun run{1, {}};
  std::optional<CountingWriter> writer;
  std::map<std::uint64_t, std::uint64_t> expected;
};

}  // namespace

TEST_CASE("during a rebuild that keeps the key, a whole row takes one request and a patch two") {
  SlowAlteration a([](ndb::meta::Table& t) { t.columns[1].type = ndb::meta::Type::uinteger; });
  CHECK(a.writer->write(Op::replace, 1, a.expected[1] = 1001) == 1);
  CHECK(a.writer->write(Op::replace, 1, a.expected[1] = 1002) == 1);
  CHECK(a.writer->write(Op::write, 500, a.expected[500] = 1003) == 1);
  CHECK(a.writer->write(Op::update, 2, a.expected[2] = 1004) == 2);
  CHECK(a.writer->write(Op::update, 3, 1005) == 2);
  for (const std::uint64_t id : {3U, 4U}) {  // with a counterpart, and probably without
    CHECK(a.writer->write(Op::remove, id, 0) == 1);
    a.expected.erase(id);
  }
  a.writer->write(Op::replace, 501, 1, Error::no_such_row);
  a.writer->write(Op::replace, 5, std::uint64_t{1} << 40, Error::value_out_of_range);
  CHECK(a.finish().columns[1].type == ndb::meta::Type::uinteger);
}

TEST_CASE("while a unique index is built, a write that keeps its value does not look at the index") {
  SlowAlteration a([](ndb::meta::Table& t) { t.unique.push_back({"u", {1}}); });
  CHECK(a.writer->write(Op::replace, 1, 1) == 2);
  CHECK(a.writer->write(Op::replace, 2, a.expected[2] = 1002) == 3);
  CHECK(a.finish().unique.size() == 1);
  a.writer->write(Op::insert, 500, 1, Error::unique_violation);
  a.writer->write(Op::insert, 500, 1002, Error::unique_violation);
  a.writer->write(Op::insert, 500, 2);
}
