#include "database_folders.h"

#include <mutex>
#include <set>

#include "meta/names.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

std::mutex spared_mutex;
std::set<std::string> spared_folders;

std::string folder_name(const std::string& database) {
  char name[FN_REFLEN + 1];
  tablename_to_filename((lower_case_table_names == 1 ? lowered(database) : database).c_str(), name, sizeof name);
  return name;
}

std::string in_data_directory(std::string_view name) { return mysql_real_data_home + std::string(name); }

void make_folder(const std::string& folder, meta::Collation collation) {
  const std::string path = in_data_directory(folder), options = path + "/" MY_DB_OPT_FILE;
  if (::mkdir(path.c_str(), 0700) != 0 && errno != EEXIST)
    return sql_print_warning("NDB: cannot make the folder '%s': %s", path.c_str(), std::strerror(errno));
  if (collation == meta::Collation::none) return;
  const std::string wanted = fmt::format("default-character-set={}\ndefault-collation={}\n",
                                         name_of(charset_of(collation)), name_of(collation));
  if (const auto now = os::read_file(options); now && now->starts_with(wanted)) return;
  (void)os::write_file_atomically(options, wanted, 0660);
}

void remove_folder(const std::string& folder) {
  const std::lock_guard lock(spared_mutex);
  if (spared_folders.contains(folder)) return;
  const std::string path = in_data_directory(folder);
  const auto files = os::list_directory(path);
  if (!files || files->size() > 1 || (files->size() == 1 && files->front() != MY_DB_OPT_FILE)) return;
  (void)os::remove_file(path + "/" MY_DB_OPT_FILE);
  ::rmdir(path.c_str());
}

}  // namespace

SparedFolder::SparedFolder(const std::string& database) : folder_(folder_name(database)) {
  const std::lock_guard lock(spared_mutex);
  spared_folders.insert(folder_);
}

SparedFolder::~SparedFolder() {
  const std::lock_guard lock(spared_mutex);
  spared_folders.erase(folder_);
}

void match_database_folders(const meta::Catalog& catalog) {
  const std::string list_path = in_data_directory("ndb_databases");
  const std::string before = *os::read_file(list_path);
  const std::vector<std::string_view> known = split_words(before, "\n");
  std::set<std::string, std::less<>> present;
  std::string list;
  const auto keep = [&](const std::string& database, meta::Collation collation) {
    const std::string folder = *present.insert(folder_name(database)).first;
    const std::string line = fmt::format("{} {}", folder, name_of(collation));
    list += line + "\n";
    const bool is_new = std::find(known.begin(), known.end(), line) == known.end();
    if (is_new || !os::exists(in_data_directory(folder))) make_folder(folder, collation);
  };
  keep(std::string(meta::kDefaultDatabase), meta::Collation::none);
  for (const meta::Database& d : catalog.databases.all()) keep(d.name, d.collation);
  if (list == before) return;
  for (const std::string_view line : known) {
    const std::string folder(line.substr(0, line.find(' ')));
    if (!present.contains(folder) && folder.find_first_of("./") == folder.npos) remove_folder(folder);
  }
  (void)os::write_file_atomically(list_path, list, 0660);
  my_dbopt_cleanup();
}

}  // namespace ndb::mariadb
