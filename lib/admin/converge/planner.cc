#include "admin/converge/planner.h"

#include "base/text.h"
#include "config/roles.h"
#include "config/settings.h"
#include "view/numbers.h"
#include "wire/trouble.h"

namespace ndb::admin::converge {

namespace {

using Group = ClusterStatus::Group;
using MaybeStep = std::optional<Step>;

bool is_among(const std::vector<NodeId>& nodes, NodeId id) { return std::ranges::count(nodes, id) != 0; }

// Each rule gives its first step that is due and possible. One that is only due leaves an obstacle, which the steps of
// later rules may clear away.
class Rules {
 public:
  Rules(const Goal& goal, const State& state)
      : goal_(goal), state_(state), status_(state.status), leaving_(leaving_nodes(goal.file, state)) {}

  NextStep next() {
    static constexpr std::pair<Action, MaybeStep (Rules::*)()> kInOrder[] = {
        {Action::cancel, &Rules::cancel},
        {Action::configure, &Rules::configure},
        {Action::withdraw, &Rules::withdraw},
        {Action::start, &Rules::start_members},
        {Action::restart, &Rules::restart_for_later_steps},
        {Action::start, &Rules::start_others},
        {Action::add, &Rules::add},
        {Action::create, &Rules::create},
        {Action::release, &Rules::release},
        {Action::remove, &Rules::remove},
        {Action::drain, &Rules::drain},
        {Action::spread, &Rules::spread},
        {Action::retire, &Rules::retire},
        {Action::restart, &Rules::restart_the_rest},
        {Action::start, &Rules::start_the_rest}};
    if (is_unconfigured() && !goal_.allows(Action::configure))
      return {Error::illegal_change, "the other steps need the step 'configure'"};
    for (const auto& [action, rule] : kInOrder) {
      if (!goal_.allows(action)) continue;
      if (MaybeStep step = (this->*rule)()) return MaybeStep(after_running_job(std::move(*step)));
    }
    if (obstacle_) return obstacle_;
    return MaybeStep();
  }

 private:
  Step after_running_job(Step step) const {
    static const std::set<Action> kAlone{Action::restart, Action::create, Action::drain, Action::spread};
    const bool restarts_servers = step.action == Action::configure && !step.nodes.empty();
    if (status_.job == 0 || !(kAlone.contains(step.action) || restarts_servers)) return step;
    return {Action::wait, fmt::format("job {} is running", status_.job)};
  }

  bool passes(Failure failure) {
    if (!failure) return true;
    // A lack of memory also keeps other steps from getting their nodes, so it is the cause.
    const bool is_cause = failure.error == Error::not_enough_memory && obstacle_.error != failure.error;
    if (!obstacle_ || is_cause) obstacle_ = std::move(failure);
    return false;
  }

  Failure check_not_stock(std::string_view command) const { return status_.stock ? stock_failure(command) : Failure{}; }

  MaybeStep cancel() {
    for (auto [job, drained] : state_.moves) {
      std::erase_if(drained, [&](GroupId id) { return !goal_.groups.contains(id); });
      if (drained.empty()) continue;
      std::string reason = fmt::format("job {} drains node group {}, which the file keeps", job, drained.front());
      return Step{.action = Action::cancel, .reason = std::move(reason), .groups = std::move(drained), .job = job};
    }
    return std::nullopt;
  }

  bool is_unconfigured() const { return goal_.configure && status_.generation == goal_.generation; }
  MaybeStep configure() { return is_unconfigured() ? goal_.configure : std::nullopt; }

  MaybeStep withdraw() {
    for (const auto& [id, values] : state_.live) {
      const config::Node* section = goal_.file.config.find(id);
      if (section == nullptr || section->kind != config::Kind::ndbd) continue;
      for (const auto& [name, value] : values) {
        const std::string wanted = config::effective(goal_.file.config, *section, name);
        if (wanted == value) continue;
        return Step{.action = Action::withdraw,
                    .reason = fmt::format("node {} has the live value {}={}, not {}", id, name, value, wanted),
                    .parameter = name};
      }
    }
    return std::nullopt;
  }

  // --- processes

  bool is_spare(const NodeStatus& n) const {
    const config::Node* section = goal_.file.config.find(n.id);
    return section != nullptr && config::is_spare(goal_.file.config, *section);
  }

