// What holds up the cluster, a node or a job, and what to do about it.
#include <algorithm>

#include "admin/placement.h"
#include "base/text.h"
#include "admin/activity.h"
#include "admin/job.h"
#include "admin/status.h"
#include "view/findings.h"
#include "commands.h"
#include "text/json.h"
#include "nodes.h"
#include "admin/pending.h"

namespace ndb::cli {
namespace {

void add_pending_restarts(Tool& tool, const ClusterStatus& status, std::vector<view::Finding>* found) {
  if (status.stock) return;
  const auto pending = pending_restarts(tool, status);
  if (!pending) {
    found->push_back({view::Severity::info, 0, pending.failure().sentence(), {}});
    return;
  }
  for (const auto& [id, restart] : *pending) {
    const NodeStatus& n = *status.node(id);
    if (n.disabled || (!n.linked() && !restart.initial)) continue;  // its next start applies the change
    found->push_back(
        {view::Severity::info, id,
         fmt::format("node {} needs {} restart for {}", id, restart.initial ? "an initial" : "a", restart.why),
         "'ndb-mgm rolling-restart --pending' does that"});
  }
}

struct Why final : Command {
  std::vector<std::string> ids;

  void declare(Options& o) override { o.list("nodes", &ids, "only what concerns these nodes", "ID"); }

  int run(Tool& tool) override {
    auto status = read_fresh_status(tool);
    if (!status) return tool.fail(status.failure());
    std::vector<NodeId> nodes;
    if (!ids.empty() && !names_all(ids)) {
      auto named = named_nodes(*status, ids);
      if (!named) return tool.fail(named.failure());
      nodes = *named;
    }
    std::vector<Job> jobs;
    if (status->has_jobs() && nodes.empty()) {
      auto read = read_jobs(tool);
      if (!read) return tool.fail(read.failure());
      jobs = std::move(*read);
    }
    if (Failure f = add_activity(tool, &*status)) return tool.fail(f);
    admin::add_imbalances(tool, &*status);
    auto found = view::findings(*status, jobs);
    add_pending_restarts(tool, *status, &found);
    if (!nodes.empty()) {
      std::erase_if(
          found, [&](const view::Finding& f) { return std::find(nodes.begin(), nodes.end(), f.node) == nodes.end(); });
    }
    if (tool.json()) {
      text::Json j;
      j.object().member("format_version", 1).member("changed", false).name("findings").array();
      for (const view::Finding& f : found) {
        j.object().member("severity", name_of(f.severity)).member("node", f.node).member("sentence", f.sentence);
        j.member("advice", f.advice).end_object();
      }
      print_line(j.end_array().end_object().text());
      return kExitDone;
    }
    if (tool.format() == Format::tsv) {
      Table table({"severity", "node", "sentence", "advice"});
      for (const view::Finding& f : found)
        table.row({std::string(name_of(f.severity)), f.node == 0 ? "" : std::to_string(f.node), f.sentence, f.advice});
      table.print(Format::tsv);
      return kExitDone;
    }
    for (const view::Finding& f : found) print_line(f.sentence + (f.advice.empty() ? "" : "; " + f.advice));
    if (found.empty()) print_line("nothing is held up");
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_why() { return make_command<Why>(); }
}  // namespace ndb::cli
