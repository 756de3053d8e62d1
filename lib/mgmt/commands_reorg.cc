// Reorganisations for operators: a plan, a start that is checked against the nodes' memory, a cancel.
#include <algorithm>

#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/rights.h"
#include "mgmt/commands.h"
#include "mgmt/reorg_plan.h"
#include "mgmt/report.h"
#include "text/table.h"
#include "view/json_records.h"

namespace ndb::mgmt {

namespace {

constexpr std::size_t kPlansAtOnce = 256;                                // written in one step
constexpr std::size_t kPlanBytesWithMoves = limits::kFrameBytesMax / 2;  // of an answer; further tables list none

Failure check_pace(const Request& r) {
  for (const char* name : {"rate", "max_p99_us"}) {
    if (const std::int64_t n = r.number(name); n < 0 || n > UINT32_MAX)
      return {Error::bad_message, "'" + std::string(name) + "' is not between 0 and 4294967295"};
  }
  return {};
}

Failure parse(const Request& r, meta::StartReorg* x) {
  if (Failure f = read_groups(r.text("drain"), &x->drain)) return f;
  x->resume_on_failure = r.number("resume_on_failure") != 0;
  if (Failure f = check_pace(r)) return f;
  x->pace.rows_per_s = static_cast<std::uint64_t>(r.number("rate"));
  x->pace.max_p99_us = static_cast<std::uint32_t>(r.number("max_p99_us"));
  if (r.has("table")) x->tables = {std::string(r.text("table"))};
  if (!r.bulk.empty()) {
    auto names = text::parse_names(r.bulk);
    if (!names) return names.failure();
    x->tables = std::move(*names);
  }
  if (r.bad_bulk || x->tables.empty() == (r.number("all") == 0))
    return {Error::bad_message, "it takes one of 'table', a list of tables, and 'all: 1'"};
  return {};
}

// A node that serves according to the catalog may have failed undetected. Fragments without a serving member would be
// lost at once, and all nodes would have to restart from their disks.
Failure check_taken(const meta::Catalog& c, const std::vector<GroupId>& drain, const std::set<NodeId>& heard) {
  for (const auto& [id, g] : c.groups) {
    if (std::find(drain.begin(), drain.end(), id) != drain.end()) continue;
    const bool taken = std::any_of(g.members.begin(), g.members.end(), [&](NodeId n) {
      return heard.count(n) != 0 && c.node(n)->state == meta::NodeState::in_sync;
    });
    if (taken) continue;
    std::string nodes;
    for (NodeId n : g.members) nodes += fmt::format("{}{}", nodes.empty() ? "" : ", ", n);
    return {
        Error::all_nodes_dead,
        fmt::format("none of the nodes {} of node group {} serves and answers; wait until one does ('ndb-mgm wait')",
                    nodes, id)};
  }
  return {};
}

view::Forecast forecast_for(const ReorgPlan& plan, const Session& asker) {
  return plan.forecast(
      [&](const meta::Table& t) { return !asker.identity || has_right(*asker.identity, env::Right::read, t); });
}

void write_members(Json& j, const view::Forecast& forecast) {
  view::each_field(forecast,
                   [&](std::string_view name, const auto& member) { view::write_json(j.name(name), member); });
}

// The plan of a table that is moving is that of its job, whatever the request asks for.
void write_dry_forecast(Json& j, const meta::Catalog& c, const ReorgPlan& plan, const Session& asker) {
  view::Forecast forecast = forecast_for(plan, asker);
  const meta::Job* job = c.running_job();
  const auto is_requested = [&](TableId id) { return meta::rules::is_requested(*c.table(id), plan.command()); };
  if (job != nullptr && job->drain != plan.command().drain && std::ranges::any_of(job->tables, is_requested)) {
    forecast.warnings.push_back(fmt::format(
        "job {} is moving tables to other groups, and their figures are that job's; plan again after 'ndb-reorg wait'",
        job->id));
  }
  write_members(j, forecast);
}

void show_plans(Context& context, Session& s, const Request& r, const std::shared_ptr<const ReorgPlan>& plan) {
  const meta::StartReorg& x = plan->command();
  const bool is_single = x.tables.size() == 1;
  std::vector<TableId> tables = x.tables.empty() ? all_table_ids(*context.seen) : std::vector<TableId>();
  for (const std::string& name : x.tables) tables.push_back(context.seen->table(name)->id);
  const auto j = std::make_shared<Json>();
  j->object();
  if (is_single) {
    plan->write_table(*j, tables.front(), true);
    write_dry_forecast(*j, *context.seen, *plan, s);
    return change(context, s, r, x, j->end_object().text());
  }
  j->member("format_version", 1).member("changed", false);
  j->member("would_change", meta::dry_run(*context.seen, {{}, 0, x}).changed).name("plans").array();
  answer_in_pieces(context, s, r, [&context, r, plan, j, tables, at = std::size_t{0}](Session& asker) mutable {
    for (const std::size_t end = std::min(at + kPlansAtOnce, tables.size()); at < end; at++) {
      plan->write_table(j->object(), tables[at], j->text().size() < kPlanBytesWithMoves);
      j->end_object();
    }
    if (at < tables.size()) return false;
    write_dry_forecast(j->end_array(), *context.seen, *plan, asker);
    change(context, asker, r, plan->command(), j->end_object().take());
    return true;
  });
}

void start_as_planned(Context& context, Session& s, const Request& r, const ReorgPlan& plan) {
  const view::Forecast forecast = plan.forecast([](const meta::Table&) { return false; });
  if (plan.moves_tables()) context.sizes.keep_forecast(context.seen->next_job, forecast.nodes);
  Json j;
  if (!forecast.warnings.empty() || !forecast.large_keys.empty() || !forecast.directories.empty()) {
    write_forecast(j.object(), plan, s);
    j.end_object();
  }
  s.busy = false;
  change(context, s, r, plan.command(), j.take());
}

}  // namespace

std::map<NodeId, const wire::Heartbeat*> last_reports(const Context& context) {
  std::map<NodeId, const wire::Heartbeat*> reports;
  for (const auto& [id, node] : context.seen->nodes) {
    if (const control::Leader::Report* report = context.leader.report(id)) reports[id] = &report->last;
  }
  return reports;
}

Failure read_groups(std::string_view words, std::vector<GroupId>* groups) {
  for (std::string_view word : split_words(words)) {
    std::int64_t group = 0;
    if (!parse_number(word, &group) || group < 0 || group >= limits::kGroupsMax) {
      return {Error::bad_group_id, "'" + std::string(word) + "' is not a node group"};
    }
    groups->push_back(static_cast<GroupId>(group));
  }
  return {};
}

void write_forecast(Json& j, const ReorgPlan& plan, const Session& asker) {
  write_members(j, forecast_for(plan, asker));
}

void plan_reorg(Context& context, Session& s, const Request& r, const meta::StartReorg& x, WithPlan then) {
  struct Planned {
    std::shared_ptr<const meta::Catalog> catalog;
    std::shared_ptr<const SizeSurvey> survey;
    ReorgPlan plan;
  };
  if (Failure f = meta::tables_to_move(*context.seen, x.tables, x.drain).failure()) return context.complain(s, r, f);
  const auto measured = [&context, r, x, then = std::move(then)](Session& asker,
                                                                 const std::shared_ptr<const SizeSurvey>& survey) {
    const meta::Catalog& c = *context.seen;
    if (Failure f = meta::tables_to_move(c, x.tables, x.drain).failure()) return context.complain(asker, r, f);
    const auto planned = std::make_shared<Planned>(
        Planned{context.seen, survey, ReorgPlan::make(c, x, survey->sizes(), last_reports(context))});
    then(asker, {planned, &planned->plan}, *survey);
  };
  context.sizes.survey(context, s, r, ReorgPlan::measured_tables(*context.seen, x), SizeSurvey::Depth::buckets,
                       measured);
}

void ndb_start_reorg(Context& context, Session& s, const Request& r) {
  meta::StartReorg x;
  if (Failure f = parse(r, &x)) return context.complain(s, r, f);
  x.now_s = context.now_s();
  plan_reorg(context, s, r, x,
             [&context, r](Session& asker, const std::shared_ptr<const ReorgPlan>& plan, const SizeSurvey& survey) {
               if (plan->moves_tables()) {
                 if (Failure f = check_taken(*context.seen, plan->command().drain, survey.heard()))
                   return context.complain(asker, r, f);
               }
               if (plan->refusal()) return context.complain(asker, r, plan->refusal());
               if (r.number("dry_run") != 0) return show_plans(context, asker, r, plan);
               start_as_planned(context, asker, r, *plan);
             });
}

void ndb_cancel_reorg(Context& context, Session& s, const Request& r) {
  auto job = static_cast<std::uint64_t>(r.number("job"));
  if (job == 0) {
    const meta::Job* next = context.seen->current_job();
    if (next == nullptr) {
      context.complain(s, r, {Error::no_such_job, "no job is running"});
      return;
    }
    job = next->id;
  }
  change(context, s, r, meta::AbortReorg{job, Error::cancelled, "cancelled by the operator"});
}

void ndb_set_reorg(Context& context, Session& s, const Request& r) {
  const meta::Job* next = context.seen->current_job();
  Failure f = check_pace(r);
  if (!f && r.number("job") == 0 && next == nullptr) f = {Error::no_such_job, "no job is running"};
  if (f) {
    context.complain(s, r, f);
    return;
  }
  meta::ChangePace x;
  x.job = r.number("job") == 0 ? next->id : static_cast<std::uint64_t>(r.number("job"));
  if (r.has("rate")) x.rows_per_s = static_cast<std::uint64_t>(r.number("rate"));
  if (r.has("max_p99_us")) x.max_p99_us = static_cast<std::uint32_t>(r.number("max_p99_us"));
  if (r.has("paused")) x.paused = r.number("paused") != 0;
  change(context, s, r, x);
}

void add_job(const Context& context, std::uint64_t id, Reply* reply) {
  reply->key("job", id);
  const auto job = context.seen->jobs.find(id);
  if (job == context.seen->jobs.end()) return;
  reply->key("table", job->second.table_name).key("tables", job->second.total);
  reply->key("waits", job->second.state == meta::JobState::waiting ? 1 : 0);
  const meta::Job& j = job->second;
  if (j.alters() && !j.copies && !j.queue.empty()) reply->key("behind", 1);
  if (j.spread == meta::Spread::only_groups && j.drain.empty()) reply->key("only_groups", 1);
}

}  // namespace ndb::mgmt
