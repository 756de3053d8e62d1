#include "view/room.h"

#include <algorithm>

#include "base/text.h"
#include "env/limits.h"
#include "view/numbers.h"

namespace ndb::view {

namespace {

std::string room_figures(const RoomNeed& need, std::uint64_t free, std::string_view what) {
  const std::string node = need.node == 0 ? "a new node" : fmt::format("node {}", need.node);
  if (need.loads)
    return fmt::format("{} need {}, but {} has {} of DataMemory", what, show_bytes(need.more), node,
                       show_bytes(need.memory));
  const auto kib = [](std::uint64_t bytes) { return (bytes + 1023) / 1024; };
  return fmt::format("{} need {} KiB at {}, which has {} KiB of its {} KiB DataMemory free", what, kib(need.more), node,
                     kib(free), kib(need.memory));
}

}  // namespace

RoomVerdict judge_room(const RoomNeed& need, std::string_view what) {
  if (need.more == 0) return {};
  const std::uint64_t usable = need.loads ? need.memory : limits::bytes_for_rows(need.memory);
  const std::uint64_t free = usable - std::min(need.used, usable);
  const std::string figures = room_figures(need, free, what);
  if (need.more - std::min(need.more, need.doubt) > free) {
    const std::string missing = show_bytes(need.more - free);
    return {.refusal = {Error::not_enough_memory,
                        fmt::format("{}; raise its DataMemory: {} are missing", figures, missing)}};
  }
  const std::uint64_t headroom = std::min(need.more, limits::headroom_bytes(need.memory));
  if (need.used + need.more + headroom <= limits::bytes_for_rows(need.memory)) return {};
  return {.warning = figures + "; that may not be enough"};
}

}  // namespace ndb::view
