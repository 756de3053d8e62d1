// The table in which a transaction finds its own writes.
#include <catch2/catch.hpp>
#include <map>

#include "base/prng.h"
#include "handler/key_numbers.h"

using namespace ndb;

TEST_CASE("keys keep their numbers while others come and go") {
  Prng prng(1);
  handler::KeyNumbers numbers;
  std::map<std::string, std::uint32_t> model;
  for (int step = 0; step < 20000; step++) {
    const bool shrinks = step / 2000 % 2 == 1;
    if (!model.empty() && prng.next() % 4 < (shrinks ? 3u : 1u)) {
      REQUIRE(model.erase(std::string(numbers.key(numbers.size() - 1))) == 1);
      numbers.remove_last();
    } else {
      const std::string key = step % 997 == 0 ? "" : std::to_string(prng.next() % 3000);
      const std::uint32_t expected = model.try_emplace(key, static_cast<std::uint32_t>(model.size())).first->second;
      REQUIRE(numbers.add(key) == expected);
    }
    const std::string probe = std::to_string(prng.next() % 3000);
    REQUIRE(numbers.find(probe) == (model.contains(probe) ? model[probe] : handler::KeyNumbers::kNone));
  }
}
