// The planner of ndb-converge, against the rules of the metadata log and of `ndb-config apply`.
#include <catch2/catch.hpp>

#include "admin/converge/planner.h"
#include "admin/converge/repair.h"
#include "admin/converge/script.h"
#include "base/prng.h"
#include "base/text.h"
#include "config/image.h"
#include "config/roles.h"
#include "config/settings.h"
#include "meta/command.h"
#include "meta/members.h"
#include "view/numbers.h"

namespace {

using namespace ndb;
using namespace ndb::admin::converge;
using Catch::Matchers::Contains;
using Passing = meta::ChangeMembers::Step;

constexpr std::uint64_t kMiB = 1 << 20;
const Wishes kMayShrink{.allow_shrink = true};

struct Sketch {
  std::size_t replicas = 2;
  std::map<NodeId, std::string> nodes{};  // the lines of their sections
  std::string defaults{};

  std::string text() const {
    std::string all =
        fmt::format("[ndbd default]\nNoOfReplicas={}\n{}\n[ndb_mgmd]\nNodeId=200\nHostName=m\n", replicas, defaults);
    for (const auto& [id, lines] : nodes) all += fmt::format("[ndbd]\nNodeId={0}\nHostName=h{0}\n{1}\n", id, lines);
    return all + "[mysqld]\n";
  }
  Sketch with(NodeId id, const std::string& lines = {}) const {
    Sketch other = *this;
    other.nodes[id] = lines;
    return other;
  }
};

Sketch sketch(std::size_t replicas, NodeId first, NodeId last, const std::string& defaults = {}) {
  Sketch s{.replicas = replicas, .defaults = defaults};
  for (NodeId id = first; id <= last; id++) s.nodes[id];
  return s;
}

std::string zone(std::uint64_t number) { return fmt::format("LocationDomainId={}\n", number); }

// A catalog that takes steps as the cluster would. It shares no code with the planner's model.
class Cluster {
 public:
  explicit Cluster(const Sketch& first, std::uint64_t bytes_a_group = kMiB) {
    configure(first.text());
    meta::StartCluster start;
    for (const auto& [id, lines] : first.nodes) {
      join(id);
      start.nodes.push_back(id);
    }
    must(start);
    for (const auto& [id, g] : c_.groups) bytes_[id] = bytes_a_group;
    spread_over_ = layout();
  }

  const meta::Catalog& catalog() const { return c_; }
  const config::Config& config() const { return config_; }
  bool serves(NodeId id) const { return c_.node(id)->state == meta::NodeState::in_sync; }
  void end(NodeId id, bool fails) { must(meta::NodeDown{id, c_.node(id)->incarnation, "", false, 0, fails ? 1 : 0}); }
  void start(NodeId id) {
    if (c_.node(id)->state != meta::NodeState::joining) join(id);
    const meta::Group* g = c_.group(c_.node(id)->group);
    // A node that is joining keeps the memory that it has started with.
    if (g != nullptr) CHECK(bytes_[g->id] * 93 / 100 <= std::max(memory(id), started_with_[id]));
    must(meta::NodeInSync{id, c_.node(id)->incarnation, g == nullptr ? 0 : g->content_view()});
  }

  State state() const {
    State s{{}, config(), pending_, spread_over_ == layout(), bytes_};
    s.status.generation = c_.generation;
    s.status.feature_level = c_.feature_level;
    s.status.replicas = meta::wanted_replicas(c_);
    for (const auto& [id, n] : c_.nodes) s.status.nodes.push_back(status_of(n));
    for (const NodeId id : meta::spares_of(c_))
      std::ranges::find(s.status.nodes, id, &view::NodeStatus::id)->spare = true;
    for (const auto& [id, g] : c_.groups) {
      s.status.groups.push_back({id, g.members});
      auto& told = s.status.groups.back();
      for (const auto& [node, passage] : g.passages)
        (passage == meta::Passage::leaving ? told.leaving : told.entering).push_back(node);
    }
    return s;
  }

