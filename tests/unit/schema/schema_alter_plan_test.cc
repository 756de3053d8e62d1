// The planner of ALTER TABLE, for all its inputs. tests/engine/engine_alter.bats compares it with the manual.
#include <catch2/catch.hpp>
#include <set>

#include "schema/alter_plan.h"

using namespace ndb;
using namespace ndb::schema;

namespace {

using Algorithm = AlterFacts::Algorithm;
using AskedLock = AlterFacts::Lock;
using Route = AlterPlan::Route;
using Subject = AlterFacts::Subject;
using Waits = AlterPlan::Waits;

// Each fact is a digit of the number. False: the number is past the last combination.
bool draw_facts(unsigned number, AlterFacts* f) {
  const auto draw = [&]<class T>(T last) {
    const unsigned base = static_cast<unsigned>(last) + 1;
    return static_cast<T>(std::exchange(number, number / base) % base);
  };
  f->algorithm = draw(Algorithm::instant);
  f->lock = draw(AskedLock::exclusive);
  for (bool* fact : {&f->is_strict, &f->may_copy_implicitly, &f->awaits_primary, &f->has_children}) *fact = draw(true);
  if (f->subject == Subject::dropped_partition) f->affords_copy = draw(true);
  if (f->subject != Subject::definition) return number == 0;
  for (bool* fact : {&f->ignores, &f->innodb_copies, &f->restricts_rows}) *fact = draw(true);
  const unsigned obstacle = draw(3U);  // to an online copy
  f->reorders_rows = obstacle == 1;
  f->redirects_key = obstacle == 2;
  f->can_follow_writers = obstacle != 3;
  f->cost = draw(Cost::rebuilds);
  f->key_columns = draw(AlterFacts::KeyColumns::may_lose_values);
  return number == 0;
}

bool has_doubt(const AlterFacts& f, Doubt::Kind kind) { return !f.doubts.empty() && f.doubts.front().kind == kind; }

bool must_block(const AlterFacts& f) {
  if (f.subject >= Subject::dropped_partition || f.lock >= AskedLock::shared) return true;
  return f.ignores || f.reorders_rows || f.redirects_key || !f.can_follow_writers || f.awaits_primary;
}

const char* fault_of_copy(const AlterFacts& f, const AlterPlan& p) {
  const bool blocks = p.waits >= Waits::writers;
  if (must_block(f) != blocks) return blocks ? "writers wait without need" : "writes would be lost";
  if (!blocks && p.waits != Waits::all_briefly) return "the last pass needs a lock";
  const bool needs_gate = f.has_children && !f.awaits_primary && f.subject != Subject::engine;
  const AlterPlan::Gate gate = blocks ? AlterPlan::Gate::throughout : AlterPlan::Gate::at_commit;
  if (p.gate != (needs_gate ? gate : AlterPlan::Gate::never)) return "the gate is wrong";
  if (blocks && !f.may_copy_implicitly && f.algorithm != Algorithm::copy) return "the copy is forbidden";
  if (f.lock == AskedLock::none && (f.ignores || f.reorders_rows)) return "LOCK=NONE is ignored";
  if (f.algorithm > Algorithm::inplace) return "NOCOPY and INSTANT never copy";
  if (p.overrides_clauses != (f.algorithm == Algorithm::inplace || f.lock == AskedLock::none)) return "wrong warning";
  if (p.hides_key_columns && (f.ignores || f.key_columns != AlterFacts::KeyColumns::keep_values)) return "orphans";
  if (p.keeps_values != (!f.innodb_copies && f.algorithm != Algorithm::copy)) return "InnoDB stores other values";
  if (f.subject == Subject::definition && f.algorithm != Algorithm::copy && f.doubts.empty() && !f.ignores)
    return "the copy is needless";
  return nullptr;
}

const char* fault_of_change_in_place(const AlterFacts& f, const AlterPlan& p) {
  if (f.algorithm == Algorithm::copy || has_doubt(f, Doubt::Kind::obstacle)) return "only a copy will do";
  if (has_doubt(f, Doubt::Kind::rows)) return "nobody tests the rows";
  const bool needs_copy = has_doubt(f, Doubt::Kind::difference) || has_doubt(f, Doubt::Kind::counter) ||
                          (has_doubt(f, Doubt::Kind::misfit) && !f.is_strict);
  if (needs_copy && f.key_columns != AlterFacts::KeyColumns::may_lose_values) return "a copy would be exact";
  if (has_doubt(f, Doubt::Kind::difference) && p.warnings.empty()) return "the difference is silent";
  if ((p.route == Route::rebuild) != (f.cost == Cost::rebuilds)) return "the cost is another";
  if (p.route == Route::instant) return f.cost == Cost::instant ? nullptr : "it is not instant";
  if (f.ignores) return "no rows are left out";
  if (f.algorithm >= (p.route == Route::rebuild ? Algorithm::nocopy : Algorithm::instant))
    return "ALGORITHM is ignored";
  if ((p.waits >= Waits::writers) != (f.lock >= AskedLock::shared)) return "LOCK is ignored";
  if (f.awaits_primary) {
    if (p.gate != AlterPlan::Gate::never) return "the replica would wait for itself";
    return p.begins_late == f.restricts_rows ? nullptr : "the job begins at the wrong time";
  }
  const bool needs_gate = f.has_children && (p.route == Route::rebuild || p.waits >= Waits::writers);
  return needs_gate == (p.gate != AlterPlan::Gate::never) ? nullptr : "the gate is wrong";
}

const char* fault_of_plan(const AlterFacts& f, const AlterPlan& p) {
  if (p.reason.empty()) return "it has no reason";
  if (p.refusal != AlterPlan::Refusal::none) {
    if (p.route == Route::copy && !must_block(f) && f.algorithm <= Algorithm::inplace)
      return "an online copy is refused";
    const bool is_plain = f.algorithm == Algorithm::any && f.lock == AskedLock::any;
    return is_plain && f.may_copy_implicitly ? "a plain statement is refused" : nullptr;
  }
  if (p.route == Route::copy) return fault_of_copy(f, p);
  if (f.subject == Subject::definition) return fault_of_change_in_place(f, p);
  if (f.subject == Subject::engine || f.subject == Subject::moved_partition) return "only a copy will do";
  if (f.subject == Subject::placement && p.waits != Waits::nobody) return "a reorganisation takes a lock";
  if (f.subject == Subject::dropped_partition && f.has_children) return "the scan is unsafe";
  if (f.subject == Subject::dropped_partition && p.route != Route::scan) return "it takes two commits";
  if (f.affords_copy && f.may_copy_implicitly && f.algorithm == Algorithm::any)
    return "a partition with rows is refused without need";
  const bool reads_partition = p.route == Route::deletion || p.route == Route::scan;
  return reads_partition && p.waits < Waits::writers ? "rows would outlast their partition" : nullptr;
}

}  // namespace

