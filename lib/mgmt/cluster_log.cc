#include "mgmt/cluster_log.h"

#include <algorithm>

#include "base/text.h"
#include "base/times.h"
#include "mgmt/commands.h"

namespace ndb::mgmt {

namespace {

constexpr Time kPingEvery = 1 * kSecond;
constexpr std::size_t kEventsShown = 1000;
constexpr int kLevelOfOthers = 7;  // of categories without a LogLevel.. parameter

struct Category {
  int number;  // the key of its LogLevel.. in the parameter table
  std::string_view name;
};
constexpr Category kCategories[] = {{250, "STARTUP"},     {251, "SHUTDOWN"},   {252, "STATISTICS"}, {253, "CHECKPOINT"},
                                    {254, "NODERESTART"}, {255, "CONNECTION"}, {256, "INFO"},       {257, "WARNING"},
                                    {258, "ERROR"},       {259, "CONGESTION"}, {260, "DEBUG"},      {261, "BACKUP"},
                                    {262, "SCHEMA"}};
constexpr std::string_view kSeverities[] = {"enabled", "debug", "info", "warning", "error", "critical", "alert"};

int category_of(std::string_view word) {
  std::int64_t n = 0;
  if (parse_number(word, &n)) return static_cast<int>(std::clamp<std::int64_t>(n, 0, 1000));
  for (const Category& c : kCategories) {
    if (same_name(c.name, word)) return c.number;
  }
  return -1;
}

std::string category_word(int number) {
  for (const Category& c : kCategories) {
    if (c.number != number) continue;
    std::string name(c.name);
    std::transform(name.begin(), name.end(), name.begin(), [](char x) { return char(x + 32); });
    return name;
  }
  return std::to_string(number);
}

struct Told {
  env::Severity severity = env::Severity::info;
  int category = kInfo;
  NodeId node = 0;
  std::string text;    // empty: nothing worth telling
  stock::Body body{};  // its fields empty: a text
};

Told tell(const meta::LeaderStarts&, const meta::CommandResult& o, const meta::Catalog& c) {
  std::string text = fmt::format("new leader of the metadata log, leader number {}", c.leader_number);
  if (!o.text.empty()) text += "; " + o.text;
  return {o.text.empty() ? env::Severity::info : env::Severity::warning, kInfo, 0, std::move(text)};
}
Told tell(const meta::ChangeConfig& x, const meta::CommandResult&, const meta::Catalog& c) {
  return {env::Severity::info, kInfo, 0,
          fmt::format("configuration generation {} from {}", c.generation, x.generation.source)};
}
Told tell(const meta::NodeJoins& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kNodeRestart, x.node,
          fmt::format("node {} joins{}", x.node, x.initial || x.empty_disk ? " without data" : ""),
          stock::start(false)};
}
Told tell(const meta::StartCluster&, const meta::CommandResult&, const meta::Catalog& c) {
  return {env::Severity::info, kStartup, 0,
          fmt::format("the cluster has started with {} node groups", c.groups.size())};
}
Told tell(const meta::NodeInSync& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kStartup, x.node, fmt::format("node {} is started", x.node), stock::start(true)};
}
Told tell(const meta::NodeDown& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::alert, kShutdown, x.node, fmt::format("node {} is down: {}", x.node, x.reason),
          stock::stop(x.reason != "stopped")};
}
Told tell(const meta::CreateGroups&, const meta::CommandResult& o, const meta::Catalog&) {
  std::string text = "created node group";
  for (std::uint64_t id : o.ids) text += fmt::format(" {}", id);
  return {env::Severity::info, kSchema, 0, std::move(text)};
}
Told tell(const meta::DropGroup& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kSchema, 0, fmt::format("dropped node group {}", x.group)};
}
Told tell(const meta::ChangeMembers& x, const meta::CommandResult&, const meta::Catalog& c) {
  const bool undone = x.step == meta::ChangeMembers::Step::undo;
  const meta::Passage passage = c.group(x.group)->passage(x.node);
  const char* does = c.node(x.node)->group != x.group    ? "has left"
                     : passage == meta::Passage::none    ? "stays in"
                     : passage == meta::Passage::leaving ? "is leaving"
                                                         : "is joining";
  const char* why = !undone                            ? ""
                    : c.node(x.node)->group == x.group ? ", which has no other member in sync"
                                                       : ": it stayed down before it had all rows";
  return {undone ? env::Severity::warning : env::Severity::info, kSchema, x.node,
          fmt::format("node {} {} node group {}{}", x.node, does, x.group, why)};
}
Told tell(const meta::DropCopies& x, const meta::CommandResult& o, const meta::Catalog&) {
  return {env::Severity::warning, kSchema, 0,
          fmt::format("node group {} is lost; the cluster goes on without its copies of {}", x.group, o.text)};
}
Told tell(const meta::CreateTable& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kSchema, 0, "created table '" + x.table.name + "'"};
}
Told tell(const meta::DropTable& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kSchema, 0, "dropped table '" + x.name + "'"};
}
Told tell(const meta::AlterTable& x, const meta::CommandResult&, const meta::Catalog&) {
  using Change = meta::AlterTable::Change;
  std::string text = "table '" + x.table + "': ";
  switch (x.change) {
    case Change::add_index:
      text += "index '" + x.index.name + "' is being built";
      break;
    case Change::drop_index:
      text += "dropped index '" + x.name + "'";
      break;
    case Change::add_column:
      text += "added column '" + x.column.name + "'";
      break;
    case Change::rename_column:
      text += "column '" + x.name + "' is now '" + x.new_name + "'";
      break;
    case Change::rename_table:
      text += "is now '" + x.new_name + "'";
      break;
    case Change::truncate:
      text += "truncated";
      break;
    case Change::identify:
      text += "takes the identity that it has in another cluster";
      break;
    case Change::convert:
      text += "converts its indexes";
      break;
    case Change::revise:
      text += fmt::format("has revision {}", x.revision);
      break;
  }
  return {env::Severity::info, kSchema, 0, std::move(text)};
}
Told tell(const meta::RedefineTable& x, const meta::CommandResult& o, const meta::Catalog&) {
  return {env::Severity::info, kSchema, 0,
          o.ids.empty() ? "altered table '" + x.table.name + "'"
                        : fmt::format("job {} alters table '{}'", o.ids[0], x.table.name)};
}
Told tell(const meta::ChangeTable& x, const meta::CommandResult& o, const meta::Catalog&) {
  return {
      env::Severity::info, kSchema, 0,
      o.ids.empty() ? "altered table '" + x.table + "'" : fmt::format("job {} alters table '{}'", o.ids[0], x.table)};
}
Told tell(const meta::RenameTables& x, const meta::CommandResult&, const meta::Catalog&) {
  std::string text = "renamed table";
  for (const meta::RenameTables::Pair& pair : x.pairs)
    text += fmt::format("{} '{}' to '{}'", &pair == x.pairs.data() ? "" : ",", pair.table, pair.new_name);
  return {env::Severity::info, kSchema, 0, std::move(text)};
}
Told tell(const meta::AdvanceAlteration& x, const meta::CommandResult&, const meta::Catalog& c) {
  const meta::Job& job = c.jobs.at(x.job);
  return {env::Severity::info, kSchema, 0,
          fmt::format("job {} on table '{}': {}", x.job, job.table_name,
                      job.active() ? name_of(job.phase) : name_of(job.state))};
}
Told tell(const meta::SealTable& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kSchema, 0,
          fmt::format("{} of table '{}' waits until earlier commits are durable", x.truncates ? "TRUNCATE" : "DROP",
                      x.name)};
}
Told tell(const meta::EndSeal&, const meta::CommandResult& o, const meta::Catalog&) {
  return {env::Severity::info, kSchema, 0, o.text};
}
Told tell(const meta::CreateDatabase& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kSchema, 0, "created database '" + x.database.name + "'"};
}
Told tell(const meta::AlterDatabase& x, const meta::CommandResult&, const meta::Catalog&) {
  const std::string& servers = x.database.details.server_collation;
  return {env::Severity::info, kSchema, 0,
          fmt::format("database '{}': has collation {}", x.database.name,
                      servers.empty() ? name_of(x.database.collation) : servers)};
}
Told tell(const meta::DropDatabase& x, const meta::CommandResult& o, const meta::Catalog&) {
  return {env::Severity::info, kSchema, 0,
          o.text.empty() ? "DROP of database '" + x.name + "' waits until earlier commits are durable" : o.text};
}
Told tell(const meta::ChangeDiskObjects& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kSchema, 0, statement_of(x)};
}
Told tell(const meta::StorageSettled& x, const meta::CommandResult&, const meta::Catalog& c) {
  return {env::Severity::info, kSchema, 0, "table '" + c.table(x.table)->name + "': its columns have moved"};
}
Told tell(const meta::DataFileDrained&, const meta::CommandResult& o, const meta::Catalog&) {
  return {env::Severity::info, kSchema, 0, o.text};
}
Told tell(const meta::GrowTablespace& x, const meta::CommandResult&, const meta::Catalog& c) {
  const meta::Tablespace& space = *c.disk.space(x.tablespace);
  return {space.can_grow() ? env::Severity::info : env::Severity::warning, kSchema, 0,
          fmt::format("tablespace '{}' has grown to {}{}", space.name, meta::written_size(space.open_bytes()),
                      space.can_grow() ? "" : ", its MAX_SIZE")};
}
Told tell(const meta::IndexesReady& x, const meta::CommandResult&, const meta::Catalog& c) {
  const meta::Table* t = c.table(x.table);
  return {env::Severity::info, kSchema, 0, t == nullptr ? "" : "table '" + t->name + "': its indexes are complete"};
}
std::string tables_of(const meta::Job& j) {
  return j.total == 1 ? "table '" + j.table_name + "'" : fmt::format("{} tables", j.total);
}
Told tell(const meta::StartReorg&, const meta::CommandResult& o, const meta::Catalog& c) {
  auto j = o.ids.empty() ? c.jobs.end() : c.jobs.find(o.ids.front());
  if (j == c.jobs.end()) return {};
  const bool waits = j->second.state == meta::JobState::waiting;
  return {env::Severity::info, kSchema, 0,
          fmt::format("reorganisation {} of {}{}", j->first, tables_of(j->second), waits ? " waits" : " begins")};
}
Told tell(const meta::ContinueReorg& x, const meta::CommandResult&, const meta::Catalog& c) {
  auto j = c.jobs.find(x.job);
  if (j == c.jobs.end()) return {};
  const meta::Job& job = j->second;
  std::string text = fmt::format("reorganisation {}", x.job);
  if (job.state == meta::JobState::rolled_back) {
    text += fmt::format(" ends after {} of {}: {}", job.moved, tables_of(job), job.detail);
    return {env::Severity::warning, kSchema, 0, std::move(text)};
  }
  text += fmt::format(": {} of {} moved", job.moved, tables_of(job));
  return {env::Severity::info, kSchema, 0, std::move(text)};
}
Told tell(const meta::ChangePace& x, const meta::CommandResult&, const meta::Catalog& c) {
  const auto j = c.jobs.find(x.job);
  if (j == c.jobs.end()) return {};
  const meta::Pace& pace = j->second.pace;
  std::string text = fmt::format("reorganisation {}{}", x.job, pace.paused ? " is paused" : " continues");
  if (pace.rows_per_s != 0) text += fmt::format(", at most {} rows a second", pace.rows_per_s);
  if (pace.max_p99_us != 0) text += fmt::format(", slower when the p99 exceeds {} us", pace.max_p99_us);
  return {env::Severity::info, kSchema, 0, std::move(text)};
}
Told tell(const meta::AdvanceReorg& x, const meta::CommandResult&, const meta::Catalog& c) {
  std::string text = fmt::format("reorganisation {}", x.job);
  const auto j = c.jobs.find(x.job);
  if (x.phase == meta::Phase::none && j != c.jobs.end() && j->second.active()) return {};  // more tables follow
  text += x.phase == meta::Phase::none ? " is finished" : std::string(": ") + meta::name_of(x.phase);
  return {env::Severity::info, kSchema, 0, std::move(text)};
}
Told tell(const meta::AbortReorg& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::warning, kSchema, 0,
          fmt::format("reorganisation {} is rolled back: {}", x.job, Failure{x.error, x.detail}.sentence())};
}
Told tell(const meta::SetSingleUser& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kInfo, x.api_node,
          x.api_node == 0 ? "single user mode has ended" : fmt::format("single user mode for node {}", x.api_node)};
}
Told tell(const meta::RaiseLevel& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kInfo, 0, fmt::format("the feature level is {} now", x.level)};
}
Told tell(const meta::AllowLease& x, const meta::CommandResult&, const meta::Catalog& c) {
  return {env::Severity::debug, kInfo, 0,
          fmt::format("leases last up to {} ms", x.ms != 0 ? x.ms : c.longest_lease() / kMillisecond)};
}
Told tell(const meta::EpochDurable& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::debug, kInfo, 0, fmt::format("epoch {} is durable", x.epoch)};
}
Told tell(const meta::RestartCluster& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::warning, kStartup, 0,
          fmt::format("the cluster was restarted from its disks at epoch {}", x.epoch)};
}
Told tell(const meta::SetNodeEnabled& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kInfo, x.node,
          fmt::format("node {}{}", x.node, x.enabled ? " is enabled" : " is disabled")};
}

