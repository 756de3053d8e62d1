// What people look at: where the buckets of tables are, the course of a reorganisation, and the status page (Web).
#include <algorithm>

#include "base/text.h"
#include "meta/names.h"
#include "mgmt/commands.h"
#include "view/status_page.h"

namespace ndb::mgmt {

namespace {

constexpr std::size_t kMappedTables = 50;  // each costs a few passes over its buckets

void write_shares(Json& j, const char* name, const meta::Distribution& d, const std::vector<FragmentId>& map) {
  std::map<GroupId, std::uint64_t> buckets;
  std::vector<std::uint32_t> owned(d.groups.size());
  for (const FragmentId f : map) owned[f]++;
  for (std::size_t f = 0; f < owned.size(); f++) {
    if (owned[f] != 0) buckets[d.groups[f]] += owned[f];
  }
  j.name(name).array();
  for (const auto& [group, n] : buckets) j.object().member("group", group).member("buckets", n).end_object();
  j.end_array();
}

// `drain` as after a reorganisation with that option; `planned`: as after one without.
std::string map_json(const meta::Catalog& c, std::string_view table, bool planned, const std::vector<GroupId>& drain) {
  Json j;
  j.object().member("format_version", 1).member("changed", false).member("version", c.version).name("groups").array();
  for (const auto& [id, group] : c.groups) {
    j.object().member("id", id).name("members").array();
    for (const NodeId n : group.members) j.value(n);
    j.end_array().end_object();
  }
  j.end_array().name("tables").array();
  std::size_t shown = 0, left_out = 0;
  for (const auto& [id, t] : c.tables) {
    if (!table.empty() ? !is_called(*t, table) : t->owner != 0) continue;
    if (shown == kMappedTables) {
      left_out++;
      continue;
    }
    shown++;
    const meta::Distribution& now = t->distribution;
    j.object().member("name", t->name);
    write_shares(j, "now", now, now.map);
    if (now.next.empty() && planned) {
      const Result<meta::Distribution> d = meta::planned_distribution(c, *t, drain);
      const meta::Distribution& after = d ? *d : now;
      write_shares(j, "after", after, after.next.empty() ? after.map : after.next);
    } else {
      write_shares(j, "after", now, now.next.empty() ? now.map : now.next);
    }
    j.end_object();
  }
  return j.end_array().member("left_out", left_out).end_object().text();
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
  const bool planned = r.number("plan") != 0 || !drain.empty();
  context.answer(s, Reply(reply_header(r)).ok().done_json(map_json(*context.seen, table, planned, drain)));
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
  if (auto map = view::parse_map(map_json(c, {}, false, {}))) p.map = std::move(*map);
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
