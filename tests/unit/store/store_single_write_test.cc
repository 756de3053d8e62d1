// Single writes: which records count as such, and that the redo log gives them back byte for byte.
#include <catch2/catch.hpp>

#include "base/prng.h"
#include "store/redo.h"

using namespace ndb;
using namespace ndb::store;

namespace {

constexpr Epoch kRunEpoch = 12;

// The one entry of the one block in which a writer logs this run.
RedoEntry logged_run(RedoWriter& writer, const std::vector<SingleWrite>& run) {
  writer.writes({7, 3}, 100, kRunEpoch, run);
  Bytes entries = writer.take(0, kRunEpoch).substr(sizeof(RedoBlockHead));
  RedoEntry e;
  REQUIRE(next_redo_entry(entries, &e));
  REQUIRE(entries.empty());
  return e;
}

}  // namespace

TEST_CASE("single writes: the redo log gives back the records that were packed") {
  Prng prng(GENERATE(range(1U, 41U)));
  std::string noise(limits::kRowBytesMax + 64, '\0');
  for (char& c : noise) c = static_cast<char>(prng.next());
  Writer records;
  TxnId txn;
  for (auto n = 1 + prng.below(32); n > 0; n--) {
    if (prng.below(4) == 0) txn.session = prng.below(3) * prng.next();
    txn.number += std::array<std::uint64_t, 6>{0, 1, 255, 256, UINT64_MAX, prng.next()}.at(prng.below(6));
    const std::size_t bytes = std::array<std::size_t, 5>{0, 8, 40, 40, limits::kRowBytesMax}.at(prng.below(5));
    const std::uint64_t kind = prng.below(3);
    put_record({txn, prng.next(), Bytes(noise).substr(prng.below(64), bytes), kind == 0, kind == 1}, kRunEpoch,
               records);
  }
  std::vector<SingleWrite> run;
  for (Bytes rest = records.view(); !rest.empty();) REQUIRE(next_single_write(rest, kRunEpoch, &run.emplace_back()));

  RedoWriter writer(0, 1);
  RedoEntry e = logged_run(writer, run);
  CHECK(e.record.size() < records.size());
  std::string unpacked;
  Sequence next = 100;
  Writer scratch;
  CHECK(each_redo_record(e, scratch, [&](const RedoEntry& one) {
    CHECK(one.kind == RedoKind::record);
    CHECK(one.ref == FragmentRef{7, 3});
    CHECK(one.epoch == kRunEpoch);
    CHECK(one.sequence == next++);
    unpacked += one.record;
  }));
  CHECK(unpacked == records.view());

  e.record.remove_suffix(1);
  CHECK_FALSE(each_redo_record(e, scratch, [](const RedoEntry&) {}));
}

TEST_CASE("single writes: each of a client's rows costs the redo log ten bytes beside its image") {
  const std::string image(40, 'x');
  std::vector<SingleWrite> run;
  for (std::uint64_t n = 0; n < 32; n++) run.push_back({{5, 1000 + 2 * n}, n, image, false, false});
  RedoWriter writer(0, 1);
  CHECK(logged_run(writer, run).record.size() == 32 * (image.size() + 10) + sizeof(TxnId) + 1);
}

TEST_CASE("single writes: a record that packing would change is none") {
  Writer record;
  put_record({{5, 6}, 7, "image", false, false}, kRunEpoch, record);
  const auto accepts = [&](std::size_t offset, auto value) {
    std::string changed(record.view());
    save(changed.data() + offset, value);
    Bytes rest = changed;
    SingleWrite w{};
    return next_single_write(rest, kRunEpoch, &w);
  };
  constexpr std::size_t kChange = sizeof(RecordHead);
  CHECK(accepts(kChange + offsetof(Change, flags), kInserts));
  CHECK_FALSE(accepts(kChange + offsetof(Change, flags), kDoubles));
  CHECK_FALSE(accepts(kChange + offsetof(Change, kind), ChangeKind::none));
  CHECK_FALSE(accepts(kChange + offsetof(Change, kind), ChangeKind::remove));  // with a before-image
  CHECK_FALSE(accepts(kChange + offsetof(Change, key_bytes), std::uint16_t{2}));
  CHECK_FALSE(accepts(offsetof(RecordHead, kind), RecordKind::decide));
  CHECK_FALSE(accepts(offsetof(RecordHead, pieced), std::uint8_t{1}));
  CHECK_FALSE(accepts(offsetof(RecordHead, changes), std::uint16_t{2}));
  CHECK_FALSE(accepts(offsetof(RecordHead, epoch), kRunEpoch + 1));
}