  bool is_awaited(const NodeStatus& n) const {
    const config::Node* section = goal_.file.config.find(n.id);
    if (n.type == "api" || n.disabled || is_among(leaving_, n.id)) return false;
    if (!n.data()) return !n.connected && !config::is_inactive(goal_.file.config, *section);
    if (n.serves() && !n.stopping) return false;
    // A spare that has failed, or was replaced, may never return. That is a matter for `ndb-mgm check`.
    const bool was_replaced = n.replaces != 0 && n.replaces != n.id;
    if (is_spare(n)) return !n.failed_for_s && !was_replaced;
    return goal_.group_of(n.id) != kNoGroup;
  }

  // One of them goes, so the log may need the votes of all others.
  bool needs_servers() const {
    return std::ranges::any_of(leaving_, [&](NodeId id) { return !status_.node(id)->data(); });
  }

  // Groups, members or spares are missing, or rows are to spread, and no member has to leave its group or to restart
  // first.
  bool only_grows() const {
    if (status_.stock || needs_servers()) return false;
    bool grows = !state_.is_spread || goal_.groups.size() > status_.groups.size();
    for (const NodeStatus& n : status_.nodes) {
      if (n.data() && !n.group && is_spare(n) && is_awaited(n)) grows = true;
    }
    for (const Group& g : status_.groups) {
      if (!goal_.groups.contains(g.id) || !std::ranges::includes(goal_.groups.at(g.id), g.members)) return false;
      if (!is_complete(g)) grows = true;
    }
    const auto restarts_first = [&](const auto& pending) {
      const NodeStatus& n = *status_.node(pending.first);
      return n.group && later_steps_need_restart(n);
    };
    return grows && std::ranges::none_of(state_.pending, restarts_first);
  }

  // Its host may be away for days, and growth does not need it.
  bool starts_after_growth(const NodeStatus& n) const {
    const bool is_coming = n.linked() && !wire::asks_to_leave(n.doing);
    if (!n.group || is_coming || n.restarting) return false;
    const Group& g = *status_.group(*n.group);
    if (is_among(g.entering, n.id) || !g.leaving.empty()) return false;
    return status_.group_survives(n.id) && only_grows();
  }

  template <class Chosen>
  MaybeStep start(Chosen is_chosen) {
    Step step{Action::start, "not serving yet:"};
    for (const NodeStatus& n : status_.nodes) {
      if (!is_chosen(n) || !is_awaited(n)) continue;
      if (n.group && !n.linked() && !passes(check_room_of_member(state_, n.id, *n.group))) continue;
      step.reason += fmt::format("{} node {} on {}", step.nodes.empty() ? "" : ",", n.id, n.host);
      step.nodes.push_back(n.id);
    }
    if (step.nodes.empty()) return std::nullopt;
    return step;
  }
  MaybeStep start_members() {
    return start([&](const NodeStatus& n) { return n.group && !is_spare(n) && !starts_after_growth(n); });
  }
  MaybeStep start_others() {
    return start([&](const NodeStatus& n) {
      if (!n.data()) return needs_servers();
      if (starts_after_growth(n)) return false;
      return !is_spare(n) || n.incarnation == 0;
    });
  }
  // Last, so that a server or a spare that is down holds up nothing else.
  MaybeStep start_the_rest() {
    return start([](const NodeStatus&) { return true; });
  }

  bool later_steps_need_restart(const NodeStatus& n) const {
    if (status_.stock) return true;        // only then does it know the new nodes
    if (!n.group) return true;             // it has no rows to read yet
    if (needs_servers()) return true;      // its connect string may name no other one
    if (goal_.replicas == 1) return true;  // its peers are about to go
    return n.workers != config::settings_of(state_.config, *state_.config.find(n.id)).workers();
  }

  Failure check_restart(const NodeStatus& n) const {
    if (const std::string& why = state_.pending.at(n.id).why; !n.data() && moves_server(why))
      return {Error::illegal_change,
              fmt::format("node {} runs with another {}; stop it, and start it again", n.id, why)};
    if (!n.group) return {};
    if (status_.group_survives(n.id)) {
      const std::uint64_t next = config::settings_of(state_.config, *state_.config.find(n.id)).data_memory;
      const bool shrinks = next != 0 && next < n.memory_total.value_or(0);
      return shrinks ? check_room_to_serve(state_, n.id, *n.group) : check_room_of_member(state_, n.id, *n.group);
    }
    return {Error::would_lose_group,
            fmt::format("node {} must restart for {}, but no other member of node group {} is in sync", n.id,
                        state_.pending.at(n.id).why, *n.group)};
  }