  // `whole`: else the run is interrupted in the middle of the step.
  void take(const Step& step, bool whole = true) {
    const Action a = step.action;
    if (a == Action::create) must(meta::CreateGroups{{step.nodes}, step.groups[0]});
    if (a == Action::spread || a == Action::drain) move_rows(step.groups, whole);
    if (a == Action::add) must(meta::ChangeMembers{Passing::add, step.groups[0], step.nodes[0], 0, step.replaces});
    if (a == Action::remove || a == Action::release) take_out(step.groups[0], step.nodes[0], whole);
    for (const NodeId id : step.nodes) {
      if (a == Action::restart && c_.node(id)->group != kNoGroup) CHECK(copies(c_.node(id)->group).size() > 1);
      if ((a == Action::restart || a == Action::retire) && c_.node(id)->state != meta::NodeState::down) end(id, false);
      if (!whole) return;
      if ((a == Action::start || a == Action::restart || a == Action::add) && !serves(id)) start(id);
    }
    if (!step.text.empty()) configure(step.text);
  }

  // The steps in short, or the refusal.
  std::string converge(const Sketch& file, const Wishes& wishes = kMayShrink) {
    const auto plan = make_plan(file.text(), wishes, state());
    if (!plan) return plan.failure().sentence();
    std::string told = take_all(plan->steps);
    const auto again = make_plan(file.text(), wishes, state());
    CHECK((again.ok() && again->steps.empty()));
    return told;
  }
  std::string repair(std::uint64_t after_s = 60) {
    std::string told = take_all(*foresee_steps(state(), [&](const State& s) { return next_repair(s, after_s).step; }));
    for (const std::string& why : next_repair(state(), after_s).unrepaired) told += why;
    return told;
  }
  std::string replace(NodeId member) {
    const auto steps = foresee_steps(state(), [&](const State& s) { return next_replacement(s, member); });
    return steps ? take_all(*steps) : steps.failure().sentence();
  }

  std::vector<NodeId> copies(GroupId group) const {
    std::vector<NodeId> members = c_.group(group)->members;
    std::erase_if(members, [&](NodeId id) { return !serves(id); });
    return members;
  }
  std::size_t zones(const std::vector<NodeId>& nodes) const {
    std::set<std::string> all;
    for (const NodeId id : nodes) all.insert(config::effective(config(), *config().find(id), "LocationDomainId"));
    return all.size();
  }

 private:
  void must(meta::CommandBody body) {
    const meta::CommandResult result = meta::apply(&c_, c_.version + 1, {{}, 0, std::move(body)});
    if (result.error != Error::ok) FAIL(result.text);
  }

  std::string take_all(const std::vector<Step>& steps) {
    std::string told;
    for (const Step& step : steps) {
      take(step);
      told += kActionNames[static_cast<std::size_t>(step.action)];
      if (!step.nodes.empty()) told += " " + view::join_ids(step.nodes);
      if (!step.groups.empty()) told += " g" + view::join_ids(step.groups);
      told += "; ";
    }
    return told;
  }

  static view::NodeStatus status_of_server(const meta::Node& n) {
    view::NodeStatus s;
    s.id = n.id;
    s.host = n.host;
    s.type = n.type == meta::NodeType::mgm ? "mgm" : "api";
    s.connected = true;
    return s;
  }
  view::NodeStatus status_of(const meta::Node& n) const {
    view::NodeStatus s = status_of_server(n);
    if (n.type != meta::NodeType::data) return s;
    s.type = "data";
    s.connected = n.state != meta::NodeState::down;
    s.state = s.connected ? "joining" : "down";
    if (serves(n.id)) s.state = "in_sync";
    if (n.group != kNoGroup) s.group = n.group;
    if (n.failed_s != 0) s.failed_for_s = 100;
    s.zone = static_cast<std::uint32_t>(config::effective_number(config(), *config().find(n.id), "LocationDomainId"));
    s.incarnation = n.incarnation;
    s.workers = n.workers;
    s.replaces = n.replaces;
    s.memory_configured = memory(n.id);
    return s;
  }

  std::uint64_t memory(NodeId id) const { return config::effective_number(config(), *config().find(id), "DataMemory"); }
  std::uint8_t workers(NodeId id) const { return config::settings_of(config(), *config().find(id)).workers(); }
  void join(NodeId id) {
    must(meta::NodeJoins{id, id, "", 1, workers(id), c_.generation});
    pending_.erase(id);
    started_with_[id] = memory(id);
  }

