#include "partition_definition.h"

#include <sql_partition.h>

#include "alteration.h"
#include "errors.h"

namespace ndb::mariadb {
namespace {

// An open table as the clauses that would create it, apart from PARTITION BY.
struct CreationClauses {
  bool read(TABLE& table) {
    options.init();
    options.db_type = table.s->db_type();
    options.row_type = table.s->row_type;
    options.alter_info = &items;
    items.db = table.s->db;
    items.table_name = table.s->table_name;
    options.alias = table.s->table_name;
    table.use_all_columns();
    return !mysql_prepare_alter_table(table.in_use, &table, &options, &items, &context);
  }

  Table_specification_st options;
  Alter_info items;
  Alter_table_ctx context;
};

}  // namespace

Failure check_defined_as_partition(TABLE& table, TABLE& partitioned, partition_element* partition) {
  const TABLE_SHARE &own = *table.s, &wanted = *partitioned.s;
  if (!is_ours(own.db_type()) || own.sequence != nullptr || table.part_info != nullptr)
    return server_error(ER_TABLES_DIFFERENT_METADATA);
  const auto format_of = [](const TABLE_SHARE& s) {
    return s.row_type == ROW_TYPE_DEFAULT ? ROW_TYPE_DYNAMIC : s.row_type;
  };
  if (format_of(own) != format_of(wanted)) return server_error(ER_PARTITION_EXCHANGE_DIFFERENT_OPTION, "ROW_FORMAT");
  CreationClauses clauses;
  if (!clauses.read(partitioned)) return {Error::bad_definition, {}};
  clauses.options.db_type = own.db_type();  // the engine has two names
  clauses.options.row_type = own.row_type;
  table.use_all_columns();
  bool is_equal = false;
  if (mysql_compare_tables(&table, &clauses.items, &clauses.options, &is_equal) || !is_equal ||
      own.db_create_options != wanted.db_create_options || own.reclength != wanted.reclength)
    return server_error(ER_TABLES_DIFFERENT_METADATA);
  if (own.avg_row_length != wanted.avg_row_length)
    return server_error(ER_PARTITION_EXCHANGE_DIFFERENT_OPTION, "AVG_ROW_LENGTH");
  if (own.table_charset != wanted.table_charset)
    return server_error(ER_PARTITION_EXCHANGE_DIFFERENT_OPTION, "CHARACTER SET");
  clauses.options.min_rows = own.min_rows;
  clauses.options.max_rows = own.max_rows;
  const bool differs = partition != nullptr && compare_partition_options(&clauses.options, partition);
  return {differs ? Error::bad_definition : Error::ok, {}};
}

Result<meta::Table> without_partitions(TABLE& partitioned, const meta::Table& old) {
  THD* thd = partitioned.in_use;
  CreationClauses clauses;
  if (!clauses.read(partitioned)) return Error::bad_definition;
  SCOPE_VALUE(thd->work_part_info, static_cast<partition_info*>(nullptr));
  LEX_CUSTRING frm{};
  KEY* keys = nullptr;
  uint key_count = 0;
  delete mysql_create_frm_image(thd, &clauses.options, &clauses.items, C_ALTER_TABLE, &keys, &key_count, &frm);
  if (frm.str == nullptr) return Error::bad_definition;
  SCOPE_EXIT([&] { my_free(const_cast<uchar*>(frm.str)); });

  const TABLE_SHARE& model = *partitioned.s;
  TABLE_SHARE share;
  name_share(thd, &share, model);
  SCOPE_EXIT([&] { free_table_share(&share); });
  TABLE form;
  if (share.init_from_binary_frm_image(thd, false, frm.str, frm.length) != 0 ||
      open_table_from_share(thd, &share, &model.table_name, 0, EXTRA_RECORD, 0, &form, false) != OPEN_FRM_OK)
    return Error::bad_definition;
  SCOPE_EXIT([&] { closefrm(&form); });
  share.frm_image = &frm;
  Alteration alteration(thd, old);
  if (Failure f = alteration.plan(form, clauses.items, clauses.options)) return f;
  return alteration.target();
}

}  // namespace ndb::mariadb
