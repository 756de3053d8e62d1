#include "excuses.h"

#include <algorithm>

#include "object_statements.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

// ADD PARTITION PARTITIONS n
bool adds_fragments(const LEX& lex) {
  const TABLE* table = lex.query_tables != nullptr ? lex.query_tables->table : nullptr;
  return lex.sql_command == SQLCOM_ALTER_TABLE && lex.alter_info.partition_flags == ALTER_PARTITION_ADD &&
         lex.part_info != nullptr && lex.part_info->partitions.is_empty() && table != nullptr &&
         is_ours(table->s->db_type());
}

bool says_it_is_done(uint error) {
  constexpr uint kErrors[] = {ER_TABLE_EXISTS_ERROR,   ER_TRG_ALREADY_EXISTS,  ER_SP_ALREADY_EXISTS,
                              ER_EVENT_ALREADY_EXISTS, ER_UNKNOWN_VIEW,        ER_TRG_DOES_NOT_EXIST,
                              ER_SP_DOES_NOT_EXIST,    ER_EVENT_DOES_NOT_EXIST};
  return std::ranges::count(kErrors, error) != 0;
}

// `applies` is asked when the statement has released its locks.
void excuse(THD* thd, uint error, const char* reason, bool (*applies)(THD*) = nullptr) {
  Statement::of(thd).finally([thd, error, reason, applies] {
    if (!thd->is_error() || thd->get_stmt_da()->sql_errno() != error) return;
    if (applies != nullptr && !applies(thd)) return;
    thd->clear_error();
    thd->get_stmt_da()->clear_warning_info(thd->query_id);
    warn(thd, reason, Sql_condition::WARN_LEVEL_NOTE);
    my_ok(thd);
  });
}

}  // namespace

void consider_excuse(THD* thd, uint error) {
  if (thd->spcont != nullptr) return;  // a stored program would end all the same
  if (thd->system_thread == SYSTEM_THREAD_EVENT_WORKER) return;
  if (error == ER_PARTITION_MGMT_ON_NONPARTITIONED && adds_fragments(*thd->lex))
    excuse(thd, error, "the cluster chooses the number of fragments; REORGANIZE PARTITION spreads a table");
  if (says_it_is_done(error) && families_of(*thd->lex) != 0)
    excuse(thd, error, "another server has run this statement for all servers", repeats_another_server);
}

}  // namespace ndb::mariadb