  void configure(const std::string& text) {
    const config::Config next = config::parse_running(text).config;
    if (c_.started) {
      for (const auto& p : config::check_change(config(), next, {}, {}, config::members_of(c_.nodes))) {
        if (p.severity == config::Severity::error) FAIL(p.text);
      }
      REQUIRE((config::has_whole_groups(next) || config::changes_replicas(config(), next)));
    }
    meta::ChangeConfig change{c_.generation, 1, {}, meta::kNewestLevel};
    change.generation.image = std::make_shared<meta::StoredConfig>(config::to_image(next, text, "tests"));
    must(change);
    config_ = next;
    pending_.clear();
    for (const auto& [id, n] : c_.nodes) {
      if (n.state != meta::NodeState::down && (n.workers != workers(id) || memory(id) < started_with_[id]))
        pending_[id];
    }
  }

  void take_out(GroupId group, NodeId id, bool whole) {
    must(meta::ChangeMembers{Passing::remove, group, id});
    if (whole && c_.node(id)->group == group)
      must(meta::ChangeMembers{Passing::finish, group, id, c_.group(group)->view});
  }

  std::uint64_t capacity_mib(GroupId group) const {
    return memory(std::ranges::min(c_.group(group)->members, {}, [&](NodeId n) { return memory(n); })) / kMiB;
  }

  // Each group's percentage of the memory.
  std::map<GroupId, std::uint64_t> layout(const std::vector<GroupId>& drained = {}) const {
    std::map<GroupId, std::uint64_t> shares;
    std::uint64_t total_mib = 0;
    for (const auto& [id, g] : c_.groups) {
      if (std::ranges::count(drained, id) == 0) total_mib += shares[id] = capacity_mib(id);
    }
    for (auto& [id, share] : shares) share = 100 * share / std::max<std::uint64_t>(total_mib, 1);
    return shares;
  }

  void move_rows(const std::vector<GroupId>& drained, bool whole) {
    spread_over_ = layout(drained);
    std::uint64_t rows = 0, total_mib = 0;
    for (const auto& [id, bytes] : bytes_) rows += bytes;
    bytes_.clear();
    for (const auto& [id, share] : spread_over_) total_mib += bytes_[id] = capacity_mib(id);
    for (auto& [id, size] : bytes_) size = rows * size / std::max<std::uint64_t>(total_mib, 1);
    for (const GroupId id : drained) {
      if (whole) must(meta::DropGroup{id});
    }
  }

