#include "base/text.h"
#include "meta/apply/apply_earlier.h"
#include "meta/apply/apply_rules.h"
#include "meta/old_levels.h"

namespace ndb::meta {
namespace {

// Empty = the version that the command was computed against is still valid (I3).
std::string stale(const Catalog& c, Version expected) {
  if (expected == 0) return {};
  if (expected > c.version) {
    return fmt::format("version {} was expected, but the cluster is only at {}; is this the right cluster?", expected,
                       c.version);
  }
  if (expected < c.changed_version) {
    return fmt::format(
        "version {} was expected, but tables, node groups, jobs or the configuration changed at version {}; look again "
        "and repeat",
        expected, c.changed_version);
  }
  return {};
}

CommandResult run_command(rules::Change& change, const Command& command, Rules which) {
  if (command.holder.lease != 0) return rules::run_held(change, command);
  if (std::optional<CommandResult> earlier = rules::run_earlier(change, which, command.body)) return *earlier;
  return std::visit([&](const auto& x) { return rules::run(change, x); }, command.body);
}

}  // namespace

CommandResult apply(Catalog* c, Version index, const Command& command) {
  return apply(c, index, command, Rules::by_level);
}

CommandResult apply(Catalog* c, Version index, const Command& command, Rules which) {
  NDB_CHECK(index > c->version);
  if (const CommandResult* before = c->outcome_of(command.request)) {
    c->version = index;
    return *before;
  }
  rules::Change change{*c, index, command.request, command.lock};
  if (!command.room.empty() && c->feature_level >= kLevelWithPlacement) change.room = &command.room;
  const std::uint64_t new_job = c->next_job;
  CommandResult outcome;
  if (auto text = stale(*c, command.expect_version); !text.empty()) {
    outcome = rules::refuse(Error::version_moved, std::move(text));
  } else if (Failure locked = rules::check_table_locks(*c, command)) {
    outcome = rules::refuse(std::move(locked));
  } else {
    const Tables::Map tables = c->tables.map();
    const Databases databases = c->databases;
    outcome = run_command(change, command, which);
    if (outcome.changed && !std::holds_alternative<StorageSettled>(command.body)) rules::place_columns(change, tables);
    if (change.room != nullptr && c->jobs.contains(new_job)) c->jobs.at(new_job).spreads = true;
    if (outcome.changed) rules::keep_backup_complete(change);
    if (outcome.changed) rules::settle_sql_servers(change);
    if (outcome.changed) record_history(c, index);
    if (outcome.changed && !change.has_recorded) rules::record_events(change, command, tables, databases);
  }
  if (outcome.text.size() > limits::kOutcomeTextBytesMax) outcome.text.resize(limits::kOutcomeTextBytesMax);
  c->version = index;
  // Hundreds of epochs a second would push out the requests that are worth remembering.
  const bool is_epoch = std::holds_alternative<EpochDurable>(command.body);
  if (!is_epoch || c->feature_level < kLevelWithQuickEpochs) rules::remember(c, command.request, outcome);
  return outcome;
}

Failure level_needed(const Catalog& c, std::uint8_t level) {
  if (c.feature_level >= level) return {};
  return {Error::illegal_change, "this needs a higher feature level: run 'ndb-mgm upgrade' first"};
}

CommandResult dry_run(const Catalog& c, const Command& command) {
  Catalog copy = c;
  Command once = command;
  once.request = {};
  return apply(&copy, copy.version + 1, once);
}

namespace rules {

void Change::bystander_in(GroupId id) {
  const View before = c.group(id) != nullptr ? c.group(id)->primaries_view() : 0;
  group(id);
  if (before != 0 && c.feature_level >= kLevelWithPlacement) c.groups.at(id).steady_since = before;
}

void remember(Catalog* c, const RequestId& id, CommandResult outcome) {
  if (id.none()) return;
  c->requests.push(id, std::move(outcome));
  while (c->requests.size() > limits::kRequestIdsKept) c->requests.pop_front();
}

// Planned restarts and slow packets change the leader, too, and must cost no transaction.
bool ends_with_its_leader(const Catalog& c, const Job& job) {
  if (c.feature_level >= kLevelWithDrains || job.resume_on_failure) return false;
  return !job.tables.empty() && !past_commit_point(job.phase);
}

CommandResult run(Change& change, const LeaderStarts& x) {
  Catalog& c = change.c;
  c.leader_number++;
  c.leader_raft_id = x.raft_id;
  std::vector<std::uint64_t> rolled_back;
  for (auto& [id, j] : c.jobs) {
    if (j.state != JobState::running) continue;
    j.leader_number = c.leader_number;
    if (ends_with_its_leader(c, j)) rolled_back.push_back(id);
  }
  for (const std::uint64_t id : rolled_back) {
    roll_back(change, id, Error::node_failure, "the leader of the metadata log changed");
  }
  CommandResult o = done({c.leader_number});
  if (!rolled_back.empty()) o.text = fmt::format("rolled back job {}", listed(rolled_back));
  return o;
}

CommandResult run(Change& change, const AllowLease& x) {
  Catalog& c = change.c;
  if (x.leader_number != c.leader_number) return refuse(Error::version_moved, "another leader leads by now");
  if (x.ms > kLeaseMax / kMillisecond) return refuse(Error::illegal_change, fmt::format("no lease lasts {} ms", x.ms));
  const std::uint32_t ms = x.ms * kMillisecond <= limits::kLease ? 0 : x.ms;
  if (ms == c.lease_ms) return nothing_to_do("nothing to do");
  c.lease_ms = ms;
  return done();
}

CommandResult run(Change& change, const RaiseLevel& x) {
  Catalog& c = change.c;
  if (x.level > kNewestLevel)
    return refuse(Error::illegal_change, fmt::format("there is no feature level {}", x.level));
  if (x.level <= c.feature_level) return nothing_to_do(fmt::format("the feature level is {} already", c.feature_level));
  if (c.feature_level < kLevelWithFeed) c.history.begin = c.durable_epoch;
  if (c.feature_level < kLevelWithJournal && x.level >= kLevelWithJournal) c.journal.begin = c.durable_epoch + 1;
  c.feature_level = x.level;
  if (x.level == kLevelWithMemberChanges) replace_backup_writer(change, 0);  // backup_writer() depends on the level
  CommandResult result = done();
  result.text = fmt::format("feature level {}", x.level);
  return result;
}

CommandResult run(Change& change, const SetSingleUser& x) {
  Catalog& c = change.c;
  if (x.api_node == c.single_user) return nothing_to_do("nothing to do");
  if (x.api_node != 0) {
    const Node* n = c.node(x.api_node);
    if (n == nullptr) return refuse(Error::no_such_node, fmt::format("no node {} in the configuration", x.api_node));
    if (n->type != NodeType::api || n->disabled) {
      return refuse(Error::wrong_node_id,
                    fmt::format("node {}{}; single user mode takes an API node that can connect", x.api_node,
                                n->disabled ? " is disabled" : " is not an API node"));
    }
    if (c.feature_level >= kLevelWithStrictJobs &&
        std::ranges::any_of(c.jobs, [](const auto& j) { return j.second.alters(); }))
      return refuse(Error::schema_busy, "a table is being altered; wait for it with 'ndb-reorg wait'");
    if (c.single_user != 0) {
      return refuse(Error::bad_node_state,
                    fmt::format("node {} is the single user already; leave single user mode first", c.single_user));
    }
  }
  c.single_user = x.api_node;
  return done();
}

CommandResult run(Change& change, const SetNodeEnabled& x) {
  Catalog& c = change.c;
  auto i = c.nodes.find(x.node);
  if (i == c.nodes.end()) return refuse(Error::no_such_node, fmt::format("no node {} in the configuration", x.node));
  Node& n = i->second;
  if (n.type == NodeType::mgm) {
    return refuse(Error::wrong_node_id, fmt::format("node {} is a management node; it cannot be disabled", x.node));
  }
  if (n.disabled == !x.enabled) {
    return nothing_to_do(fmt::format("node {}{}", x.node, x.enabled ? " is enabled already" : " is disabled already"));
  }
  if (!x.enabled && n.state != NodeState::down) {
    return refuse(Error::bad_node_state, fmt::format("node {} is {}; stop it first", x.node, name_of(n.state)));
  }
  if (!x.enabled && c.single_user == x.node) {
    return refuse(Error::bad_node_state,
                  fmt::format("node {} is the single user; leave single user mode first", x.node));
  }
  n.disabled = !x.enabled;
  take_reserved_place(change, n);
  return done();
}

}  // namespace rules
}  // namespace ndb::meta
