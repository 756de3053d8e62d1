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

// Whether MariaDB is about to refuse one of the remaining pairs. No other session must see the earlier ones then.
bool Renames::is_bound_to_fail() const {
  std::vector<TableName> changed;  // whether these exist depends on the pairs before
  for (const auto& [from, to] : pairs_) changed.insert(changed.end(), {from, to});
  const auto is_wrong = [&](const TABLE_LIST& named, bool must_exist) {
    const TableName name = name_in(named);
    const bool is_known = std::ranges::none_of(changed, [&](const TableName& other) { return name.is(other); });
    changed.push_back(name);
    return is_known && ha_table_exists(thd_, &named.db, &named.table_name) != must_exist;
  };
  for (const TABLE_LIST* pair = next_; pair != nullptr; pair = pair->next_local->next_local) {
    if (pair->table != nullptr) return false;  // a temporary table, whose names are the session's own
    const TableName source = name_in(*pair);
    const bool leaves_database = !same_in_mariadb(source.database, name_in(*pair->next_local).database);
    const auto is_source = [&](const TableName& other) { return source.is(other); };
    if (leaves_database && std::ranges::none_of(changed, is_source) &&
        standing().is_shared({"VIEW", source.database, source.table}))
      return true;
    const bool lacks_source = is_wrong(*pair, true), has_target = is_wrong(*pair->next_local, false);
    if (lacks_source ? !thd_->lex->if_exists() : has_target) return true;
  }
  return false;
}

Failure Renames::submit() { return pairs_.empty() ? Failure{} : SchemaClient(thd_).rename(pairs_); }

Failure Renames::add(THD* thd, const TableName& from, const TableName& to) {
  if (thd->lex->sql_command != SQLCOM_RENAME_TABLE) return SchemaClient(thd).rename({{from, to}});
  std::shared_ptr<Renames>& noted = notes_of(thd).renames;
  if (noted == nullptr) {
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
  if (pair != nullptr ? all.has_more_tables() || all.is_bound_to_fail() : undoes_last) return {};
  Failure failure = all.submit();
  all.pairs_.clear();
  all.is_refused_ = failure && pair != nullptr;
  return failure;
}

}  // namespace ndb::mariadb
