#include "object_home.h"

#include <my_dir.h>

#include "database_folders.h"
#include "guard.h"
#include "local_objects.h"
#include "local_tables.h"
#include "os/files.h"
#include "standing.h"

namespace ndb::mariadb {
namespace {

class ServerHome final : public objects::Home {
  Bulletin& bulletin() override { return standing(); }
  void log(const Failure& failure) override { sql_print_error("NDB: %s", failure.sentence().c_str()); }
  bool contain(const std::function<void()>& work) override { return mariadb::contain(work); }
  std::string read_file(std::string_view name) const override { return text_of_file(in_data_directory(name)); }
  void remove_unlisted_folder(const std::string& database) override { mariadb::remove_unlisted_folder(database); }

  std::uint64_t file_time_s(std::string_view name) const override {
    MY_STAT file{};
    if (my_stat(in_data_directory(name).c_str(), &file, MYF(0)) == nullptr) return 0;
    return static_cast<std::uint64_t>(file.st_mtime);
  }

  Failure write_file(std::string_view name, Bytes content) override {
    const std::string path = in_data_directory(name);
    return content.empty() ? os::remove_file(path) : os::write_file_atomically(path, content, 0660);
  }

  void keep_replaced(const ObjectName& name, Bytes state) override {
    const std::string title = fmt::format("{} {}.{}", name.kind, name.database, name.name);
    sql_print_warning("NDB: the cluster has replaced or removed this server's own %s%s", title.c_str(),
                      name.is_account() ? "" : ", which the file ndb_replaced_objects keeps");
    if (!name.is_account())
      (void)os::append_file(in_data_directory("ndb_replaced_objects"), fmt::format("## {}\n{}\n", title, state));
  }

  std::vector<std::string> shared_databases(const meta::Catalog& catalog) const override {
    return mariadb::shared_databases(catalog);
  }

  bool shares_database(const meta::Catalog& catalog, const std::string& name) const override {
    return is_shared_database(catalog, name);
  }
};

}  // namespace

objects::Home& object_home() {
  static ServerHome instance;
  return instance;
}

}  // namespace ndb::mariadb
