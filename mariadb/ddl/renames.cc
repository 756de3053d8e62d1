#include "renames.h"

#include "errors.h"
#include "os/files.h"
#include "schema_client.h"
#include "statement.h"
#include "standing.h"

namespace ndb::mariadb {
namespace {

TableName name_in(const TABLE_LIST& named) {
  return {std::string(view_of(named.db)), std::string(view_of(named.table_name))};
}

}  // namespace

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

// Whether MariaDB will refuse one of the pairs behind this one. No other session must see the earlier ones then.
bool Renames::is_bound_to_fail(const TableName& from, const TableName& to) const {
  std::vector<std::pair<TableName, bool>> changes{{from, false}, {to, true}};  // whether each exists afterwards
  const auto last_change = [&](const TableName& name) {
    return std::find_if(changes.rbegin(), changes.rend(), [&](const auto& change) { return name.is(change.first); });
  };
  const auto exists = [&](const TABLE_LIST& named) {
    const auto change = last_change(name_in(named));
    return change != changes.rend() ? change->second : ha_table_exists(thd_, &named.db, &named.table_name);
  };
  for (const TABLE_LIST* pair = next_; pair != nullptr; pair = pair->next_local->next_local) {
    if (pair->table != nullptr) continue;  // a temporary table, whose names are the session's own
    const TableName source = name_in(*pair), target = name_in(*pair->next_local);
    if (!exists(*pair)) {
      if (thd_->lex->if_exists()) continue;
      return true;
    }
    const bool is_shared_view =
        last_change(source) == changes.rend() && standing().is_shared({"VIEW", source.database, source.table});
    if (is_shared_view && !same_in_mariadb(source.database, target.database)) return true;
    if (exists(*pair->next_local)) return true;
    changes.insert(changes.end(), {{source, false}, {target, true}});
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
      if (const Failure f = thd->is_error() ? Failure{} : left.submit())
        push_warning(thd, Sql_condition::WARN_LEVEL_WARN, ER_ERROR_ON_RENAME, ("NDB: " + f.sentence()).c_str());
    });
  }
  Renames& all = *noted;
  if (all.is_refused_) return {};
  const auto is_this_call = [&](const TABLE_LIST& pair) {
    return from.is(name_in(pair)) && to.is(name_in(*pair.next_local));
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
  if (is_first) all.is_doomed_ = all.is_bound_to_fail(from, to);
  const bool is_undoing = pair == nullptr && !is_first;
  if (all.is_doomed_ || (is_undoing ? !all.has_submitted_ : all.has_more_tables())) return {};
  Failure failure = all.submit();
  all.pairs_.clear();
  all.is_refused_ = failure && pair != nullptr;
  return failure;
}

}  // namespace ndb::mariadb
