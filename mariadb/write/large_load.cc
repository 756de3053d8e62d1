#include "large_load.h"

#include "admin/info_source.h"
#include "empty_table_load.h"
#include "os/memory_limit.h"
#include "read_lock_mode.h"
#include "schema_client.h"
#include "settings.h"
#include "stop_points.h"

namespace ndb::mariadb {
namespace {

// Rows spread evenly, so the fullest node decides.
handler::LoadBudget::Memory memory_for_load(THD* thd, std::size_t groups) {
  constexpr std::uint64_t kSharesOfServer = 4;
  SchemaClient tool(thd);
  const Result<view::ClusterStatus> status = admin::info_source(tool)->fresh_status();
  // Without a management server, the data nodes still refuse a transaction that does not fit.
  if (!status) return {UINT64_MAX, os::memory_limit(false) / kSharesOfServer};
  std::optional<std::uint64_t> least;
  for (const view::NodeStatus& node : status->nodes) {
    const std::uint64_t total = node.memory_total.value_or(0);
    if (!node.group || total == 0) continue;
    const std::uint64_t free = total - std::min(total, node.memory_used.value_or(total));
    least = std::min(least.value_or(free), free);
  }
  return {least.value_or(0) * groups, os::memory_limit(false) / kSharesOfServer};
}

bool is_load_data(const THD& thd) { return thd.lex->sql_command == SQLCOM_LOAD; }

// A part would end the locks on the sources of CREATE TABLE .. SELECT, and commit what its functions have written.
bool parts_are_noticeable(const THD& thd) {
  if (thd.lex->sql_command == SQLCOM_CREATE_TABLE) return !locks_sources_apart(thd);
  return is_load_data(thd);
}

handler::LoadBudget budget_of_load(THD* thd, const meta::Table& table) {
  if (!parts_are_noticeable(*thd)) return handler::LoadBudget();
  const std::set<GroupId> groups(table.distribution.groups.begin(), table.distribution.groups.end());
  return handler::LoadBudget(std::bind_front(memory_for_load, thd, groups.size()));
}

}  // namespace

LargeLoad::LargeLoad(Binding& binding, Session& session)
    : binding_(binding),
      session_(session),
      thd_(binding.form().in_use),
      budget_(budget_of_load(thd_, binding.table().definition())) {}

bool LargeLoad::may_commit(THD& thd) { return !is_load_data(thd) || !thd.in_multi_stmt_transaction_mode(); }

Failure LargeLoad::begin_parts() {
  if (!parts_are_noticeable(*thd_)) return {};
  if (is_load_data(*thd_)) return begin_load_into_empty_table(binding_);
  return {Error::not_supported,
          "this CREATE TABLE .. SELECT exceeds the memory for one transaction; run it without FOR UPDATE, foreign keys "
          "and functions that write, or raise DataMemory"};
}

Failure LargeLoad::commit_part() {
  if (!first_view_) {
    if (Failure failure = begin_parts()) return failure;
    first_view_ = session_.transaction().cluster().catalog()->view;
  }
  if (Failure failure = session_.buffer().commit_part(false)) return failure;
  return stop_point(thd_, "load.part_committed");
}

// LOAD DATA waits even if its session does not ask for that, or a crash could leave some of its parts.
Failure LargeLoad::finish() {
  if (!first_view_) return {};
  if (Failure failure = session_.buffer().commit_part(false)) return failure;
  if (!is_load_data(*thd_) && !settings::durable(thd_)) return {};
  return session_.transaction().cluster().wait_for_seen_commits(*first_view_);
}

}  // namespace ndb::mariadb
