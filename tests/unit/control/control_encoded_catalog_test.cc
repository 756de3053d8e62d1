// Catalogs of more tables than a step may encode or decode.
#include <catch2/catch.hpp>

#include "base/work.h"
#include "control/encoded_catalog.h"
#include "unit/meta/meta_story.h"

using namespace ndb;
using namespace ndb::meta;

namespace {

constexpr int kTables = 3000;

void change(Catalog* c, CommandBody body) {
  Command command;
  command.body = std::move(body);
  REQUIRE(apply(c, c->version + 1, command).error == Error::ok);
}

Catalog with_many_tables() {
  auto s = test::small_cluster();
  for (int i = 0; i < kTables; i++) change(&s.c, s.create("t" + std::to_string(i)));
  return s.c;
}

}  // namespace

TEST_CASE("a client's catalog is encoded in many steps, and copied in pieces of any size") {
  const Catalog c = with_many_tables();
  const Tables none;
  control::EncodedCatalog encoded(c, GENERATE(true, false) ? &none : nullptr);
  int steps = 1;
  while (!encoded.prepare_some()) steps++;
  CHECK(steps > kTables / 512);
  Writer pieces, whole;
  const std::size_t piece = GENERATE(7u, 4096u, 1u << 30);
  while (pieces.size() < encoded.size()) REQUIRE(encoded.copy(pieces.size(), piece, pieces) > 0);
  encode_for_client(whole, c, nullptr);
  CHECK((pieces.view() == whole.view()));
}

TEST_CASE("a client that has a catalog gets only the changes") {
  Catalog client = with_many_tables(), now = client;
  Table commented = *now.table("t7");
  commented.comment = "changed";
  now.tables.put(commented);
  control::EncodedCatalog plain(now, &client.tables);
  REQUIRE(plain.prepare_some());
  Writer w;
  plain.copy(0, plain.size(), w);
  Reader r(w.view());
  REQUIRE(decode_for_client(r, &client));
  CHECK(client.tables.size() == now.tables.size());
  CHECK(client.tables.differences(now.tables) == 1);
  CHECK(client.table("t7")->comment == commented.comment);
}

TEST_CASE("a snapshot is decoded in short steps, and shares the tables that a member knows") {
  const Catalog old = GENERATE(true, false) ? with_many_tables() : Catalog();
  Catalog now = with_many_tables();
  const int dropped = GENERATE(1, kTables - 1);
  for (int i = 0; i < dropped; i++) change(&now, DropTable{"t" + std::to_string(i), false});
  change(&now, CreateTable{test::table_named("t0"), false});
  Writer w;
  encode(w, now);
  Reader r(w.view());
  CatalogDecoder decoder(old.tables);
  for (bool done = false; !done;) {
    const std::uint64_t before = work::begin_step();
    done = decoder.step(r, 128);
    REQUIRE(work::meter.units - before < limits::kStepWorkMax);
  }
  REQUIRE_FALSE(decoder.malformed());
  const Catalog back = decoder.take();
  CHECK(fingerprint(back) == fingerprint(now));
  CHECK(back.table("t0")->id == now.table("t0")->id);
  if (!old.tables.empty()) CHECK(old.tables.differences(back.tables) == static_cast<std::size_t>(dropped) + 1);
}
