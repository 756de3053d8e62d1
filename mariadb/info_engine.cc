#include "info_engine.h"

#include "admin/info_source.h"
#include "connections.h"
#include "errors.h"
#include "guard.h"
#include "info/tables.h"
#include "meta/names.h"
#include "os/files.h"
#include "schema_client.h"

namespace ndb::mariadb {
namespace {

constexpr std::string_view kBaseTablePrefix = "ndb$";

const info::Table* base_table(std::string_view database, std::string_view name) {
  if (database != meta::kInfoDatabase || !name.starts_with(kBaseTablePrefix)) return nullptr;
  return info::find_table(name.substr(kBaseTablePrefix.size()));
}

// It reads its table once in a statement, however often a join goes over it.
class ha_ndbinfo final : public ::handler {
 public:
  ha_ndbinfo(handlerton* engine, TABLE_SHARE* share) : ::handler(engine, share) {}

  Table_flags table_flags() const override {
    return HA_NO_TRANSACTIONS | HA_REC_NOT_IN_SEQ | HA_NO_AUTO_INCREMENT | HA_BINLOG_ROW_CAPABLE |
           HA_BINLOG_STMT_CAPABLE;
  }
  ulong index_flags(uint, uint, bool) const override { return 0; }
  uint8 table_cache_type() override { return HA_CACHE_TBL_NOCACHE; }
  uint lock_count() const override { return 0; }
  THR_LOCK_DATA** store_lock(THD*, THR_LOCK_DATA** to, thr_lock_type) override { return to; }
  int external_lock(THD*, int type) override { return type == F_UNLCK ? reset() : 0; }
  int reset() override { return rows_.reset(), 0; }
  int close() override { return reset(); }
  int info(uint) override { return stats.records = 100, 0; }
  void print_error(int error, myf flags) override {
    if (error != kReported) ::handler::print_error(error, flags);
  }

  int create(const char*, TABLE*, HA_CREATE_INFO*) override { return HA_ERR_WRONG_COMMAND; }
  int rename_table(const char*, const char*) override { return HA_ERR_TABLE_READONLY; }
  int truncate() override { return HA_ERR_TABLE_READONLY; }
  int write_row(const uchar*) override { return HA_ERR_TABLE_READONLY; }
  int update_row(const uchar*, const uchar*) override { return HA_ERR_TABLE_READONLY; }
  int delete_row(const uchar*) override { return HA_ERR_TABLE_READONLY; }

  int open(const char*, int, uint) override {
    source_ = base_table(view_of(table_share->db), view_of(table_share->table_name));
    ref_length = sizeof next_;
    return source_ != nullptr && source_->columns.size() == table_share->fields ? 0 : HA_ERR_NO_SUCH_TABLE;
  }
  int rnd_init(bool) override {
    next_ = 0;
    return rows_ ? 0 : guarded([&] { return fetch(ha_thd()); }, kReported);
  }
  int rnd_next(uchar* record) override { return deliver(next_++, record); }
  void position(const uchar*) override { save(ref, next_ - 1); }
  int rnd_pos(uchar* record, uchar* position) override { return deliver(load<std::size_t>(position), record); }

 private:
  int fetch(THD* thd) {
    SchemaClient tool(thd);
    const auto cluster = connections().get();
    auto contents = cluster ? source_->read({**cluster, *admin::info_source(tool)}) : cluster.failure();
    if (!contents) return report(thd, {Error::unreachable, contents.failure().sentence()});  // no transaction is lost
    for (const std::string& warning : contents->warnings)
      push_warning(thd, Sql_condition::WARN_LEVEL_WARN, ER_GET_ERRMSG, warning.c_str());
    rows_ = std::move(contents->rows);
    return 0;
  }

