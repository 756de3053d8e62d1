// The course of a reorganisation: how fast it was, and what clients noticed.
#include "base/text.h"
#include "commands.h"
#include "view/page.h"

namespace ndb::cli {
namespace {

struct ReportCommand final : Command {
  std::uint64_t job = 0;

  std::vector<std::string> formats() const override { return {"text", "html", "json", "tsv"}; }

  void declare(Options& o) override { o.number("job", &job, "the job; 0 = the newest", "JOB"); }

  int run(Tool& tool) override {
    auto r = tool.ask("ndb job record", {{"job", std::to_string(job)}});
    if (!r) return refused(tool, r.failure());
    if (tool.json()) {
      print_line(r->bulk);
      return kExitDone;
    }
    auto record = view::parse_job_record(r->bulk);
    if (!record) return tool.fail(record.failure());
    if (tool.format_word == "html") {
      print(view::job_page(*record));
    } else if (tool.format() == Format::tsv) {
      print_samples(*record);
    } else {
      print_line(fmt::format("reorganisation {} of {}", record->job.id, record->job.what()));
      for (const std::string& line : view::job_summary(*record)) print_line(line);
      Table phases({"phase", "time"});
      for (const auto& [name, seconds] : record->phases) {
        if (name != "none") phases.row({name, show_seconds(seconds)});
      }
      phases.print(Format::table);
    }
    return kExitDone;
  }

 private:
  static void print_samples(const view::JobRecord& record) {
    Table table({"seconds", "phase", "rows_moved", "reads_per_s", "writes_per_s", "read_p99_us", "transaction_p99_us"});
    for (const view::LoadSample& s : record.samples) {
      char seconds[32];
      std::snprintf(seconds, sizeof seconds, "%.3f", s.at_s);
      table.row({seconds, s.phase, std::to_string(s.rows_moved), std::to_string(s.reads_per_s),
                 std::to_string(s.writes_per_s), std::to_string(s.read_p99_us), std::to_string(s.transaction_p99_us)});
    }
    table.print(Format::tsv);
  }
};

}  // namespace

std::unique_ptr<Command> make_report() { return make_command<ReportCommand>(); }
}  // namespace ndb::cli
