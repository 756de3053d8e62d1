// The data nodes compute the aggregates before the statement's first step. So a SELECT can still read the rows instead
// if the groups turn out not to guarantee its result.
#include "handler/aggregate.h"
#include "sql/locking_reads.h"
#include "sql/statement.h"

namespace ndb::sql {

namespace {

// The table of a plain INSERT .. SELECT, which cascades nothing; empty for any other statement.
std::string only_table_written(const Session::State& s, const std::string& sql) {
  const auto w = words(sql, 5);
  const std::size_t verb = w.empty() || w[0] != "EXPLAIN" ? 0 : w[1] == "QUERY" ? 3 : 1;
  if (verb + 1 >= w.size() || w[verb] != "INSERT" || w[verb + 1] != "INTO" || s.fires_trigger) return {};
  if (lowered(sql).find("select") == std::string::npos) return {};  // long lists of VALUES are not worth a look
  return write_head(Phrase(tokens(sql)).part(verb).text()).table;
}

}  // namespace

// A statement locks the rows that it reads in a write transaction, and in the tables that it writes.
Failure Statement::push_aggregates() {
  Session::State& s = state_;
  const std::string sql = sqlite3_sql(stmt_) == nullptr ? "" : sqlite3_sql(stmt_);
  const bool explained = sqlite3_stmt_isexplain(stmt_) != 0, writes = !read_only();
  const std::string written = writes ? only_table_written(s, sql) : "";
  if (writes && (written.empty() || sqlite3_get_autocommit(s.db) == 0)) return {};
  if (transaction_locks_reads(s)) return {};
  auto queries = aggregate_queries(s.db, sql, [&](const std::string& name) {
    const auto known = std::ranges::find_if(s.declared, [&](const auto& t) { return same_name(t.first, name); });
    const bool may = known != s.declared.end() && !same_name(name, written) && !s.is_temporary(name) &&
                     !s.check_name(known->second) && handler::may_aggregate(s.transaction, known->second);
    return may ? known->second : client::Table();
  });
  std::vector<AggregateQuery::Edit> edits;
  for (AggregateQuery& query : queries) {
    Result<std::optional<client::Aggregates>> result = std::optional<client::Aggregates>();
    if (!explained) result = handler::try_aggregate(s.transaction, query.table, query.options);
    if (!result) return result.failure();
    if (!explained && (!*result || !query.sums_are_exact(**result))) continue;
    std::ranges::move(std::exchange(query.edits, {}), std::back_inserter(edits));
    groups_.emplace_back(s.db, std::move(query), std::move(*result));
  }
  if (edits.empty() || compile(with_edits(sql, std::move(edits))) == SQLITE_OK || compile(sql) == SQLITE_OK) return {};
  return {Error::bad_definition, sqlite3_errmsg(s.db)};
}

}  // namespace ndb::sql
