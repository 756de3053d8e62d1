// ndb-apply: applies the output of ndb-changes to another cluster.
#include "replay/applier.h"
#include "base/text.h"
#include "cli/dispatch.h"
#include "os/files.h"
#include "text/json.h"

namespace ndb::apply {
namespace {

constexpr std::size_t kRowsTogether = 2048;  // small epochs that have arrived already share a transaction

std::string lag_seconds(const replay::StatusRow& p) {
  const auto now_ms = static_cast<std::uint64_t>(os::unix_now_ns() / kMillisecond);
  return fmt::format("{:.3f}", p.time_ms == 0 ? 0.0 : static_cast<double>(now_ms - std::min(now_ms, p.time_ms)) / 1000);
}
Epoch lag_epochs(const replay::StatusRow& p) { return p.durable - std::min(p.durable, p.number); }

text::Json& add_position(text::Json& j, const replay::StatusRow& p) {
  return j.member("source", p.source)
      .member("epoch", p.number)
      .member("lag_epochs", lag_epochs(p))
      .name("lag_seconds")
      .raw(lag_seconds(p));
}

void report(const cli::Tool& tool, const Applier& applier) {
  const replay::StatusRow& p = applier.position();
  const Applier::Counts& n = applier.counts();
  text::Json j;
  add_position(j.object().member("format_version", 1).member("changed", n.rows > 0), p);
  j.member("changes", n.rows).member("conflicts", n.conflicts).member("split_epochs", n.split).end_object();
  cli::print_line(tool.json()
                      ? j.text()
                      : fmt::format("applied {} changes up to epoch {}; {} lost a conflict; lag {} s, {} epochs",
                                    cli::show_count(n.rows), p.number, n.conflicts, lag_seconds(p), lag_epochs(p)));
  std::fflush(stdout);
}

struct Apply final : cli::Command {
  std::string conflicts = "source-wins";
  std::uint64_t report_s = 0;
  bool status = false, position = false;

  void declare(cli::Options& o) override {
    o.choice("--conflicts", &conflicts, "last-epoch-wins: the two clusters write to each other",
             {"source-wins", "last-epoch-wins"});
    o.number("--report", &report_s, "print position and lag this often; 0 = only at the end", "SECONDS");
    o.flag("--status", &status, "print position and lag of each source, and exit");
    o.flag("--position", &position, "print the value for --from of ndb-changes, and exit");
  }

  int run(cli::Tool& tool) override {
    auto cluster = admin::connect_cluster(tool.connectstring, 3 * kSecond, kNever, true);
    if (!cluster) return tool.fail(cluster.failure());
    if (status || position) return show(tool, **cluster);
    tool.on_interrupt("repeating the command continues after the last epoch that was applied");
    Applier applier(tool, **cluster, conflicts == "last-epoch-wins");
    if (Failure f = apply(tool, applier)) return tool.fail(f);
    if (applier.position().source.empty())
      return tool.refuse("the input is empty; it must be the output of an ndb-changes that has not failed");
    report(tool, applier);
    return cli::kExitDone;
  }

  Failure apply(const cli::Tool& tool, Applier& applier) const {
    Input input;
    Time reported = os::monotonic_now();
    for (Line line;;) {
      const auto more = input.next(&line);
      if (more && !*more) return applier.commit();
      if (Failure f = more ? applier.take(line) : more.failure()) {
        if (Failure earlier = applier.commit()) return earlier;
        return {f.error, fmt::format("line {}: {}", input.line_number(), f.sentence())};
      }
      if (line.operation != "epoch" || applier.repeats_split()) continue;
      if (applier.rows_waiting() < kRowsTogether && input.ready()) continue;
      if (Failure f = applier.commit()) return f;
      if (report_s == 0 || static_cast<std::uint64_t>((os::monotonic_now() - reported) / kSecond) < report_s) continue;
      reported = os::monotonic_now();
      report(tool, applier);
    }
  }

  int show(const cli::Tool& tool, client::Cluster& cluster) const {
    auto rows = replay::StatusTable(cluster).read();
    if (!rows) return tool.fail(rows.failure());
    // After a reversal, the backup has brought along how far its cluster had followed this one.
    const std::string own = hex(cluster.catalog()->cluster_id);
    std::erase_if(*rows,
                  [&](const replay::StatusRow& r) { return !r.table.empty() || r.number == 0 || r.source == own; });
    if (position) {
      if (rows->size() > 1) return tool.refuse("this cluster has several sources; --status shows their epochs");
      cli::print_line(rows->empty() ? "oldest" : std::to_string(rows->front().number));
      return cli::kExitDone;
    }
    cli::Table table({"source", "epoch", "lag_seconds", "lag_epochs"});
    text::Json j;
    j.object().member("format_version", 1).member("changed", false).name("sources").array();
    for (const replay::StatusRow& p : *rows) {
      table.row({p.source, std::to_string(p.number), lag_seconds(p), std::to_string(lag_epochs(p))});
      add_position(j.object(), p).end_object();
    }
    tool.json() ? cli::print_line(j.end_array().end_object().text()) : table.print(tool.format());
    return cli::kExitDone;
  }
};

}  // namespace
}  // namespace ndb::apply

int main(int argc, char** argv) {
  using namespace ndb;
  static constexpr cli::Subcommand kTable[] = {{"", "", cli::make_command<apply::Apply>}};
  return cli::tool_main("ndb-apply", "apply the output of ndb-changes to another cluster", kTable, argc, argv);
}
