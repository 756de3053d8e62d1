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
constexpr unsigned kNoSuchUser = 1133, kNoSuchRoutine = 1305, kNoSuchRole = 1959;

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

Event event_of(const std::string& name, const connector::Row& shown) {
  constexpr std::string_view kCreate = "CREATE ", kPreserve = " PRESERVE ";
  const std::string& text = shown.named("Create Event");
  const std::size_t at = text.find(kPreserve, text.find(" ON COMPLETION ")) + kPreserve.size();
  const auto state = std::ranges::find_if(kStates, [&](std::string_view s) { return text.substr(at).starts_with(s); });
  if (state == std::end(kStates)) throw Obstacle(fmt::format("the event {} has an unknown state", name));
  return {.name = name,
          .state = static_cast<Event::State>(state - kStates),
          .settings = fmt::format("SET sql_mode = {}, time_zone = {}, character_set_client = {}, "
                                  "collation_connection = {}",
                                  quote_text(shown.named("sql_mode")), quote_text(shown.named("time_zone")),
                                  quote_text(shown.named("character_set_client")),
                                  quote_text(shown.named("collation_connection"))),
          .head = "CREATE OR REPLACE " + text.substr(kCreate.size(), at - kCreate.size()),
          .tail = text.substr(at + state->size())};
}

// ALTER EVENT would give the event our account and our character set.
void define_event(Server& server, const std::string& database, const Event& event, Event::State state) {
  connector::Session session = server.new_session();
  session.run("USE " + quote_name(database));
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
  for (const connector::Row& row : session.rows("SHOW EVENTS FROM " + quote_name(database))) {
    const std::string& name = row.named("Name");
    events.push_back(event_of(name, session.row("SHOW CREATE EVENT " + quote_name(database, name))));
  }
  return events;
}

void change_events(Server& server, const std::string& database, Event::State from, Event::State to) {
  for (const Event& event : read_events(server, database)) {
    if (event.state == from) define_event(server, database, event, to);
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
    const connector::Row state = source.session().row("SELECT next_not_cached_value, cycle_count FROM " + name);
    target.session().run(fmt::format("DO setval({}, {}, 0, {})", name, state[0], state[1]));
  }
}

}  // namespace ndb::migrate