  MaybeStep restart(bool all) {
    Step step{Action::restart};
    for (const auto& [id, pending] : state_.pending) {
      const NodeStatus& n = *status_.node(id);
      const bool is_running = n.data() ? n.serves() : n.connected && state_.unlisted.contains(id);
      if (!is_running) continue;
      if (is_among(leaving_, id) && !status_.stock) continue;
      if (n.group && n.group != goal_.group_of(id)) continue;  // once it has left its group
      if (!all && !later_steps_need_restart(n)) continue;
      if (!passes(check_restart(n))) continue;
      step.nodes.push_back(id);
      step.reason = fmt::format("{} must restart for {}", node_list(step.nodes), pending.why);
    }
    if (step.nodes.empty()) return std::nullopt;
    return step;
  }
  MaybeStep restart_for_later_steps() { return restart(false); }
  MaybeStep restart_the_rest() { return restart(true); }

  // --- members

  bool is_free(NodeId id) const { return !status_.node(id)->group && status_.node(id)->serves(); }

  Failure check_entry(NodeId id, const Group& g) const {
    if (Failure f = check_not_stock("ndb-nodegroup add")) return f;
    if (g.members.size() >= meta::kMembersMax)
      return {Error::wrong_number_of_nodes, fmt::format("node group {} can take no further member", g.id)};
    if (std::ranges::none_of(g.members, [&](NodeId member) { return status_.node(member)->serves(); }))
      return {Error::all_nodes_dead, fmt::format("no member of node group {} is in sync", g.id)};
    return check_room_of_member(state_, id, g.id);
  }

  MaybeStep add() {
    for (const Group& g : status_.groups) {
      if (!goal_.groups.contains(g.id)) continue;
      for (const NodeId id : goal_.groups.at(g.id)) {
        const bool is_under_way = is_among(g.entering, id) || is_among(g.leaving, id);
        if (is_under_way || (is_free(id) && passes(check_entry(id, g))))
          return Step{Action::add, fmt::format("node group {} lacks node {}", g.id, id), {id}, {g.id}};
      }
    }
    return std::nullopt;
  }

  MaybeStep create() {
    for (const auto& [id, members] : goal_.groups) {
      if (status_.group(id) != nullptr) continue;
      if (!std::ranges::all_of(members, [&](NodeId member) { return is_free(member); })) continue;
      const bool is_next = id == lowest_free_group(status_);
      if (!is_next && !passes(check_not_stock("ndb-nodegroup create --lowest-id"))) continue;
      return Step{
          Action::create, fmt::format("node group {}, of {}, is missing", id, node_list(members)), members, {id}};
    }
    return std::nullopt;
  }

  bool is_complete(const Group& g) const { return std::ranges::includes(g.members, goal_.groups.at(g.id)); }

  std::size_t zones_of(const std::vector<NodeId>& nodes) const {
    const std::map<NodeId, Place> places = places_in(status_);
    std::set<NodeId> zones;
    for (const NodeId id : nodes) zones.insert(places.at(id).zone);
    return zones.size();
  }

  Failure check_exit(NodeId id, const Group& g) const {
    if (Failure f = check_not_stock("ndb-nodegroup remove")) return f;
    const std::vector<NodeId>& wanted = goal_.groups.at(g.id);
    std::vector<NodeId> others = sound_members(status_, g);
    const bool counts = std::erase(others, id) != 0;
    const bool has_successor = wanted.size() == goal_.replicas;
    if (!counts && has_successor && !others.empty()) return {};
    if (others.size() < goal_.replicas) {
      return {Error::would_lose_group,
              fmt::format("without node {}, node group {} would have {} of {} replicas; it needs a free node first", id,
                          g.id, others.size(), goal_.replicas)};
    }
    if (is_complete(g) || zones_of(others) > 1) return {};
    if (zones_of(wanted) == 1 || zones_of(sound_members(status_, g)) == 1) return {};
    return {
        Error::would_lose_group,
        fmt::format("without node {}, node group {} would lie within one zone; it needs a free node first", id, g.id)};
  }

