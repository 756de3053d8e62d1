#include "table_pair.h"

#include <algorithm>
#include <set>

namespace ndb::compare {

namespace {

constexpr std::int64_t kChunkRows = 100'000;

std::vector<Column> common_columns(const Both<Rows>& listed) {
  std::vector<Column> columns;
  for (const Row& source : listed[kSource]) {
    const auto target = std::ranges::find_if(listed[kTarget], [&](const Row& row) { return row[0] == source[0]; });
    if (target != listed[kTarget].end()) columns.emplace_back(source, *target);
  }
  return columns;
}

// Empty: the tables do not have the same primary key.
std::vector<Column> common_key(const Both<Rows>& parts, const std::vector<Column>& columns) {
  const auto have_one_name = [](const Row& source, const Row& target) { return source[0] == target[0]; };
  if (!std::ranges::equal(parts[kSource], parts[kTarget], have_one_name)) return {};
  std::vector<Column> key;
  for (const Row& part : parts[kSource]) {
    const auto column = std::ranges::find(columns, part[0], &Column::name);
    if (column == columns.end()) return {};
    key.push_back(*column);
  }
  return key;
}

}  // namespace

TablePair::TablePair(Both<Session>& sessions, const ObjectName& name) : sessions_(sessions), table_(name.sql()) {
  ask_both(sessions_, fmt::format("SELECT 1 FROM {} LIMIT 0", table_));  // for its lock
  const std::string which_table = fmt::format("table_schema = {0} AND table_name = {1} AND BINARY table_name = {1}",
                                              literal(name.database), literal(name.own));
  const std::vector<Column> columns = common_columns(ask_both(sessions_, Column::query(which_table)));
  const Both<Rows> parts =
      ask_both(sessions_, fmt::format("SELECT column_name, collation IS NOT NULL FROM information_schema.statistics "
                                      "WHERE {} AND index_name = 'PRIMARY' ORDER BY seq_in_index",
                                      which_table));
  key_ = common_key(parts, columns);
  if (key_.empty()) {
    key_ = columns;
  } else {
    // Other keys than integers may have another order on each server.
    const bool is_ordered = parts[kSource][0].is_true(1) && parts[kTarget][0].is_true(1);
    has_ranges_ = is_ordered && key_[0].is_integer_on_both();
  }
  key_hash_ = hash_of(key_);
  row_hash_ = hash_of(columns);
}

std::vector<std::string> TablePair::ranges(std::int64_t estimated_rows) {
  const std::int64_t count = estimated_rows / kChunkRows;
  if (!has_ranges_ || count < 2) return {"TRUE"};
  const std::string column = quote_name(key_[0].name());
  const Row ends = sessions_[kSource].row(fmt::format("SELECT MIN({0}), MAX({0}) FROM {1}", column, table_));
  const WideInteger least = wide_integer(ends, 0);
  const WideInteger span = wide_integer(ends, 1) - least;
  std::set<WideInteger> bounds;
  for (std::int64_t n = 1; n < count; n++) bounds.insert(least + span * n / count);

  std::vector<std::string> conditions;
  std::string lower_end = "TRUE";
  for (const WideInteger bound : bounds) {
    conditions.push_back(fmt::format("{} AND {} < {}", lower_end, column, bound));
    lower_end = fmt::format("{} >= {}", column, bound);
  }
  conditions.push_back(lower_end);
  return conditions;
}

Chunk TablePair::read_chunk(const std::string& condition) {
  const Both<Rows> answers = select(tally(), condition);
  return {condition, {Tally::in(answers[kSource].at(0), 0), Tally::in(answers[kTarget].at(0), 0)}};
}

Both<Rows> TablePair::select(std::string_view columns, std::string_view rest) {
  return ask_both(sessions_, fmt::format("SELECT {} FROM {} WHERE {}", columns, table_, rest));
}

}  // namespace ndb::compare
