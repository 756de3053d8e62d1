#include <algorithm>

#include "base/text.h"
#include "changes.h"
#include "commands.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

struct Check final : Command {
  std::string file;

  void declare(Options& o) override {
    o.text("file", &file, "config.ini or config.toml; - = standard input", "FILE", true);
  }

  int run(Tool& tool) override {
    auto f = read_config_file(tool, file);
    if (!f) return tool.fail(f.failure());
    const auto errors = std::count_if(f->problems.begin(), f->problems.end(),
                                      [](const config::Problem& p) { return p.severity == config::Severity::error; });
    if (!f->ok) {
      return tool.refuse(fmt::format("'{}' has {}{}; correct it and check again", f->source, errors,
                                     errors == 1 ? " error" : " errors"));
    }
    if (tool.json()) {
      text::Json j;
      j.object().member("format_version", 1).member("changed", false).member("nodes", f->config.nodes.size());
      print_line(j.member("warnings", f->problems.size()).end_object().text());
      return kExitDone;
    }
    print_line(fmt::format("'{}' is correct: {} nodes{}", f->source, f->config.nodes.size(),
                           f->problems.empty() ? "" : fmt::format(", {} warnings", f->problems.size())));
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_check() { return make_command<Check>(); }
}  // namespace ndb::cli
