#include "replay/accounts.h"

#include "client/retry.h"

namespace ndb::restore {
namespace {

// A dropped account may have left a row without a state, which only a replacement overwrites.
Result<std::optional<RestoredAccount>> effect_on(const SqlObject& saved, client::Cluster& cluster,
                                                 const client::Table& table, bool replaces) {
  client::Transaction x = cluster.begin();
  const auto live = read_object(cluster, x, table, saved, client::Lock::shared);
  if (!live) return live.failure();
  if (const std::optional<SqlObject>& account = *live) {
    if (!replaces || account->state == saved.state) return std::optional<RestoredAccount>();
    return std::optional(RestoredAccount{{}, true});
  }
  const auto has_row = has_object_row(x, table, saved);
  if (!has_row) return has_row.failure();
  return *has_row && !replaces ? std::nullopt : std::optional(RestoredAccount{});
}

}  // namespace

Result<std::vector<RestoredAccount>> accounts_to_restore(feed::BackupReader& backup, client::Cluster& cluster,
                                                         bool replaces) {
  const auto saved = objects_in(backup, kAccountsTable);
  if (!saved) return saved.failure();
  const auto table = cluster.known_table(kAccountsTable);
  std::vector<RestoredAccount> accounts;
  for (const SqlObject& account : *saved) {
    std::optional<RestoredAccount> effect = RestoredAccount{};
    // If the cluster's account cannot be read, the restore says why when it gets to that table.
    (void)client::Retry(cluster).run([&]() -> Failure {
      if (!table) return {};
      const auto found = effect_on(account, cluster, *table, replaces);
      if (found) effect = *found;
      return found.failure();
    });
    if (!effect) continue;
    effect->name = account.database.empty() ? account.name : account.name + "@" + account.database;
    accounts.push_back(std::move(*effect));
  }
  std::ranges::sort(accounts, {}, &RestoredAccount::name);
  return accounts;
}

}  // namespace ndb::restore
