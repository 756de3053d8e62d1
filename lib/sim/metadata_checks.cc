#include "sim/metadata_checks.h"

#include <algorithm>
#include <utility>

#include "base/text.h"

namespace ndb::sim {
namespace {

std::string broken_nodes(const meta::Catalog& c) {
  for (const auto& [id, g] : c.groups) {
    if (g.id != id) return fmt::format("group {} is called {}", id, g.id);
    if (g.members.size() > meta::kMembersMax || g.passages.size() >= g.members.size())
      return fmt::format("group {} has {} members", id, g.members.size());
    if (!std::is_sorted(g.members.begin(), g.members.end()))
      return fmt::format("members of group {} are not sorted", id);
    for (NodeId n : g.members) {
      const meta::Node* node = c.node(n);
      if (!node) return fmt::format("member {} of group {} does not exist", n, id);
      if (node->group != id) return fmt::format("node {} does not know that it is in group {}", n, id);
    }
  }
  for (const auto& [id, n] : c.nodes) {
    if (n.id != id) return fmt::format("node {} is called {}", id, n.id);
    if (n.group == kNoGroup) continue;
    const meta::Group* g = c.group(n.group);
    if (!g) return fmt::format("node {} is in group {}, which does not exist", id, n.group);
    if (std::find(g->members.begin(), g->members.end(), id) == g->members.end()) {
      return fmt::format("node {} is no member of its group", id);
    }
    if (n.type != meta::NodeType::data) return fmt::format("node {} is in a group but is no data node", id);
  }
  return {};
}

std::string broken_map(const meta::Catalog& c, const meta::Distribution& d, const std::vector<FragmentId>& map) {
  if (map.size() != limits::kBuckets) return fmt::format("{} buckets", map.size());
  std::vector<char> is_checked(d.groups.size());
  for (FragmentId f : map) {
    if (f >= d.groups.size()) return fmt::format("a bucket on fragment {}, which does not exist", f);
    if (std::exchange(is_checked[f], char{1}) != 0) continue;
    if (d.groups[f] == kNoGroup) return fmt::format("a bucket on fragment {}, which is gone", f);
    if (!c.group(d.groups[f])) return fmt::format("fragment {} on group {}, which does not exist", f, d.groups[f]);
  }
  return {};
}

std::string broken_table(const meta::Catalog& c, const meta::Table& t) {
  const meta::Distribution& d = t.distribution;
  if (d.view > c.version) return "a view of the future";
  if (std::string s = broken_map(c, d, d.map); !s.empty()) return s;
  if (d.phase == meta::Phase::none) return d.next.empty() && d.steps.empty() ? "" : "left-overs of a reorganisation";
  if (std::string s = broken_map(c, d, d.next); !s.empty()) return s + " (next)";
  if (d.steps.empty() || d.steps.back().phase != d.phase) return "steps that do not end with the phase";
  for (std::size_t i = 1; i < d.steps.size(); i++) {
    if (d.steps[i].view <= d.steps[i - 1].view) return "steps that do not ascend";
  }
  const meta::Job* j = c.job_of(t.id);
  if (!j || j->phase != d.phase) return "a reorganisation without its job";
  return {};
}

}  // namespace

std::string broken_rule(const meta::Catalog& c) {
  if (c.view > c.version) return "the view is ahead of the version";
  if (std::string s = broken_nodes(c); !s.empty()) return s;
  std::size_t running = 0;
  for (const auto& [id, j] : c.jobs) running += j.state == meta::JobState::running && !j.alters();
  if (running > 1) return "two jobs run at once";
  for (TableId id : running == 1 ? c.running_job()->tables : std::vector<TableId>{}) {
    if (!c.table(id)) return "a job runs for a table that does not exist";
  }
  for (const auto& [id, t] : c.tables) {
    if (t->id != id) return fmt::format("table {} is called {}", id, t->id);
    if (std::string s = broken_table(c, *t); !s.empty()) return "table " + t->name + ": " + s;
  }
  return {};
}

std::uint64_t MetadataChecks::check_fingerprint(ProcessId p, const meta::Catalog& c) {
  std::uint64_t print = meta::fingerprint(c);
  auto [i, fresh] = entries_.try_emplace(c.version);
  if (i->second.fingerprint == 0) {
    i->second.fingerprint = print;
    if (std::string s = broken_rule(c); !s.empty()) {
      world_.fail(fmt::format("the catalog at version {} breaks a rule: {}", c.version, s));
    }
  } else if (i->second.fingerprint != print) {
    world_.fail(fmt::format("I2: {} has another catalog at version {}", world_.name(p), c.version));
  }
  return print;
}

void MetadataChecks::applied(ProcessId p, const control::Member::Applied& a) {
  if (a.catalog->version != a.index) return world_.fail("an entry does not give the catalog its index");
  check_fingerprint(p, *a.catalog);
  Writer w;
  meta::encode(w, a.command);
  std::uint64_t command = block_hash(w.view());
  Entry& e = entries_[a.index];
  if (e.command == 0) {
    e.command = command;
    first_seen(a);
    follow_seals(a);
  } else if (e.command != command) {
    world_.fail(fmt::format("I2: {} applied another command at index {}", world_.name(p), a.index));
  }
}

void MetadataChecks::first_seen(const control::Member::Applied& a) {
  if (a.outcome.changed) changes_++;
  Request& r = requests_[a.command.request];
  const bool is_epoch = std::holds_alternative<meta::EpochDurable>(a.command.body);
  const bool is_remembered = !is_epoch || a.catalog->outcome_of(a.command.request) != nullptr;
  if (!is_remembered && r.index != 0 && r.index < a.index && r.outcome.changed && a.outcome.changed)
    world_.fail(fmt::format("I4: a repeated epoch took effect again, index {}", a.index));
  if (is_remembered && r.index != 0 && r.index < a.index) {
    if (r.after_seal.value_or(r.outcome) != a.outcome)
      world_.fail(fmt::format("I4: a repeated request got another outcome, index {}", a.index));
    bool changed = a.catalog->view == a.index || a.catalog->changed_version == a.index;
    if (changed) world_.fail(fmt::format("I4: a repeated request changed the catalog again, index {}", a.index));
    return;
  }
  if (!is_remembered && r.index != 0) r.earlier_epochs[r.index] = r.outcome;
  r.index = a.index;
  r.outcome = a.outcome;
  if (r.floor >= a.index) {
    world_.fail(
        fmt::format("a request came into the log at {} though {} was answered before it was made", a.index, r.floor));
  }
}

void MetadataChecks::follow_seals(const control::Member::Applied& a) {
  if (a.catalog->awaits_seal(a.command.request)) sealing_.insert(a.command.request);
  std::erase_if(sealing_, [&](const meta::RequestId& id) {
    if (a.catalog->awaits_seal(id)) return false;
    if (const meta::CommandResult* outcome = a.catalog->outcome_of(id)) requests_[id].after_seal = *outcome;
    return true;
  });
}

void MetadataChecks::replaced(ProcessId p, const meta::Catalog& c) { check_fingerprint(p, c); }

void MetadataChecks::proposed(const meta::RequestId& id) {
  Request& r = requests_[id];
  if (r.floor == 0 && r.index == 0) r.floor = answered_up_to_;
}

void MetadataChecks::finished(ProcessId p, const control::Member::Finished& f) {
  if (f.outcome.error == Error::timed_out || f.outcome.error == Error::too_many_open) return;
  auto i = requests_.find(f.request);
  if (i == requests_.end() || i->second.index == 0) {
    return world_.fail(world_.name(p) + " answered a request that no member has in its log");
  }
  // A member may lag behind the repetition of an epoch, and behind the end of a seal.
  const auto& epochs = i->second.earlier_epochs;
  const auto earlier = std::ranges::find_if(epochs, [&](const auto& entry) { return entry.second == f.outcome; });
  if (earlier == epochs.end() && i->second.outcome != f.outcome && i->second.after_seal != f.outcome) {
    return world_.fail(
        fmt::format("{} answered with another outcome than the log's, index {}", world_.name(p), i->second.index));
  }
  answered_++;
  answered_up_to_ = std::max(answered_up_to_, earlier != epochs.end() ? earlier->first : i->second.index);
}

}  // namespace ndb::sim