TEST_CASE("every plan of ALTER TABLE is safe, and obeys the statement's clauses") {
  std::set<Route> routes;
  for (int subject = 0; subject <= static_cast<int>(Subject::engine); subject++) {
    for (int doubt = -1; doubt <= static_cast<int>(Doubt::Kind::unchecked); doubt++) {
      AlterFacts facts{static_cast<Subject>(subject)};
      if (doubt >= 0) facts.doubts = {{static_cast<Doubt::Kind>(doubt), "doubt"}};
      for (unsigned number = 0; draw_facts(number, &facts); number++) {
        const AlterPlan plan = plan_alter(facts);
        routes.insert(plan.route);
        if (const char* fault = fault_of_plan(facts, plan))
          FAIL(fault << ": subject " << subject << ", doubt " << doubt << ", facts " << number << ": "
                     << describe(plan));
      }
    }
  }
  CHECK(routes.size() == 7);
}

TEST_CASE("the first doubt that counts is the reason for a copy") {
  using enum Doubt::Kind;
  AlterFacts facts{.cost = Cost::rebuilds, .doubts = {{misfit, "misfit"}, {counter, "counter"}, {rows, "rows"}}};
  CHECK(describe(plan_alter(facts)) == "route: copy; waiting: all, briefly; reason: counter");
  facts.is_strict = false;
  CHECK(plan_alter(facts).reason == "misfit");
  facts.lock = AskedLock::none;
  facts.reorders_rows = true;
  CHECK(describe(plan_alter(facts)) == "route: copy; waiting: writers; reason: misfit; refused by: LOCK");
}

TEST_CASE("writers wait while a new partition is compared with the rows of the DEFAULT one") {
  const AlterPlan plan = plan_alter({.splits_default = true});
  CHECK(plan.route == Route::scan);
  CHECK(plan.waits == Waits::writers);
}
