#include "mgmt/surveys.h"

#include "mgmt/commands.h"

namespace ndb::mgmt {
namespace {

constexpr Time kSurveyPatience = 2 * kSecond;
constexpr std::uint32_t kItemsOfWorkerMin = 8;

std::vector<wire::PublicId> mentioned_clients(const Answers& answers, const meta::Catalog& catalog) {
  std::set<wire::PublicId> ids;
  const auto add = [&](const auto& items) {
    for (const auto& item : items) ids.insert(item.client);
  };
  for (const auto& [worker, survey] : answers.workers) {
    add(survey.transactions);
    add(survey.branches);
    add(survey.snapshots);
    for (const wire::Deadlock& deadlock : survey.deadlocks) add(deadlock.members);
  }
  for (const auto& [id, lock] : catalog.locks) ids.insert(wire::id_of_client(lock.owner));
  std::vector<wire::PublicId> list(ids.begin(), ids.end());
  list.resize(std::min(list.size(), wire::kRecordItemsMax));
  return list;
}

}  // namespace

template <class Question>
void Surveys::ask(Context& context, const Question& question, int asked, Round* round) {
  for (const auto& [id, node] : context.seen->nodes) {
    if (node.type != meta::NodeType::data || round->answers->silent.contains(id)) continue;
    const env::LinkId link = context.peers.link_of(id);
    if (link == 0 || node.state == meta::NodeState::down || !in_contact(context, node)) {
      if (node.state == meta::NodeState::in_sync) round->answers->silent.insert(id);
      continue;
    }
    wire::write_record(context.out->link(link), question);
    if ((asked & kNodes) != 0) round->missing.emplace(id, kControl);
    for (WorkerId w = 0; (asked & kWorkers) != 0 && w < context.peers.hello_of(link)->workers; w++)
      round->missing.emplace(id, w);
  }
  round->deadline = context.now + (round->missing.empty() ? 0 : kSurveyPatience);
  context.out->wake_at(round->deadline);
}

std::shared_ptr<const Answers> Surveys::survey(Context& context, std::uint32_t most) {
  std::uint32_t workers = 0;
  for (const auto& [id, node] : context.seen->nodes)
    workers += node.state == meta::NodeState::in_sync ? node.workers : 0U;
  const std::uint32_t each = most == 0 ? 0 : std::max(most / std::max(workers, 1U), kItemsOfWorkerMin);
  const std::uint32_t request = context.orders.next_request++;
  Round& round = rounds_[request];
  round.next = wire::Survey{request, false, most, {}};
  ask(context, wire::Survey{request, true, each, {}}, kWorkers, &round);
  return round.answers;
}

std::shared_ptr<const Answers> Surveys::kill(Context& context, wire::Kill order) {
  order.request = context.orders.next_request++;
  Round& round = rounds_[order.request];
  ask(context, order, kNodes | kWorkers, &round);
  return round.answers;
}

Answers* Surveys::awaiting(std::uint32_t request, Reporter from) {
  const auto round = rounds_.find(request);
  return round != rounds_.end() && round->second.missing.erase(from) != 0 ? round->second.answers.get() : nullptr;
}

void Surveys::on_message(NodeId node, const wire::Message& m) {
  const Reporter from{node, m.from};
  const auto type = static_cast<wire::Type>(m.type);
  if (auto survey = type == wire::Type::worker_survey ? wire::read_record<wire::WorkerSurvey>(m.body) : std::nullopt) {
    if (Answers* answers = awaiting(survey->request, from)) answers->workers[from] = std::move(*survey);
  }
  if (auto survey = type == wire::Type::node_survey ? wire::read_record<wire::NodeSurvey>(m.body) : std::nullopt) {
    if (Answers* answers = awaiting(survey->request, from)) answers->nodes[node] = std::move(*survey);
  }
  if (auto locks = type == servers::NamedLocks::kType ? wire::read_record<servers::NamedLocks>(m.body) : std::nullopt) {
    if (rounds_.contains(locks->request)) rounds_.at(locks->request).answers->named_locks = std::move(locks->items);
  }
  if (auto killed = type == wire::Type::killed ? wire::read_record<wire::Killed>(m.body) : std::nullopt) {
    if (Answers* answers = awaiting(killed->request, from)) answers->killed.push_back(std::move(*killed));
  }
}

void Surveys::step(Context& context) {
  for (auto& [request, round] : rounds_) {
    const auto may_answer = [&](const Reporter& r) { return context.peers.link_of(r.first) != 0; };
    if (context.now < round.deadline && std::ranges::any_of(round.missing, may_answer)) {
      context.out->wake_at(round.deadline);
      continue;
    }
    for (const Reporter& r : std::exchange(round.missing, {})) round.answers->silent.insert(r.first);
    if (std::optional<wire::Survey> next = std::exchange(round.next, std::nullopt)) {
      next->clients = mentioned_clients(*round.answers, *context.seen);
      ask(context, *next, kNodes, &round);
    } else {
      round.answers->complete = true;
    }
  }
  std::erase_if(rounds_, [](const auto& round) { return round.second.answers->complete; });
  if (renewal_ && renewal_->complete) latest_ = std::exchange(renewal_, nullptr);
  const bool is_wanted = context.options.has_pages && context.seen->generation != 0;
  if (!is_wanted || renewal_ || context.now < renew_at_) return;  // heartbeats wake the server often enough
  renew_at_ = context.now + limits::kStatisticsEvery;
  renewal_ = survey(context, kBrief);
}

}  // namespace ndb::mgmt
