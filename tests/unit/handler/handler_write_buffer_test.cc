// The statement layer without an SQL server, against simulated data nodes.
#include "handler/load_budget.h"
#include "scenario/blocking_client.h"
#include "sim/front_end.h"

using namespace ndb;
using namespace ndb::simtest;

namespace write_buffer {
using handler::OnConflict;
using Verb = RowStatement::Verb;

struct Layer : TwoApplications {
  Layer() : TwoApplications({.groups = 1, .diskless = true}) {
    REQUIRE(a("CREATE TABLE t (id INT PRIMARY KEY, u INT UNIQUE); CREATE TABLE plain (id INT PRIMARY KEY, n INT);"
              "CREATE TABLE tree (id INT PRIMARY KEY, up INT REFERENCES tree (id));"
              "INSERT INTO t VALUES (1, 1), (2, 2), (3, 3); INSERT INTO plain VALUES (1, 1), (2, 2)") == "");
    t = *a.cluster->table("t");
    plain = *a.cluster->table("plain");
    tree = *a.cluster->table("tree");
  }
  std::string answer(const client::Table& table, const RowStatement& statement, bool commits = true) {
    const std::uint64_t before = a.cluster->counts().sent;
    const Result<std::string> result = front.run(table, statement, commits);
    requests = a.cluster->counts().sent - before;
    return result ? *result : std::string(error_info(result.error()).name);
  }
  // The nodes end the transaction of a client that stays silent.
  void lose_transaction_at(std::size_t row, const std::string& meanwhile = "SELECT 1") {
    front.before_row = [=, this](std::size_t present) {
      if (present != row) return;
      run.world.pause(a.process);
      run.world.run_for(20 * kSecond);
      run.world.resume(a.process);
      b(meanwhile);
      REQUIRE(!b.failure);
    };
  }

