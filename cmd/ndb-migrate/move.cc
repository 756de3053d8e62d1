#include "move.h"

#include <algorithm>
#include <thread>

#include "base/text.h"
#include "connector/quoting.h"
#include "objects.h"
#include "programs.h"

namespace ndb::migrate {
namespace {

using connector::literal;
using connector::quote_name;

constexpr std::chrono::seconds kWatch{1};  // how long the log must show no write
constexpr int kLockSeconds = 5;            // a killed run keeps its lock until the server notices
constexpr unsigned kLockWaitTimeout = 1205;

// In any case of letters, which the cluster ignores.
std::vector<std::string> databases_named(Server& server, const std::string& database) {
  const std::string query = fmt::format(
      "SELECT schema_name FROM information_schema.schemata WHERE lower(schema_name) = lower({})", literal(database));
  std::vector<std::string> names;
  for (const connector::Row& row : server.session().rows(query)) names.push_back(row[0]);
  return names;
}

}  // namespace

Move::Move(const Options& options)
    : options_(options),
      database_(options.database),
      source_("source", options.source_file),
      target_("target", options.target_file),
      forward_(target_, source_, database_),
      backward_(source_, target_, database_) {}

// The lock is the cluster's, because Galera refuses GET_LOCK().
void Move::lock() {
  Server& server = is_cluster(source_.settings()) ? source_ : target_;
  if (server.session().value(fmt::format("get_lock({}, {})", literal(forward_.name()), kLockSeconds)) != "1")
    throw Obstacle(fmt::format("another {} is at work on this database", kTool));
}

Channel* Move::channel_in(Phase phase) {
  if (phase == Phase::following || phase == Phase::switching) return &forward_;
  return phase == Phase::switched ? &backward_ : nullptr;
}

Sentences Move::obstacles_to(const std::vector<Step>& steps, Phase phase) {
  const bool copies = std::ranges::contains(steps, Step::copy);
  const bool switches = std::ranges::contains(steps, Step::hand_over);
  if (!copies && !switches) return {};
  Sentences found = obstacles_in_settings(source_.settings(), target_.settings(), database_);
  if (!found.empty()) return found;
  return copies ? obstacles_to_copy(phase) : obstacles_to_switch();
}

Sentences Move::obstacles_to_copy(Phase phase) {
  if (!std::ranges::contains(databases_named(source_, database_), database_))
    return {"the source has no database " + database_};
  if (const auto taken = databases_named(target_, database_); phase == Phase::none && !taken.empty())
    return {fmt::format("the target has a database {} already; drop it first", taken.front())};

  const LogPlace before = source_.log_end();
  const auto watch_end = std::chrono::steady_clock::now() + kWatch;
  const std::vector<TableEngine> engines = read_engines();
  Sentences found = obstacles_in_engines(engines, is_cluster(source_.settings()));
  survey_ = survey_database(source_, database_);
  found.append_range(survey_.obstacles);
  for (const Event& event : read_events(source_, database_)) {
    if (event.state != Event::State::dormant) continue;
    found.push_back(fmt::format("the event {} is disabled as on a replica; ENABLE or DISABLE it", event.name));
  }
  if (!std::ranges::all_of(engines, has_snapshots)) std::this_thread::sleep_until(watch_end);
  found.append_range(written_without_snapshots(before));
  return found;
}

Sentences Move::obstacles_to_switch() {
  Sentences found;
  // The sessions of an application that has just ended can linger.
  constexpr std::string_view kClients = "command <> 'Connect' AND user <> 'system user'";
  if (!sessions_on_source(kClients).empty()) std::this_thread::sleep_for(kWatch);
  if (const connector::Rows clients = sessions_on_source(kClients); !clients.empty()) {
    found.push_back(fmt::format("the session {} of {} still uses the database on the source; stop the application",
                                clients.front()[0], clients.front()[1]));
  }
  const auto is_wanted = [](const Event& event) { return event.state != Event::State::disabled; };
  if (runs_events(source_) && !runs_events(target_) && std::ranges::any_of(read_events(source_, database_), is_wanted))
    found.emplace_back("the target needs event_scheduler = ON");
  found.append_range(obstacles_in_engines(read_engines(), is_cluster(source_.settings())));
  return found;
}

Sentences Move::written_without_snapshots(const LogPlace& since) {
  std::vector<TableEngine> tables = read_engines();
  std::erase_if(tables, has_snapshots);
  if (tables.empty()) return {};
  const std::set<std::string> written = source_.tables_written_since(since, database_);
  Sentences found;
  for (const auto& [table, engine] : tables) {
    if (!written.contains(table)) continue;
    found.push_back(
        fmt::format("the table {} is being written, and {} has no snapshots; change it to InnoDB", table, engine));
  }
  return found;
}

std::vector<TableEngine> Move::read_engines() {
  const std::string query =
      "SELECT table_name, engine FROM information_schema.tables "
      "WHERE engine IS NOT NULL AND table_schema = " +
      literal(database_);
  std::vector<TableEngine> tables;
  for (const connector::Row& row : source_.session().rows(query)) tables.push_back({row[0], row[1]});
  return tables;
}

connector::Rows Move::sessions_on_source(std::string_view condition) {
  return source_.session().rows(
      fmt::format("SELECT id, user FROM information_schema.processlist WHERE db = BINARY {} AND {}", literal(database_),
                  condition));
}

void Move::copy() {
  const LogPlace before = source_.log_end();
  const std::vector<Event> events = read_events(source_, database_);
  create_accounts(source_, target_, survey_);
  const std::string position = copy_by_dump(source_, target_, database_);
  if (const Sentences found = written_without_snapshots(before); !found.empty()) throw Obstacle(found.front());
  mirror_events(target_, database_, events);
  copy_grants(source_, target_, survey_);
  forward_.set_position(position);
}

bool Move::are_events_at_rest() {
  if (std::ranges::contains(read_events(source_, database_), Event::State::enabled, &Event::state)) return false;
  return sessions_on_source("command = 'Connect' AND user <> 'system user'").empty();
}

void Move::drain() {
  wait_until("for the runs of events to end", options_.timeout, [&] { return are_events_at_rest(); });
  quiet_since_ = source_.log_end();
  const auto watch_end = std::chrono::steady_clock::now() + kWatch;
  forward_.catch_up(options_.timeout);
  copy_sequences(source_, target_, database_);
  mirror_events(target_, database_, read_events(source_, database_));
  std::this_thread::sleep_until(watch_end);
  require_quiet();
}

void Move::compare() {
  compare_database(source_, target_, database_);
  require_quiet();
}

// A read lock waits for every transaction that has written, on any server of the cluster. InnoDB's own table lock also
// waits for a prepared one that has no session.
void Move::await_writers() {
  const std::string list =
      fmt::format("SHOW FULL TABLES FROM {} WHERE table_type = 'BASE TABLE'", quote_name(database_));
  std::vector<std::string> tables;
  for (const connector::Row& row : source_.session().rows(list)) tables.push_back(quote_name(database_, row[0]));
  if (tables.empty()) return;
  connector::Session session = source_.new_session();
  session.run(fmt::format("SET autocommit = 0, lock_wait_timeout = {}", options_.timeout.count()));
  session.try_run("SET innodb_table_locks = ON, innodb_lock_wait_timeout = @@lock_wait_timeout");
  try {
    session.run(fmt::format("LOCK TABLES {} READ", fmt::join(tables, " READ, ")));
  } catch (const connector::Refusal& refusal) {
    if (refusal.number() != kLockWaitTimeout) throw;
    throw Obstacle("an open or prepared transaction has written to the database on the source; end it");
  }
  session.run("UNLOCK TABLES");
}

void Move::require_quiet() {
  await_writers();
  const std::set<std::string> written = source_.tables_written_since(quiet_since_, database_);
  if (written.empty()) return;
  const std::string& table = *written.rbegin();
  throw Obstacle(fmt::format("{} is still being written on the source; stop the application on all servers",
                             table.empty() ? "the database" : "the table " + table));
}

void Move::take(Step step) {
  switch (step) {
    case Step::claim_target:
      return forward_.set_mark(Mark::copying, options_.timeout);
    case Step::reserve_source:
      return backward_.set_mark(Mark::reserved, options_.timeout);
    case Step::release_source:
      return backward_.remove();
    case Step::drop_copy:
      return target_.session().run("DROP DATABASE IF EXISTS " + quote_name(database_));
    case Step::copy:
      return copy();
    case Step::follow:
      return forward_.follow(options_.timeout);
    case Step::catch_up:
      return forward_.catch_up(options_.timeout);
    case Step::stop_events:
      return stop_events(source_, database_);
    case Step::resume_events:
      return start_events(source_, database_);
    case Step::drain:
      return drain();
    case Step::compare:
      return compare();
    case Step::hand_over:
      backward_.set_position(target_.gtid_position());
      return forward_.remove();
    case Step::start_events:
      return start_events(target_, database_);
    case Step::follow_back:
      return backward_.follow(options_.timeout);
    case Step::release_target:
      return forward_.remove();
  }
}

}  // namespace ndb::migrate
