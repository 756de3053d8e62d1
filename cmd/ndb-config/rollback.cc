// The text of an earlier generation becomes a new one: history is never rewritten.
#include "base/text.h"
#include "changes.h"
#include "commands.h"

namespace ndb::cli {
namespace {

struct Rollback final : Command {
  std::uint64_t generation = 0;
  ApplyOptions options;

  void declare(Options& o) override {
    o.number("generation", &generation, "the generation to restore", "N", true);
    options.declare(o);
  }

  int run(Tool& tool) override {
    auto present = read_config(tool);
    if (!present) return tool.fail(present.failure());
    if (generation == 0) return tool.usage("'0' is not a generation to go back to");
    auto old = read_config(tool, generation);
    if (!old) return tool.fail(old.failure());
    if (auto f = options.check(*present)) return tool.fail(f);
    const std::string source = fmt::format("generation {}", generation);
    if (present->stock()) return apply_text(tool, options, *present, old->config, old->text, source);
    const Comparison c = compare(tool, *present, old->config, false);
    if (int status = judge(tool, options, c, source); status != kExitDone) return status;
    if (c.changes.empty()) return report_applied(tool, options, c, present->generation, false);
    tool.on_interrupt("the change may have been made; check with 'ndb-config history'");
    auto r = tool.change("ndb rollback config",
                         {{"generation", std::to_string(generation)},
                          {"expect_generation", std::to_string(present->generation)},
                          {"who", who_am_i()},
                          {"message", options.message}},
                         admin::ChangeOptions{.dry_run = options.dry_run});
    std::uint64_t now = present->generation;
    if (r) {
      if (!options.dry_run) now = std::strtoull(r->value("generation").c_str(), nullptr, 10);
      return report_applied(tool, options, c, now, r->value("changed") == "1");
    }
    print_refused(tool, source);
    return tool.fail(r.failure());
  }
};

}  // namespace

std::unique_ptr<Command> make_rollback() { return make_command<Rollback>(); }
}  // namespace ndb::cli