  FrontEnd front{*a.cluster, true};
  client::Table t, plain, tree;
  std::uint64_t requests = 0;
};

std::vector<RowStatement::Row> series(std::int64_t first, std::int64_t last) {
  std::vector<RowStatement::Row> rows;
  for (std::int64_t id = first; id <= last; id++) rows.push_back({id, id});
  return rows;
}

TEST_CASE_METHOD(Layer, "the requests of a statement do not grow with its rows") {
  CHECK(answer(plain, {Verb::insert, {{3, 3}}}) == "1 rows");
  CHECK(requests == 1);
  CHECK(answer(plain, {Verb::insert, series(4, 203)}) == "200 rows");
  CHECK(requests == 2);
  CHECK(answer(plain, {.verb = Verb::upsert, .rows = series(101, 300), .column = 1, .step = 1}) == "200 rows");
  CHECK(requests <= 5);
  CHECK(answer(plain, {Verb::remove, series(2, 300)}) == "299 rows");
  CHECK(requests == 2);
  CHECK(*front.rows_of(plain) == "(1 1)");
}

TEST_CASE_METHOD(Layer, "a refused batch names its first culprit, and undoes only its statement") {
  CHECK(answer(t, {Verb::insert, {{9, 9}}}, false) == "1 rows");
  const Verb verb = GENERATE(Verb::insert, Verb::load);
  CHECK(answer(t, {verb, {{4, 4}, {5, 2}, {1, 6}, {7, 7}, {8, 8}, {10, 10}}}, false) == "row 2 duplicates key 1");
  CHECK(answer(t, {verb, {{4, 4}, {4, 9}}}, false) == "row 2 duplicates key 0");
  CHECK(!front.commit());
  CHECK(answer(t, {Verb::insert, {{5, 9}}}) == "row 1 duplicates key 1");
  CHECK(*front.rows_of(t) == "(1 1)(2 2)(3 3)(9 9)");
}

TEST_CASE_METHOD(Layer, "no later row hides a violation") {
  CHECK(answer(t, {.verb = Verb::update, .rows = {{1}, {2}, {3}}, .column = 1, .step = 1}) == "row 1 duplicates key 1");
  CHECK(answer(t, {.verb = Verb::update, .rows = {{3}, {2}, {1}}, .column = 1, .step = 1}) == "3 rows");
  CHECK(answer(tree, {Verb::insert, {{1, 2}, {2, 0}}}) == "row 1 no_parent_row");
  CHECK(answer(tree, {Verb::insert, {{2, 0}, {1, 2}}}) == "2 rows");
  CHECK(answer(tree, {Verb::remove, {{2}, {1}}}) == "row 1 row_referenced");
}

TEST_CASE_METHOD(Layer, "a load skips and replaces rows") {
  std::vector<RowStatement::Row> rows = series(4, 15);
  rows[7] = {2, 99};  // in a batch that is not probed
  rows[11] = {99, 4};
  CHECK(answer(t, {Verb::load, rows, OnConflict::ignore}) ==
        "row 8 duplicates key 0, row 12 duplicates key 1, 10 rows");
  CHECK(answer(t, {Verb::remove, series(4, 15)}) == "10 rows");
  CHECK(answer(t, {Verb::load, {{1, 2}, {7, 3}}, OnConflict::replace}) == "5 rows");
  CHECK(*front.rows_of(t) == "(1 2)(7 3)");
  CHECK(answer(plain, {Verb::load, {{1, 1}, {2, 5}}, OnConflict::replace}) == "3 rows");
}

TEST_CASE_METHOD(Layer, "an unconditional write waits for the next request, and survives that statement's rollback") {
  CHECK(answer(plain, {.verb = Verb::update, .rows = {{1}}, .column = 1, .step = 5}, false) == "1 rows");
  CHECK(requests == 1);
  CHECK(answer(plain, {Verb::insert, {{3, 3}, {2, 2}}}, false) == "row 2 duplicates key 0");
  CHECK(!front.commit());
  CHECK(*front.rows_of(plain) == "(1 6)(2 2)");
}

TEST_CASE_METHOD(Layer, "only a first statement whose rows are unchanged is replayed") {
  const RowStatement update{.verb = Verb::update, .rows = {{1}, {2}}, .column = 1, .step = 10};
  lose_transaction_at(2);
  SECTION("unchanged") {
    CHECK(answer(t, update) == "2 rows");
    CHECK(front.buffer.take_replays() > 0);
    CHECK(*front.rows_of(t) == "(1 11)(2 12)(3 3)");
  }
  SECTION("changed") {
    lose_transaction_at(2, "UPDATE t SET u = 7 WHERE id = 1");
    CHECK(is_temporary(front.run(t, update, true).error()));
    CHECK(*front.rows_of(t) == "(1 7)(2 2)(3 3)");
  }
  SECTION("a second statement") {
    CHECK(answer(t, {Verb::insert, {{4, 4}}}, false) == "1 rows");
    CHECK(is_temporary(front.run(t, update, false).error()));
    CHECK(front.buffer.take_replays() == 0);
    CHECK(*front.rows_of(t) == "(1 1)(2 2)(3 3)");
  }
}

TEST_CASE_METHOD(Layer, "a statement that overlooks a failed batch cannot commit") {
  front.buffer.begin_statement(true);
  handler::RowWriter writer(front.buffer, plain, {});
  writer.set_policy({.inserts_many = true, .batches = true, .late_inserts = true});
  for (const std::int64_t id : {5, 1, 6}) REQUIRE(writer.insert({image_of(plain, {id})}));
  CHECK(front.buffer.flush().error == Error::row_exists);
  CHECK(writer.insert({image_of(plain, {7})}).error() == Error::row_exists);
  CHECK(front.commit().error == Error::row_exists);
  CHECK(*front.rows_of(plain) == "(1 1)(2 2)");
}

TEST_CASE("a load is one transaction until the cluster or the client lacks room for it") {
  constexpr std::uint64_t kGiB = std::uint64_t{1} << 30;
  handler::LoadBudget::Memory memory{kGiB, kGiB};
  int questions = 0;
  handler::LoadBudget budget([&] {
    questions++;
    return memory;
  });
  CHECK(!budget.must_commit({100'000, 5'000'000}, true));
  CHECK(questions == 0);
  CHECK(!budget.must_commit({1'000'000, 50'000'000}, true));
  (GENERATE(true, false) ? memory.free_in_cluster : memory.for_client) = kGiB / 8;
  CHECK(!budget.must_commit({1'000'001, 50'000'050}, true));
  CHECK(budget.must_commit({1'050'000, 52'500'000}, false));
  CHECK(!budget.must_commit({10, 500}, false));
  CHECK(budget.must_commit({10, 500}, true));
  CHECK(handler::LoadBudget().must_commit(handler::LoadBudget::kStep, false));
}

}  // namespace write_buffer