  meta::Catalog c_;
  config::Config config_;
  std::map<NodeId, admin::PendingRestart> pending_;
  std::map<NodeId, std::uint64_t> started_with_;  // DataMemory
  std::map<GroupId, std::uint64_t> bytes_;
  std::map<GroupId, std::uint64_t> spread_over_;
};

// Nodes 1 to 12 keep their zones. `plain`: with equal nodes and no NodeGroup, so that nothing is in the way.
Sketch draw_file(Prng& prng, std::uint64_t zones, const Cluster* cluster, bool plain) {
  Sketch s{.replicas = prng.between(plain ? 2 : 1, 4)};
  s.defaults = fmt::format("DataMemory=200M\nMaxNoOfExecutionThreads={}", prng.chance(0.2) ? 4 : 2);
  const std::size_t holders = s.replicas * prng.between(1, std::min<std::size_t>(4, 9 / s.replicas));
  for (const std::size_t all = holders + prng.below(3); s.nodes.size() < all;) {
    const auto id = static_cast<NodeId>(prng.between(1, 12));
    std::string lines = zone(1 + id % zones);
    if (!plain && prng.chance(0.4)) lines += fmt::format("DataMemory={}M\n", 25 << prng.below(5));
    const meta::Node* now = cluster == nullptr ? nullptr : cluster->catalog().node(id);
    if (s.nodes.size() >= holders) {
      lines += "Spare=true";
    } else if (!plain && now != nullptr && now->group != kNoGroup && prng.chance(0.1)) {
      lines += fmt::format("NodeGroup={}", prng.chance(0.5) ? kNoGroup : prng.below(3));
    }
    s.nodes.emplace(id, lines);
  }
  return s;
}

void check_end(const Cluster& cluster, const Sketch& file) {
  const meta::Catalog& c = cluster.catalog();
  const config::Config wanted = config::parse_running(file.text()).config;
  for (const config::Change& change : config::diff(cluster.config(), wanted)) CHECK(change.parameter == "NodeGroup");
  for (const auto& [id, lines] : file.nodes) {
    CHECK((c.node(id)->group == kNoGroup) == config::is_spare(wanted, *wanted.find(id)));
    if (const GroupId group = config::written_group(wanted, *wanted.find(id)).value_or(kNoGroup); group != kNoGroup)
      CHECK(c.node(id)->group == group);
  }
  for (const auto& [id, g] : c.groups) {
    CHECK(g.members.size() == file.replicas);
    CHECK(meta::staying_members(c, g) == g.members);
  }
  const State state = cluster.state();
  CHECK(state.is_spread);
  for (const auto& [id, restart] : state.pending) CHECK_FALSE(cluster.serves(id));
  const config::Config printed = config::with_real_roles(cluster.config(), c.nodes);
  for (const config::Node& n : printed.nodes) CHECK(n.group == c.node(n.id)->group);
  for (const std::string& text : {file.text(), config::print_ini(printed)}) {
    const auto plan = make_plan(text, {}, state);
    CHECK((plan.ok() && plan->steps.empty()));
  }
}

// False: it was interrupted.
bool follow(Cluster& cluster, const Plan& plan, Prng& prng, double interruptions) {
  const Cluster before = cluster;
  const bool follows_script = prng.chance(0.3);
  for (std::size_t taken = 0;; taken++) {
    REQUIRE(taken < 50);
    NextStep next = std::optional<Step>();
    if (!follows_script) next = next_step(plan.goal, cluster.state());
    if (follows_script && taken < plan.steps.size()) next = std::optional(plan.steps[taken]);
    REQUIRE(next.failure().text.empty());
    const std::optional<Step>& step = *next;
    if (!step) return true;
    INFO(step->reason);
    const bool is_last = prng.chance(interruptions);
    cluster.take(*step, !is_last || prng.chance(0.5));
    if (is_last) return false;
    for (const auto& [id, g] : cluster.catalog().groups) {
      const meta::Group* old = before.catalog().group(id);
      const std::vector<NodeId> had = old == nullptr ? g.members : meta::staying_members(before.catalog(), *old);
      CHECK(cluster.copies(id).size() >= std::min(had.size(), plan.goal.replicas));
      if (old == nullptr || !plan.goal.groups.contains(id)) continue;
      if (before.zones(had) > 1 && cluster.zones(plan.goal.groups.at(id)) > 1)
        CHECK(cluster.zones(cluster.copies(id)) > 1);
    }
  }
}

// How many runs have reached their file.
std::size_t converge_at_random(std::uint64_t first_seed, std::uint64_t seeds) {
  std::size_t reached = 0;
  for (std::uint64_t seed = first_seed; seed < first_seed + seeds; seed++) {
    Prng prng(seed);
    const std::uint64_t zones = prng.between(1, 4);
    const bool plain = prng.chance(0.4);
    Sketch file = draw_file(prng, zones, nullptr, plain);
    Cluster cluster(file, 20 * kMiB);
    bool has_ended = true;
    for (int run = 1; run <= 4; run++) {
      for (const auto& [id, g] : std::map(cluster.catalog().groups)) {
        const std::vector<NodeId> sound = meta::staying_members(cluster.catalog(), g);
        if (sound.size() > 1 && prng.chance(0.2)) cluster.end(sound[prng.below(sound.size())], true);
      }
      const bool resumes = !has_ended && prng.chance(0.5);
      if (!resumes) file = draw_file(prng, zones, &cluster, plain);
      INFO("seed " << seed << ", run " << run << "\n" << file.text());
      const auto plan = make_plan(file.text(), kMayShrink, cluster.state());
      if (plain) REQUIRE(plan.failure().text.empty());
      REQUIRE(plan.error() != Error::internal);
      has_ended = !plan || follow(cluster, *plan, prng, run == 4 ? 0 : 0.15);
      if (!plan || !has_ended) continue;
      check_end(cluster, file);
      reached++;
    }
  }
  return reached;
}

}  // namespace

TEST_CASE("converge: random runs end at their file, and keep the redundancy") {
  CHECK(converge_at_random(1, 100) > 100);
}
TEST_CASE("converge: many more random runs", "[.long]") { CHECK(converge_at_random(101, 3000) > 3000); }

TEST_CASE("converge: growth, replicas, workers and shrinking") {
  Cluster c(sketch(2, 1, 2));
  CHECK(c.converge(sketch(2, 1, 6), {}) == "configure; start 3,4,5,6; create 3,4 g1; create 5,6 g2; spread; ");
  CHECK(c.converge(sketch(3, 1, 6), {}) == "configure; drain g2; add 5 g0; add 6 g1; ");
  CHECK(c.converge(sketch(3, 1, 6, "MaxNoOfExecutionThreads=4"), {}) == "configure; restart 1,2,3,4,5,6; spread; ");
  CHECK(c.converge(sketch(1, 1, 1)) ==
        "configure; restart 1; remove 2 g0; remove 5 g0; drain g1; spread; retire 2,3,4,5,6; ");
}

