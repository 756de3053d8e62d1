// What people look at: where the rows of tables are, the course of a reorganisation, and the status page (Web).
#include <algorithm>

#include "base/text.h"
#include "meta/names.h"
#include "meta/weights.h"
#include "mgmt/commands.h"
#include "mgmt/reorg_plan.h"
#include "view/json_records.h"
#include "view/status_page.h"

namespace ndb::mgmt {

namespace {

constexpr std::size_t kMappedTables = 50;  // each costs a few passes over its buckets

// `groups`: of the fragments in `map`.
void write_shares(Json& j, const char* name, const meta::Table& t, const Sizes& sizes,
                  const std::vector<GroupId>& groups, const meta::BucketMap& map) {
  std::map<GroupId, std::uint64_t> buckets;
  const std::vector<std::uint32_t> owned = meta::buckets_of_fragments(map, groups.size());
  for (std::size_t f = 0; f < owned.size(); f++) {
    if (owned[f] != 0) buckets[groups[f]] += owned[f];
  }
  const auto size = sizes.find(t.id);
  const bool is_known = size != sizes.end() && size->second.is_complete;
  auto amounts = is_known ? size->second.by_group(t.distribution, groups, map) : std::map<GroupId, Amount>();
  j.name(name).array();
  for (const auto& [group, n] : buckets) {
    const Amount& held = amounts[group];
    j.object().member("group", group).member("buckets", n);
    if (is_known) j.member("rows", whole_number(held.rows)).member("bytes", whole_number(held.bytes + held.disk_bytes));
    j.end_object();
  }
  j.end_array();
}

std::vector<TableId> mapped_tables(const meta::Catalog& c, std::string_view table) {
  std::vector<TableId> ids;
  for (const auto& [id, t] : c.tables) {
    if (table.empty() ? t->owner == 0 : is_called(*t, table)) ids.push_back(id);
  }
  return ids;
}

// Without its closing brace. `plan` null: "after" is the end of the running job.
Json map_json(const meta::Catalog& c, std::string_view table, const Sizes& sizes, const ReorgPlan* plan) {
  Json j;
  j.object().member("format_version", 1).member("changed", false).member("version", c.version).name("groups").array();
  for (const auto& [id, group] : c.groups) {
    j.object().member("id", id).name("members").array();
    for (const NodeId n : group.members) j.value(n);
    j.end_array().end_object();
  }
  j.end_array().name("tables").array();
  const std::vector<TableId> tables = mapped_tables(c, table);
  const std::size_t shown = std::min(tables.size(), kMappedTables);
  for (const TableId id : std::span(tables).first(shown)) {
    const meta::Table& t = *c.table(id);
    const meta::Distribution& now = t.distribution;
    j.object().member("name", t.name);
    write_shares(j, "now", t, sizes, now.groups, now.map);
    if (plan != nullptr) {
      write_shares(j, "after", t, sizes, plan->family_of(id).groups, plan->family_of(id).next);
    } else {
      write_shares(j, "after", t, sizes, now.groups, now.next.empty() ? now.map : now.next);
    }
    j.end_object();
  }
  j.end_array().member("left_out", tables.size() - shown);
  return j;
}

// For plans over node groups that do not exist yet. With several lots, the largest has at least the largest table.
void write_grain(Json& j, const meta::Catalog& c, const Sizes& sizes) {
  double all = 0, table = 0, bucket = 0, replicated = 0;
  for (const auto& [id, size] : sizes) {
    if (c.table(id) != nullptr && c.table(id)->fully_replicated) replicated += size.total().bytes;
    all += size.total().bytes;
    table = std::max(table, size.total().bytes);
    for (const TableSize::Fragment& fragment : size.fragments) {
      for (const auto& [number, amount] : fragment.buckets) bucket = std::max(bucket, amount.bytes);
    }
  }
  const double lot = c.tables.size() <= limits::kLotTables ? all : table;
  j.member("replicated_bytes", whole_number(replicated))
      .member("largest_bucket_bytes", whole_number(bucket))
      .member("largest_lot_percent", whole_number(100 * lot / std::max(all, 1.0)));
}

void answer_map(Context& context, Session& s, const Request& r, const SizeSurvey& survey, const ReorgPlan* plan) {
  Json j = map_json(*context.seen, r.text("table"), survey.sizes(), plan);
  if (plan != nullptr) write_forecast(j, *plan, s);
  if (plan != nullptr) write_grain(j, *context.seen, survey.sizes());
  context.answer(s, Reply(reply_header(r)).ok().done_json(j.end_object().text()));
}

void write_sample(Json& j, const Monitor::Sample& s, Time since) {
  j.array().value((s.at - since) / kMillisecond).value(s.reads_per_s).value(s.writes_per_s).value(s.read_p99_us);
  j.value(s.transaction_p99_us).value(s.rows_moved).value(static_cast<int>(s.phase)).end_array();
}

std::vector<view::StatusPage::Event> recent_events(const ClusterLog& log) {
  std::vector<view::StatusPage::Event> events;
  for (auto e = log.events().rbegin(); e != log.events().rend() && events.size() < view::StatusPage::kEvents; ++e) {
    if (e->severity == env::Severity::debug) continue;
    const view::Severity severity = e->severity == env::Severity::info      ? view::Severity::info
                                    : e->severity == env::Severity::warning ? view::Severity::warning
                                                                            : view::Severity::critical;
    events.push_back({e->when_s, severity, e->node, e->text});
  }
  return events;
}

}  // namespace

void ndb_map(Context& context, Session& s, const Request& r) {
  const std::string_view table = r.text("table");
  std::vector<GroupId> drain;
  Failure f;
  if (!table.empty() && context.seen->table(table) == nullptr)
    f = {Error::no_such_table, "no table '" + std::string(table) + "'"};
  if (!f) f = read_groups(r.text("drain"), &drain);
  for (const GroupId g : drain) {
    if (!f && context.seen->group(g) == nullptr) f = {Error::no_such_group, fmt::format("no node group {}", g)};
  }
  const auto drained = [&](const auto& group) { return std::ranges::count(drain, group.first) > 0; };
  if (!f && !drain.empty() && std::ranges::all_of(context.seen->groups, drained))
    f = {Error::illegal_change, "no node group would be left for the rows"};
  if (f) return context.complain(s, r, f);
  if (r.number("plan") != 0 || !drain.empty()) {
    meta::StartReorg x;
    if (!table.empty()) x.tables.emplace_back(table);
    x.drain = drain;
    return plan_reorg(context, s, r, x, [&context, r](Session& asker, const auto& plan, const SizeSurvey& survey) {
      answer_map(context, asker, r, survey, plan.get());
    });
  }
  std::vector<TableId> tables = mapped_tables(*context.seen, table);
  tables.resize(std::min(tables.size(), kMappedTables));
  const bool moves = context.seen->running_job() != nullptr;
  context.sizes.survey(
      context, s, r, tables, moves ? SizeSurvey::Depth::buckets : SizeSurvey::Depth::fragments,
      [&context, r](Session& asker, const auto& survey) { answer_map(context, asker, r, *survey, nullptr); });
}

void ndb_job_record(Context& context, Session& s, const Request& r) {
  const meta::Catalog& c = *context.seen;
  const auto found = find_job(c, static_cast<std::uint64_t>(r.number("job")));
  if (!found) return context.complain(s, r, found.failure());
  const meta::Job& job = **found;
  const Monitor::JobRecord* record = context.monitor.job(job.id);
  if (record == nullptr || !record->whole) {
    const std::string who = fmt::format("job {}", job.id);
    return context.complain(s, r,
                            {Error::no_such_job, job.state == meta::JobState::waiting
                                                     ? who + " has not begun"
                                                     : fmt::format("management server {} has not seen the course of {}",
                                                                   context.options.node, who)});
  }
  Json j;
  j.object().member("format_version", 1).member("changed", false).name("job");
  j.raw(job_json(job, progress_of(context, job)));
  const Time end = record->ended != 0 ? record->ended : context.now;
  j.member("ms", (end - record->began) / kMillisecond).name("phases").array();
  for (std::size_t i = 0; i < std::size(record->spent); i++) {
    j.object().member("name", meta::name_of(static_cast<meta::Phase>(i)));
    j.member("ms", record->spent[i] / kMillisecond).end_object();
  }
  j.end_array().name("before");
  write_sample(j, record->before, record->before.at);
  view::write_json(j.name("nodes"), context.sizes.forecast(job.id));
  j.name("samples").array();
  for (const Monitor::Sample& sample : record->samples) write_sample(j, sample, record->began);
  context.answer(s, Reply(reply_header(r)).ok().done_json(j.end_array().end_object().text()));
}

std::string status_page(const Context& context, bool shows_keys) {
  const meta::Catalog& c = *context.seen;
  const meta::Job* job = c.current_job();
  view::StatusPage p;
  p.now_s = context.now_s();
  p.tables = context.sizes.of_tables(c);
  p.events = recent_events(context.log);
  if (auto backups = view::JsonValue::parse(backups_json(context, view::StatusPage::kBackups)))
    p.backups = std::move(*backups);
  if (auto status = view::parse_status(status_json(c, what_is_seen(context)))) p.status = std::move(*status);
  p.status.activity =
      activity_with_load(context, context.surveys.latest(), [&](const meta::Table&) { return shows_keys; });
  if (auto jobs = view::parse_jobs(jobs_json(c, job != nullptr ? progress_of(context, *job) : Progress{})))
    p.jobs = std::move(*jobs);
  if (auto map = view::parse_map(map_json(c, {}, context.sizes.latest(), nullptr).end_object().text()))
    p.map = std::move(*map);
  for (const Monitor::Sample& s : context.monitor.samples()) {
    p.samples.push_back(
        {static_cast<double>(s.at - context.monitor.samples().front().at) / static_cast<double>(kSecond),
         s.reads_per_s,
         s.writes_per_s,
         s.read_p99_us,
         s.transaction_p99_us,
         s.rows_moved,
         {}});
  }
  return view::status_page(p);
}

}  // namespace ndb::mgmt
