#include "tested_keys.h"

#include "base/text.h"
#include "client/constraints/violations.h"
#include "errors.h"
#include "foreign_keys.h"
#include "meta/apply/apply_rules.h"
#include "meta/names.h"

namespace ndb::mariadb {

Result<TestedKeys> TestedKeys::take_from(meta::Table* copy, const meta::Catalog& catalog) {
  TestedKeys tested;
  for (const meta::ForeignKey& key : copy->foreign) {
    if (!key.unchecked) tested.keys_.push_back(key);
  }
  copy->foreign = tested.keys_;
  if (Failure failure = tested.keys_.empty() ? Failure{} : meta::rules::resolve_foreign_keys(catalog, copy))
    return failure;
  copy->foreign.clear();
  return tested;
}

bool TestedKeys::have_lost_parent(const meta::Table& table) const {
  return std::ranges::any_of(keys_, [&](const meta::ForeignKey& key) {
    return std::ranges::any_of(table.foreign, [&](const meta::ForeignKey& own) {
      if (!same_name(own.name, key.name)) return false;
      return !same_name(own.parent, key.parent) || own.parent_columns != key.parent_columns;
    });
  });
}

Failure TestedKeys::test(client::Cluster& cluster, TableId copy) const {
  if (keys_.empty()) return {};
  cluster.refresh();
  const auto catalog = cluster.catalog();
  if (catalog->table(copy) == nullptr) return {Error::no_such_table, "the copy of the table has been dropped"};
  meta::Table child = *catalog->table(copy);
  child.foreign = keys_;
  child.checks.clear();
  if (Failure failure = meta::rules::resolve_foreign_keys(*catalog, &child)) return failure;
  const Result<client::Violations> found = find_violations(cluster, client::TableRules(*catalog, child), 1);
  if (!found || found->count == 0) return found.failure();
  const auto is_violated = [&](const meta::ForeignKey& key) {
    return found->first.front().text.contains(fmt::format("foreign key '{}'", key.name));
  };
  const auto key = std::ranges::find_if(child.foreign, is_violated);
  NDB_CHECK(key != child.foreign.end());
  const std::string rule = constraint_text(*catalog, child, *key);
  const TableName name = TableName::of(child);
  const std::string_view table = std::string_view(name.table).substr(0, name.table.size() - meta::kCopySuffix.size());
  const std::string text = fmt::format("{}.{}, {}", quoted_name(name.database), quoted_name(table), rule);
  return server_error(ER_NO_REFERENCED_ROW_2, text.c_str());
}

}  // namespace ndb::mariadb