Told tell(const meta::StartBackup&, const meta::CommandResult& o, const meta::Catalog& c) {
  const meta::Backup& b = c.backup_jobs.at(o.ids.front());
  const std::string text = fmt::format("backup {} begins", b.id);
  return {env::Severity::info, kBackup, b.writers.begin()->first, text, stock::backup_started(b.id)};
}
Told tell(const meta::EndBackup& x, const meta::CommandResult&, const meta::Catalog& c) {
  const meta::Backup& b = c.backup_jobs.at(x.backup);
  const NodeId node = b.writers.empty() ? NodeId{0} : b.writers.begin()->first;
  if (b.state == meta::BackupState::failed) {
    return {env::Severity::warning, kBackup, node,
            fmt::format("backup {} has ended without a result: {}", b.id, Failure{b.error, b.detail}.sentence()),
            stock::backup_aborted(b.id, static_cast<unsigned>(b.error))};
  }
  return {env::Severity::info, kBackup, node,
          fmt::format("backup {} is complete: epoch {}, {} rows, {} bytes", b.id, b.epoch, b.rows, b.bytes),
          stock::backup_completed(b.id, b.epoch, b.rows, b.changes, b.bytes)};
}
Told tell(const meta::RemoveBackup& x, const meta::CommandResult&, const meta::Catalog&) {
  return {env::Severity::info, kBackup, 0, fmt::format("backup {} is removed", x.backup)};
}

