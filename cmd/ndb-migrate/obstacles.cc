#include "obstacles.h"

#include <algorithm>

#include "base/text.h"

namespace ndb::migrate {
namespace {

bool has_value(const Settings& settings, const std::string& name, std::string_view value) {
  const auto found = settings.find(name);
  return found != settings.end() && same_name(found->second, value);
}

bool lists(const std::string& list, std::string_view database) {
  return std::ranges::contains(split_words(list, ","), database);
}

// Each server is the primary at some time, and the replica at another.
void check_server(const Settings& settings, std::string_view side, const std::string& database, Sentences* found) {
  const auto need = [&](const std::string& name, std::string_view value) {
    if (!settings.contains(name) || has_value(settings, name, value)) return;
    found->push_back(fmt::format("the {} needs {} = {}", side, name, value.empty() ? "''" : value));
  };
  need("log_bin", "ON");
  need("log_bin_trust_function_creators", "ON");
  need("slave_skip_errors", "OFF");
  need("slave_run_triggers_for_rbr", "NO");
  for (const char* filter : {"do_table", "ignore_db", "ignore_table", "rewrite_db", "wild_ignore_table"})
    need(std::string("replicate_") + filter, "");
  if (is_cluster(settings)) {
    need("ndb_log_bin", "ON");
    need("ndb_local_tables", "NDB");
    if (!has_value(settings, "default_storage_engine", "NDB")) need("default_storage_engine", "NDBCLUSTER");
  } else {
    need("binlog_format", "ROW");
    need("default_storage_engine", "InnoDB");
  }
  // Otherwise the log of a Galera node lacks the writes of the other nodes.
  if (has_value(settings, "wsrep_on", "ON")) need("log_slave_updates", "ON");

  const std::string& only = settings.at("binlog_do_db");
  const bool is_logged = only.empty() ? !lists(settings.at("binlog_ignore_db"), database) : lists(only, database);
  if (!is_logged) found->push_back(fmt::format("binlog_do_db or binlog_ignore_db of the {} omits the database", side));
}

bool contains_any(std::string_view line, std::initializer_list<std::string_view> phrases) {
  return std::ranges::any_of(phrases, [&](std::string_view phrase) { return line.contains(phrase); });
}

// "'app'@'%', which has privileges on what moves"
void add_account(std::string_view phrase, std::vector<std::string>* accounts, Sentences* notes) {
  const std::string name(phrase.substr(0, phrase.rfind(", which ")));
  if (!phrase.ends_with(", which has privileges on all databases")) return accounts->push_back(name);
  notes->push_back(name + " is not copied, because its privileges hold for all databases");
}

}  // namespace

bool is_cluster(const Settings& settings) { return settings.contains("ndb_log_bin"); }

Sentences obstacles_in_settings(const Settings& source, const Settings& target, const std::string& database) {
  if (is_cluster(source) == is_cluster(target))
    return {"one server must be an SQL server of the cluster, and the other one a MariaDB without the plugin"};
  Sentences found;
  if (source.at("server_id") == target.at("server_id")) found.emplace_back("the servers need different server_ids");
  if (!has_value(source, "sql_select_limit", "18446744073709551615"))  // mariadb-dump would obey it
    found.emplace_back("the source needs sql_select_limit = DEFAULT");
  check_server(source, "source", database, &found);
  check_server(target, "target", database, &found);
  return found;
}

Sentences obstacles_in_engines(const std::vector<TableEngine>& tables, bool is_from_cluster) {
  constexpr std::string_view kTakenForNdb[] = {"InnoDB", "MyISAM", "Aria"};
  Sentences found;
  for (const auto& [table, engine] : tables) {
    const bool moves = is_from_cluster ? engine == "ndbcluster" : std::ranges::contains(kTakenForNdb, engine);
    if (moves) continue;
    found.push_back(fmt::format("the table {} has the engine {}; change it to {}", table, engine,
                                is_from_cluster ? "NDB" : "InnoDB"));
  }
  return found;
}

bool has_snapshots(const TableEngine& table) { return table.engine == "InnoDB" || table.engine == "ndbcluster"; }

Survey read_survey(std::string_view report, bool is_from_cluster) {
  constexpr std::string_view kRole = "stays behind: the role ", kUser = "stays behind: the account ";
  Survey survey;
  for (const std::string_view line : split_words(report, "\n")) {
    if (line.starts_with(kRole)) {
      add_account(line.substr(kRole.size()), &survey.roles, &survey.notes);
    } else if (line.starts_with(kUser)) {
      add_account(line.substr(kUser.size()), &survey.users, &survey.notes);
    } else if (line.starts_with("refused: ")) {
      if (!is_from_cluster) survey.obstacles.emplace_back(line);
    } else if (line.starts_with("not checked: ")) {
      survey.obstacles.emplace_back(line);
    } else if (line.starts_with("changes: ")) {
      if (contains_any(line, {": a dump rounds ", ": a dump alters ", ": a dump puts '?' "}))
        survey.obstacles.emplace_back(line);
    } else if (line.starts_with("stays behind: ")) {
      const bool is_fatal = contains_any(line, {", which stops a dump", ", to which a foreign key of "});
      (is_fatal ? survey.obstacles : survey.notes).emplace_back(line);
    }
  }
  return survey;
}

}  // namespace ndb::migrate