TEST_CASE("converge: a new zone gets no whole group, and nodes of one size share a group") {
  const Sketch two = Sketch().with(1, zone(1)).with(2, zone(2));
  CHECK(Cluster(two).converge(two.with(3, zone(3)).with(4, zone(3))) ==
        "configure; start 3,4; add 3 g0; release 2 g0; create 2,4 g1; spread; ");
  CHECK_THAT(Cluster(sketch(2, 1, 2)).converge(sketch(2, 1, 6).with(3, "DataMemory=1G").with(5, "DataMemory=1G")),
             Contains("create 3,5 g1; create 4,6 g2"));
}

TEST_CASE("converge: rows move first where the nodes are too small for them") {
  const Cluster full(sketch(2, 1, 2, "DataMemory=100M"), 80 * kMiB);
  CHECK(Cluster(full).converge(sketch(2, 1, 4, "DataMemory=50M")) ==
        "configure; start 3,4; create 3,4 g1; spread; restart 1,2; ");
  CHECK_THAT(Cluster(full).converge(sketch(2, 3, 6, "DataMemory=45M")),
             Contains("create 3,4 g1; create 5,6 g2; drain g0"));
}

TEST_CASE("converge: what cannot be reached is refused before the first step") {
  Cluster c(sketch(2, 1, 4, "DataMemory=100M"), 80 * kMiB);
  CHECK_THAT(c.converge(sketch(2, 1, 2, "DataMemory=200M"), {}), Contains("removes nodes 3, 4; if that is intended"));
  CHECK_THAT(c.converge(sketch(1, 1, 4), {}), Contains("lowers NoOfReplicas"));
  CHECK_THAT(c.converge(sketch(2, 1, 2).with(3, "Spare=1").with(4, "Spare=1"), {}), Contains("--allow-shrink"));
  CHECK_THAT(c.converge(sketch(2, 1, 2)), Contains("at node 1") && Contains("are missing"));
  CHECK_THAT(c.converge(sketch(2, 1, 4, "DataMemory=50M")), Contains("are missing"));
  CHECK_THAT(c.converge(sketch(2, 1, 5)), Contains("add 1 more"));
  CHECK_THAT(c.converge(sketch(2, 1, 4, "Diskless=1")), Contains("stop of the whole cluster"));
  CHECK_THAT(c.converge(sketch(2, 1, 4).with(1, "NodeGroup=1").with(3, "NodeGroup=0")), Contains("needs a free node"));
  CHECK(c.catalog().generation == 1);
  CHECK_THAT(Cluster(sketch(1, 1, 1)).converge(sketch(1, 1, 1, "DataMemory=50M")), Contains("no other member"));
}

TEST_CASE("converge: 48 nodes in three zones") {
  Sketch small, large{.replicas = 3};
  for (NodeId id = 1; id <= 48; id++) large.nodes[id] = zone(id <= 24 ? 1u + id % 2u : 1u + (id - 25u) / 8u);
  small.nodes = {large.nodes.begin(), large.nodes.find(25)};
  Cluster c(small);
  c.converge(large);
  CHECK(c.catalog().groups.size() == 16);
  for (const auto& [id, g] : c.catalog().groups) CHECK(c.zones(g.members) > 1);
}

TEST_CASE("converge: a spare replaces only a failed member, in a zone that the group lacks") {
  Cluster c(Sketch().with(1, zone(1)).with(2, zone(2)).with(3, zone(1) + "Spare=1"));
  c.end(1, false);
  CHECK(c.repair().empty());
  c.start(1);
  c.end(2, true);
  CHECK_THAT(c.repair(), Contains("no spare is in a zone"));
  c.start(2);
  c.end(1, true);
  CHECK(c.repair(101).empty());
  CHECK(c.repair() == "add 3 g0; remove 1 g0; ");
  c.end(2, true);
  CHECK_THAT(c.repair(), Contains("no spare is left"));
}

TEST_CASE("converge: a repair names every group that it leaves short") {
  Cluster c(sketch(2, 1, 4).with(5, "Spare=1"));
  CHECK(next_repair(c.state(), 0).short_groups.empty());
  c.end(1, false);
  c.end(3, true);
  const Repair repair = next_repair(c.state(), 101);
  REQUIRE(repair.short_groups.size() == 2);
  CHECK_THAT(repair.short_groups[0], Contains("node group 0 stays with 1 of 2 copies: node 1 is down"));
  CHECK_THAT(repair.short_groups[1], Contains("node group 1 stays with 1 of 2 copies: node 3 failed"));
}