// Routine events, which are not reported.
template <class Other>
Told tell(const Other&, const meta::CommandResult&, const meta::Catalog&) {
  return {};
}

}  // namespace

void ClusterLog::applied(const control::Member::Applied& a) {
  if (a.outcome.error != Error::ok || !a.outcome.changed) return;
  Told t = std::visit([&](const auto& x) { return tell(x, a.outcome, *a.catalog); }, a.command.body);
  if (t.text.empty()) return;
  if (t.body.fields.empty()) t.body = stock::info(t.text);
  add(t.severity, t.category, t.node, std::move(t.text), std::move(t.body));
}

// A full disk of a serving node or of this server: one event when it begins, and one when there is room again.
void ClusterLog::disk_trouble(NodeId id, std::string_view trouble) {
  auto i = disk_trouble_.find(id);
  if (i == disk_trouble_.end() ? trouble.empty() : i->second == trouble) return;
  const std::string who = fmt::format("node {}: ", id);
  if (trouble.empty()) {
    add(env::Severity::info, kInfo, id,
        who + (i->second.starts_with("its disk is full") ? "there is room on its disk again" : "over: " + i->second));
    disk_trouble_.erase(i);
    return;
  }
  add(env::Severity::warning, kInfo, id, who + std::string(trouble));
  disk_trouble_[id] = trouble;
}

