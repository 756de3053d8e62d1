#include "sql/locking_query.h"

#include <algorithm>
#include <cmath>

#include "base/hash.h"

namespace ndb::sql {

namespace {

using OwnQuery = std::unique_ptr<sqlite3_stmt, int (*)(sqlite3_stmt*)>;

OwnQuery own_query(Session::State& s, const std::string& sql) {
  sqlite3_stmt* query = nullptr;
  const bool was_own = std::exchange(s.own_statement, true);
  sqlite3_prepare_v2(s.db, sql.c_str(), -1, &query, nullptr);
  s.own_statement = was_own;
  s.comparisons.erase(query);  // of an earlier statement at this address
  return {query, sqlite3_finalize};
}

std::string taken_from_sqlite(char* text) {
  std::string copy = text == nullptr ? "" : text;
  sqlite3_free(text);
  return copy;
}

// The text of the statement with the values of its parameters. SQLite rounds floating-point numbers there, so these
// have to be among the values of the cursor's conditions. Empty: one is not.
std::string with_parameters(sqlite3_stmt* statement, std::span<sqlite3_value*> values) {
  if (sqlite3_bind_parameter_count(statement) == 0) return sqlite3_sql(statement);
  const std::string expanded = taken_from_sqlite(sqlite3_expanded_sql(statement));
  std::map<std::string, std::string> exact;
  for (sqlite3_value* v : values) {
    if (sqlite3_value_type(v) != SQLITE_FLOAT || sqlite3_value_frombind(v) == 0) continue;
    const double size = std::fabs(sqlite3_value_double(v));
    exact[taken_from_sqlite(sqlite3_mprintf("%!.15g", size))] = taken_from_sqlite(sqlite3_mprintf("%!.20e", size));
  }
  std::multiset<std::string_view> literals;
  for (const Token& t : tokens(sqlite3_sql(statement))) literals.insert(t.text);
  std::string text;
  const char* copied = expanded.data();
  for (const Token& t : tokens(expanded)) {
    if (t.kind != Token::Kind::number || t.text.find('.') == std::string_view::npos) continue;
    const auto value = exact.find(std::string(t.text));
    const auto literal = literals.find(t.text);
    if ((value == exact.end()) == (literal == literals.end())) return {};
    if (literal != literals.end()) {
      literals.erase(literal);
      continue;
    }
    text.append(copied, t.text.data()).append(value->second);
    copied = t.text.data() + t.text.size();
  }
  return text + copied;
}

// A view could read the table a second time. Only temporary ones see the cluster's tables.
bool names_a_view(Session::State& s, std::string_view sql) {
  const std::vector<Token> all = tokens(sql);
  const OwnQuery views = own_query(s, "SELECT name FROM sqlite_temp_schema WHERE type = 'view'");
  while (sqlite3_step(views.get()) == SQLITE_ROW) {
    const std::string_view view = reinterpret_cast<const char*>(sqlite3_column_text(views.get(), 0));
    if (std::ranges::any_of(all, [&](const Token& t) { return same_name(unquoted(std::string(t.text)), view); }))
      return true;
  }
  return false;
}

// The rows that LIMIT and OFFSET need together.
std::uint64_t rows_wanted(Session::State& s, const PlainQuery& q) {
  const OwnQuery limit = own_query(s, "SELECT " + (q.limit.empty() ? "-1" : q.limit) + ", 0");
  if (sqlite3_step(limit.get()) != SQLITE_ROW) return UINT64_MAX;
  const std::int64_t count = sqlite3_column_int64(limit.get(), q.limit_last ? 1 : 0);
  const std::int64_t offset = std::max<std::int64_t>(0, sqlite3_column_int64(limit.get(), q.limit_last ? 0 : 1));
  return count < 0 ? UINT64_MAX : static_cast<std::uint64_t>(count) + static_cast<std::uint64_t>(offset);
}

}  // namespace

Result<std::shared_ptr<LockingQuery>> LockingQuery::of_running_statement(Session::State& s) {
  std::shared_ptr<LockingQuery> query;
  if (s.own_statement || (!s.embedded && !s.locking_clause)) return query;
  std::erase_if(s.locking_queries, [](const auto& q) { return q.expired(); });
  std::optional<handler::Locking> clause;
  sqlite3_stmt* statement = nullptr;
  int running = 0;  // of nested statements, SQLite does not say which one is calling
  for (sqlite3_stmt* p = sqlite3_next_stmt(s.db, nullptr); p != nullptr; p = sqlite3_next_stmt(s.db, p)) {
    if (sqlite3_stmt_busy(p) == 0 || sqlite3_data_count(p) > 0 || sqlite3_sql(p) == nullptr) continue;
    for (const auto& known : s.locking_queries) {
      if (known.lock()->statement_ == p) return known.lock();
    }
    running++;
    const auto its = s.embedded ? locking_hint(sqlite3_sql(p)) : s.locking_clause;
    if (!its) return its.failure();
    if (*its) std::tie(clause, statement) = std::pair(*its, p);
  }
  if (!clause) return query;
  s.locking_queries.push_back(query = std::make_shared<LockingQuery>());
  query->statement_ = statement;
  query->locking_ = *clause;
  const bool limited = std::ranges::count(words(sqlite3_sql(statement)), "LIMIT") != 0;
  query->locking_.batch = limited ? 1 : handler::kLockedTogether;
  const bool locks_ranges = s.transaction.locks_ranges() && clause->wait != client::Wait::skip;
  const auto plain = running == 1 && !locks_ranges ? plain_query(sqlite3_sql(statement)) : std::nullopt;
  const auto table =
      std::ranges::find_if(s.registered, [&](const auto& t) { return plain && same_name(t.first, plain->table); });
  query->plain_ = table != s.registered.end();
  if (query->plain_) query->table_ = table->second->id;
  return query;
}

// A candidate from a snapshot would differ from the locked row in every attempt.
handler::Locking LockingQuery::locking(const VirtualTable& t) const {
  return plain_ ? handler::Locking{.newest = t.table.id() == table_} : locking_;
}

const std::vector<std::string>* LockingQuery::chosen(const VirtualTable& t) const {
  return plain_ && !looking_ && chosen_ && t.table.id() == table_ ? &*chosen_ : nullptr;
}

std::int64_t LockingQuery::number_of_candidate(const client::Table& table, Bytes image) {
  const std::int64_t number = numbers_.of(table, image);
  hashes_[number] = block_hash(image);
  return number;
}

Failure LockingQuery::prepare(VirtualTable& t, std::span<sqlite3_value*> values) {
  if (!plain_ || looking_ || chosen_ || t.table.id() != table_) return {};
  looking_ = true;
  const Result<bool> chose = choose(t, values);
  looking_ = false;
  numbers_ = {};
  hashes_ = {};
  plain_ = !chose || *chose;
  return chose.failure();
}

// False: the query is not so plain after all.
Result<bool> LockingQuery::choose(VirtualTable& t, std::span<sqlite3_value*> values) {
  Session::State& s = *t.state;
  const std::string sql = with_parameters(statement_, values);
  const auto q = plain_query(sql);
  if (!q || t.table.column("_rowid_") >= 0 || (q->has_subquery && names_a_view(s, sql))) return false;
  const auto aggregates = [&] {
    return sqlite3_step(own_query(s, "SELECT " + q->list + " " + q->from + " WHERE 0").get()) != SQLITE_DONE;
  };
  if (!q->list.empty() && aggregates()) return false;
  const std::string candidates =
      "SELECT " + (q->list.empty() ? "" : q->list + ", ") + "_rowid_ " + q->from + " " + q->rest;
  const std::uint64_t wanted = rows_wanted(s, *q);
  const Time deadline = s.cluster->now() + limits::kClientDeadline;
  while (s.cluster->now() < deadline) {
    if (Result<bool> settled = lock_candidates(t, candidates, wanted); !settled || *settled) return settled;
  }
  return Error::row_changed;
}

// False: a candidate has changed. It is locked now, so the next attempt judges it as it stays.
Result<bool> LockingQuery::lock_candidates(VirtualTable& t, const std::string& sql, std::uint64_t wanted) {
  Session::State& s = *t.state;
  s.failure = {};
  const OwnQuery query = own_query(s, sql);
  chosen_.emplace();
  bool changed = false;
  int status = query ? SQLITE_ROW : SQLITE_ERROR;
  for (std::uint64_t locked = 0; status == SQLITE_ROW && locked < wanted;) {
    std::vector<std::int64_t> batch;
    std::vector<std::string> keys;
    while (batch.size() < std::min<std::uint64_t>(wanted - locked, handler::kLockedTogether) &&
           (status = sqlite3_step(query.get())) == SQLITE_ROW) {
      batch.push_back(sqlite3_column_int64(query.get(), sqlite3_column_count(query.get()) - 1));
      if (!hashes_.contains(batch.back()))
        return {Error::illegal_change, "a local table hides '" + t.table.name() + "'"};
      keys.emplace_back(numbers_.key(batch.back()));
    }
    if (status != SQLITE_ROW && status != SQLITE_DONE) break;
    const std::vector<Bytes> views(keys.begin(), keys.end());
    const Failure f = s.transaction.locks().lock(t.table, views, locking_, [&](std::size_t i, Bytes image) {
      locked++;
      const bool own = s.transaction.writes().own(t.table.id(), keys[i]) != nullptr;
      changed = changed || (!own && block_hash(image) != hashes_[batch[i]]);
      chosen_->emplace_back(image);
    });
    if (f) return f;
  }
  if (status == SQLITE_ROW || status == SQLITE_DONE) return !changed;
  return s.failure ? s.failure : Failure{Error::bad_definition, sqlite3_errmsg(s.db)};
}

}  // namespace ndb::sql
