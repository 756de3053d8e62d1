#include "base/text.h"
#include "commands.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

struct Cancel final : Command {
  std::uint64_t job = 0;
  ChangeOptions change;

  void declare(Options& o) override {
    o.number("--job", &job, "the job; 0 = the only one that has not ended", "JOB");
    change.declare(o);
  }

  int run(Tool& tool) override {
    std::uint64_t id = job;
    if (id == 0) {
      if (tool.is_stock()) return tool.refuse_stock("cancel");
      const auto active = active_jobs(tool);
      if (!active) return tool.fail(active.failure());
      if (active->empty()) return say(tool, 0, false, "nothing to do: no reorganisation is running");
      if (active->size() > 1) {  // a repeated command would cancel the next one
        std::vector<std::uint64_t> ids;
        for (const Job& j : *active) ids.push_back(j.id);
        return tool.refuse("jobs " + join_ids(ids, ", ") + " have not ended; name one with --job");
      }
      id = active->front().id;
    }
    auto r = tool.change("ndb cancel reorg", {{"job", std::to_string(id)}}, change);
    if (!r) return tool.fail(r.failure());
    const std::string n = std::to_string(id);
    if (r->value("changed") != "1" && r->value("would_change") != "1")
      return say(tool, id, false, "nothing to do: " + r->value("text"));
    if (change.dry_run) return say(tool, id, false, "would cancel job " + n);
    const std::string& moves = r->value("text");
    return say(tool, id, r->value("changed") == "1",
               "cancelled job " + n + ": " + (moves.empty() ? "what it was moving is as before" : moves));
  }

 private:
  static int say(Tool& tool, std::uint64_t id, bool changed, const std::string& text) {
    if (tool.json()) {
      print_line(text::Json()
                     .object()
                     .member("format_version", 1)
                     .member("changed", changed)
                     .member("job", id)
                     .end_object()
                     .text());
    } else {
      print_line(text);
    }
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_cancel() { return make_command<Cancel>(); }
}  // namespace ndb::cli