// LogLevel..: values from an earlier `set cluster loglevel` no longer apply.
void ClusterLog::forget_level(std::string_view parameter) {
  const config::Parameter* p = config::find_parameter(config::Kind::ndbd, parameter);
  if (p != nullptr && p->name.starts_with("LogLevel")) levels_.erase(static_cast<int>(p->key));
}

// As told by `set cluster loglevel`, else as configured for the data nodes or told by `ndb set live`.
int ClusterLog::level(int category) const {
  if (const auto told = levels_.find(category); told != levels_.end()) return told->second;
  const auto& configured = context_.plane.settings().log_levels;
  const auto i = configured.find(static_cast<std::uint32_t>(category));
  return i != configured.end() ? i->second : kLevelOfOthers;
}

void ClusterLog::add(env::Severity severity, int category, NodeId node, std::string text) {
  stock::Body body = stock::info(text);
  add(severity, category, node, std::move(text), std::move(body));
}

void ClusterLog::add(env::Severity severity, int category, NodeId node, std::string text, stock::Body body) {
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < ' '; }, ' ');  // it may quote a row's key
  if (next_event_ == 1) begun_ = context_.now;
  EventRecord e{next_event_++, context_.now_s(), severity, category, node, std::move(text), std::move(body)};
  if (level(category) > 0 && enabled[0] && enabled[static_cast<std::size_t>(severity) + 1]) {
    if (context_.options.event_log != nullptr)
      context_.options.event_log->add(line(e));
    else
      context_.out->log(severity, e.text);
  }
  for (const auto& [link, session] : listeners_) write(*session, e);
  events_.push_back(std::move(e));
  // Routine events do not push out others.
  auto debug = [](const EventRecord& r) { return r.severity == env::Severity::debug; };
  const auto debugs =
      !debug(events_.back()) ? 0 : static_cast<std::size_t>(std::count_if(events_.begin(), events_.end(), debug));
  if (debugs > limits::kDebugEventsKept) events_.erase(std::find_if(events_.begin(), events_.end(), debug));
  if (events_.size() > limits::kEventsKept) events_.pop_front();
}