  MaybeStep take_out(Action action) {
    for (const Group& g : status_.groups) {
      if (!goal_.groups.contains(g.id)) continue;
      for (const NodeId id : g.members) {
        const GroupId next = goal_.group_of(id);
        if (next == g.id || (next == kNoGroup) != (action == Action::remove)) continue;
        // The cluster lets no member go while another one enters.
        if (!g.entering.empty() && !is_among(g.entering, id)) continue;
        if (!passes(check_exit(id, g))) continue;
        std::string reason = fmt::format("node {} is still in node group {}", id, g.id);
        if (next != kNoGroup) reason += fmt::format(", but belongs in node group {}", next);
        return Step{action, std::move(reason), {id}, {g.id}};
      }
    }
    return std::nullopt;
  }
  MaybeStep release() { return take_out(Action::release); }
  MaybeStep remove() { return take_out(Action::remove); }

  // --- rows

  std::vector<GroupId> surplus_groups() const {
    std::vector<GroupId> surplus;
    for (const Group& g : status_.groups) {
      if (!goal_.groups.contains(g.id)) surplus.push_back(g.id);
    }
    return surplus;
  }

  Failure check_move(const std::vector<GroupId>& drained) const {
    if (drained.size() < status_.groups.size()) return check_room_for_move(state_, drained);
    return {Error::wrong_number_of_nodes,
            "the rows have no node group to go to, because the new groups need the old ones' members"};
  }

  MaybeStep drain() {
    const std::vector<GroupId> surplus = surplus_groups();
    if (surplus.empty()) return std::nullopt;
    if (!passes(status_.stock ? stock_failure("ndb-reorg start --drain") : check_move(surplus))) return std::nullopt;
    const char* groups = surplus.size() == 1 ? "group" : "groups";
    return Step{Action::drain,
                fmt::format("the file has no place for node {} {}", groups, view::join_ids(surplus, ", ")),
                {},
                surplus};
  }

  MaybeStep spread() {
    if (state_.is_spread) return std::nullopt;
    if (goal_.allows(Action::drain) && !surplus_groups().empty()) return std::nullopt;
    if (!passes(check_move({}))) return std::nullopt;
    return Step{Action::spread, "the rows are not spread over the node groups and their workers"};
  }

  MaybeStep retire() {
    if (leaving_.empty() || obstacle_) return std::nullopt;
    if (std::ranges::any_of(leaving_, [&](NodeId id) { return status_.node(id)->group.has_value(); }))
      return std::nullopt;
    return Step{
        Action::retire, "the file lacks " + node_list(leaving_), leaving_, {}, last_configuration(goal_.file, state_)};
  }

  const Goal& goal_;
  const State& state_;
  const ClusterStatus& status_;
  const std::vector<NodeId> leaving_;
  Failure obstacle_;  // the first one
};

Result<Plan> plan_for(const File& file, const Wishes& wishes, const State& state, bool refills_groups) {
  auto goal = choose_goal(file, wishes, state, refills_groups);
  if (!goal) return goal.failure();
  auto steps = foresee_steps(state, [&](const State& now) { return next_step(*goal, now); });
  if (!steps) return steps.failure();
  return Plan{std::move(*goal), std::move(*steps)};
}

}  // namespace

NextStep next_step(const Goal& goal, const State& state) { return Rules(goal, state).next(); }

Result<std::vector<Step>> foresee_steps(State state, const std::function<NextStep(const State&)>& next) {
  std::vector<Step> steps;
  while (steps.size() < kStepsMax) {
    NextStep found = next(state);
    if (!found) return found.failure();
    MaybeStep& step = *found;
    if (!step) return steps;
    take_step(&state, *step);
    steps.push_back(std::move(*step));
  }
  return {Error::internal, "the plan does not end: " + steps.back().reason};
}

Result<Plan> make_plan(const std::string& text, const Wishes& wishes, const State& state) {
  const Result<File> file = read_file_for(state, text);
  if (!file) return file.failure();
  Result<Plan> plan = plan_for(*file, wishes, state, true);
  if (!wishes.only.empty()) {
    // A stored DataMemory that the rows exceed would keep the next failed node from returning.
    const auto configures = [](const Step& step) { return step.action == Action::configure; };
    if (!plan || std::ranges::none_of(plan->steps, configures)) return plan;
    Wishes all = wishes;
    all.only.clear();
    const Result<Plan> whole = make_plan(text, all, state);
    return whole.error() == Error::not_enough_memory ? whole : plan;
  }
  if (plan) return plan;
  // Nodes that are too small to take over a group may still hold its rows together.
  Result<Plan> with_new_groups = plan_for(*file, wishes, state, false);
  if (with_new_groups) return with_new_groups;
  return plan;
}

}  // namespace ndb::admin::converge
