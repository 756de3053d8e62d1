#include "sql/snapshots.h"

#include <algorithm>
#include <span>

#include "sql/tokens.h"

namespace ndb::sql {

Result<bool> parse_start_transaction(const std::string& statement) {
  const Failure malformed{Error::bad_definition,
                          "write START TRANSACTION, or START TRANSACTION WITH CONSISTENT SNAPSHOT [, READ ONLY]"};
  constexpr std::size_t kWordsMax = 10;  // one more than any such statement has
  std::vector<std::string> w = words(statement, kWordsMax);
  if (!w.empty() && w.back() == ";") w.pop_back();
  if (w.size() < 2 || w[1] != "TRANSACTION") return malformed;
  std::vector<std::string> options(w.size() > 2 ? 1 : 0);
  for (const std::string& word : std::span(w).subspan(2))
    word == "," ? options.emplace_back() : options.back() += word + " ";
  const bool snapshot = std::erase(options, "WITH CONSISTENT SNAPSHOT ") != 0;
  const bool reads = std::erase(options, "READ ONLY ") != 0, writes = std::erase(options, "READ WRITE ") != 0;
  if (!options.empty() || (reads && writes)) return malformed;
  if (snapshot && writes) return {Error::read_only_snapshot, "a snapshot is read-only; leave out READ WRITE"};
  return snapshot || reads;
}

namespace {
// SQLite reports COMMIT and ROLLBACK only to tables that a statement has set out to change. A session needs no report.
Failure hear_of_the_end(Session::State& s) {
  if (!s.embedded) return {};
  if (s.registered.empty())
    return {Error::no_such_table, "a snapshot needs a table of the cluster; SELECT ndb_connect()"};
  // Another client may have dropped or renamed some.
  const auto joins = [&](const auto& table) {
    return execute_own(s, "DELETE FROM " + qualified(s, table.first) + " WHERE 0");
  };
  if (std::ranges::any_of(s.registered, joins)) return {};
  return {Error::illegal_change, std::string("cannot begin a snapshot: ") + sqlite3_errmsg(s.db)};
}
}  // namespace

std::optional<std::string> isolation_in_statement(const std::string& statement) {
  constexpr std::size_t kWordsMax = 9;  // one more than any such statement has
  if (words(statement, 1) != std::vector<std::string>{"SET"}) return std::nullopt;
  std::vector<std::string> w = words(statement, kWordsMax);
  std::erase_if(w, [](const std::string& word) { return word == "SESSION" || word == ";"; });
  if (w.size() < 4 || w[1] != "TRANSACTION" || w[2] != "ISOLATION" || w[3] != "LEVEL") return std::nullopt;
  return fmt::format("{}", fmt::join(w.begin() + 4, w.end(), " "));
}

Failure choose_isolation(Session::State& s, const std::string& level) {
  constexpr std::string_view kLevels[] = {"read uncommitted", "read committed", "repeatable read", "serializable"};
  const auto* found = std::ranges::find(kLevels, lowered(level));
  if (found == std::end(kLevels) && lowered(level) != "default")
    return {Error::bad_definition,
            "the levels are READ UNCOMMITTED, READ COMMITTED, REPEATABLE READ, SERIALIZABLE and DEFAULT"};
  if (sqlite3_get_autocommit(s.db) == 0 || s.transaction.active())
    return {Error::illegal_change, "the isolation level cannot change between BEGIN and COMMIT"};
  s.chosen_level.reset();
  if (found != std::end(kLevels)) s.chosen_level = static_cast<client::Isolation>(found - kLevels);
  s.transaction.read_view().end_snapshot();
  s.apply_level();
  return {};
}

Result<Epoch> begin_snapshot(Session::State& s) {
  if (Failure f = s.check_process()) return f;
  if (s.transaction.read_view().has_snapshot())
    return {Error::illegal_change, "this transaction has a snapshot already"};
  const bool has_only_read = s.joined && s.only_reads;
  if ((s.joined || s.transaction.active()) && !has_only_read)
    return {Error::illegal_change, "a snapshot cannot begin in a transaction that has changed or locked rows"};
  if (!s.embedded) {  // first: registering a table commits, and that would end the snapshot
    s.refresh_catalog();
    follow_catalog(s);
  }
  Result<Epoch> epoch = s.transaction.read_view().begin_snapshot();
  if (!epoch) return epoch;
  const bool begins = sqlite3_get_autocommit(s.db) != 0;
  Failure f;
  if (begins && !execute_own(s, "BEGIN")) f = {Error::illegal_change, sqlite3_errmsg(s.db)};
  if (!f) f = hear_of_the_end(s);
  if (!f) return epoch;
  if (begins) execute_own(s, "ROLLBACK");
  s.transaction.read_view().end_snapshot();
  return f;
}

}  // namespace ndb::sql
