#include "stock.h"

#include <cstdio>

#include "base/text.h"
#include "view/json_value.h"
#include "admin/settings.h"
#include "admin/stock_reports.h"
#include "os/daemon.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

constexpr std::string_view kTableMark = "{table}";

Result<std::string> output_of(const std::string& command) {
  std::FILE* pipe = ::popen(command.c_str(), "re");
  if (pipe == nullptr) return os::os_failure("run", "sh", errno);
  std::string output;
  for (int c = 0; (c = std::fgetc(pipe)) != EOF;) output += static_cast<char>(c);
  if (::pclose(pipe) == 0) return output;
  const auto lines = split_words(output, "\n");
  return Failure{Error::os_failed, lines.empty() ? "the command failed" : std::string(lines.back())};
}

Failure run_for(std::string command, const std::string& table) {
  for (std::size_t at = 0; (at = command.find(kTableMark)) != std::string::npos;)
    command.replace(at, kTableMark.size(), table);
  return output_of("exec 2>&1 </dev/null\n" + command).failure();
}

}  // namespace

void StockReorg::declare(Options& o) {
  o.text("--reorganize-with", &reorganize_, "NDB Cluster: a shell command that reorganises {table}", "COMMAND");
  o.text("--optimize-with", &optimize_, "NDB Cluster: one that frees its memory afterwards", "COMMAND");
  o.text("--list-with", &list_, "NDB Cluster: one that prints the names for --all", "COMMAND");
}

Failure StockReorg::find_commands() {
  auto settings = admin::read_settings();
  if (!settings) return settings.failure();
  for (const auto& [key, command] :
       {std::pair{"reorganize-with", &reorganize_}, {"optimize-with", &optimize_}, {"list-with", &list_}}) {
    if (command->empty()) *command = (*settings)[key];
  }
  if (reorganize_.find(kTableMark) == std::string::npos)
    return {Error::bad_definition,
            "NDB's own management server cannot move rows; give --reorganize-with a command with {table} in it"};
  constexpr std::string_view kFirst = "ALTER TABLE", kLast = "REORGANIZE PARTITION";
  const std::size_t first = reorganize_.find(kFirst), table = reorganize_.find(kTableMark, first),
                    last = reorganize_.find(kLast, table);
  if (optimize_.empty() && last != std::string::npos) {
    optimize_ = reorganize_.substr(0, reorganize_.find(' ', table)) + reorganize_.substr(last + kLast.size());
    optimize_.replace(first, kFirst.size(), "OPTIMIZE TABLE");
  }
  return {};
}

Failure StockReorg::find_tables(const TableOptions& which) {
  tables_ = which.names;
  if (which.all) {
    if (list_.empty())
      return {Error::bad_definition, "NDB's own management server does not know the tables; --all needs --list-with"};
    const auto names = output_of(list_);
    if (!names) return {names.error(), "--list-with: " + names.failure().text};
    for (const std::string_view name : split_words(*names, "\n")) tables_.emplace_back(name);
  }
  for (const std::string& name : tables_) {
    if (!std::ranges::all_of(name, [](unsigned char c) { return std::isalnum(c) || c == '_' || c == '.' || c > 127; }))
      return {Error::bad_definition, "the name '" + name + "' is not safe in a shell command"};
  }
  return {};
}

// The server knows no sizes of tables, so this assumes that all of them will be spread.
Failure StockReorg::check_nodes(Tool& tool) {
  constexpr std::uint64_t kUsablePercent = 95;  // NDB's MinFreePct
  auto status = read_status(tool);
  if (Failure f = status ? add_stock_memory(tool, &*status) : status.failure()) return f;
  if (status->groups.empty()) return {Error::bad_node_state, "no node group is running"};
  const auto used = [&](NodeId id) { return status->node(id)->memory_used.value_or(0); };
  std::uint64_t share = 0;
  for (const auto& group : status->groups) share += used(group.members[0]) / status->groups.size();
  for (const auto& group : status->groups) {
    layout_ += " " + join_ids(group.members, ",");
    bytes_to_move_ += share - std::min(share, used(group.members[0]));
    for (const NodeId id : group.members) {
      if (!status->node(id)->up()) return {Error::bad_node_state, fmt::format("node {} is not in sync", id)};
      const std::uint64_t room = status->node(id)->memory_total.value_or(0) / 100 * kUsablePercent;
      if (share > std::max(room, used(id)))
        return {Error::not_enough_memory,
                fmt::format("node {} would hold {}, and has room for {}; raise its DataMemory", id, show_bytes(share),
                            show_bytes(room))};
    }
  }
  return {};
}

