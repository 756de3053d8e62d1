// A health check for cron and for monitoring systems, with the exit statuses of monitoring plugins.
#include "base/text.h"
#include "admin/activity.h"
#include "admin/job.h"
#include "admin/status.h"
#include "cli/tool.h"
#include "view/findings.h"
#include "view/json_records.h"
#include "commands.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

// Of this subcommand alone; a monitoring system reads them.
enum PluginStatus : int { kPluginOk = 0, kPluginWarning = 1, kPluginCritical = 2 };

// A user's text must not pass for performance data.
std::string without_bars(std::string text) {
  std::ranges::replace(text, '|', '?');
  return text;
}

struct Check final : Command {
  bool quiet = false;
  view::FindingLimits limits;

  void declare(Options& o) override {
    o.flag("-q,--quiet", &quiet, "print nothing when all is well: cron then sends no mail");
    o.number("--memory-warning", &limits.memory_warning, "warn from this much of DataMemory on (80)", "PERCENT");
    o.number("--memory-critical", &limits.memory_critical, "critical from this much of DataMemory on (95)", "PERCENT");
  }

  int run(Tool& tool) override {
    auto status = read_status(tool);
    if (!status) return unreachable(tool, status.failure());
    std::vector<Job> jobs;
    if (status->has_jobs()) {
      auto read = read_jobs(tool);
      if (!read) return unreachable(tool, read.failure());
      jobs = std::move(*read);
    }
    if (Failure f = add_activity(tool, &*status)) return unreachable(tool, f);
    const auto found = view::findings(*status, jobs, limits);
    const view::Severity worst = found.empty() ? view::Severity::info : found[0].severity;
    if (tool.json()) {
      print_line(json(found, worst, status->recovery));
    } else if (worst != view::Severity::info || !quiet) {
      print_lines(*status, found, worst);
    }
    return worst == view::Severity::critical  ? kPluginCritical
           : worst == view::Severity::warning ? kPluginWarning
                                              : kPluginOk;
  }

 private:
  static int unreachable(Tool& tool, const Failure& failure) {
    if (tool.json()) return tool.fail(failure, kPluginCritical);
    print_line("CRITICAL: " + failure.sentence());
    return kPluginCritical;
  }

  static std::string json(const std::vector<view::Finding>& found, view::Severity worst,
                          const view::Recovery& recovery) {
    text::Json j;
    j.object().member("format_version", 1).member("changed", false);
    j.member("status", worst == view::Severity::info ? "ok" : name_of(worst)).name("findings").array();
    for (const view::Finding& f : found) {
      j.object().member("severity", name_of(f.severity)).member("node", f.node).member("sentence", f.sentence);
      j.member("advice", f.advice).end_object();
    }
    view::write_json(j.end_array().name("restore_points"), recovery.points);
    return j.end_object().text();
  }

  // The first line is what a monitoring system shows; performance data follow a bar.
  static void print_lines(const ClusterStatus& s, const std::vector<view::Finding>& found, view::Severity worst) {
    std::size_t serving = 0, all = 0;
    std::string data;
    for (const NodeStatus& n : s.nodes) {
      if (!n.data() || n.disabled) continue;
      all++;
      serving += n.serves() && s.grants_leases() ? 1 : 0;
      if (n.memory_used && n.memory_total && *n.memory_total != 0) {
        data += fmt::format(" memory_{}={}B;;;0;{}", n.id, *n.memory_used, *n.memory_total);
      }
    }
    const std::string nodes = fmt::format("{} of {} data nodes serve", serving, all);
    std::string line = worst == view::Severity::info      ? "OK: " + nodes
                       : worst == view::Severity::warning ? "WARNING: " + found[0].sentence
                                                          : "CRITICAL: " + found[0].sentence;
    print_line(fmt::format("{} | data_nodes={};;;0;{}{}", without_bars(line), serving, all, data));
    for (const view::Finding& f : found) {
      if (f.severity == view::Severity::info && !f.is_notable) continue;
      print_line(without_bars(f.sentence + (f.advice.empty() ? "" : "; " + f.advice)));
    }
    for (const view::RestorePoint& point : s.recovery.points) print_line(without_bars(point.sentence()));
    if (s.recovery.points.empty() && s.recovery.is_wanted()) print_line("no backup of all tables could be restored");
  }
};

}  // namespace

std::unique_ptr<Command> make_check() { return make_command<Check>(); }
}  // namespace ndb::cli
