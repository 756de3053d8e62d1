// Rows that share keys, and the order in which they may go.
#include <catch2/catch.hpp>

#include <algorithm>
#include <map>
#include <set>

#include "base/prng.h"
#include "load/turns.h"

using namespace ndb;
using loading::Turns;
using Keys = std::vector<std::uint64_t>;
using Rows = std::vector<Turns::Row>;

TEST_CASE("rows that share a key take turns") {
  Turns turns;
  Rows free;
  CHECK(turns.enter(1, Keys{7}));
  CHECK(turns.enter(2, Keys{8}));
  CHECK_FALSE(turns.enter(3, Keys{7, 9}));
  CHECK_FALSE(turns.enter(4, Keys{9}));  // behind row 3, which claims it although it waits
  CHECK_FALSE(turns.enter(5, Keys{7}));
  turns.leave(Keys{8}, false, &free);
  CHECK(free.empty());
  turns.leave(Keys{7}, false, &free);
  CHECK(free == Rows{3});
  turns.leave(Keys{7, 9}, false, &free);
  CHECK(free == Rows{3, 5, 4});
  CHECK(turns.waiting() == 0);
}

TEST_CASE("rows whose key is in the table already need no order") {
  Turns turns;
  Rows free;
  CHECK(turns.enter(1, Keys{7}));
  CHECK_FALSE(turns.enter(2, Keys{7}));
  CHECK_FALSE(turns.enter(3, Keys{7}));
  turns.leave(Keys{7}, true, &free);
  CHECK(free == Rows{2, 3});
  CHECK(turns.enter(4, Keys{7}));
  for (int i = 0; i < 3; i++) turns.leave(Keys{7}, false, &free);
  CHECK(turns.enter(5, Keys{7}));
  CHECK_FALSE(turns.enter(6, Keys{7}));  // nobody knows any more
}

TEST_CASE("any number of rows may go at a time") {
  Turns turns;
  Rows free;
  for (std::uint64_t k = 0; k < 20000; k++) REQUIRE(turns.enter(0, Keys{k * 977}));
  CHECK_FALSE(turns.enter(1, Keys{977}));
  for (std::uint64_t k = 20000; k-- > 0;) turns.leave(Keys{k * 977}, false, &free);
  CHECK(free == Rows{1});
}

TEST_CASE("random rows: everybody goes, and never before an earlier one with a common key") {
  Prng prng(3);
  for (int round = 0; round < 300; round++) {
    Turns turns;
    const bool forget = prng.chance(0.5);
    const std::uint64_t values = prng.between(2, 5000);
    std::map<Turns::Row, Keys> rows;
    std::set<Turns::Row> going, done, taken;
    auto go = [&](Turns::Row r) {
      for (const auto& [earlier, keys] : rows) {
        if (earlier >= r) break;
        for (const std::uint64_t k : keys) {
          const bool common = std::find(rows[r].begin(), rows[r].end(), k) != rows[r].end();
          if (common && done.count(earlier) == 0 && taken.count(static_cast<Turns::Row>(k)) == 0)
            FAIL("before its turn");
        }
      }
      REQUIRE(going.insert(r).second);
    };
    auto finish_one = [&] {
      auto i = going.begin();
      std::advance(i, static_cast<std::ptrdiff_t>(prng.below(going.size())));
      const Turns::Row r = *i;
      going.erase(i);
      done.insert(r);
      const bool taken_now = !forget && prng.chance(0.5);
      if (taken_now) taken.insert(rows[r].begin(), rows[r].end());
      Rows free;
      turns.leave(rows[r], taken_now, &free);
      for (const Turns::Row f : free) go(f);
    };
    const auto count = static_cast<Turns::Row>(prng.between(1, 400));
    for (Turns::Row r = 0; r < count; r++) {
      Keys keys;
      for (auto n = forget ? prng.between(1, 3) : 1; n > 0; n--) {
        const std::uint64_t k = prng.below(values) << 12;  // many that share a place
        const bool apart = std::none_of(keys.begin(), keys.end(), [&](std::uint64_t other) {
          return Turns::place_of(other) == Turns::place_of(k);
        });
        if (apart) keys.push_back(k);
      }
      rows[r] = keys;
      if (turns.enter(r, keys)) go(r);
      while (!going.empty() && prng.chance(0.45)) finish_one();
    }
    while (!going.empty()) finish_one();
    REQUIRE(done.size() == count);
    REQUIRE(turns.waiting() == 0);
  }
}
