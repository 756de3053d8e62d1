#include "copy_facts.h"

#include "client/side_table.h"
#include "session.h"

namespace ndb::mariadb {
namespace {

bool may_have_long_values(THD* thd, const meta::Table& t) {
  const auto cluster = Session::of(thd).connection();
  const auto table = cluster ? (*cluster)->known_table(t.name) : cluster.failure();
  const auto found = table ? client::SideTable(**cluster, *table).has_values() : table.failure();
  return !found || *found;
}

}  // namespace

binlog::CopyFacts facts_of_copy(const TABLE& source, const meta::Table& old, const Alter_info& statement) {
  const THD& thd = *source.in_use;
  ulong changes_rows = ALTER_PARTITION_DROP | ALTER_PARTITION_CONVERT_IN | ALTER_PARTITION_CONVERT_OUT;
  if (source.part_info != nullptr && source.part_info->part_type == LIST_PARTITION)
    changes_rows |= ALTER_PARTITION_REORGANIZE;
  binlog::CopyFacts facts;
  facts.keeps_rows = !thd.lex->ignore && (statement.partition_flags & changes_rows) == 0;
  facts.has_long_values = may_have_long_values(source.in_use, old);
  facts.is_strict = thd.is_strict_mode();
  sql_mode_t changes_values = MODE_PAD_CHAR_TO_FULL_LENGTH | MODE_TIME_ROUND_FRACTIONAL | MODE_EMPTY_STRING_IS_NULL;
  if (!facts.is_strict) changes_values |= MODE_NO_ZERO_DATE | MODE_NO_ZERO_IN_DATE;  // even of untouched columns
  facts.depends_on_session = (thd.variables.sql_mode & changes_values) != 0;
  for (const Create_field& column : items_of(statement.create_list)) {
    if (!column.stored_in_db()) continue;
    const std::string name(view_of(column.field_name));
    const std::string_view origin = column.field != nullptr ? view_of(column.field->field_name) : "";
    if (origin != name) facts.origins[name] = origin;
    if (column.vcol_info != nullptr) {
      facts.depends_on_session = true;  // MariaDB does not tell which expressions use the time zone
    } else if (origin.empty() && column.default_value != nullptr) {
      const bool is_literal = column.default_value->expr->basic_const_item() && (column.flags & BLOB_FLAG) == 0;
      if (!is_literal) facts.depends_on_session = true;
    }
  }
  return facts;
}

}  // namespace ndb::mariadb
