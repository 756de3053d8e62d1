#include "base/text.h"
#include "base/shell_word.h"
#include "commands.h"
#include "text/json.h"

namespace ndb::cli {
namespace {

// In single quotes if it needs any, which readers of environment files understand as well as every shell.
std::string exported(const std::string& value) {
  if (shell_word(value) == value) return value;
  std::string quoted = "'";
  for (const char c : value) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

struct Env final : SandboxCommand {
  void declare(Options& o) override { declare_directory(o); }

  int act(Tool& tool, sandbox::Sandbox& box) override {
    const auto address = box.connectstring();
    if (!address) return fail(tool, address.failure());
    text::Json j;
    j.object().member("format_version", 1).member("changed", false).name("variables").object();
    for (const auto& [name, value] : variables_of(box, *address)) {
      j.member(name, value);
      if (!tool.json()) print_line(fmt::format("export {}={}", name, exported(value)));
    }
    if (tool.json()) print_line(j.end_object().end_object().text());
    return kExitDone;
  }
};

}  // namespace

std::unique_ptr<Command> make_env() { return make_command<Env>(); }

}  // namespace ndb::cli