std::string ClusterLog::line(const EventRecord& e) const {
  return date_time_text(e.when_s) + " [" + context_.options.log_name + "] " +
         std::string(env::severity_name(e.severity)) + " -- " + e.text;
}

void ClusterLog::write(Session& s, const EventRecord& e) {
  auto level = s.levels.find(e.category);
  if (s.ending || level == s.levels.end() || level->second <= 0) return;
  if (context_.out->backlog(s.link) > limits::kTextBulkBytesMax) {  // it does not read
    s.ending = true;
    context_.out->close(s.link);
    return;
  }
  Writer& w = context_.out->link(s.link);
  if (s.parsable) {
    w.raw(stock::block(e.body, e.when_s, e.node != 0 ? e.node : context_.options.node));
  } else {
    w.raw(line(e) + "\n");
  }
}

void ClusterLog::ping() {
  if (listeners_.empty()) return;
  if (context_.now >= next_ping_) {
    next_ping_ = context_.now + kPingEvery;
    for (const auto& [link, session] : listeners_) {
      if (!session->ending) context_.out->link(link).raw("<PING>\n");
    }
  }
  context_.out->wake_at(next_ping_);
}

void ClusterLog::listen(Session& session) {
  session.listening = true;
  listeners_[session.link] = &session;
  if (next_ping_ <= context_.now) next_ping_ = context_.now + kPingEvery;
}

// --- the commands

void get_clusterlog(Context& context, Session& s, const Request&) {
  Reply reply("clusterlog");
  for (std::size_t i = 0; i < context.log.enabled.size(); ++i)
    reply.key(kSeverities[i], context.log.enabled[i] ? 1 : 0);
  context.answer(s, reply.done());
}

void get_loglevel(Context& context, Session& s, const Request&) {
  Reply reply("get cluster loglevel");
  for (const Category& c : kCategories) {
    reply.key(category_word(c.number), context.log.level(c.number));
  }
  context.answer(s, reply.done());
}

