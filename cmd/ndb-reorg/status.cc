#include "base/text.h"
#include "commands.h"
#include "text/json.h"
#include "view/figures.h"

namespace ndb::cli {
namespace {

void add_row(Table* table, const Job& j) {
  table->row({std::to_string(j.id), j.table, std::to_string(j.tables), std::to_string(j.tables_moved), j.state,
              j.paused ? j.phase + " (paused)" : j.phase, fmt::format("{}%", view::percent_done(j)),
              show_count(j.rows_moved), show_count(j.rows_to_move), show_when(j.started_s), j.detail});
}

struct Status final : Command {
  std::uint64_t job = 0;
  bool all = false;

  void declare(Options& o) override {
    o.number("--job", &job, "the job; 0 = the newest, or the one that it waits for", "JOB");
    o.flag("--all", &all, "all stored jobs, newest first");
  }

  int run(Tool& tool) override {
    Table table({"job", "table", "tables", "tables_moved", "state", "phase", "percent", "rows_moved", "rows_to_move",
                 "started", "detail"});
    if (all) {
      if (tool.json() && !tool.is_stock()) {
        auto r = tool.ask("ndb list jobs");
        if (!r) return tool.fail(r.failure());
        print_line(with_changed(r->bulk, false));
        return kExitDone;
      }
      auto jobs = read_jobs(tool);
      if (!jobs) return tool.fail(jobs.failure());
      text::Json list;
      list.object().member("format_version", 1).member("changed", false).name("jobs").array();
      for (const Job& j : *jobs) {
        add_row(&table, j);
        list.raw(j.json);
      }
      tool.json() ? print_line(list.end_array().end_object().text()) : table.print(tool.format());
      return kExitDone;
    }
    auto j = read_job(tool, job);
    if (!j) return tool.fail(j.failure());
    if (tool.json()) {
      print_line(j->id == 0 ? R"({"format_version":1,"changed":false,"id":0,"state":"none"})"
                            : with_changed(j->json, false));
      return kExitDone;
    }
    if (j->id == 0) {
      tool.note("there has been no reorganisation yet");
      return kExitDone;
    }
    add_row(&table, *j);
    table.print(tool.format());
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_status() { return make_command<Status>(); }
}  // namespace ndb::cli