TEST_CASE("converge: a named member is replaced whatever its state, and only once") {
  const Sketch file = sketch(2, 1, 2).with(3, "Spare=1");
  Cluster c(file);
  if (GENERATE(false, true)) c.end(2, false);
  if (GENERATE(false, true)) c.take(next_replacement(c.state(), 2)->value_or(Step()), false);
  CHECK_THAT(c.replace(2), Catch::EndsWith("remove 2 g0; "));
  CHECK(c.copies(0) == std::vector<NodeId>{1, 3});
  CHECK(c.replace(2).empty());
  CHECK(c.converge(file, {}).empty());
}

TEST_CASE("converge: a replacement that could not end is refused before it begins") {
  Cluster c(sketch(2, 1, 2).with(3, "Spare=1"));
  CHECK_THAT(c.replace(3), Contains("it is in no node group"));
  CHECK_THAT(c.replace(9), Contains("no data node 9"));
  c.end(1, true);
  CHECK_THAT(c.replace(2), Contains("start or replace the others first"));
  CHECK(c.catalog().group(0)->members.size() == 2);
  c.end(3, false);
  CHECK_THAT(c.replace(1), Contains("no spare is left"));
}

TEST_CASE("converge: no series of repairs is undone by the old file") {
  Sketch file = sketch(2, 1, 4).with(5, "Spare=1").with(6, "Spare=1");
  Cluster c(file);
  Prng prng(1);
  for (int failure = 0; failure < 20; failure++) {
    const NodeId lost = c.copies(static_cast<GroupId>(prng.below(2)))[prng.below(2)];
    c.end(lost, true);
    if (prng.chance(0.5)) c.take(next_repair(c.state(), 0).step.value_or(Step()), false);
    CHECK_THAT(c.repair(), Contains(fmt::format("remove {}", lost)));
    CHECK(c.converge(file, {}).empty());
    c.start(lost);
    file.defaults = fmt::format("TransactionInactiveTimeout={}", 1000 + failure);
    CHECK(c.converge(file, {}) == "configure; ");
    CHECK(meta::spares_of(c.catalog()).size() == 2);
  }
}

TEST_CASE("converge: a new node in the place of the failed one frees the spare") {
  Cluster c(sketch(2, 1, 2).with(3, "Spare=1"));
  c.end(2, true);
  c.repair();
  CHECK(c.converge(Sketch().with(1).with(3, "Spare=1").with(4)) ==
        "configure; start 4; add 4 g0; remove 3 g0; retire 2; ");
  CHECK(meta::spares_of(c.catalog()) == std::set<NodeId>{3});
}

TEST_CASE("converge: a second spare completes the repair of the first") {
  const Sketch file = sketch(2, 1, 2).with(3, "Spare=1").with(4, "Spare=1");
  Cluster c(file);
  c.end(2, true);
  c.take(next_repair(c.state(), 0).step.value_or(Step()));
  c.end(3, true);
  CHECK(c.repair() == "add 4 g0; remove 2 g0; remove 3 g0; ");
  CHECK(c.converge(file, {}).empty());
}

TEST_CASE("converge: a failed member that has returned stays while its group needs the copy") {
  Cluster c(sketch(2, 1, 2).with(3, "Spare=1").with(4, "Spare=1"));
  c.end(2, true);
  c.take(next_repair(c.state(), 0).step.value_or(Step()));
  c.end(3, false);
  CHECK_THAT(c.repair(), Contains("spare 3, which replaces it, does not serve"));
  c.start(3);
  c.start(2);
  c.end(1, true);
  CHECK(c.repair(101).empty());
  CHECK(c.repair() == "add 4 g0; remove 2 g0; remove 1 g0; ");
}