// Node 0: all. The threshold is the cluster's: events here have no finer levels than on and off.
void set_loglevel(Context& context, Session& s, const Request& r) {
  const auto level = r.number("level");
  const int category = category_of(r.text("category"));
  std::string wrong;
  if (r.number("node") != 0 && node_of(context, r, "node") == nullptr)
    wrong = "no node with id " + std::string(r.text("node"));
  else if (category < 0 || category_word(category) == std::to_string(category))
    wrong = "no category '" + std::string(r.text("category")) + "'";
  else if (level < 0 || level > 15)
    wrong = "'" + std::string(r.text("level")) + "' is not a level from 0 to 15";
  else
    context.log.set_level(category, static_cast<int>(level));
  context.answer(s, Reply(reply_header(r)).key("result", wrong.empty() ? "Ok" : wrong).done());
}

// The answer is whether the severity is enabled now. Stock clients send -1 without its sign.
void set_logfilter(Context& context, Session& s, const Request& r) {
  constexpr std::int64_t kToggle = 0xffffffff;
  const auto level = r.number("level");
  const auto enable = r.number("enable");
  const bool toggles = enable == -1 || enable == kToggle;
  const auto severities = static_cast<std::int64_t>(context.log.enabled.size());  // that number: all of them
  const bool good = level >= 0 && level <= severities && (toggles || enable == 0 || enable == 1);
  bool enabled = false;
  for (std::int64_t i = 0; good && i < severities; ++i) {
    if (i != level && (level != severities || i == 0)) continue;
    bool& on = context.log.enabled[static_cast<std::size_t>(i)];
    on = toggles ? !on : enable == 1;
    enabled = on;
  }
  if (good)
    context.answer(s, Reply(reply_header(r)).key("result", enabled ? 1 : 0).done());
  else
    context.answer(s, Reply(reply_header(r)).key("result", "no such severity, or neither on, off nor toggle").done());
}

void listen_event(Context& context, Session& s, const Request& r) {
  std::map<int, int> levels;
  const std::vector<std::string_view> words = split_words(r.text("filter"), " \t,=:");
  for (std::size_t i = 0; i + 1 < words.size(); i += 2) {
    std::int64_t level = 0;
    const int category = category_of(words[i]);
    if (category < 0 || !parse_number(words[i + 1], &level) || level < 0) {
      context.answer(
          s, Reply("listen event").key("result", -1).key("msg", "cannot read '" + std::string(words[i]) + "'").done());
      return;
    }
    levels[category] = static_cast<int>(std::min<std::int64_t>(level, 15));
  }
  if (words.size() % 2 != 0) {
    context.answer(s, Reply("listen event").key("result", -1).key("msg", "a category without a level").done());
    return;
  }
  s.levels = std::move(levels);
  s.parsable = r.number("parsable") != 0;
  context.answer(s, Reply("listen event").key("result", 0).done());
  context.log.listen(s);
}

void report_event(Context& context, Session& s, const Request& r) {
  context.log.add(env::Severity::info, kInfo, 0, "reported by " + s.address + ": " + std::string(r.text("data")));
  context.answer(s, Reply(reply_header(r)).key("result", "ok").done());
}

void ndb_list_events(Context& context, Session& s, const Request& r) {
  const auto after = static_cast<std::uint64_t>(std::max<std::int64_t>(r.number("after"), 0));
  const auto limit = static_cast<std::size_t>(std::clamp<std::int64_t>(r.number("limit", 100), 1, kEventsShown));
  Json j;
  std::size_t shown = 0;
  std::uint64_t last = after;
  j.object().member("format_version", 1).name("events").array();
  for (const EventRecord& e : context.log.events()) {
    if (e.number <= after || shown == limit) continue;
    ++shown;
    last = e.number;
    std::string severity(env::severity_name(e.severity));
    std::transform(severity.begin(), severity.end(), severity.begin(), [](char x) { return char(x + 32); });
    j.object().member("number", e.number).member("when_s", e.when_s).member("severity", severity);
    j.member("category", category_word(e.category)).member("node", e.node).member("text", e.text).end_object();
  }
  Reply reply(reply_header(r));
  reply.ok().key("last", last).key("series", fmt::format("{}.{}", context.options.node, context.log.begun()));
  context.answer(s, reply.done_json(j.end_array().end_object().text()));
}

void refuse_test_command(Context& context, Session& s, const Request& r) {
  context.answer(
      s, Reply(reply_header(r)).key("result", "this server has no '" + std::string(r.command->name) + "'").done());
}

}  // namespace ndb::mgmt
