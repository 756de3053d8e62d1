#include <catch2/catch.hpp>

#include "feed/archive.h"

namespace ndb::feed {

TEST_CASE("a replay keeps the events that its backup includes apart from the later ones") {
  constexpr std::uint64_t kCluster = 7;
  SegmentWriter segment;
  for (Epoch epoch = 1; epoch <= 4; epoch++) {
    Batch batch;
    batch.after = epoch - 1;
    batch.epoch = batch.time_ms = epoch;
    batch.events.emplace_back().number = epoch;
    batch.events.back().epoch = epoch;
    segment.add(batch);
  }
  const std::string file = segment.encode(kCluster, {});
  MemoryPart part("segment", file);

  std::vector<std::uint64_t> earlier, later;
  const auto number_of = [](Bytes event) { return Reader(event).u64(); };
  const Epoch until = GENERATE(Epoch{2}, Epoch{3});
  ArchiveReplay replay(kCluster, 2, {.epoch = until}, [&](const EntryHead&, Bytes event) {
    later.push_back(number_of(event));
    return Failure{};
  });
  replay.on_earlier_entry([&](const EntryHead&, Bytes event) { earlier.push_back(number_of(event)); });
  for (int overlapping = 0; overlapping < 2; overlapping++) REQUIRE(!replay.read(part, {}));
  CHECK(replay.reached());
  CHECK(earlier == std::vector<std::uint64_t>{1, 2});
  CHECK(later == (until == 2 ? std::vector<std::uint64_t>{} : std::vector<std::uint64_t>{3}));
}

}  // namespace ndb::feed
