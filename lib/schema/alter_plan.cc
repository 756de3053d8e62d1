#include "schema/alter_plan.h"

#include <algorithm>

#include "base/text.h"

namespace ndb::schema {
namespace {

class AlterPlanner {
 public:
  explicit AlterPlanner(const AlterFacts& facts) : facts_(facts) {}

  AlterPlan plan() const {
    AlterPlan plan = choose_route();
    plan.waits = waits_on(plan.route);
    if (plan.route == Route::copy) plan.overrides_clauses = overrides_clauses(plan.waits);
    plan.refusal = plan.route == Route::copy ? refusal_of_copy(plan) : refusal_in_place(plan.route);
    if (plan.route == Route::copy && facts_.subject != Subject::engine) plan.gate = gate_of(plan);
    if (plan.route != Route::online && plan.route != Route::rebuild) return plan;
    // The primary's writes must all succeed here, also one that has made the primary give the change up.
    if (facts_.awaits_primary) plan.begins_late = facts_.restricts_rows;
    plan.gate = gate_of(plan);
    return plan;
  }

 private:
  using Algorithm = AlterFacts::Algorithm;
  using KeyColumns = AlterFacts::KeyColumns;
  using Lock = AlterFacts::Lock;
  using Refusal = AlterPlan::Refusal;
  using Route = AlterPlan::Route;
  using Subject = AlterFacts::Subject;
  using Waits = AlterPlan::Waits;

  bool insists_on_online() const { return facts_.lock == Lock::none || facts_.algorithm == Algorithm::inplace; }
  bool leaves_choice() const { return facts_.lock != Lock::none && facts_.algorithm == Algorithm::any; }

  // ---- the route

  AlterPlan choose_route() const {
    if (facts_.subject == Subject::engine) return {Route::copy, "only a copy can change the engine"};
    if (facts_.subject == Subject::moved_partition) return {Route::copy, "partitions are not stored apart"};
    if (facts_.subject == Subject::emptied_partition) return {Route::deletion, "partitions are not stored apart"};
    if (facts_.subject == Subject::memory) return {Route::reorganise, "the data nodes compact the whole table"};
    if (facts_.algorithm == Algorithm::copy) return {Route::copy, "the statement asks for a copy"};
    if (facts_.subject == Subject::name) return {Route::instant, "only the name changes"};
    if (facts_.subject == Subject::placement) return {Route::reorganise, "the rows spread over all node groups"};
    if (facts_.subject == Subject::dropped_partition) return drop_partition();
    const auto doubt = std::ranges::find_if(facts_.doubts, [this](const Doubt& d) { return needs_copy(d.kind); });
    if (doubt != facts_.doubts.end()) return copy_for(doubt->reason);
    if (facts_.ignores && facts_.cost != Cost::instant) return copy_for("only a copy can leave rows out");
    if (facts_.splits_default) return {Route::scan, "the new partition must take no row from the DEFAULT one"};
    return in_place();
  }

  bool needs_copy(Doubt::Kind doubt) const {
    using Kind = Doubt::Kind;
    if (doubt == Kind::obstacle || doubt == Kind::rows) return true;
    if (doubt == Kind::misfit && facts_.is_strict) return false;
    if (doubt == Kind::unchecked && facts_.algorithm > Algorithm::inplace) return false;
    // MariaDB would refuse to copy, and earlier releases have made such a change in place.
    if (facts_.key_columns != KeyColumns::may_lose_values) return true;
    return doubt != Kind::difference && !insists_on_online();
  }

  const Doubt* obstacle() const {
    const auto found = std::ranges::find(facts_.doubts, Doubt::Kind::obstacle, &Doubt::kind);
    return found == facts_.doubts.end() ? nullptr : &*found;
  }

  AlterPlan in_place() const {
    AlterPlan plan{Route::instant, "no row changes"};
    if (facts_.cost == Cost::reads_rows) plan = {Route::online, "the rows are indexed, tested or moved where they are"};
    if (facts_.cost == Cost::rebuilds) plan = {Route::rebuild, "the rows get another format or place"};
    for (const Doubt& doubt : facts_.doubts) {
      if (doubt.kind == Doubt::Kind::difference) plan.warnings.push_back("the change is online, and " + doubt.reason);
    }
    return plan;
  }

  AlterPlan drop_partition() const {
    if (obstacle() != nullptr) return {Route::copy, obstacle()->reason};
    if (facts_.has_children) return {Route::copy, "deleting the rows would run the actions of foreign keys"};
    if (facts_.affords_copy && facts_.may_copy_implicitly && leaves_choice())
      return {Route::copy, "only a copy drops the rows and the partition in one commit"};
    return {Route::scan, "a copy is too large or ruled out, so the partition must be empty"};
  }

