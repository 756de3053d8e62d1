#include "trigger_files.h"

#include <sp_cache.h>
#include <sql_trigger.h>

#include "compat/object_state.h"
#include "discovery.h"
#include "foreign_keys.h"
#include "local_objects.h"
#include "os/files.h"
#include "standing.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kTriggerNameHead = "TYPE=TRIGGERNAME\ntrigger_table=";

TriggerParts parts_of_trigger(const Trigger& trigger, const std::string& table) {
  const std::string_view text = view_of(trigger.definition), written = view_of(trigger.on_table_name);
  const auto at = static_cast<std::size_t>(written.data() - text.data());
  return {{"table", table},
          {"head", std::string(text.substr(0, at))},
          {"written", std::string(written)},
          {"tail", std::string(text.substr(at + written.size()))},
          {"place", fmt::format("{:06}", trigger.action_order)},
          {"sql_modes", std::to_string(trigger.sql_mode)},
          {"definers", std::string(view_of(trigger.definer))},
          {"client_cs_names", std::string(view_of(trigger.client_cs_name))},
          {"connection_cl_names", std::string(view_of(trigger.connection_cl_name))},
          {"db_cl_names", std::string(view_of(trigger.db_cl_name))},
          {"created", std::to_string(trigger.hr_create_time.val)}};
}

std::string trigger_file(const TableTriggers& triggers) {
  std::vector<TriggerParts> ordered;
  for (const auto& [name, parts] : triggers) {
    TriggerParts& t = ordered.emplace_back(parts);
    t["triggers"] = t["head"] + t["written"] + t["tail"];
    t["place"] += t["created"];
  }
  std::ranges::sort(ordered, {}, [](const TriggerParts& t) { return t.at("place"); });
  std::string text = "TYPE=TRIGGERS\n";
  for (const std::string part :
       {"triggers", "sql_modes", "definers", "client_cs_names", "connection_cl_names", "db_cl_names", "created"}) {
    const char* quote = part == "sql_modes" || part == "created" ? "" : "'";
    text += part + "=";
    for (TriggerParts& t : ordered) text += fmt::format("{0}{1}{0} ", quote, compat::file_escaped(t[part]));
    text.back() = '\n';
  }
  return text;
}

}  // namespace

Result<TableTriggers> read_triggers(THD* thd, const TableName& table) {
  const LEX_CSTRING database = lex_string(table.database), name = lex_string(table.table);
  TABLE bare;
  bare.reset();
  init_sql_alloc(PSI_NOT_INSTRUMENTED, &bare.mem_root, 8192, 0, MYF(0));
  SCOPE_EXIT([&] {
    delete bare.triggers;
    free_root(&bare.mem_root, MYF(0));
  });
  if (Table_triggers_list::check_n_load(thd, &database, &name, &bare, true)) return error_of(thd);
  TableTriggers triggers;
  for (uint kind = 0; bare.triggers != nullptr && kind < uint{TRG_EVENT_MAX} * uint{TRG_ACTION_MAX}; kind++) {
    const Trigger* t = bare.triggers->get_trigger(kind / uint{TRG_ACTION_MAX}, kind % uint{TRG_ACTION_MAX});
    for (; t != nullptr; t = t->next) {
      if (t->body != nullptr) triggers[std::string(view_of(t->name))] = parts_of_trigger(*t, table.table);
    }
  }
  return triggers;
}

Failure write_triggers(THD* thd, const TableName& table, const TableTriggers& dropped, const TableTriggers& now) {
  const std::string path = path_of(table.database, table.table, TRG_EXT);
  if (Failure f = now.empty() ? os::remove_file(path) : os::write_file_atomically(path, trigger_file(now), 0660))
    return f;
  forget_share(thd, table);
  sp_cache_invalidate();  // a stored program remembers the tables of its statements' triggers
  standing().touch(ObjectName::triggers_of(table.database, table.table));
  for (const auto& [name, parts] : dropped) {
    const bool is_stale = table_of_trigger(table.database, name) == table.table;
    if (Failure f = is_stale ? os::remove_file(path_of(table.database, name, TRN_EXT)) : Failure{}) return f;
  }
  for (const auto& [name, parts] : now) {
    if (table_of_trigger(table.database, name) == table.table) continue;
    const std::string text = fmt::format("{}{}\n", kTriggerNameHead, compat::file_escaped(table.table));
    if (Failure f = os::write_file_atomically(path_of(table.database, name, TRN_EXT), text, 0660)) return f;
  }
  return {};
}

std::optional<std::string> table_of_trigger(const std::string& database, const std::string& trigger) {
  const auto text = os::read_file(path_of(database, trigger, TRN_EXT));
  if (!text || !text->starts_with(kTriggerNameHead)) return std::nullopt;
  const std::string_view line = std::string_view(*text).substr(kTriggerNameHead.size());
  return compat::file_unescaped(line.substr(0, line.find('\n')));
}

void remove_orphaned_trigger_names(const TableName& table) {
  if (os::exists(path_of(table.database, table.table, TRG_EXT))) return;
  for (const std::string& trigger : names_in(table.database, TRN_EXT)) {
    if (same_in_mariadb(table_of_trigger(table.database, trigger).value_or(""), table.table))
      (void)os::remove_file(path_of(table.database, trigger, TRN_EXT));
  }
}

// As RENAME TABLE does.
void move_trigger(TriggerParts* trigger, const std::string& table) {
  (*trigger)["table"] = table;
  (*trigger)["written"] = "ON " + quoted_name(table) + " ";
}

}  // namespace ndb::mariadb
