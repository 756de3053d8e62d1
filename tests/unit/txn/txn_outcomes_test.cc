#include "txn/outcomes.h"

#include <catch2/catch.hpp>

using namespace ndb;
using namespace ndb::txn;

namespace {
constexpr std::uint64_t kEnd = UINT64_MAX;

// Everything, chunk by chunk; the number of chunks.
int carry(const Outcomes& from, Outcomes& to, std::size_t bytes_max) {
  int chunks = 0;
  for (std::uint64_t at = 0; at != kEnd; chunks++) {
    Writer w;
    at = from.encode_after(at, bytes_max, w);
    CHECK(w.size() <= bytes_max);
    Reader in(w.view());
    REQUIRE(to.merge(in, 0));
    REQUIRE(in.done());
    REQUIRE(chunks < 10000);
  }
  return chunks;
}
}  // namespace

TEST_CASE("outcomes go to another fragment in chunks, and of two that share a place the newer one stays") {
  Outcomes old_place, new_place;
  for (std::uint64_t session = 100; session > 0; session--) {
    for (std::uint64_t n = 1; n <= 20; n++)
      old_place.put({session, n}, n % 3 == 0 ? Outcome::aborted : Outcome::committed);
  }
  new_place.put({7, 5 + Outcomes::kWindow}, Outcome::committed);  // newer than number 5 of the same session
  new_place.put({7, 600}, Outcome::aborted);
  new_place.put({101, 1}, Outcome::committed);
  old_place.put({8, 1 + Outcomes::kWindow}, Outcome::aborted);  // and the other way round
  new_place.put({8, 1}, Outcome::committed);
  CHECK(carry(old_place, new_place, 1000) > 10);

  for (std::uint64_t session = 1; session <= 100; session++) {
    for (std::uint64_t n = 1; n <= 20; n++) {
      if ((session == 7 && n == 5) || (session == 8 && n == 1)) continue;
      REQUIRE(new_place.get({session, n}) == (n % 3 == 0 ? Outcome::aborted : Outcome::committed));
    }
  }
  CHECK(new_place.get({7, 5}) == Outcome::unknown);
  CHECK(new_place.get({7, 5 + Outcomes::kWindow}) == Outcome::committed);
  CHECK(new_place.get({7, 600}) == Outcome::aborted);
  CHECK(new_place.get({8, 1 + Outcomes::kWindow}) == Outcome::aborted);
  CHECK(new_place.get({101, 1}) == Outcome::committed);
}

TEST_CASE("a damaged chunk of outcomes is refused") {
  Outcomes some, none;
  some.put({1, 1}, Outcome::committed);
  Writer w;
  CHECK(some.encode_after(0, 1 << 16, w) == kEnd);
  for (std::size_t cut = 0; cut < w.size(); cut++) {
    Reader in(w.view().substr(0, cut));
    CHECK_FALSE((none.merge(in, 0) && in.done()));
  }
  Writer empty;
  CHECK(some.encode_after(1, 1 << 16, empty) == kEnd);
  Reader in(empty.view());
  CHECK((none.merge(in, 0) && in.done()));
}

TEST_CASE("outcomes of as many sessions as are kept can be carried, of more are refused") {
  Outcomes full, other;
  for (std::uint64_t s = 1; s <= Outcomes::kSessionsMax; s++) full.put({s, 1}, Outcome::committed);
  Writer w;
  full.encode(w);
  Reader in(w.view());
  REQUIRE(other.decode(in, 0));
  CHECK(in.done());
  CHECK(other.get({1, 1}) == Outcome::committed);
  CHECK(other.get({Outcomes::kSessionsMax, 1}) == Outcome::committed);
  w.patch(0, static_cast<std::uint32_t>(Outcomes::kSessionsMax + 1));
  Reader more(w.view());
  CHECK_FALSE(other.decode(more, 0));
}

TEST_CASE("an active client outlasts short-lived ones, and an evicted one is not taken for a stranger") {
  Outcomes o;
  for (std::uint64_t s = 1; s <= Outcomes::kSessionsMax; s++) o.put({s, 1}, Outcome::committed, kSecond);
  o.put({1, 2}, Outcome::committed, kSecond);
  CHECK_FALSE(o.may_have_forgotten({9999, 1}, kSecond));
  o.put({9999, 1}, Outcome::committed, kSecond);
  CHECK(o.get({1, 2}) == Outcome::committed);
  CHECK_FALSE(o.may_have_forgotten({1, 3}, kSecond));
  CHECK(o.may_have_forgotten({2, 1}, kSecond));
  o.put({2, 2}, Outcome::committed, kSecond);
  CHECK(o.may_have_forgotten({2, 1}, kSecond));
  CHECK_FALSE(o.may_have_forgotten({2, 3}, kSecond + Outcomes::kAskedFor));
}

TEST_CASE("a copy of the outcomes does not take an evicted client for a stranger either") {
  const bool evicts = GENERATE(false, true), merges = GENERATE(false, true);
  constexpr Time kCopied = 600 * kSecond;
  Outcomes o, copy;
  for (std::uint64_t s = 1; s <= (evicts ? Outcomes::kSessionsMax + 1 : 9); s++)
    o.put({s, 1}, Outcome::committed, kSecond);
  Writer w;
  o.encode(w);
  Reader in(w.view());
  REQUIRE((merges ? copy.merge(in, kCopied) : copy.decode(in, kCopied)));
  CHECK(copy.may_have_forgotten({1, 1}, kSecond) == evicts);
  CHECK_FALSE(copy.may_have_forgotten({9999, 1}, kCopied + kSecond));
}

TEST_CASE("a late abort does not erase the commit that has taken its slot") {
  Outcomes o;
  o.put({1, 5 + Outcomes::kWindow}, Outcome::committed);
  o.put({1, 5}, Outcome::aborted);
  CHECK(o.get({1, 5 + Outcomes::kWindow}) == Outcome::committed);
  CHECK(o.superseded({1, 5}));
}
