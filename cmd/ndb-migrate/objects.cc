#include "objects.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "cli/exit.h"
#include "connector/quoting.h"

namespace ndb::migrate {
namespace {

using connector::quote_name;
using connector::quote_text;

constexpr std::string_view kStates[] = {"ENABLE", "DISABLE ON SLAVE", "DISABLE"};  // of Event::State
constexpr int kSoonSeconds = 2;
constexpr unsigned kNoSuchUser = 1133, kNoSuchRoutine = 1305, kNoSuchEvent = 1539, kNoSuchRole = 1959;

std::optional<std::string> definition_of(Server& server, const std::string& user) {
  try {
    return server.session().row("SHOW CREATE USER " + user)[0];
  } catch (const connector::Refusal& refusal) {
    if (refusal.number() != kNoSuchUser) throw;
    return std::nullopt;
  }
}

void copy_grants_of(Server& source, Server& target, const std::string& account, bool with_global) {
  for (const connector::Row& row : source.session().rows("SHOW GRANTS FOR " + account)) {
    const std::string& grant = row[0];
    if (grant.contains("NDB_STORED_USER") || grant.starts_with("GRANT PROXY ")) continue;
    if (!with_global && grant.contains(" ON *.* TO ")) continue;
    try {
      target.session().run(grant);
    } catch (const connector::Refusal& refusal) {
      const bool stays_behind =
          refusal.is_about_absent_object() || refusal.number() == kNoSuchRoutine || refusal.number() == kNoSuchRole;
      if (!stays_behind) throw;
      cli::print_note(kTool, connector::printable(fmt::format("{} loses a grant: {}", account, refusal.what())));
    }
  }
}

// SHOW CREATE EVENT gives the body in the event's own character set, and all before it in UTF-8.
std::string in_own_charset(connector::Session& session, const std::string& name, const connector::Row& shown,
                           std::string_view text) {
  const std::string& charset = shown.named("character_set_client");
  const connector::Row row =
      session.row(fmt::format("SELECT own, BINARY CONVERT(own USING utf8mb4) FROM (SELECT CONVERT({} USING {}) own) t",
                              connector::literal(text), charset));
  if (row[1] != text)
    throw Obstacle(
        fmt::format("the event {} has characters that its character set {} lacks; create it anew", name, charset));
  return row[0];
}

// REQUIRES: the session's results are binary
Event read_event(connector::Session& session, const std::string& database, const connector::Row& listed) {
  constexpr std::string_view kCreate = "CREATE ", kPreserve = " PRESERVE ", kComment = " COMMENT ";
  const std::string& name = listed.named("Name");
  const connector::Row shown = session.row("SHOW CREATE EVENT " + quote_name(database, name));
  const std::string_view text = shown.named("Create Event");
  const std::size_t at = text.find(kPreserve, text.find(" ON COMPLETION ")) + kPreserve.size();
  const auto state = std::ranges::find_if(kStates, [&](std::string_view s) { return text.substr(at).starts_with(s); });
  if (state == std::end(kStates)) throw Obstacle(fmt::format("the event {} has an unknown state", name));
  const std::string_view head = text.substr(kCreate.size(), at - kCreate.size()),
                         tail = text.substr(at + state->size());
  const std::size_t body =
      tail.starts_with(kComment) ? kComment.size() + connector::quoted_length(tail.substr(kComment.size())) : 0;
  const bool runs_once = listed.named("Type") == "ONE TIME";
  const std::string& last_time = listed.named(runs_once ? "Execute at" : "Ends");
  return {.name = name,
          .state = static_cast<Event::State>(state - kStates),
          .runs_once = runs_once,
          .last_time = last_time == "NULL" ? "" : last_time,
          .time_zone = shown.named("time_zone"),
          .settings = fmt::format("SET sql_mode = {}, character_set_client = {}, collation_connection = {}",
                                  quote_text(shown.named("sql_mode")), quote_text(shown.named("character_set_client")),
                                  quote_text(shown.named("collation_connection"))),
          .head = "CREATE OR REPLACE " + in_own_charset(session, name, shown, head),
          .tail = in_own_charset(session, name, shown, tail.substr(0, body)) + std::string(tail.substr(body))};
}

// Also gives the session the event's time zone.
bool ends_within(connector::Session& session, const Event& event, int seconds) {
  session.run("SET time_zone = " + quote_text(event.time_zone));
  if (event.last_time.empty()) return false;
  return session.value(fmt::format("{} <= now() + INTERVAL {} SECOND", quote_text(event.last_time), seconds)) == "1";
}

// ALTER EVENT would give the event our account and our character set.
void define_event(Server& server, const std::string& database, const Event& event, Event::State state) {
  connector::Session session = server.new_session();
  session.run("USE " + quote_name(database));
  // MariaDB ignores a definition whose time is over.
  if (ends_within(session, event, kSoonSeconds))
    session.run(
        fmt::format("SET timestamp = least(unix_timestamp(), unix_timestamp({}))", quote_text(event.last_time)));
  session.run(event.settings);
  session.run(fmt::format("{}{}{}", event.head, kStates[std::to_underlying(state)], event.tail));
}

}  // namespace

void create_accounts(Server& source, Server& target, const Survey& survey) {
  if (is_cluster(target.settings())) target.session().run("SET ndb_share_accounts = ON");
  for (const std::string& role : survey.roles) {
    if (role != "PUBLIC") target.session().run("CREATE ROLE IF NOT EXISTS " + role);
  }
  for (const std::string& user : survey.users) {
    if (!definition_of(target, user)) target.session().run(definition_of(source, user).value());
  }
}

void copy_grants(Server& source, Server& target, const Survey& survey) {
  for (const std::string& role : survey.roles) copy_grants_of(source, target, role, true);
  for (const std::string& user : survey.users) {
    const bool has_same_login = definition_of(source, user) == definition_of(target, user);
    if (!has_same_login) cli::print_note(kTool, user + " keeps the login and global privileges that the target has");
    copy_grants_of(source, target, user, has_same_login);
  }
}

std::vector<Event> read_events(Server& server, const std::string& database) {
  connector::Session session = server.new_session();
  session.run("SET character_set_results = binary");  // each definition keeps its own character set
  std::vector<Event> events;
  for (const connector::Row& listed : session.rows("SHOW EVENTS FROM " + quote_name(database))) {
    try {
      events.push_back(read_event(session, database, listed));
    } catch (const connector::Refusal& refusal) {
      if (refusal.number() != kNoSuchEvent) throw;  // its last run has just ended
    }
  }
  return events;
}

bool runs_events(const Server& server) { return server.settings().at("event_scheduler") == "ON"; }

void stop_events(Server& server, const std::string& database) {
  for (const Event& event : read_events(server, database)) {
    if (event.state != Event::State::enabled) continue;
    connector::Session clock = server.new_session();
    // Its run may have begun, and it would then run on both servers.
    if (event.runs_once && runs_events(server) && ends_within(clock, event, kSoonSeconds)) continue;
    define_event(server, database, event, Event::State::dormant);
  }
}

void start_events(Server& server, const std::string& database) {
  for (const Event& event : read_events(server, database)) {
    if (event.state == Event::State::dormant) define_event(server, database, event, Event::State::enabled);
  }
}

void mirror_events(Server& server, const std::string& database, const std::vector<Event>& events) {
  for (const Event& old : read_events(server, database)) {
    if (std::ranges::contains(events, old.name, &Event::name)) continue;
    server.session().run("DROP EVENT " + quote_name(database, old.name));
  }
  for (const Event& event : events)
    define_event(server, database, event, event.state == Event::State::enabled ? Event::State::dormant : event.state);
}

void copy_sequences(Server& source, Server& target, const std::string& database) {
  const std::string list = fmt::format("SHOW FULL TABLES FROM {} WHERE table_type = 'SEQUENCE'", quote_name(database));
  for (const connector::Row& sequence : source.session().rows(list)) {
    const std::string name = quote_name(database, sequence[0]);
    const connector::Row row = source.session().row("SELECT * FROM " + name);
    const auto field = [&](std::string_view column) { return row.named(column); };
    // setval() only advances.
    const std::string first = field(field("increment").starts_with('-') ? "maximum_value" : "minimum_value");
    target.session().run(
        fmt::format("ALTER SEQUENCE {} MINVALUE {} MAXVALUE {} START {} INCREMENT {} CACHE {} {} RESTART {}", name,
                    field("minimum_value"), field("maximum_value"), field("start_value"), field("increment"),
                    field("cache_size"), field("cycle_option") == "1" ? "CYCLE" : "NOCYCLE", first));
    target.session().run(
        fmt::format("DO setval({}, {}, 0, {})", name, field("next_not_cached_value"), field("cycle_count")));
  }
}

}  // namespace ndb::migrate
