#include "mgmt/activity.h"

#include "base/first.h"
#include "base/text.h"

namespace ndb::mgmt {
namespace {

using view::Activity;
using ById = std::map<wire::PublicId, Activity::Transaction>;

constexpr std::size_t kTablesOfTransactionMax = 8, kBroadcastsListed = 50;
constexpr std::uint64_t kBroadcastsWorthNaming = 100;

void add_clients(const Answers& answers, Activity* a) {
  std::map<wire::PublicId, const wire::ClientInfo*> clients;
  const auto worth = [](const wire::ClientInfo* c) { return std::pair(c->connected, !c->name.program.empty()); };
  for (const auto& [node, survey] : answers.nodes) {
    a->clients_left_out = std::max(a->clients_left_out, survey.clients_left_out);
    for (const wire::ClientInfo& client : survey.clients) {
      if (const wire::ClientInfo*& known = clients[client.id]; known == nullptr || worth(&client) > worth(known))
        known = &client;
    }
  }
  for (const auto& [id, client] : clients) a->clients.push_back(*client);
}

ById coordinated(const Answers& answers) {
  constexpr const char* kStages[] = {"idle", "running", "preparing", "committing"};
  ById all;
  for (const auto& [at, survey] : answers.workers) {
    for (const wire::OpenTransaction& t : survey.transactions) {
      const char* state = t.stage <= wire::Stage::committing ? kStages[static_cast<int>(t.stage)] : "";
      all[t.id] = {t.id,      t.client, t.user,    state,        at.first,
                   at.second, t.age_ms, t.idle_ms, t.operations, t.pending_operations,
                   0,         0,        {}};
    }
  }
  return all;
}

// Both ends of a wait are listed, even if their coordinators have left them out.
void add_waits(const Answers& answers, const meta::Catalog& c, const MayRead& may_read, ById& all, Activity* a) {
  std::set<wire::PublicId> awaited;
  for (const bool has_ended : {false, true}) {
    for (const auto& [at, survey] : answers.workers) {
      for (const wire::LockWait& w : survey.waits) {
        if (has_ended != (w.waiter == 0)) continue;
        const bool is_first = awaited.insert(w.holder).second;
        if (has_ended && (!is_first || !all.contains(w.holder) || all[w.holder].idle_ms < w.waited_ms)) continue;
        if (!has_ended) all[w.waiter].state = "waiting";
        all[w.holder].age_ms = std::max(all[w.holder].age_ms, all[w.holder].node == 0 ? w.waited_ms : 0);
        a->waits.push_back({w.waiter, w.holder, users_table_name(c, w.table),
                            key_if_readable(c, w.table, w.key, may_read), w.waited_ms});
      }
    }
  }
  std::ranges::stable_sort(a->waits, std::greater(), &Activity::Wait::waited_ms);
}

void add_transactions(const Answers& answers, const meta::Catalog& c, const MayRead& may_read, Activity* a) {
  ById all = coordinated(answers);
  add_waits(answers, c, may_read, all, a);
  for (const auto& [at, survey] : answers.workers) {
    a->left_out += survey.left_out;
    for (const wire::OpenBranch& b : survey.branches) {
      if (!all.contains(b.transaction)) continue;
      Activity::Transaction& t = all[b.transaction];
      if (t.node == 0) t.client = b.client;
      t.locks += b.locks;
      t.bytes += b.bytes;
      std::string table = users_table_name(c, b.table);
      if (t.tables.size() < kTablesOfTransactionMax && std::ranges::count(t.tables, table) == 0)
        t.tables.push_back(std::move(table));
    }
  }
  for (auto& [id, t] : all) a->transactions.emplace_back(std::move(t)).id = id;
  std::ranges::stable_sort(a->transactions, std::greater(), &Activity::Transaction::age_ms);
}

void add_snapshots(const Answers& answers, Activity* a) {
  std::map<Epoch, std::map<NodeId, std::uint64_t>> needs;
  std::map<std::pair<Epoch, wire::PublicId>, const wire::OpenSnapshot*> open;
  for (const auto& [at, survey] : answers.workers) {
    for (const wire::HeldVersions& held : survey.versions) needs[held.epoch][at.first] += held.bytes;
    for (const wire::OpenSnapshot& s : survey.snapshots) {
      auto& known = open[{s.item.epoch, s.client}];  // several workers may list it, and one of them knows its user
      if (known == nullptr || s.item.age_ms > known->item.age_ms || s.item.user.connection != 0) known = &s;
    }
  }
  for (const auto& [name, s] : open) {
    Activity::Snapshot snapshot{wire::id_of_snapshot(s->client, s->item.epoch), s->client, s->item.user, s->item.epoch,
                                s->item.age_ms};
    for (const auto& [node, bytes] : needs[s->item.epoch]) {
      if (bytes > snapshot.bytes) snapshot.node = node, snapshot.bytes = bytes;
    }
    a->snapshots.push_back(std::move(snapshot));
  }
}

// An SQL server puts the connection into the lower half of a lock's id.
void add_table_locks(const meta::Catalog& c, Activity* a) {
  constexpr const char* kModes[] = {"", "read", "alter", "write", "named", "drop"};
  for (const auto& [id, lock] : c.locks) {
    if (lock.ended) continue;
    const wire::PublicId owner = wire::id_of_client(lock.owner);
    const wire::ClientInfo* client = a->client(owner);
    const wire::SqlUser user{client != nullptr && client->name.sql_server ? id & UINT32_MAX : 0, {}};
    if (lock.is_global()) a->locks.push_back({wire::id_of_table_lock(lock.owner, id), owner, user, "read", "*"});
    for (const meta::LockedTable& t : lock.tables) {
      if (t == meta::kSpareServers) continue;
      a->locks.push_back(
          {wire::id_of_table_lock(lock.owner, id), owner, user, kModes[static_cast<int>(t.mode)], t.name});
    }
  }
}

void add_deadlocks(const Answers& answers, const meta::Catalog& c, Activity* a) {
  for (const auto& [at, survey] : answers.workers) {
    for (const wire::Deadlock& found : survey.deadlocks) {
      Activity::Deadlock& deadlock = a->deadlocks.emplace_back(Activity::Deadlock{found.when_s, {}});
      for (const wire::Deadlock::Member& m : found.members)
        deadlock.members.push_back({m.transaction, m.client, users_table_name(c, m.table)});
    }
  }
  keep_first(a->deadlocks, wire::Deadlock::kKept, [](const Activity::Deadlock& d) { return ~d.when_s; });
}

// The statement after which these look-ups ask one fragment. Empty: they do already, or nothing would help.
std::string cure_of(const meta::Table& t, const meta::OrderedIndex& index, std::size_t fixed) {
  std::vector<std::uint16_t> columns;
  for (std::size_t i = 0; i < std::min(fixed, index.parts.size()) && index.parts[i].prefix == 0; i++)
    columns.push_back(index.parts[i].column);
  const auto is_within = [](const std::vector<std::uint16_t>& some, const std::vector<std::uint16_t>& all) {
    return std::ranges::all_of(some, [&](std::uint16_t column) { return std::ranges::count(all, column) != 0; });
  };
  if (columns.empty() || is_within(t.distribution_key.empty() ? t.primary_key : t.distribution_key, columns)) return {};
  const auto serves_them = [&](const meta::OrderedIndex& i) {
    return i.has_directory() && i.parts.front().column == columns.front();
  };
  if (std::ranges::any_of(t.ordered, serves_them)) return {};
  if (is_within(columns, t.primary_key)) return alter_statement(t, "PARTITION BY KEY", columns);
  // The index of a key stays, and gets a global one beside it.
  const std::string name = schema::shown_name(index);
  const bool is_own = std::ranges::any_of(schema::key_clauses(t),
                                          [&](const auto& key) { return key.kind == "KEY" && key.name == name; });
  const schema::KeyClause global{"INDEX", is_own ? name : t.columns[columns.front()].name + "_global", index.parts,
                                 false, true};
  return alter_statement(t, (is_own ? "DROP INDEX " + schema::quoted_name(name) + ", ADD " : "ADD ") + global.text(t),
                         {});
}

void add_broadcasts(const Answers& answers, const meta::Catalog& c, Activity* a) {
  std::map<std::tuple<TableId, std::uint64_t, std::uint16_t>, std::uint64_t> counts;
  for (const auto& [at, survey] : answers.workers) {
    for (const wire::IndexLookups& l : survey.lookups) counts[{l.table, l.index, l.columns}] += l.count;
  }
  for (const auto& [name, count] : counts) {
    const meta::Table* t = c.table(std::get<0>(name));
    const meta::OrderedIndex* index = t == nullptr ? nullptr : t->ordered_index(std::get<1>(name));
    if (index == nullptr || t->owner != 0 || t->fully_replicated || count < kBroadcastsWorthNaming) continue;
    const auto fragments = std::ranges::count_if(t->distribution.groups, [](GroupId g) { return g != kNoGroup; });
    if (std::string cure = cure_of(*t, *index, std::get<2>(name)); fragments > 1 && !cure.empty())
      a->broadcasts.push_back({t->name, index->name, count, static_cast<std::uint64_t>(fragments), std::move(cure)});
  }
  keep_first(a->broadcasts, kBroadcastsListed, [](const Activity::Broadcast& b) { return ~(b.lookups * b.fragments); });
}

}  // namespace

Activity activity_of(const Answers& answers, const meta::Catalog& catalog, const MayRead& may_read) {
  Activity activity;
  add_clients(answers, &activity);
  add_transactions(answers, catalog, may_read, &activity);
  add_snapshots(answers, &activity);
  add_table_locks(catalog, &activity);
  for (const servers::NamedLocks::Item& lock : answers.named_locks)
    activity.locks.push_back({lock.id, lock.client, {lock.connection, {}}, "named", lock.name});
  add_deadlocks(answers, catalog, &activity);
  add_broadcasts(answers, catalog, &activity);
  activity.silent.assign(answers.silent.begin(), answers.silent.end());
  return activity;
}

}  // namespace ndb::mgmt
