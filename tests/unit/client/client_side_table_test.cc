#include <catch2/catch.hpp>

#include "client/side_table.h"
#include "unit/fake_cluster.h"

using namespace ndb;

TEST_CASE("a long value is whole or refused, whenever a restart undoes the parts that were written last") {
  tests::FakeCluster fake;
  meta::CreateTable create;
  create.table.name = "doc";
  create.table.columns = {{.name = "id", .type = meta::Type::bigint, .nullable = false},
                          {.name = "body", .type = meta::Type::blob}};
  create.table.primary_key = {0};
  REQUIRE(fake.change(create).error == Error::ok);
  const auto cluster = client::Cluster::connect(fake.options(), fake.host());
  REQUIRE(cluster);
  const auto table = (*cluster)->table("doc");
  REQUIRE(table);
  client::SideTable side(**cluster, *table);

  constexpr int kPieces = 12;
  const int durable = GENERATE(0, 3, 5, 8), lost_at = GENERATE(8, 9, 12);
  tests::FakeCluster::Rows on_disk;
  int pieces = 0;
  const auto reference = side.write([&](std::string* piece) {
    if (pieces == durable) on_disk = fake.rows[table->side().id()];
    if (pieces == lost_at) fake.rows[table->side().id()] = on_disk;
    if (pieces++ < kPieces) piece->assign(400'000, static_cast<char>(pieces));
    return Failure{};
  });
  INFO(reference.failure().sentence());
  if (durable == lost_at) REQUIRE(reference);
  if (!reference) {
    CHECK(is_temporary(reference.error()));
    CHECK(fake.rows[table->side().id()].empty());
    return;
  }
  std::size_t bytes = 0;
  CHECK_FALSE(side.read(store::Value::of_reference(*reference), [&](Bytes piece) { bytes += piece.size(); }));
  CHECK(bytes == kPieces * 400'000);
}