  AlterPlan copy_for(const std::string& reason) const {
    AlterPlan plan{Route::copy, reason};
    plan.keeps_values = !facts_.innodb_copies;
    plan.hides_key_columns = !facts_.ignores && facts_.key_columns == KeyColumns::keep_values;
    return plan;
  }

  // Each row of the table becomes one row of the copy, in any order.
  bool copies_row_by_row() const {
    if (facts_.ignores || facts_.reorders_rows) return false;
    return facts_.subject == Subject::definition || facts_.subject == Subject::name ||
           facts_.subject == Subject::placement;
  }

  bool copies_online() const {
    if (facts_.lock > Lock::none || !copies_row_by_row()) return false;
    return facts_.can_follow_writers && !facts_.redirects_key && !facts_.awaits_primary;
  }

  // Migrations that were written for changes in place must also work where the copy cannot follow the writers.
  bool overrides_clauses(Waits waits) const {
    if (!insists_on_online() || !copies_row_by_row() || facts_.algorithm > Algorithm::inplace) return false;
    return waits == Waits::all_briefly || facts_.algorithm != Algorithm::copy;
  }

  // ---- what rules it out

  Refusal refusal_of_copy(const AlterPlan& plan) const {
    if (!plan.overrides_clauses && facts_.algorithm >= Algorithm::inplace) return Refusal::algorithm;
    if (!plan.overrides_clauses && facts_.lock == Lock::none) return Refusal::lock;
    if (plan.waits == Waits::all_briefly || facts_.algorithm == Algorithm::copy) return Refusal::none;
    return facts_.may_copy_implicitly ? Refusal::none : Refusal::implicit_copy;
  }

  Refusal refusal_in_place(Route route) const {
    if (facts_.subject == Subject::name)  // MariaDB's rule
      return facts_.lock == Lock::none || facts_.lock == Lock::shared ? Refusal::lock : Refusal::none;
    if (route == Route::deletion || route == Route::scan)
      return facts_.lock == Lock::none ? Refusal::lock : Refusal::none;
    if (route == Route::instant || facts_.subject == Subject::memory) return Refusal::none;
    const Algorithm cheapest = route == Route::online ? Algorithm::nocopy : Algorithm::inplace;
    return facts_.algorithm > cheapest ? Refusal::algorithm : Refusal::none;
  }

  // ---- the locks

  Waits waits_on(Route route) const {
    if (route == Route::reorganise && facts_.subject == Subject::placement) return Waits::nobody;
    if (route == Route::instant || route == Route::reorganise) return Waits::all_briefly;
    if (facts_.lock == Lock::exclusive) return Waits::all;
    if (route == Route::copy && copies_online()) return Waits::all_briefly;
    if (route == Route::copy || route == Route::deletion || route == Route::scan) return Waits::writers;
    return facts_.lock == Lock::shared ? Waits::writers : Waits::all_briefly;
  }

  // A job or a copy waits for the transactions that have locked rows of a parent for their children: at its start, and
  // before it replaces the table. If one of them then waited for the table, neither would go on.
  AlterPlan::Gate gate_of(const AlterPlan& plan) const {
    using enum AlterPlan::Gate;
    if (!facts_.has_children) return never;
    if (facts_.awaits_primary) return never;  // its verdict may come behind such transactions
    if (plan.waits >= Waits::writers) return throughout;
    return plan.route == Route::online ? never : at_commit;
  }

  const AlterFacts& facts_;
};

}  // namespace

AlterPlan plan_alter(const AlterFacts& facts) { return AlterPlanner(facts).plan(); }

bool depends_on_definition(const AlterFacts& facts) {
  if (facts.algorithm == AlterFacts::Algorithm::copy) return false;
  return facts.subject == AlterFacts::Subject::definition || facts.subject == AlterFacts::Subject::dropped_partition;
}

std::string describe(const AlterPlan& plan) {
  constexpr const char* kRoutes[] = {"instant", "online", "rebuild", "copy", "deletion", "reorganise", "scan"};
  constexpr const char* kWaits[] = {"nobody", "all, briefly", "writers", "all"};
  constexpr const char* kGates[] = {"", ", and the writers of its children, briefly",
                                    ", and the writers of its children"};
  constexpr const char* kRefusals[] = {"", "ALGORITHM", "LOCK", "ndb_allow_copying_alter_table"};
  const auto word = [](const auto& words, auto value) { return words[static_cast<std::size_t>(value)]; };
  std::string text = fmt::format("route: {}; waiting: {}{}; reason: {}", word(kRoutes, plan.route),
                                 word(kWaits, plan.waits), word(kGates, plan.gate), plan.reason);
  if (plan.refusal != AlterPlan::Refusal::none) text += fmt::format("; refused by: {}", word(kRefusals, plan.refusal));
  return text;
}

}  // namespace ndb::schema
