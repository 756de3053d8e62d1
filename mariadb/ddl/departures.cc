#include "departures.h"

#include "errors.h"
#include "os/files.h"
#include "schema_client.h"
#include "statement.h"
#include "trigger_files.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kNotePrefix = "ndb_departure.";
constexpr std::size_t kNoteBytesMax = std::size_t{4} * FN_REFLEN;

// The lines of a note. Paths have no line ends, since MariaDB encodes names for them.
enum NoteLine : std::uint8_t { kOldPath, kTableId, kEngine, kCopyPath, kFinalPath, kNoteLines };

std::string table_path(const char* database, const char* table, uint flags) {
  char path[FN_REFLEN + 1];
  build_table_filename(path, sizeof path - 1, database, table, "", flags);
  return path;
}

std::vector<std::string> departure_notes() {
  std::vector<std::string> paths;
  const auto names = os::list_directory(in_data_directory(""));
  if (!names) return paths;
  for (const std::string& name : *names) {
    if (name.starts_with(kNotePrefix)) paths.push_back(in_data_directory(name));
  }
  return paths;
}

// False: there is none at this path.
bool drop_local_table(std::string_view engine_name, const std::string& path) {
  const LEX_CSTRING name{engine_name.data(), engine_name.size()};
  const plugin_ref engine = ha_resolve_by_name(current_thd, &name, false);
  const std::string frm = path + reg_ext;
  if (engine == nullptr || !os::exists(frm)) return false;
  handlerton* hton = plugin_hton(engine);
  if (hton->drop_table(hton, path.c_str()) != 0) return false;
  my_delete(frm.c_str(), MYF(MY_WME));
  return true;
}

// Nothing: the cluster does not answer.
std::optional<bool> cluster_has(std::string_view id) {
  if (SchemaClient(nullptr).reach()) return std::nullopt;
  const auto catalog = dictionary().catalog();
  if (!catalog) return std::nullopt;
  std::int64_t number = 0;
  return parse_number(id, &number) && (*catalog)->table(static_cast<TableId>(number)) != nullptr;
}

std::string departure_note_of(const THD& thd) {
  return in_data_directory(fmt::format("{}{}", kNotePrefix, thd.thread_id));
}

// After any other error, the cluster may still drop its table, and the local one would have the only rows.
bool is_certain_refusal(Error error) {
  constexpr Error kRefusals[] = {Error::unreachable, Error::illegal_change, Error::lease_expired,
                                 Error::fenced,      Error::row_locked,     Error::cancelled,
                                 Error::single_user, Error::not_authorised, Error::row_referenced};
  return std::ranges::count(kRefusals, error) != 0;
}

Failure move_triggers_back(THD* thd, const TableName& from, const TableName& to) {
  if (from.is(to)) return {};
  auto triggers = read_triggers(thd, from);
  if (!triggers || triggers->empty()) return triggers.failure();
  if (Failure f = write_triggers(thd, from, *triggers, {})) return f;
  for (auto& [name, trigger] : *triggers) move_trigger(&trigger, to.table);
  return write_triggers(thd, to, {}, *triggers);
}

}  // namespace

// As MariaDB's check_engine() decides later on.
const handlerton* engine_after_alteration(THD* thd) {
  const LEX& statement = *thd->lex;
  const bool names_engine =
      statement.sql_command == SQLCOM_ALTER_TABLE && (statement.create_info.used_fields & HA_CREATE_USED_ENGINE) != 0;
  if (!names_engine && statement.sql_command != SQLCOM_DROP_INDEX) return nullptr;
  if (const plugin_ref enforced = thd->variables.enforced_table_plugin) return plugin_hton(enforced);
  return names_engine ? statement.create_info.db_type : nullptr;
}

Failure note_departure(THD* thd, const TABLE_SHARE& share, TableId table) {
  const LEX& statement = *thd->lex;
  const bool renames = statement.sql_command == SQLCOM_ALTER_TABLE && statement.name.str != nullptr;
  const char* database = renames ? thd->lex->first_select_lex()->db.str : share.db.str;
  const std::string copy = fmt::format(tmp_file_prefix "-alter-{:x}-{:x}", current_pid, thd->thread_id);
  const std::string text = fmt::format("{}\n{}\n{}\n{}\n{}\n", view_of(share.normalized_path), table,
                                       ha_resolve_storage_engine_name(engine_after_alteration(thd)),
                                       table_path(database, copy.c_str(), FN_IS_TMP),
                                       table_path(database, renames ? statement.name.str : share.table_name.str, 0));
  const std::string path = departure_note_of(*thd);
  Statement::of(thd).finally([path] { my_delete(path.c_str(), MYF(0)); });
  return os::write_file_atomically(path, text, 0660);
}

void fail_departure(THD* thd, const char* path, Failure failure) {
  const auto text = os::read_file(departure_note_of(*thd), kNoteBytesMax);
  if (!text) return;
  const std::vector<std::string_view> lines = split_words(*text, "\n");
  if (lines.size() != kNoteLines || lines[kOldPath] != path) return;
  const std::string local(lines[kFinalPath]);
  if (!is_certain_refusal(failure.error) || !drop_local_table(lines[kEngine], local)) {
    failure.text = "if the cluster still has the table, drop this server's copy: " + failure.sentence();
  } else if (const Failure f = move_triggers_back(thd, TableName::of_path(local.c_str()), TableName::of_path(path))) {
    warn(thd, f.sentence());
  }
  report_change_at_end(thd, failure);
}

// The cluster drops its table only after the copy has got its final name.
void undo_departure(const char* path) {
  for (const std::string& note : departure_notes()) {
    const std::string text = text_of_file(note, kNoteBytesMax);
    const std::vector<std::string_view> lines = split_words(text, "\n");
    if (lines.size() != kNoteLines || lines[kOldPath] != path) continue;
    if (drop_local_table(lines[kEngine], std::string(lines[kCopyPath]))) continue;
    const std::optional<bool> stays = cluster_has(lines[kTableId]);
    if (stays.value_or(false)) drop_local_table(lines[kEngine], std::string(lines[kFinalPath]));
    if (!stays) {
      sql_print_warning(
          "NDB: ALTER TABLE has moved '%s' to this server; if the cluster still has that table, drop the local one",
          path);
    }
  }
}

void forget_departures() {
  for (const std::string& note : departure_notes()) my_delete(note.c_str(), MYF(MY_WME));
}

}  // namespace ndb::mariadb
