#include "renames.h"

#include "errors.h"
#include "os/files.h"
#include "rename_pairs.h"
#include "schema_client.h"
#include "statement.h"

namespace ndb::mariadb {

const Renames* Renames::pending() {
  Statement* statement = Statement::existing(current_thd);
  return statement != nullptr ? statement->notes().renames.get() : nullptr;
}

std::optional<TableName> Renames::present_name(TableName name) const {
  for (auto pair = pairs_.rbegin(); pair != pairs_.rend(); ++pair) {
    if (name.is(pair->first)) return std::nullopt;
    if (name.is(pair->second)) name = pair->first;
  }
  return name;
}

bool Renames::has_more_tables() const {
  for (const TABLE_LIST* pair = next_; pair != nullptr; pair = pair->next_local->next_local) {
    const std::optional<TableName> name = present_name(name_in(*pair));
    if (name && pair->table == nullptr && dictionary().find(*name)) return true;
  }
  return false;
}

Failure Renames::submit() {
  if (pairs_.empty()) return {};
  has_submitted_ = true;
  return SchemaClient(thd_).rename(pairs_);
}

Failure Renames::add(THD* thd, const TableName& from, const TableName& to) {
  if (thd->lex->sql_command != SQLCOM_RENAME_TABLE) return SchemaClient(thd).rename({{from, to}});
  std::shared_ptr<Renames>& noted = notes_of(thd).renames;
  const bool is_first = noted == nullptr;
  if (is_first) {
    noted = std::make_shared<Renames>(thd);
    // A local table may hide what seemed to be the last table of the cluster.
    Statement::of(thd).finally([thd, &noted] {
      Renames left = *std::exchange(noted, nullptr);
      const Failure failure = thd->is_error() ? Failure{} : left.submit();
      if (failure) report_change_at_end(thd, failure);
    });
  }
  Renames& all = *noted;
  if (all.is_refused_) return {};
  const auto is_this_call = [&](const TABLE_LIST& pair) {
    return pair.table == nullptr && from.is(name_in(pair)) && to.is(name_in(*pair.next_local));
  };
  const bool undoes_last = !all.pairs_.empty() && from.is(all.pairs_.back().second) && to.is(all.pairs_.back().first);
  const TABLE_LIST* pair = all.next_;
  while (pair != nullptr && !is_this_call(*pair)) pair = pair->next_local->next_local;
  all.next_ = pair != nullptr ? pair->next_local->next_local : nullptr;
  if (undoes_last) {
    all.pairs_.pop_back();
  } else {
    all.pairs_.emplace_back(from, to);
  }
  if (is_first) all.is_doomed_ = is_bound_to_fail(thd, all.next_, from, to);
  const bool is_undoing = pair == nullptr && !is_first;
  if (all.is_doomed_ || (is_undoing ? !all.has_submitted_ : all.has_more_tables())) return {};
  Failure failure = all.submit();
  all.pairs_.clear();
  all.is_refused_ = failure && pair != nullptr;
  return failure;
}

}  // namespace ndb::mariadb
