// One request is one cluster job, whatever the number of tables: it continues without this program.
#include "admin/reorganise.h"
#include "base/text.h"
#include "commands.h"
#include "os/files.h"
#include "text/json.h"
#include "stock.h"
#include "view/json_records.h"

namespace ndb::cli {
namespace {

struct Start final : Command {
  TableOptions which;
  StockReorg stock;
  std::string drain;
  PaceOptions pace;
  bool resume = false, wait = false;
  bool behind = false;      // admin::ReorgStart::behind
  bool only_marks = false;  // without a job: the log has found nothing to do but to mark drained groups
  std::uint64_t timeout_s = 0;
  ChangeOptions change;

  void declare(Options& o) override {
    which.declare(o);
    stock.declare(o);
    o.text("--drain", &drain, "node groups that will hold no rows of the table afterwards", "GROUP[,GROUP...]");
    o.flag("--resume-on-failure", &resume,
           "if the cluster fails, keep the copied rows and continue instead of rolling back");
    pace.declare(o);
    o.flag("--wait", &wait, "wait until the job has ended");
    o.number("--timeout", &timeout_s, "with --wait: give up waiting (exit 7) after this time; 0 = never", "SECONDS");
    change.declare(o);
  }

  int run(Tool& tool) override {
    auto groups = drain_words(drain);
    if (!groups) return tool.fail(groups.failure());
    if (Failure f = which.check()) return TableOptions::refuse(tool, f);
    Tool::Keys keys{{"drain", *groups}, {"resume_on_failure", resume ? "1" : "0"}};
    if (Failure f = pace.add_to(&keys)) return tool.usage(f.text);
    if (change.dry_run) return plan(tool, *groups);
    if (wait) tool.set_timeout(timeout_s);
    if (which.all) keys.emplace_back("all", "1");
    const std::string bulk = which.all ? "" : names_as_bulk(which.names);
    auto r = tool.change("ndb start reorg", keys, change, bulk);
    if (!r) return Tool::unknown_command(r.failure()) ? run_in_stock(tool) : tool.fail(r.failure());
    if (const auto forecast = view::parse_record<view::Forecast>(r->bulk); forecast && !tool.json()) {
      print_warnings(tool, *forecast);
      for (const view::DirectoryForecast& d : forecast->directories) {
        const char* verb = d.change == "add" ? "gets a" : "loses its";
        tool.note(fmt::format("index '{}' of table '{}' {} directory", d.index, d.table, verb));
      }
    }
    only_marks = !r->value("text").empty();
    Job job;
    job.id = std::strtoull(r->value("job").c_str(), nullptr, 10);
    job.table = r->value("table");
    job.tables = std::strtoull(r->value("tables").c_str(), nullptr, 10);
    job.state = r->value("waits") == "1" ? "waiting" : "running";
    const admin::ReorgStart start = admin::ReorgStart::of(*r);
    behind = start.behind;
    if (r->value("only_groups") == "1" && !wait)
      tool.note("the nodes lack the memory for further workers and copies; start again when this job is done");
    return follow(tool, job, start.changed, [&] {
      const auto again = [&] { return tool.change("ndb start reorg", keys, {}, bulk); };
      return admin::await_placement(tool, start, again, static_cast<Time>(timeout_s) * kSecond, [] { return false; });
    });
  }

 private:
  int run_in_stock(Tool& tool) {
    if (Failure f = stock.prepare(tool, which, !(drain + pace.rate + pace.max_p99).empty() || change.if_version != 0))
      return tool.fail(f);
    if (change.dry_run) return stock.print_plan(tool);
    bool changed = false;
    const auto job = stock.start(&changed);
    if (!job) return tool.fail(job.failure());
    return follow(tool, *job, changed, [&] { return wait_for_jobs(tool, {job->id}, job->id, timeout_s); });
  }

  int follow(Tool& tool, const Job& job, bool changed, const std::function<Result<Job>()>& await) {
    if (!tool.json()) say(tool, job, changed);
    if ((job.id == 0 && !changed) || !wait) {
      if (tool.json()) print_json(job, changed);
      return kExitDone;
    }
    if (job.id != 0)
      tool.on_interrupt(fmt::format("job {} ({}) continues; 'ndb-reorg wait' waits for it, 'ndb-reorg cancel' ends it",
                                    job.id, job.what()));
    const Result<Job> end = await();
    if (!end) return tool.fail(end.failure());
    const int status = end->id == 0 ? kExitDone : report_end(tool, *end);
    if (tool.json() && status == kExitDone) print_json(*end, changed);
    return status;
  }

  int plan(Tool& tool, const std::string& groups) {
    auto tables = which.tables(tool);
    if (Tool::unknown_command(tables.failure())) return run_in_stock(tool);
    if (!tables) return TableOptions::refuse(tool, tables.failure());
    return show_plan(tool, which, *tables, groups, change.if_version);
  }

  void say(Tool& tool, const Job& job, bool changed) const {
    const std::string number = fmt::format("job {}", job.id);
    if (job.id == 0 && changed && !only_marks)
      return print_line("dropped copies of fully replicated tables; no rows have to move");
    if (job.id == 0) {
      print_line(which.names.size() == 1 ? "nothing to do: table '" + which.names[0] + "' is spread as asked already"
                                         : "nothing to do: the tables are spread as asked already");
      return;
    }
    if (behind) {
      print_line("the copies of fully replicated tables follow when " + number + " has altered " + job.what());
    } else if (!changed) {
      print_line("nothing to do: " + number + " does that already");
    } else if (job.state == "waiting") {
      print_line(number + " for " + job.what() + " waits for the jobs before it");
    } else {
      print_line("started " + number + " on " + job.what());
    }
    if (!wait) tool.note("'ndb-reorg wait' waits for it, 'ndb-reorg status' shows it");
  }

  static void print_json(const Job& job, bool changed) {
    text::Json j;
    j.object().member("format_version", 1).member("changed", changed).name("jobs").array();
    if (job.id != 0) {
      j.object().member("id", job.id).member("table", job.table).member("tables", job.tables);
      j.member("state", job.state);
      if (!job.json.empty()) {
        j.member("tables_moved", job.tables_moved).member("rows_to_move", job.rows_to_move);
        j.member("rows_moved", job.rows_moved);
      }
      j.end_object();
    }
    print_line(j.end_array().end_object().text());
  }
};

}  // namespace

std::unique_ptr<Command> make_start() { return make_command<Start>(); }
}  // namespace ndb::cli
