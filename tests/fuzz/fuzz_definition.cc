// CREATE TABLE, ALTER TABLE and JSON from any text. What is accepted must print as a statement that means the same.
#include "base/utf8.h"
#include "schema/index_comment.h"
#include "meta/server_image.h"
#include "sql/ddl/alter.h"
#include "sql/ddl/definition.h"
#include "sql/ddl/disk_statements.h"
#include "store/domain.h"

using namespace ndb;

namespace {
meta::Catalog one_table() {
  meta::Table t = sql::parse_create_table("CREATE TABLE t (a INT, s VARCHAR(9) UNIQUE, e SET('x'), KEY (a))")->table;
  t.id = 1;
  meta::Catalog catalog;
  catalog.tables.put(std::move(t));
  return catalog;
}

// As an SQL server's image, and as what follows the signature of one that belongs to the table.
void read_image(meta::Table t, const std::string& input) {
  for (const std::string& head : {std::string(), '\1' + schema::signature_of(t, true), std::string(17, '\2')}) {
    t.server_image = head + input;
    const auto entry = schema::current_image_entry(t);
    NDB_CHECK(!entry || (entry->version.size() == schema::kImageVersionBytes && entry->packed.size() < input.size()));
    (void)schema::check_image_can_go(t);
    schema::set_comment_of_index("a", schema::comment_of_index(t, "a", true), &t);
  }
}
}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  static const meta::Catalog catalog = one_table();
  const std::string input(reinterpret_cast<const char*>(data), size);
  store::is_json(input);
  for (const char* head : {"", "NDB_INDEX="}) (void)schema::says_global(head + input);
  read_image(*catalog.table("t"), input);
  if (input.find('\0') != std::string::npos || !is_utf8(input)) return 0;  // a session refuses these first
  const std::string text = sql::without_mysql_comments(input);
  (void)sql::parse_alter("ALTER TABLE t " + text, catalog, "2026-01-01 00:00:00.000");
  (void)sql::parse_drop_table("DROP TABLE " + text);
  (void)meta::initial_tablespace(input);
  (void)meta::initial_logfile_group(input);
  for (const char* head : {"CREATE TABLESPACE s ADD DATAFILE 'f' ", "ALTER TABLESPACE ", "CREATE LOGFILE GROUP ", ""})
    (void)sql::parse_disk_statement(head + text);
  const auto parsed = sql::parse_create_table("CREATE TABLE t (" + text);
  if (!parsed) return 0;
  const auto again = sql::parse_create_table(sql::create_statement(parsed->table));
  NDB_CHECK(again.ok());
  NDB_CHECK(again->table == parsed->table);
  return 0;
}