TEST_CASE("converge: a spare that has stepped in stays a member when the groups change") {
  Cluster c(sketch(2, 1, 4).with(5, "Spare=1"));
  c.end(4, true);
  c.repair();
  const Sketch merged = sketch(4, 1, 4).with(5, "Spare=1");
  CHECK(Cluster(c).converge(Sketch{.replicas = 4}.with(1).with(2).with(3).with(5, "Spare=1")) ==
        "configure; drain g1; add 3 g0; add 5 g0; retire 4; ");
  CHECK(Cluster(c).converge(sketch(2, 1, 2).with(5, "Spare=1")) == "configure; drain g1; retire 3,4; ");
  const auto plan = make_plan(merged.text(), {}, c.state());
  REQUIRE(plan->steps.size() > 2);
  c.take(plan->steps[0]);
  c.take(plan->steps[1]);
  CHECK(c.converge(merged, {}) == "add 3 g0; add 5 g0; ");
}

TEST_CASE("converge: no series of repairs is undone by merging and splitting groups") {
  Cluster c(sketch(2, 1, 4).with(5, "Spare=1"));
  Prng prng(1);
  for (int failure = 0; failure < 10; failure++) {
    const NodeId lost = c.copies(static_cast<GroupId>(prng.below(2)))[prng.below(2)];
    c.end(lost, true);
    c.repair();
    for (const std::size_t replicas : {4U, 2U}) {
      const Sketch file = sketch(replicas, 1, 4).with(5, "Spare=1");
      c.converge(file);
      REQUIRE(c.catalog().groups.size() == 4 / replicas);
      CHECK_FALSE(c.serves(lost));
    }
    c.start(lost);
    CHECK(meta::spares_of(c.catalog()) == std::set<NodeId>{lost});
  }
}

TEST_CASE("converge: roles that the cluster has already need no generation") {
  Cluster c(sketch(2, 1, 2).with(3, "Spare=1"));
  c.end(2, true);
  Cluster by_hand = c;
  by_hand.take({Action::add, {}, {3}, {0}});
  by_hand.take({Action::remove, {}, {2}, {0}});
  CHECK(by_hand.converge(sketch(2, 1, 3).with(2, "NodeGroup=65536")).empty());
  CHECK(meta::spares_of(by_hand.catalog()).empty());
  c.repair();
  const Sketch freed = Sketch().with(1).with(3, "Spare=1").with(4);
  c.take(make_plan(freed.text(), kMayShrink, c.state())->steps.at(0));
  CHECK(c.converge(freed) == "start 4; add 4 g0; remove 3 g0; retire 2; ");
}

TEST_CASE("converge: a spare that was stopped starts last, and one that has failed is not awaited") {
  const Sketch file = sketch(2, 1, 2, "DataMemory=50M").with(3, "Spare=1").with(4, "Spare=1");
  Cluster c(sketch(2, 1, 2).with(3, "Spare=1").with(4, "Spare=1"));
  c.end(3, false);
  c.end(4, true);
  CHECK(c.converge(file) == "configure; restart 1,2; start 3; ");
}

TEST_CASE("converge: a member that is away starts after growth, but before any other member leaves or restarts") {
  Cluster c(sketch(2, 1, 4));
  c.end(2, GENERATE(false, true));
  CHECK(Cluster(c).converge(sketch(2, 1, 6)) == "configure; start 5,6; create 5,6 g2; spread; start 2; ");
  CHECK(Cluster(c).converge(sketch(3, 1, 6)) == "configure; start 5,6; add 5 g0; add 6 g1; start 2; ");
  CHECK(Cluster(c).converge(sketch(2, 1, 4).with(5, "Spare=1")) == "configure; start 5; start 2; ");
  CHECK(Cluster(c).converge(sketch(2, 1, 2)) == "start 2; drain g1; retire 3,4; ");
  CHECK_THAT(Cluster(c).converge(sketch(2, 1, 6, "MaxNoOfExecutionThreads=4")),
             Contains("configure; start 2; restart"));
}

TEST_CASE("converge: it cancels only the drain of a group that stays, and gives its pace to every move") {
  State s = Cluster(sketch(2, 1, 4)).state();
  s.status.job = 7;
  s.moves = {{7, {1}}};
  s.is_spread = false;
  const auto script_for = [&](const Sketch& file) {
    State now = s;
    std::string script;
    const auto plan = make_plan(file.text(), kMayShrink, s);
    for (const Step& step : plan->steps) {
      const auto commands =
          commands_of(step, now, {.start_hook = {}, .stop_hook = {}, .message = {}, .pace = {"--rate=5"}});
      for (const Invocation& command : *commands) {
        if (command.words[0] == "ndb-reorg") script += shell_line(command.words).substr(9) + ";";
      }
      take_step(&now, step);
    }
    return script;
  };
  CHECK(script_for(sketch(2, 1, 4)) == " cancel --job=7; wait --job=7 --timeout=0; start --all --wait --rate=5;");
  CHECK_THAT(
      script_for(sketch(2, 1, 2)),
      Catch::StartsWith(" set --job=7 --rate=5; wait --job=7 --timeout=0; start --all --drain=1 --wait --rate=5;"));
}

