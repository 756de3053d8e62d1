// A single write whose record is not committed yet looks to all others like any open transaction.
#include <catch2/catch.hpp>

#include "unit/txn/txn_world.h"

namespace {

using ndb::Error;
using ndb::wire::Op;

// Rows 1 to 40 exist. The backup of row 1 hears nothing from its primary.
struct HeldStream : ndb::txn_test::World {
  HeldStream() : World({1, 2}) {
    make_table();
    for (int a = 1; a <= 40; a++) exec({{Op::insert, a, 0}});
    primary = primary_of(1, true);
    backup = primary == 1 ? 2 : 1;
    hold(primary, backup);
  }
  int neighbour_after(int a) const {
    while (fragment_of(++a) != fragment_of(1)) continue;
    return a;
  }
  void commit() {
    release(primary, backup);
    pass_time(50 * ndb::kMillisecond);
    check_equal(*this, {1, 2});
    CHECK(worker(primary).quiet());
  }
  ndb::NodeId primary = 0, backup = 0;
};

}  // namespace

TEST_CASE("writers of one row wait for its single write, and take effect in their order") {
  HeldStream w;
  const std::vector requests{w.send({{Op::replace, 1, 5}}), w.send({{Op::remove, 1}}), w.send({{Op::insert, 1, 7}}),
                             w.send({{Op::update, 1, 8}}), w.send({{Op::read_shared, 1}})};
  CHECK(w.read(1) == 0);
  for (const std::uint32_t request : requests) CHECK_FALSE(w.replies.contains(request));
  w.commit();
  for (const std::uint32_t request : requests) {
    CHECK(w.replies.at(request).head.error == Error::ok);
    CHECK(w.replies.at(request).results.size() == 1);
  }
  CHECK(w.value(w.replies.at(requests.back()).results[0].second) == 8);
}

TEST_CASE("a scan of uncommitted rows finds those of single writes, between other records") {
  HeldStream w;
  const int second = w.neighbour_after(1), third = w.neighbour_after(second), fresh = w.neighbour_after(40);
  w.send({{Op::update, 1, 11}});
  w.send({{Op::read, 1}, {Op::replace, second, 12}});
  w.send({{Op::remove, third}});
  w.send({{Op::write, fresh, 13}});

  ndb::wire::ScanRequest q{};
  q.table = w.table_id;
  q.fragment = w.fragment_of(1);
  q.view = w.catalog().table(w.table_id)->distribution.view;
  q.flags = ndb::wire::kScanUncommitted;
  ndb::Writer body;
  body.put(q);
  const ndb::wire::Message m{.type = static_cast<std::uint16_t>(ndb::wire::Type::scan), .body = body.view()};
  w.step(w.primary, [&](ndb::txn::Worker& worker) { worker.on_message(m, ndb::txn_test::kClientLink, 0); });
  w.pump();
  ndb::Reader batch(w.others.at(0).second);
  std::multiset<std::int64_t> values;
  for (auto n = batch.get<ndb::wire::ScanBatch>().rows; n > 0; n--) values.insert(w.value(batch.text()));
  CHECK(values == std::multiset<std::int64_t>{11, 12, 13});

  w.commit();
  CHECK(std::vector{w.read(1), w.read(second), w.read(third), w.read(fresh)} ==
        std::vector<std::int64_t>{11, 12, -1, 13});
}

TEST_CASE("a write that follows takes its lock only when the write before it has its own") {
  HeldStream w;
  w.release(w.primary, w.backup);
  int other = 2;
  while (w.fragment_of(other) == w.fragment_of(1)) other++;
  const std::uint64_t holder = w.new_number();
  w.exec({{Op::read_exclusive, 1}}, ndb::wire::kBegin, holder);
  w.operation_flags = ndb::wire::kFollows;  // which means nothing for the first operation
  const std::uint32_t request = w.send({{Op::replace, 1, 5}, {Op::write, other, 5}});
  w.operation_flags = 0;
  CHECK(w.exec({{Op::replace, other, 4}}, ndb::wire::kCommit, holder, w.primary).head.error == Error::ok);
  CHECK(w.replies.at(request).head.state == ndb::wire::TxnState::committed);
  CHECK(w.replies.at(request).results.size() == 2);
  CHECK(w.read(1) == 5);
  CHECK(w.read(other) == 5);
}
