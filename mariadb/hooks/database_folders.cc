#include "database_folders.h"

#include <mutex>
#include <set>

#include "backlog.h"
#include "base/hash.h"
#include "meta/names.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

std::mutex list_mutex, spared_mutex;
std::multiset<std::string> spared_folders;

constexpr std::string_view kDatabaseList = "ndb_databases", kUnsettledMark = "ndb_unsettled-";

// The content of db.opt. Without a collation, the server's default applies.
std::string options_text(const meta::Database& d) {
  const std::string collation =
      d.collation == meta::Collation::none ? d.details.server_collation : name_of(d.collation);
  std::string text;
  if (!collation.empty())
    text = fmt::format("default-character-set={}\ndefault-collation={}\n", collation.substr(0, collation.find('_')),
                       collation);
  return d.details.comment.empty() ? text : text + "comment=" + d.details.comment + "\n";
}

std::string line_in_list(const std::string& folder, const meta::Database& d) {
  const std::string line = fmt::format("{} {}", folder, name_of(d.collation));
  return d.details.any() ? line + " " + hex(block_hash(options_text(d))) : line;
}

void make_folder(const std::string& folder, const meta::Database& d) {
  const std::string path = in_data_directory(folder), options = path + "/" MY_DB_OPT_FILE, wanted = options_text(d);
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST)
    return sql_print_warning("NDB: cannot make the folder '%s': %s", path.c_str(), std::strerror(errno));
  if (wanted.empty()) return;
  if (const auto now = os::read_file(options); now && *now == wanted) return;
  if (const Failure f = os::write_file_atomically(options, wanted, 0660))
    sql_print_warning("NDB: %s", f.sentence().c_str());
  my_dbopt_cleanup();
}

void remove_folder(const std::string& folder) {
  const std::lock_guard lock(spared_mutex);
  if (spared_folders.contains(folder)) return;
  const std::string path = in_data_directory(folder);
  const auto files = os::list_directory(path);
  if (!files || files->size() > 1 || (files->size() == 1 && files->front() != MY_DB_OPT_FILE)) return;
  (void)os::remove_file(path + "/" MY_DB_OPT_FILE);
  rm_dir_w_symlink(path.c_str(), FALSE);  // it also clears the cache in which USE looks
}

// Only the first call finds any: no statement sets a mark before the server has a catalog.
std::set<std::string> take_unsettled_folders() {
  static bool are_taken = false;
  std::set<std::string> folders;
  if (std::exchange(are_taken, true)) return folders;
  const auto files = os::list_directory(in_data_directory(""));
  for (const std::string& file : files ? *files : std::vector<std::string>()) {
    if (!file.starts_with(kUnsettledMark)) continue;
    folders.insert(file.substr(kUnsettledMark.size()));
    (void)os::remove_file(in_data_directory(file));
  }
  return folders;
}

}  // namespace

std::string folder_name(const std::string& database) {
  char name[FN_REFLEN + 1];
  tablename_to_filename((lower_case_table_names == 1 ? lowered(database) : database).c_str(), name, sizeof name);
  return name;
}

void remove_empty_folder(const std::string& database) { remove_folder(folder_name(database)); }

void remove_unlisted_folder(const std::string& database) {
  const std::lock_guard lock(list_mutex);
  if (!is_listed_database(database)) remove_empty_folder(database);
}

bool is_listed_database(const std::string& name) {
  const std::string list = "\n" + text_of_file(in_data_directory(kDatabaseList));
  return name != meta::kDefaultDatabase && list.find("\n" + folder_name(name) + " ") != list.npos;
}

bool is_unsettled_database(const std::string& name) {
  return os::exists(in_data_directory(kUnsettledMark) + folder_name(name));
}

SparedFolder::SparedFolder(const std::string& database) : folder_(folder_name(database)) {
  const std::lock_guard lock(spared_mutex);
  spared_folders.insert(folder_);
}

SparedFolder::~SparedFolder() {
  const std::lock_guard lock(spared_mutex);
  spared_folders.erase(spared_folders.find(folder_));
}

UnsettledFolder::UnsettledFolder(const std::string& database)
    : mark_(in_data_directory(kUnsettledMark) + folder_name(database)) {
  const bool is_local = os::exists(in_data_directory(folder_name(database))) && !is_listed_database(database);
  if (!is_local && dictionary().catalog()) (void)os::append_file(mark_, "");
}

UnsettledFolder::~UnsettledFolder() { ::unlink(mark_.c_str()); }

void match_database_folders(const meta::Catalog& catalog) {
  if (abort_loop) return;  // MariaDB frees its caches of databases before it stops its plugins
  const std::lock_guard lock(list_mutex);
  const std::string list_path = in_data_directory(kDatabaseList);
  const std::string before = text_of_file(list_path);
  const std::set<std::string> unsettled = take_unsettled_folders();
  std::vector<std::string_view> known = split_words(before, "\n");
  known.insert(known.end(), unsettled.begin(), unsettled.end());
  std::set<std::string, std::less<>> present;
  std::string list;
  const auto keep = [&](const meta::Database& d) {
    if (d.name.starts_with(MYSQL50_TABLE_NAME_PREFIX)) return;  // MariaDB would take it for another database's folder
    const std::string folder = *present.insert(folder_name(d.name)).first, line = line_in_list(folder, d);
    list += line + "\n";
    const bool is_new = unsettled.contains(folder) || std::find(known.begin(), known.end(), line) == known.end();
    if (is_new) backlog().forget_database(decoded_name(folder));
    if (is_new || !os::exists(in_data_directory(folder + "/" MY_DB_OPT_FILE))) make_folder(folder, d);
  };
  keep({std::string(meta::kDefaultDatabase)});
  std::ranges::for_each(catalog.databases.all(), keep);
  if (list == before && unsettled.empty()) return;
  for (const std::string_view line : known) {
    const std::string folder(line.substr(0, line.find(' ')));
    if (present.contains(folder) || folder.find_first_of("./") != folder.npos) continue;
    backlog().forget_database(decoded_name(folder));
    remove_folder(folder);
  }
  (void)os::write_file_atomically(list_path, list, 0660);
  my_dbopt_cleanup();
}

}  // namespace ndb::mariadb
