// stop and destroy.
#include "base/text.h"
#include "commands.h"

namespace ndb::cli {
namespace {

int report(const Tool& tool, bool changed, const std::string& sentence) {
  print_line(tool.json() ? fmt::format(R"({{"format_version":1,"changed":{}}})", changed) : sentence);
  return kExitDone;
}

struct Stop final : SandboxCommand {
  void declare(Options& o) override {
    declare_directory(o);
    declare_password(o);
  }

  int act(Tool& tool, sandbox::Sandbox& box) override {
    const Result<bool> stopped = box.stop();
    if (!stopped) return fail(tool, stopped.failure());
    return report(tool, *stopped,
                  fmt::format("{}; 'ndb-sandbox start' brings back the rows in {}",
                              *stopped ? "stopped" : "nothing to do: no server runs", box.directory().path()));
  }
};

struct Destroy final : SandboxCommand {
  void declare(Options& o) override { declare_directory(o); }

  int act(Tool& tool, sandbox::Sandbox& box) override {
    const Result<bool> destroyed = box.destroy();
    if (!destroyed) return fail(tool, destroyed.failure());
    const std::string& path = box.directory().path();
    if (!*destroyed) return report(tool, false, fmt::format("nothing to do: {} holds no sandbox", path));
    return report(tool, true, "destroyed the sandbox in " + path + (os::exists(path) ? "; other files are kept" : ""));
  }
};

}  // namespace

std::unique_ptr<Command> make_stop() { return make_command<Stop>(); }
std::unique_ptr<Command> make_destroy() { return make_command<Destroy>(); }

}  // namespace ndb::cli
