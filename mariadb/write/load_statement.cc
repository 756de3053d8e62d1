#include "load_statement.h"

#include "admin/info_source.h"
#include "meta/features.h"
#include "os/memory_limit.h"
#include "read_lock_mode.h"
#include "schema_client.h"
#include "statement.h"

namespace ndb::mariadb {
namespace {

// Rows spread evenly, so the fullest node decides.
handler::LoadBudget::Memory memory_for_load(THD* thd, std::size_t groups) {
  constexpr std::uint64_t kSharesOfServer = 4;
  SchemaClient tool(thd);
  const Result<view::ClusterStatus> status = admin::info_source(tool)->fresh_status();
  std::optional<std::uint64_t> least;
  for (const view::NodeStatus& node : status->nodes) {
    const std::uint64_t total = node.memory_total.value_or(0);
    if (!node.group || total == 0) continue;
    const std::uint64_t free = total - std::min(total, node.memory_used.value_or(total));
    least = std::min(least.value_or(free), free);
  }
  return {least.value_or(0) * groups, os::memory_limit(false) / kSharesOfServer};
}

// Of "Records: 7  Deleted: 0  Skipped: 0 ..", in any language.
std::array<ulong, 3> counts_in(const char* text) {
  std::array<ulong, 3> counts{};
  for (ulong& count : counts) {
    char* end = nullptr;
    count = std::strtoul(text + std::strcspn(text, "0123456789"), &end, 10);
    text = end;
  }
  return counts;
}

void correct_answer(THD* thd, ulong skipped, ulong replaced) {
  Diagnostics_area& answer = *thd->get_stmt_da();
  if (!answer.is_ok()) return;
  const ulonglong affected = answer.affected_rows(), insert_id = answer.last_insert_id();
  const auto [records, deleted, left_out] = counts_in(answer.message());
  char text[MYSQL_ERRMSG_SIZE];
  my_snprintf(text, sizeof text, ER_THD(thd, ER_LOAD_INFO), records, deleted + replaced, left_out + skipped,
              static_cast<long>(answer.current_statement_warn_count()));
  answer.reset_diagnostics_area();
  thd->affected_rows -= affected;  // my_ok() adds to it
  my_ok(thd, affected - skipped + replaced, insert_id, text);
}

// A part would end the locks on the sources of CREATE TABLE .. SELECT, and commit what its functions have written.
bool parts_are_noticeable(const THD& thd) {
  if (thd.lex->sql_command == SQLCOM_CREATE_TABLE) return !locks_sources_apart(thd);
  return thd.lex->sql_command == SQLCOM_LOAD;
}

}  // namespace

// Nobody sees a new table or a copy before the statement ends, so its parts do no harm.
std::optional<handler::LoadBudget> budget_of_load(THD* thd, const meta::Table& table) {
  if (!parts_are_noticeable(*thd)) return handler::LoadBudget();
  if (thd->lex->sql_command == SQLCOM_LOAD && thd->in_multi_stmt_transaction_mode()) return std::nullopt;
  const auto catalog = dictionary().catalog();
  if (!catalog || (*catalog)->feature_level < meta::kLevelWithIsolation) return handler::LoadBudget();
  const std::set<GroupId> groups(table.distribution.groups.begin(), table.distribution.groups.end());
  return handler::LoadBudget(std::bind_front(memory_for_load, thd, groups.size()));
}

void warn_of_parts(THD* thd) {
  if (!parts_are_noticeable(*thd)) return;
  if (thd->lex->sql_command != SQLCOM_LOAD)
    return warn(thd,
                "this copy is too large for one transaction and commits in parts; its sources can change between them");
  warn(thd, "this load is too large for one transaction and commits in parts; if it fails, the earlier parts stay");
}

void correct_counts_of_load(THD* thd, std::uint64_t skipped, std::uint64_t replaced) {
  if (skipped + replaced != 0) Statement::of(thd).finally(std::bind_front(correct_answer, thd, skipped, replaced));
}

}  // namespace ndb::mariadb