Failure StockReorg::prepare(Tool& tool, const TableOptions& which, bool other_options) {
  if (other_options) return stock_failure("--drain, --rate, --max-p99 or --if-version");
  if (Failure f = find_commands()) return f;
  if (Failure f = find_tables(which)) return f;
  const auto config = read_config(tool);
  const auto last = config ? read_job(tool, 0) : config.failure();
  if (!last) return last.failure();
  cluster_ = config->name;
  layout_ = std::to_string(config->generation);
  last_ = *last;
  if (Failure f = check_nodes(tool)) return f;
  if (const auto record = JsonValue::parse(last_.json); record && (*record)["layout"].text == layout_) {
    for (const JsonValue& step : (*record)["steps_done"].items) done_.push_back(step.text);
  }
  std::erase_if(tables_, [&](const std::string& t) {
    return is_done((optimize_.empty() ? "reorganising " : "optimising ") + t);
  });
  if (optimize_.empty() && !tables_.empty())
    tool.note("warning: without --optimize-with, the old nodes keep some memory of the moved rows");
  if (!last_.running()) return {};
  const JsonValue running = JsonValue::parse(last_.json).value_or();
  const auto covered = [&](const std::string& t) {
    return std::ranges::count(running["names"].items, t, &JsonValue::text) != 0;
  };
  if (std::ranges::all_of(tables_, covered)) return {};
  return {Error::schema_busy, fmt::format("job {} is running; wait for it with 'ndb-reorg wait'", last_.id)};
}

int StockReorg::print_plan(const Tool& tool) const {
  text::Json j;
  j.object().member("format_version", 1).member("changed", false).member("would_change", !tables_.empty());
  j.member("bytes_moved", bytes_to_move_).name("plans").array();
  Table table({"table", "next_step"});
  for (const std::string& t : tables_) {
    j.object().member("table", t).member("would_change", true).end_object();
    table.row({t, is_done("reorganising " + t) ? "optimise" : "reorganise"});
  }
  tool.json() ? print_line(j.end_array().end_object().text()) : table.print(tool.format());
  tool.note(tables_.empty()
                ? "nothing to do"
                : "spreading all tables moves about " + show_bytes(bytes_to_move_) + "; every node has room");
  return kExitDone;
}

Failure StockReorg::record(const Job& job) const {
  text::Json j;
  j.object()
      .member("format_version", 1)
      .member("id", job.id)
      .member("kind", "stock")
      .member("table", job.table)
      .member("state", job.state);
  j.member("phase", job.phase)
      .member("detail", job.detail)
      .member("tables", job.tables)
      .member("tables_moved", job.tables_moved);
  j.member("percent", 100 * job.tables_moved / job.tables)
      .member("started_s", job.started_s)
      .member("seconds_left", job.seconds_left)
      .member("layout", layout_);
  for (const auto& [name, list] : {std::pair{"names", &tables_}, {"steps_done", &done_}}) {
    j.name(name).array();
    for (const std::string& item : *list) j.value(item);
    j.end_array();
  }
  return Ledger(cluster_).write(Ledger::kJobs, job.id, j.end_object().text());
}

Failure StockReorg::work(Job job) {
  for (const std::string& table : tables_) {
    for (const auto& [step, command] :
         {std::pair{"reorganising " + table, reorganize_}, {"optimising " + table, optimize_}}) {
      if (command.empty() || is_done(step)) continue;
      job.detail =
          step +
          (job.seconds_left == 0 ? "" : ", about " + show_seconds(static_cast<double>(job.seconds_left)) + " left");
      if (Failure f = record(job)) return f;
      if (Failure f = run_for(command, table)) {
        job.state = "stopped";
        job.detail = step + ": " + f.text;
        return record(job);
      }
      done_.push_back(step);
    }
    job.tables_moved++;
    job.seconds_left = static_cast<std::uint64_t>(os::unix_now_ns() / kSecond - job.started_s) *
                       (job.tables - job.tables_moved) / job.tables_moved;
  }
  job.state = "done";
  job.phase = job.detail = "";
  return record(job);
}

Result<Job> StockReorg::start(bool* changed) {
  *changed = !tables_.empty() && !last_.running();
  if (!*changed) return tables_.empty() ? Job() : last_;
  Job job;
  job.id = last_.id + 1;
  job.table = tables_[0];
  job.tables = tables_.size();
  job.state = "running";
  job.phase = "copying";
  job.started_s = os::unix_now_ns() / kSecond;
  const Ledger ledger(cluster_);
  if (Failure f = os::make_directories(os::parent_of(ledger.pid_path()))) return f;
  auto daemon = os::daemonise({ledger.pid_path(), ledger.log_path()});
  if (!daemon) return daemon.failure();
  if (daemon->is_caller()) return daemon->caller_status() == 0 ? Result<Job>(job) : daemon->caller_failure();
  daemon->detach();
  Failure f = record(job);
  if (!f) {
    daemon->ready("started");
    f = work(job);
  }
  if (f && !daemon->failed(kExitRefused, f)) report_failure("ndb-reorg", f);
  std::_Exit(f ? kExitRefused : kExitDone);  // the connection belongs to the caller
}

}  // namespace ndb::cli
