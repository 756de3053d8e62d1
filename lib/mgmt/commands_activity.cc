// What clients are doing and what the data nodes use, and the order that ends a transaction or a client.
#include "meta/rights.h"
#include "mgmt/activity.h"
#include "mgmt/commands.h"
#include "view/json_records.h"

namespace ndb::mgmt {
namespace {

constexpr Time kUnlockPatience = 10 * kSecond;

// Calls `answers` in every step, until it says that it has answered.
void answer_when_ready(Context& context, Session& s, const Request& r, std::function<bool(Session&)> answers) {
  Waiting& w = context.wait(s, r, kNever);
  w.kind = Waiting::Kind::polled;
  w.piece = std::move(answers);
}

void add_links(const std::vector<wire::PeerLinks>& of_worker, std::vector<wire::PeerLinks>* of_node) {
  for (const wire::PeerLinks& links : of_worker) {
    const auto sum = std::ranges::find(*of_node, links.node, &wire::PeerLinks::node);
    if (sum == of_node->end()) continue;
    sum->total.add(links.total);
    sum->backlog_bytes = std::max(sum->backlog_bytes, links.backlog_bytes);
  }
}

view::Usage::Node usage_of(Context& context, const Answers& answers, NodeId id) {
  const wire::NodeSurvey& own = answers.nodes.at(id);
  view::Usage::Node node{id, {}, {}, own.links, own.start_ms, {}};
  const bool is_linked = context.peers.link_of(id) != 0;
  if (is_linked) context.load.seed({id, kControl}, own.meters);
  for (const auto& [at, survey] : answers.workers) {
    if (at.first != id) continue;
    if (is_linked) context.load.seed(at, survey.meters);
    node.workers.push_back({at.second, survey.memory, context.load.speed(at, &wire::Meters::redo_bytes),
                            context.load.speed(at, &wire::Meters::checkpoint_bytes), survey.meters.disk_waits,
                            survey.meters.busy_steps});
    add_links(survey.links, &node.links);
  }
  node.threads = context.load.threads(id);
  const wire::Statistics s = context.monitor.node(id) != nullptr ? context.monitor.node(id)->total : wire::Statistics{};
  for (std::size_t i = 0; i < Histogram::kBuckets; i++) {
    const Time below_us = i + 1 < Histogram::kBuckets ? Histogram::end_of(i) / kMicrosecond : UINT32_MAX;
    node.durations.push_back({static_cast<std::uint64_t>(below_us), s.read_time.counts[i], s.transaction_time.counts[i],
                              s.scan_time.counts[i]});
  }
  return node;
}

std::vector<meta::TableLockId> end_table_locks(Context& context, const wire::Kill& order) {
  std::vector<meta::TableLockId> ids;
  const auto catalog = context.seen;
  for (const auto& [id, lock] : catalog->locks) {
    if (lock.ended ||
        (wire::id_of_client(lock.owner) != order.id && wire::id_of_table_lock(lock.owner, id) != order.id))
      continue;
    ids.push_back(id);
    if (!order.dry_run) context.member.propose(context.now, {{}, 0, meta::UnlockTables{id, lock.owner}});
  }
  return ids;
}

std::string kill_reply(const Request& r, const wire::Kill& order, const Answers& answers, std::size_t locks) {
  wire::Killed sum;
  std::set<Epoch> snapshots;
  for (const wire::Killed& killed : answers.killed) {
    sum.transactions += killed.transactions;
    sum.committing += killed.committing;
    sum.client |= killed.client;
    snapshots.insert(killed.snapshots.begin(), killed.snapshots.end());
  }
  const bool found = sum.client || sum.transactions + snapshots.size() + locks != 0;
  Reply reply(reply_header(r));
  if (!found && sum.committing != 0)
    return reply
        .failed({Error::illegal_change, fmt::format("transaction {} is committing, and will complete", order.id)})
        .done();
  if (!answers.silent.empty() && (!found || sum.client)) {
    const std::string nodes = node_list({answers.silent.begin(), answers.silent.end()});
    return reply
        .failed({Error::not_ready, fmt::format("no answer from {}, where {} may still be open", nodes, order.id)})
        .done();
  }
  reply.ok().key("changed", found && !order.dry_run).key("would_change", found && order.dry_run);
  reply.key("clients", sum.client).key("transactions", sum.transactions).key("snapshots", snapshots.size());
  return reply.key("locks", locks).key("committing", sum.committing).done();
}

}  // namespace

view::Activity activity_with_load(const Context& context, const Answers& answers, const MayRead& may_read) {
  view::Activity activity = activity_of(answers, *context.seen, may_read);
  activity.load = context.load.load(context.now, *context.seen, may_read);
  return activity;
}

void ndb_activity(Context& context, Session& s, const Request& r) {
  const auto answers =
      context.surveys.survey(context, r.number("brief") != 0 ? Surveys::kBrief : wire::kSurveyItemsMax);
  answer_when_ready(context, s, r, [&context, answers, header = reply_header(r)](Session& asker) {
    if (!answers->complete) return false;
    const view::Activity activity = activity_with_load(context, *answers, [&](const meta::Table& t) {
      return !asker.identity || has_right(*asker.identity, env::Right::read, t);
    });
    context.answer(asker, Reply(header).ok().done_json(view::activity_json(activity)));
    return true;
  });
}

void ndb_usage(Context& context, Session& s, const Request& r) {
  const auto answers = context.surveys.survey(context, 0);
  answer_when_ready(context, s, r, [&context, answers, header = reply_header(r)](Session& asker) {
    if (!answers->complete) return false;
    view::Usage usage;
    for (const auto& [id, survey] : answers->nodes) usage.nodes.push_back(usage_of(context, *answers, id));
    usage.silent.assign(answers->silent.begin(), answers->silent.end());
    context.answer(asker, Reply(header).ok().done_json(view::json_of_record(usage)));
    return true;
  });
}

void ndb_kill(Context& context, Session& s, const Request& r) {
  const wire::Kill order{0, static_cast<wire::PublicId>(r.number("id")), r.number("dry_run") != 0};
  if (order.id < wire::kPublicIdMin || order.id >= wire::kPublicIdEnd)
    return context.complain(
        s, r, {Error::illegal_change, "the id of a transaction, snapshot, lock or client has twelve digits"});
  const auto answers = context.surveys.kill(context, order);
  const std::vector<meta::TableLockId> locks = end_table_locks(context, order);
  const Time deadline = context.now + kUnlockPatience;
  answer_when_ready(context, s, r, [&context, r, order, answers, locks, deadline](Session& asker) {
    const bool is_locked = !order.dry_run && std::ranges::any_of(locks, [&](meta::TableLockId id) {
      return context.seen->locks.contains(id) && !context.seen->locks.at(id).ended;
    });
    if (!answers->complete || (is_locked && context.now < deadline)) return false;
    if (is_locked) {
      context.complain(asker, r, {Error::not_ready, "a table lock has not ended yet; 'ndb-mgm why' may say why"});
    } else {
      context.answer(asker, kill_reply(r, order, *answers, locks.size() + answers->named_locks.size()));
    }
    return true;
  });
}

}  // namespace ndb::mgmt