  int deliver(std::size_t row, uchar* record) {
    if (!rows_ || row >= rows_->size()) return HA_ERR_END_OF_FILE;
    const Check_level_instant_set no_warnings(ha_thd(), CHECK_FIELD_IGNORE);  // a long text is cut
    const my_ptrdiff_t offset = record - table->record[0];
    for (std::size_t column = 0; column < source_->columns.size(); column++) {
      const info::Value& value = (*rows_)[row][column];
      Field& field = *table->field[column];
      field.move_field_offset(offset);
      std::holds_alternative<std::monostate>(value) ? field.set_null() : field.set_notnull();
      if (const auto* number = std::get_if<std::int64_t>(&value)) field.store(*number, false);
      if (const auto* text = std::get_if<std::string>(&value))
        field.store(text->data(), text->size(), &my_charset_utf8mb4_general_ci);
      field.move_field_offset(-offset);
    }
    return 0;
  }

  const info::Table* source_ = nullptr;
  std::optional<std::vector<info::Row>> rows_;
  std::size_t next_ = 0;
};

int discover_base_table(handlerton*, THD* thd, TABLE_SHARE* share) {
  const info::Table* t = base_table(view_of(share->db), view_of(share->table_name));
  if (t == nullptr) return HA_ERR_NO_SUCH_TABLE;
  const std::string statement = fmt::format("CREATE TABLE t ({})", t->column_definitions("utf8mb4_general_ci"));
  return share->init_from_sql_statement_string(thd, false, statement.data(), statement.size());
}

// The file that CREATE ALGORITHM=TEMPTABLE SQL SECURITY INVOKER VIEW would write. No statement can run this early.
std::string view_file(const info::Table& t) {
  const std::string base = fmt::format("`{}`.`{}{}`", meta::kInfoDatabase, kBaseTablePrefix, t.name);
  std::string query = "select ";
  for (const info::Column& c : t.columns) query += fmt::format("{0}.`{1}` AS `{1}`,", base, c.name);
  query.back() = ' ';
  query += "from " + base;
  std::array<uchar, MY_MD5_HASH_SIZE> digest{};
  my_md5(digest.data(), query.data(), query.size());
  return fmt::format(
      "TYPE=VIEW\nquery={0}\nmd5={1:02x}\nupdatable=0\nalgorithm={2}\ndefiner_user=mariadb.sys\ndefiner_host="
      "localhost\n"
      "suid=0\nwith_check_option=0\ntimestamp={3:019}\ncreate-version=2\nsource={0}\nclient_cs_name=utf8mb4\n"
      "connection_cl_name=utf8mb4_general_ci\nview_body_utf8={0}\nmariadb-version={4}\n",
      query, fmt::join(digest, ""), VIEW_ALGORITHM_TMPTABLE_FRM, my_hrtime().val, MYSQL_VERSION_ID);
}

Failure write_views() {
  const std::string folder = mysql_real_data_home + std::string(meta::kInfoDatabase);
  if (Failure f = os::make_directories(folder)) return f;
  for (const info::Table& t : info::tables()) {
    const std::string path = fmt::format("{}/{}{}", folder, t.name, reg_ext);
    if (const auto now = os::read_file(path); now && !now->starts_with("TYPE=VIEW")) continue;  // a user's table
    if (Failure f = os::write_file_atomically(path, view_file(t), 0660)) return f;
  }
  return {};
}

}  // namespace

int start_info_engine(void* handle) {
  auto* engine = static_cast<handlerton*>(handle);
  engine->create = [](handlerton* h, TABLE_SHARE* share, MEM_ROOT* root) -> ::handler* {
    return new (root) ha_ndbinfo(h, share);
  };
  engine->discover_table = discover_base_table;
  engine->discover_table_existence = [](handlerton*, const char* database, const char* table) {
    return base_table(database, table) != nullptr ? 1 : 0;
  };
  engine->drop_table = [](handlerton*, const char* path) -> int {
    const TableName name = TableName::of_path(path);
    return base_table(name.database, name.table) != nullptr ? HA_ERR_TABLE_READONLY : ENOENT;
  };
  engine->flags = HTON_TEMPORARY_NOT_SUPPORTED | HTON_ALTER_NOT_SUPPORTED | HTON_NO_PARTITION;
  guard_info_engine(engine);
  contain([] {
    if (const Failure f = write_views()) sql_print_warning("NDB: cannot write ndbinfo: %s", f.sentence().c_str());
  });
  return 0;
}

}  // namespace ndb::mariadb