TEST_CASE("converge: a difference has its old and its new value, and a spelling is none") {
  const State s = Cluster(sketch(2, 1, 2, "DataMemory=50M\nDataDir=/a/b")).state();
  CHECK(make_plan(sketch(2, 1, 2, "DataMemory=1G\nDataDir=/a/b").text(), {}, s)->steps.at(0).reason ==
        "the configuration differs: DataMemory from 50M to 1G (nodes 1, 2)");
  const auto differs = [&](const std::string& path) {
    std::string text = sketch(2, 1, 2, "DataMemory=50M\nDataDir=" + path).text();
    text.replace(text.find("=h1"), 3, "=H1");
    return !config::diff(s.config, config::parse_running(text).config).empty();
  };
  for (const char* path : {"/a/b/", "//a//b", "/a/./b/."}) CHECK_FALSE(differs(path));
  for (const char* path : {"a/b", "/a/B", "/a/b/c", "/a/c/../b", "/a/b."}) CHECK(differs(path));
}

TEST_CASE("converge: it foresees the memory for new workers, a large key and merging groups") {
  State s = Cluster(sketch(2, 1, 2), 70 * kMiB).state();
  const std::string workers = sketch(2, 1, 2, "MaxNoOfExecutionThreads=4").text();
  const std::string smaller = sketch(2, 3, 6, "DataMemory=45M").text();
  for (const std::string& file : {workers, smaller}) {
    s.grain = {0, kMiB, 10};
    CHECK(make_plan(file, kMayShrink, s).ok());
    s.grain = {0, 60 * kMiB, 100};
    CHECK(make_plan(file, kMayShrink, s).error() == Error::not_enough_memory);
  }
  CHECK_THAT(Cluster(sketch(2, 1, 4), 9 * kMiB).converge(Sketch().with(2).with(5, "DataMemory=12M")),
             Contains("DataMemory"));
}

TEST_CASE("converge: data nodes restart while their management server is still there") {
  std::string file = sketch(2, 1, 2, "DataMemory=50M").text();
  file.replace(file.find("NodeId=200\nHostName=m"), 21, "NodeId=210\nHostName=n");
  const auto plan = make_plan(file, kMayShrink, Cluster(sketch(2, 1, 2)).state());
  REQUIRE(plan->steps.size() == 4);
  CHECK(plan->steps.back().action == Action::retire);
}

TEST_CASE("converge: NDB restarts before it grows, and cannot shrink") {
  State s = Cluster(sketch(2, 1, 4)).state();
  s.status.stock = s.config.stock = true;
  const auto plan = make_plan(sketch(2, 1, 6).text(), {}, s);
  std::vector<Action> actions;
  std::ranges::transform(plan->steps, std::back_inserter(actions), &Step::action);
  CHECK(actions == std::vector{Action::configure, Action::restart, Action::start, Action::create, Action::spread});
  for (const Sketch& file : {sketch(2, 1, 2), sketch(2, 2, 5), sketch(2, 1, 4).with(5, "Spare=1")})
    CHECK(make_plan(file.text(), kMayShrink, s).error() == Error::not_supported);
  CHECK(make_plan(sketch(3, 1, 6).text(), kMayShrink, s).error() == Error::illegal_change);
}

TEST_CASE("converge: a file's text stays text in a script") {
  Cluster c(sketch(2, 1, 2));
  c.end(1, false);
  State s = c.state();
  const Manner manner{"ssh {host} 'start {id}'", {}, {}};
  const Step start{Action::start, {}, {1}};
  CHECK(shell_text(commands_of(start, s, manner)->front()) == "sh -c 'ssh h1 '\\''start 1'\\''' </dev/null\n");
  for (const char* host : {"a;b", "$(a)", "a b", "-oProxyCommand", "a'b", ""}) {
    s.status.nodes[0].host = host;
    CHECK_FALSE(commands_of(start, s, manner).ok());
  }
  CHECK(shell_text({{"cat"}, "END\n$a"}) == "cat >/dev/null <<'END1'\nEND\n$a\nEND1\n");
  CHECK(shell_comment("a\nb") == "# a b\n");
}
