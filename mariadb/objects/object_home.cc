#include "object_home.h"

#include <my_dir.h>

#include "database_folders.h"
#include "guard.h"
#include "local_objects.h"
#include "local_tables.h"
#include "os/files.h"
#include "standing.h"
#include "trigger_files.h"

namespace ndb::mariadb {
namespace {

std::string content_or_nothing(const std::string& path) {
  const Result<std::string> content = os::read_file(path);
  return content ? *content : "";
}

class ServerHome final : public objects::Home {
  Bulletin& bulletin() override { return standing(); }
  bool has_started() const override { return mysqld_server_started != 0; }
  void log(const Failure& failure) override { sql_print_error("NDB: %s", failure.sentence().c_str()); }
  bool contain(const std::function<void()>& work) override { return mariadb::contain(work); }
  std::string read_file(std::string_view name) const override { return content_or_nothing(in_data_directory(name)); }
  void remove_unlisted_folder(const std::string& database) override { mariadb::remove_unlisted_folder(database); }

  std::uint64_t file_time_s(std::string_view name) const override {
    MY_STAT file{};
    if (my_stat(in_data_directory(name).c_str(), &file, MYF(0)) == nullptr) return 0;
    return static_cast<std::uint64_t>(file.st_mtime);
  }

  Failure write_file(std::string_view name, Bytes content) override {
    return os::write_file_atomically(in_data_directory(name), content, 0660);
  }

  std::string file_with(const ObjectName& name) const override {
    if (name.family() == kViews) return content_or_nothing(path_of(name.database, name.name, reg_ext));
    const auto table = table_of_trigger(name.database, name.name);
    return table ? content_or_nothing(path_of(name.database, *table, TRG_EXT)) : "";
  }

  void keep_replaced(const ObjectName& name, Bytes state) override {
    const std::string title = fmt::format("{} {}.{}", name.kind, name.database, name.name);
    sql_print_warning("NDB: the cluster's %s replaces this server's own%s", title.c_str(),
                      name.is_account() ? "" : ", which the file ndb_replaced_objects keeps");
    if (!name.is_account())
      (void)os::append_file(in_data_directory("ndb_replaced_objects"), fmt::format("## {}\n{}\n", title, state));
  }

  std::shared_ptr<const meta::Catalog> remembered_catalog() const override {
    auto catalog = std::make_shared<meta::Catalog>();
    const auto folders = os::list_directory(in_data_directory(""));
    for (const std::string& folder : folders ? *folders : std::vector<std::string>()) {
      if (is_listed_database(decoded_name(folder))) catalog->databases.put({decoded_name(folder)});
    }
    return catalog;
  }

  std::vector<std::string> shared_databases(const meta::Catalog& catalog) const override {
    return mariadb::shared_databases(catalog);
  }

  bool shares_database(const meta::Catalog& catalog, const std::string& name) const override {
    return is_shared_database(catalog, name);
  }

  bool shares_table(const meta::Catalog& catalog, const ObjectName& table) const override {
    const TableName name{table.database, table.name};
    return find_table(catalog, name) != nullptr && !is_local_table(name);
  }
};

}  // namespace

objects::Home& object_home() {
  static ServerHome instance;
  return instance;
}

}  // namespace ndb::mariadb
