#include <catch2/catch.hpp>

#include "feed/slicer.h"
#include "sim/spill_memory.h"
#include "store/single_write.h"

using namespace ndb;

TEST_CASE("slices keep the order of a row's changes if one of them is packed") {
  const store::SingleWrite removal{{1, 1}, 7, "key", true, false}, insertion{{1, 2}, 7, "image", false, true};
  Writer change, run, entries, slice;
  change.put(removal.change().head);
  change.raw(removal.bytes);
  store::pack({&insertion, 1}, run);
  feed::put_entry(entries, {.epoch = 5, .session = 1, .number = 1}, change.view());
  feed::put_entry(entries, {.kind = feed::EntryKind::writes, .epoch = 5}, run.view());
  simtest::SpillMemory space(16);
  feed::Slicer slicer(space);
  slicer.add(entries.view());
  CHECK_FALSE(slicer.take(&slice));
  std::vector<std::uint64_t> transactions;
  feed::EntryHead head;
  for (Bytes rest = slice.view(), body; next_entry(rest, &head, &body);) transactions.push_back(+head.number);
  CHECK(transactions == std::vector<std::uint64_t>{1, 2});
}
