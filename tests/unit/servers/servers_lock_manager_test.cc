// The registrar's decisions: the order of claims, their rounds, and deadlocks.
#include <catch2/catch.hpp>

#include "servers/lock_manager.h"

using namespace ndb;
using namespace ndb::servers;

namespace {

using State = Verdict::State;

Resource table(const char* name, Mode mode = Mode::exclusive) { return {Space::table, "d", name, mode}; }
Resource named(const char* name) { return {Space::name, "", name}; }

// Three members with one connection each, whose number is ten times the member's.
struct Office {
  Office() {
    for (LeaseId member = 1; member <= 3; member++) locks.add_member(member, "server " + std::to_string(member));
  }
  ClaimId ask(LeaseId member, std::vector<Resource> resources, Claim::Kind kind = Claim::Kind::lock) {
    locks.claim(now, member, {++last, kind, 10 * member, std::move(resources)});
    settle();
    return last;
  }
  void settle() {
    for (int round = 0; round < 3; round++) {
      locks.decide(now, 0, taken);
      for (LeaseId member = 1; member <= 3; member++) {
        for (const Verdict& verdict : locks.take_verdicts(member)) verdicts[verdict.claim] = verdict;
        if (member != silent) locks.acknowledge(member, locks.round(), blockers[member]);
      }
    }
  }
  State state(ClaimId claim) { return settle(), verdicts[claim].state; }

  LockManager locks;
  Time now = 0;
  ClaimId last = 0;
  LeaseId silent = 0;
  std::map<LeaseId, std::vector<Blocker>> blockers;
  std::map<std::string, std::uint64_t> taken;
  std::map<ClaimId, Verdict> verdicts;
};

}  // namespace

TEST_CASE("named locks pass on in the order of arrival, and need no round") {
  Office o;
  const ClaimId first = o.ask(1, {named("a")}), second = o.ask(3, {named("a")}), third = o.ask(2, {named("a")});
  CHECK(o.state(first) == State::granted);
  CHECK(o.state(o.ask(2, {named("A")})) == State::granted);
  CHECK(o.verdicts[o.ask(2, {named("a")}, Claim::Kind::question)].connection == 10);
  o.locks.release(1, first);
  CHECK(o.state(second) == State::granted);
  CHECK(o.state(third) == State::blocked);
  CHECK(o.locks.round() == 0);
}

TEST_CASE("a named lock in the catalog excludes a member's") {
  Office o;
  o.taken["a"] = 77;
  const ClaimId claim = o.ask(1, {named("a")});
  CHECK(o.state(claim) == State::blocked);
  CHECK(o.verdicts[claim].connection == 77);
  o.taken.clear();
  CHECK(o.state(claim) == State::granted);
}

TEST_CASE("readers share a table, but do not overtake a writer; an owner's second lock does") {
  Office o;
  const ClaimId reader = o.ask(1, {table("t", Mode::shared)}), other = o.ask(2, {table("t", Mode::shared)});
  CHECK(o.state(reader) == State::granted);
  CHECK(o.state(other) == State::granted);
  o.locks.release(2, other);
  CHECK(o.state(o.ask(2, {table("T")})) == State::blocked);
  CHECK(o.state(o.ask(3, {table("t", Mode::shared)})) == State::blocked);
  CHECK(o.state(o.ask(1, {table("t")})) == State::granted);
}

TEST_CASE("readers and backups overtake a change that waits for a backup") {
  Office o;
  Resource definitions = Resource::right_to_change();
  definitions.mode = Mode::shared;
  CHECK(o.state(o.ask(1, {definitions})) == State::granted);
  CHECK(o.state(o.ask(2, {table("t"), Resource::right_to_change()})) == State::blocked);
  CHECK(o.state(o.ask(3, {table("t", Mode::shared)})) == State::granted);
  CHECK(o.state(o.ask(3, {definitions})) == State::granted);
}

TEST_CASE("a blocked claim names its blocker, lets go everywhere, and returns with more patience") {
  Office o;
  o.blockers[2] = {{table("t"), 25}};
  const ClaimId claim = o.ask(1, {table("t")});
  CHECK(o.verdicts[claim].reason == "connection 25 of server 2");
  CHECK(o.locks.round_for(1).locks.empty());
  for (const std::size_t held : {1U, 0U, 1U, 1U, 0U, 1U}) {
    CHECK(o.state(claim) == State::blocked);
    CHECK(o.locks.round_for(3).locks.size() == held);
    o.now += kSecond;
  }
  o.blockers.clear();
  CHECK(o.state(claim) == State::granted);
}

TEST_CASE("a publication waits for a silent member until that is removed, with its locks") {
  Office o;
  o.ask(3, {named("a")});
  o.silent = 3;
  const ClaimId lock = o.ask(2, {named("a")}), publication = o.ask(1, {}, Claim::Kind::publication);
  o.now += 60 * kSecond;
  CHECK(o.state(publication) == State::blocked);
  o.locks.remove_member(3);
  CHECK(o.state(publication) == State::granted);
  CHECK(o.state(lock) == State::granted);
}

TEST_CASE("the claim that closes a cycle is refused, also if the cycle passes through transactions") {
  Office o;
  Resource a = named("a"), b = named("b");
  SECTION("named locks") {
    o.ask(1, {b});
    o.ask(2, {a});
  }
  SECTION("each change holds up the transaction that the other one waits for") {
    a = table("t");
    b = table("u");
    o.blockers[2] = {{a, 25, 20}};
    o.blockers[1] = {{b, 15, 10}};
  }
  const ClaimId first = o.ask(1, {a}), second = o.ask(2, {b});
  o.now += kSecond / 2;
  CHECK(o.state(first) == State::blocked);
  CHECK(o.verdicts[second].error == Error::deadlock);
}

TEST_CASE("a blocker that has since claimed the table itself makes no cycle") {
  Office o;
  o.blockers[2] = {{table("t"), 20}};
  const ClaimId first = o.ask(1, {table("t")}), second = o.ask(2, {table("t")});
  o.now += kSecond / 2;
  CHECK(o.state(second) == State::blocked);
  o.blockers.clear();
  CHECK(o.state(first) == State::granted);
}

TEST_CASE("a parent's gate also waits for the claimant's own server") {
  Office o;
  const Resource gate = Resource::gate_of("d.Parent");
  o.blockers[1] = {{gate, 11}};
  const ClaimId claim = o.ask(1, {gate});
  CHECK(o.state(claim) == State::blocked);
  CHECK(o.locks.round_for(1).locks == std::vector{Resource::gate_of("d.parent")});
  o.blockers.clear();
  CHECK(o.state(claim) == State::granted);
}
