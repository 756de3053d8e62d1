// Questions and orders to all data nodes at once (wire/activity.h).
//
// A survey asks the workers first, and then the nodes for the names of the clients that the workers have mentioned.
// Each round waits two seconds at most.
#pragma once
#include <memory>
#include <set>

#include "mgmt/load_monitor.h"
#include "servers/messages.h"

namespace ndb::mgmt {

struct Context;

struct Answers {
  bool complete = false;
  std::map<Reporter, wire::WorkerSurvey> workers;
  std::map<NodeId, wire::NodeSurvey> nodes;
  std::vector<wire::Killed> killed;
  std::vector<servers::NamedLocks::Item> named_locks;
  std::set<NodeId> silent;
};

class Surveys {
 public:
  static constexpr std::uint32_t kBrief = 100;  // items: enough to find a culprit

  // `most`: items of each list in the whole cluster, about; 0 asks for the links instead.
  std::shared_ptr<const Answers> survey(Context& context, std::uint32_t most);
  std::shared_ptr<const Answers> kill(Context& context, wire::Kill order);
  void on_message(NodeId node, const wire::Message& m);
  void step(Context& context);
  const Answers& latest() const { return *latest_; }  // a server with a status page renews it every second

 private:
  struct Round {
    std::shared_ptr<Answers> answers = std::make_shared<Answers>();
    std::set<Reporter> missing;
    Time deadline = 0;
    std::optional<wire::Survey> next;
  };
  enum Asked : std::uint8_t { kNodes = 1, kWorkers = 2 };
  template <class Question>
  static void ask(Context& context, const Question& question, int asked, Round* round);
  Answers* awaiting(std::uint32_t request, Reporter from);

  std::map<std::uint32_t, Round> rounds_;  // by request
  std::shared_ptr<const Answers> latest_ = std::make_shared<Answers>(), renewal_;
  Time renew_at_ = 0;
};

}  // namespace ndb::mgmt
