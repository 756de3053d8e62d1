#include "sql/plan_estimates.h"

#include <algorithm>

namespace ndb::sql {

namespace {

constexpr double kPerValueUnknown = 10, kValuesUnknown = 10, kValuesInList = 5;
constexpr double kShareOfBound = 0.25;
constexpr double kMatchesTrusted = 3;  // fewer in a sample say only that the rows are rare

sqlite3_value* literal_of(sqlite3_index_info* info, int constraint) {
  sqlite3_value* value = nullptr;
  return sqlite3_vtab_rhs_value(info, constraint, &value) == SQLITE_OK ? value : nullptr;
}

// A column is compared with one of another table, or with a parameter; SQLite does not say which.
bool may_be_joined(sqlite3_index_info* info) {
  for (int i = 0; i < info->nConstraint; i++) {
    const auto& c = info->aConstraint[i];
    const bool compares = c.op <= SQLITE_INDEX_CONSTRAINT_GE || c.op == SQLITE_INDEX_CONSTRAINT_IS;
    if (c.usable == 0 || (compares && sqlite3_vtab_in(info, i, -1) == 0 && literal_of(info, i) == nullptr)) return true;
  }
  return false;
}

std::vector<int> positions_in(const IndexMatch& match) {
  std::vector<int> all = match.equal;
  if (match.low >= 0) all.push_back(match.low);
  if (match.high >= 0) all.push_back(match.high);
  return all;
}

}  // namespace

const client::TableSummary& summary(const VirtualTable& t) {
  Statistics& known = t.state->statistics[t.table.id()];
  return t.state->check_process() ? known.last_summary() : known.summary(*t.state->cluster, t.table);
}

Estimates::Estimates(const VirtualTable& t, sqlite3_index_info* info, const Usable& usable)
    : t_(t), statistics_(t.state->statistics[t.table.id()]), conditions_(usable.conditions) {
  const bool joined = may_be_joined(info);
  summary_ = joined || !t.table.orders().empty() ? &summary(t) : &statistics_.last_summary();
  samples_ = (joined || (t.table.orders().size() > 1 && conditions_.size() > 1)) && !t.state->check_process();
  for (std::size_t i = 0; i < conditions_.size(); i++) {
    lists_.push_back(sqlite3_vtab_in(info, usable.numbers[i], -1) != 0);
    if (needs_value(conditions_[i]) && !lists_[i]) conditions_[i].value = literal_of(info, usable.numbers[i]);
  }
}

bool Estimates::is_known(int at) const {
  const Condition& c = conditions_[static_cast<std::size_t>(at)];
  return c.op == 'z' || (c.value != nullptr && !filter_of(t_.table, {c}).empty());
}

// The first sample takes the columns of all conditions, so that one serves the whole statement.
bool Estimates::has_sample(const std::vector<int>& positions) const {
  if (!samples_ || positions.empty()) return false;
  std::vector<std::uint16_t> columns;
  for (const Condition& c : conditions_) {
    if (c.op != 'n') columns.push_back(c.column);
  }
  return statistics_.sample(*t_.state->cluster, t_.table, columns);
}

double Estimates::matches(const std::vector<int>& positions) const {
  std::vector<Condition> some;
  some.reserve(positions.size());
  for (const int at : positions) some.push_back(conditions_[static_cast<std::size_t>(at)]);
  return statistics_.matches(t_.table, filter_of(t_.table, some));
}

double Estimates::rows_in(const meta::OrderedIndex& index, const IndexMatch& match) const {
  double rows = summary_->rows;
  if (const std::size_t n = match.equal.size(); n > 0) {
    const auto per_value = summary_->rows_per_value.find(index.id);
    rows = per_value == summary_->rows_per_value.end() ? kPerValueUnknown : per_value->second[n - 1];
  }
  if (match.low >= 0) rows *= kShareOfBound;
  if (match.high >= 0) rows *= kShareOfBound;
  const std::vector<int> used = positions_in(match);
  if (!samples_ || !std::ranges::all_of(used, [&](int at) { return is_known(at); }) || !has_sample(used)) return rows;
  const double found = matches(used), each = summary_->rows / statistics_.sampled();
  return found >= kMatchesTrusted ? found * each : std::min(rows, kMatchesTrusted * each);
}

double Estimates::share_beside(const IndexMatch& match) const {
  const std::vector<int> used = positions_in(match);
  std::vector<int> others, known;
  for (int at = 0; at < std::ssize(conditions_); at++) {
    if (conditions_[static_cast<std::size_t>(at)].op != 'n' && std::ranges::count(used, at) == 0) others.push_back(at);
  }
  const bool sampled = has_sample(others);
  double guessed = 1, guessed_for_known = 1;
  for (const int at : others) {
    const Condition& c = conditions_[static_cast<std::size_t>(at)];
    const double values = sampled ? statistics_.different_values(t_.table, c.column) : kValuesUnknown;
    double share = c.op == '=' || c.op == 'z' ? 1 / values : kShareOfBound;
    if (lists_[static_cast<std::size_t>(at)]) share = std::min(1.0, share * kValuesInList);
    const bool testable = sampled && is_known(at);
    if (testable) known.push_back(at);
    (testable ? guessed_for_known : guessed) *= share;
  }
  if (known.empty()) return guessed;
  const double found = matches(known), each = 1 / statistics_.sampled();
  return guessed * (found >= kMatchesTrusted ? found * each : std::min(guessed_for_known, (found + 1) * each));
}

}  // namespace ndb::sql
