// Any text as a point in time: it is refused, or its second prints as a text that gives the same second.
#include <cstdint>

#include "base/check.h"
#include "view/numbers.h"
#include "view/times.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const auto moment = ndb::view::parse_time({reinterpret_cast<const char*>(data), size});
  if (!moment) return 0;
  const auto second = std::chrono::ceil<std::chrono::seconds>(*moment);
  const auto again = ndb::view::parse_time(ndb::view::show_when(second.time_since_epoch().count()));
  NDB_CHECK(again ? *again == second : second != *moment);  // rounding may pass the last year
  return 0;
}
