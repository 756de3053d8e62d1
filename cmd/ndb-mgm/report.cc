#include <algorithm>
#include <cstdio>

#include "base/text.h"
#include "commands.h"
#include "nodes.h"
#include "admin/stock_reports.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

struct Report final : Command {
  std::string what;
  std::vector<std::string> ids;

  void declare(Options& o) override {
    o.text("what", &what, "memory; disk: tablespaces; cache: the work on them; steps: the longest step of each process",
           "WHAT", true);
    o.list("nodes", &ids, "node ids; none: all data nodes", "ID");
  }

  // Of data nodes, and of the management server that answers.
  int report_steps(Tool& tool, const ClusterStatus& status) {
    if (status.stock) return tool.refuse_stock("report steps");
    std::vector<NodeId> wanted;
    if (!ids.empty() && !names_all(ids)) {
      auto named = named_nodes(status, ids);
      if (!named) return tool.fail(named.failure());
      wanted = *named;
    }
    Table table({"node", "longest", "doing"});
    text::Json j;
    j.object().member("format_version", 1).member("changed", false).name("nodes").array();
    for (const NodeStatus& n : status.nodes) {
      const bool asked = wanted.empty() || std::find(wanted.begin(), wanted.end(), n.id) != wanted.end();
      if (!n.longest_step_us || !asked) continue;
      char ms[32];
      std::snprintf(ms, sizeof ms, "%.1f ms", static_cast<double>(*n.longest_step_us) / 1000);
      table.row({std::to_string(n.id), ms, n.longest_step});
      j.object().member("id", n.id).member("longest_step_us", *n.longest_step_us);
      j.member("longest_step", n.longest_step).end_object();
    }
    if (tool.json())
      print_line(j.end_array().end_object().text());
    else
      table.print(tool.format());
    return kExitDone;
  }

  int report_disk(Tool& tool, const ClusterStatus& status) {
    if (status.stock) return tool.refuse_stock("report " + what);
    view::DiskData disk = status.disk;
    if (!ids.empty() && !names_all(ids)) {
      const auto named = named_nodes(status, ids);
      if (!named) return tool.fail(named.failure());
      std::erase_if(disk.nodes, [&](const auto& node) { return std::ranges::count(*named, node.first) == 0; });
    }
    if (tool.json()) {
      text::Json j;
      write_disk_data(j.object().member("format_version", 1).member("changed", false).name("disk"), disk);
      print_line(j.end_object().text());
      return kExitDone;
    }
    const view::DiskTable rows = what == "disk" ? tablespace_table(disk) : disk_work_table(disk);
    std::vector<std::string> names;
    for (const std::string_view name : rows.names)
      names.push_back(lowered(std::string(name.substr(name[0] == '#' ? 1 : 0))));
    Table table(names);
    for (const std::vector<std::string>& row : rows.rows) table.row(row);
    table.print(tool.format());
    return kExitDone;
  }

  int run(Tool& tool) override {
    if (what != "memory" && what != "steps" && what != "disk" && what != "cache")
      return tool.usage("there is no report on '" + what + "'; choose memory, disk, cache or steps");
    auto status = read_fresh_status(tool);
    if (!status) return tool.fail(status.failure());
    if (what == "steps") return report_steps(tool, *status);
    if (what != "memory") return report_disk(tool, *status);
    if (status->stock) {
      if (auto f = add_stock_memory(tool, &*status)) return tool.fail(f);
    }
    std::vector<NodeId> nodes;
    if (!ids.empty() && !names_all(ids)) {
      auto named = named_nodes(*status, ids);
      if (!named) return tool.fail(named.failure());
      nodes = *named;
    } else {
      for (const NodeStatus& n : status->nodes) {
        if (n.data()) nodes.push_back(n.id);
      }
    }
    Table table({"node", "used", "total", "percent", tool.format() == Format::table ? "primary_rows" : "rows"});
    text::Json j;
    j.object().member("format_version", 1).member("changed", false).name("nodes").array();
    auto number = [&j](const char* name, const std::optional<std::uint64_t>& v) {
      j.name(name);
      if (v)
        j.value(*v);
      else
        j.null();
    };
    for (NodeId id : nodes) {
      const NodeStatus& n = *status->node(id);
      const bool known = n.memory_used && n.memory_total && *n.memory_total != 0;
      table.row({std::to_string(id), known ? show_bytes(*n.memory_used) : "", known ? show_bytes(*n.memory_total) : "",
                 known ? std::to_string(*n.memory_used * 100 / *n.memory_total) : "",
                 n.rows ? show_count(*n.rows) : ""});
      j.object().member("id", id);
      number("memory_used", n.memory_used);
      number("memory_total", n.memory_total);
      number("rows", n.rows);
      j.end_object();
    }
    if (tool.json())
      print_line(j.end_array().end_object().text());
    else
      table.print(tool.format());
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_report() { return make_command<Report>(); }
}  // namespace ndb::cli
