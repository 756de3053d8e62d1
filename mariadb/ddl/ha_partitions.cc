// Statements about partitions. The cluster does not store them apart, so they work on the rows that belong to them.
#include "discovery.h"
#include "errors.h"
#include "ha_ndb.h"
#include "partition_move.h"
#include "partition_removal.h"
#include "partitions.h"
#include "statement.h"
#include "table_rows.h"

namespace ndb::mariadb {
namespace {

// MariaDB itself logs such a statement only on a replica.
bool log_ignored_statement(THD* thd) {
  return thd->slave_thread || write_bin_log(thd, true, thd->query(), thd->query_length()) == 0;
}

struct NextErrorMuted final : Internal_error_handler {
  bool handle_condition(THD* thd, uint, const char*, Sql_condition::enum_warning_level*, const char*,
                        Sql_condition**) override {
    thd->pop_internal_handler();
    return true;
  }
};

}  // namespace

// MariaDB would refuse to truncate, rebuild or exchange a partition that is not a table of its own.
// It asks this first, and takes the statement as done if the answer is yes. After an error, it gives up anyway.
bool ha_ndb::check_if_updates_are_ignored(const char*) const {
  THD* thd = ha_thd();
  const Alter_info& statement = thd->lex->alter_info;
  if (thd->lex->sql_command != SQLCOM_ALTER_TABLE || table->part_info == nullptr) return false;
  auto& self = const_cast<ha_ndb&>(*this);
  self.end_disguise();
  if (exchanges_partition(*thd->lex)) return true;  // exchange_partition() has run
  if ((statement.partition_flags & ALTER_PARTITION_TRUNCATE) != 0) return self.truncate_partitions(statement);
  return (statement.partition_flags & ALTER_PARTITION_REBUILD) != 0 && self.rebuild_partitions(statement);
}

bool ha_ndb::truncate_partitions(const Alter_info& statement) {
  THD* thd = ha_thd();
  const auto named = named_partitions(statement, *table);
  if (!named) return false;
  if (std::ranges::count(*named, false) == 0) return truncate() == 0 && log_ignored_statement(thd);
  const Failure failure = PartitionRemoval(*table, definition()).truncate(statement);
  if (failure) report_change(thd, failure);
  return !failure && log_ignored_statement(thd);
}

// MariaDB's last test of the other table calls this, because no later failure would keep MariaDB from going on.
bool ha_ndb::exchange_partition() {
  THD* thd = ha_thd();
  end_disguise();
  Failure failure = PartitionMove(*table, definition()).exchange();
  if (!failure && !log_ignored_statement(thd)) failure = {Error::os_failed, "the server cannot write its binary log"};
  if (!failure) return true;
  report_change(thd, failure);
  thd->push_internal_handler(new (thd->alloc(sizeof(NextErrorMuted))) NextErrorMuted);  // it would blame foreign keys
  return false;
}

// From the opening of the table until the engine has taken over. MariaDB lets EXCHANGE PARTITION get so far only
// with its partition engine, and its copy would take the other table's name in CONVERT for this table's new one.
void ha_ndb::disguise_partition_move() {
  LEX& lex = *ha_thd()->lex;
  TABLE* first = lex.query_tables != nullptr ? lex.query_tables->table : nullptr;
  if (first == nullptr || first->part_info == nullptr || !is_ours(first->s->db_type()) || undo_disguise_) return;
  if (exchanges_partition(lex) && first != table) {
    first->part_info->default_engine_type = ht;  // the engine has two names
  } else if (exchanges_partition(lex)) {
    undo_disguise_ = [this, own = ht, of_partitions = table->part_info->default_engine_type] {
      ht = own;
      table->part_info->default_engine_type = of_partitions;
    };
    ht = partition_hton;
  } else if (converts_partition(lex) && first == table) {
    undo_disguise_ = [&lex, database = lex.first_select_lex()->db, name = lex.name] {
      lex.first_select_lex()->db = database;
      lex.name = name;
    };
    lex.first_select_lex()->db = lex.query_tables->db;
    lex.name = {};
  }
}

void ha_ndb::end_disguise() {
  if (undo_disguise_) std::exchange(undo_disguise_, {})();
}

// It compacts the whole table.
bool ha_ndb::rebuild_partitions(const Alter_info& statement) {
  THD* thd = ha_thd();
  if (!named_partitions(statement, *table) || optimize(thd, nullptr) != HA_ADMIN_OK) return false;
  if (locked_file_.exists())
    Statement::of(thd).finally([this, thd] { write_own_frm(thd, *table_share, binding_->known()); });
  return true;
}

// MariaDB refuses to add or drop a foreign key of a partitioned table, whatever its engine. So it sees no partitions
// from the opening of the table until it asks for the table's options.
void ha_ndb::hide_partitions_from_foreign_keys() {
  const LEX& lex = *ha_thd()->lex;
  if ((lex.alter_info.flags & (ALTER_ADD_FOREIGN_KEY | ALTER_DROP_FOREIGN_KEY)) != 0 &&
      lex.alter_info.partition_flags == 0 && lex.query_tables != nullptr && lex.query_tables->table == table &&
      table->part_info != nullptr && !leaves_cluster())
    hidden_partitions_ = std::exchange(table->part_info, nullptr);
}

bool ha_ndb::show_partitions() {
  if (hidden_partitions_ == nullptr) return false;
  table->part_info = std::exchange(hidden_partitions_, nullptr);
  return true;
}

// No files can be damaged, so a table that can be read is in order. InnoDB, too, repairs only partitioned tables.
int ha_ndb::repair(THD* thd, HA_CHECK_OPT*) {
  if (table->part_info == nullptr) return HA_ADMIN_NOT_IMPLEMENTED;
  const Failure failure = TableRows(*table, TableName::of(definition())).read([](std::uint64_t) { return true; });
  if (failure) report_change(thd, failure);
  return failure ? HA_ADMIN_FAILED : HA_ADMIN_OK;
}

}  // namespace ndb::mariadb
