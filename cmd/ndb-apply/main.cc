// ndb-apply: applies the output of ndb-changes to another cluster.
#include "base/text.h"
#include "cli/dispatch.h"
#include "cli/out_of_memory.h"
#include "os/files.h"
#include "replay/apply_status.h"
#include "replay/pipeline.h"
#include "sql/ddl/alter_statements.h"
#include "text/json.h"

namespace ndb::apply {
namespace {

constexpr std::size_t kRowsTogether = 2048;  // small epochs that have arrived already share a transaction

std::string lag_seconds(const follow::StatusRow& p) {
  const auto now_ms = static_cast<std::uint64_t>(os::unix_now_ns() / kMillisecond);
  return fmt::format("{:.3f}", p.time_ms == 0 ? 0.0 : static_cast<double>(now_ms - std::min(now_ms, p.time_ms)) / 1000);
}
Epoch lag_epochs(const follow::StatusRow& p) { return p.durable - std::min(p.durable, p.number); }

text::Json& add_position(text::Json& j, const follow::StatusRow& p) {
  return j.member("source", p.source)
      .member("epoch", p.number)
      .member("lag_epochs", lag_epochs(p))
      .name("lag_seconds")
      .raw(lag_seconds(p));
}

void report(const cli::Tool& tool, const Pipeline& pipeline) {
  const follow::StatusRow& p = pipeline.applier()->position();
  const follow::Counts n = pipeline.counts();
  text::Json j;
  add_position(j.object().member("format_version", 1).member("changed", n.rows > 0), p);
  j.member("changes", n.rows).member("conflicts", n.conflicts).member("split_epochs", n.split).end_object();
  cli::print_line(tool.json()
                      ? j.text()
                      : fmt::format("applied {} changes up to epoch {}; {} lost a conflict; lag {} s, {} epochs",
                                    cli::show_count(n.rows), p.number, n.conflicts, lag_seconds(p), lag_epochs(p)));
  std::fflush(stdout);
}

Failure explain(const cli::Tool& tool, const follow::Conflict& c, const Failure& f) {
  for (const auto& [table, cluster] : {std::pair(c.here, "this cluster"), std::pair(c.source, "the source")}) {
    const std::string statements = table ? sql::alter_statements(table, c.wanted) : "";
    if (!statements.empty()) tool.note(fmt::format("in {}: {}", cluster, statements));
  }
  return {f.error, f.text + "; run the statements above with ndb-sql, and start both directions again"};
}

struct Apply final : cli::Command {
  std::string conflicts = "source-wins";
  std::uint64_t report_s = 0;
  bool status = false, position = false, keep_dropped = false, accept_losses = false, no_durable = false;

  void declare(cli::Options& o) override {
    o.choice("--conflicts", &conflicts, "last-epoch-wins: the two clusters write to each other",
             {"source-wins", "last-epoch-wins"});
    o.flag("--keep-dropped", &keep_dropped, "keep the tables, databases and data files that the source drops");
    o.flag("--accept-losses", &accept_losses, "go on although the input lacks earlier rows");
    o.flag("--no-durable", &no_durable, "report a position without waiting until it is on disk");
    o.number("--report", &report_s, "print position and lag this often; 0 = only at the end", "SECONDS");
    o.flag("--status", &status, "print position and lag of each source, and exit");
    o.flag("--position", &position, "print the value for --from of ndb-changes, and exit");
  }

  int run(cli::Tool& tool) override {
    auto cluster = admin::connect_cluster(tool.connectstring, 3 * kSecond, kNever, true);
    if (!cluster) return tool.fail(cluster.failure());
    if (status || position) return show(tool, **cluster);
    tool.on_interrupt("repeating the command continues after the last epoch that was applied");
    const auto servers = admin::find_connectstring(tool.connectstring);
    if (!servers) return tool.fail(servers.failure());
    client::ClientOptions client = admin::client_options(*servers);
    client.catalog = (*cluster)->catalog();
    client.replays = true;
    Pipeline pipeline(tool, **cluster, std::move(client),
                      {conflicts == "last-epoch-wins", keep_dropped, accept_losses});
    if (const Failure f = apply(tool, pipeline)) {
      const follow::Conflict* conflict = pipeline.applier() != nullptr ? pipeline.applier()->conflict() : nullptr;
      return tool.fail(conflict != nullptr ? explain(tool, *conflict, f) : f);
    }
    if (pipeline.applier() == nullptr)
      return tool.refuse("the input is empty; it must be the output of an ndb-changes that has not failed");
    report(tool, pipeline);
    return cli::kExitDone;
  }

  Failure apply(const cli::Tool& tool, Pipeline& pipeline) const {
    Input input;
    Time reported = os::monotonic_now();
    for (Line line;;) {
      const auto more = input.next(&line);
      if (more && !*more) return pipeline.commit(!no_durable);
      if (Failure f = more ? pipeline.take(line) : more.failure()) {
        if (f.error == Error::definition_conflict) return f;
        if (Failure earlier = pipeline.commit(false)) return earlier;
        return {f.error, fmt::format("line {}: {}", input.line_number(), f.sentence())};
      }
      if (line.operation != "epoch" || pipeline.applier()->repeats_split()) continue;
      if (pipeline.applier()->rows_waiting() < kRowsTogether && input.ready()) continue;
      const auto quiet_s = static_cast<std::uint64_t>((os::monotonic_now() - reported) / kSecond);
      const bool reports = report_s != 0 && quiet_s >= report_s;
      if (Failure f = pipeline.commit(reports && !no_durable)) return f;
      if (!reports) continue;
      reported = os::monotonic_now();
      report(tool, pipeline);
    }
  }

  int show(const cli::Tool& tool, client::Cluster& cluster) const {
    const View restart = client::last_restart(*cluster.catalog());
    const auto stored = replay::read_status(cluster);
    if (!stored) return tool.fail(stored.failure());
    std::vector<follow::StatusRow> rows = stored->positions();
    // After a reversal, the backup has brought along how far its cluster had followed this one.
    const std::string own = hex(cluster.catalog()->cluster_id);
    std::erase_if(rows, [&](const follow::StatusRow& r) { return r.number == 0 || r.source == own; });
    if (!rows.empty() && !no_durable) {
      if (const Failure f = cluster.wait_for_seen_commits(restart)) return tool.fail(f);
    }
    if (position) {
      if (rows.size() > 1) {
        return tool.refuse(fmt::format(
            "this cluster has several sources; --status shows their epochs, and deleting one's rows from {} forgets it",
            meta::kApplyStatus));
      }
      cli::print_line(rows.empty() ? "oldest" : std::to_string(rows.front().number));
      return cli::kExitDone;
    }
    cli::Table table({"source", "epoch", "lag_seconds", "lag_epochs"});
    text::Json j;
    j.object().member("format_version", 1).member("changed", false).name("sources").array();
    for (const follow::StatusRow& p : rows) {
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
  ndb::cli::report_lack_of_memory("ndb-apply");
  using namespace ndb;
  static constexpr cli::Subcommand kTable[] = {
      {"", "", cli::make_command<apply::Apply>,
       "ndb-changes -c first -f --from=$(ndb-apply -c second --position) | ndb-apply -c second"}};
  return cli::tool_main("ndb-apply", "apply the output of ndb-changes to another cluster", kTable, argc, argv);
}
