// run: a sandbox for the time of one command.
#include <unistd.h>

#include <cstdlib>

#include "base/text.h"
#include "commands.h"
#include "sandbox/janitor.h"

namespace ndb::cli {
namespace {

// As in a shell.
constexpr int kExitCannotRun = 126;
constexpr int kExitNotFound = 127;

class Run final : public SandboxCommand {
 public:
  void declare(Options& o) override {
    o.text("--dir", &options_.directory, "an empty or new directory; else a temporary one", "DIR");
    declare_shape(o, &shape_, &sql_servers_);
    declare_password(o);
    o.list("command", &command_, "the program and its arguments, after --", "COMMAND");
  }

  int run(Tool& tool) override {
    command_.insert(command_.end(), words_of_command().begin(), words_of_command().end());
    if (command_.empty()) return tool.usage("a command is required: ndb-sandbox run [options] -- COMMAND");
    interruption();  // Ctrl-C must not leave the directory behind
    if (!options_.directory.empty()) return SandboxCommand::run(tool);
    const char* base = std::getenv("TMPDIR");
    const std::string parent = base != nullptr && *base != '\0' ? base : "/tmp";
    options_.directory = parent + "/ndb-sandbox.XXXXXX";
    if (::mkdtemp(options_.directory.data()) == nullptr)
      return fail(tool, os::os_failure("make a directory in", parent, errno));
    const int status = SandboxCommand::run(tool);
    ::rmdir(options_.directory.c_str());  // it is still there if no sandbox was made
    return status;
  }

 private:
  int act(Tool& tool, sandbox::Sandbox& box) override {
    if (box.directory().holds_sandbox()) {
      return tool.refuse(fmt::format("'{}' holds a sandbox, which 'run' would destroy; give --dir another directory",
                                     box.directory().path()));
    }
    const sandbox::Janitor janitor(box.directory().path());
    if (const Failure f = box.start(shape_, sql_servers_).failure()) return fail(tool, f);
    const int status = run_command(tool, box);
    if (const Failure f = box.destroy().failure()) tool.note(f.text);
    return status;
  }

  int run_command(Tool& tool, const sandbox::Sandbox& box) {
    const auto address = box.connectstring();
    if (!address) return fail(tool, address.failure());
    if (const Failure f = interruption().pause(0)) return fail(tool, f);
    for (const auto& [name, value] : variables_of(box, *address)) ::setenv(name.c_str(), value.c_str(), 1);
    int error = 0;
    auto child = os::Child::command(command_, &error);
    if (!child) return tool.refuse(child.failure().text, error == ENOENT ? kExitNotFound : kExitCannotRun);
    for (;;) {
      if (const std::optional<int> status = child->status()) return *status;
      const auto signal = interruption().await(kSecond);
      if (signal && !signal->from_terminal) child->signal(signal->number);
    }
  }

  sandbox::Shape shape_;
  std::uint64_t sql_servers_ = 0;
  std::vector<std::string> command_;
};

}  // namespace

std::unique_ptr<Command> make_run() { return make_command<Run>(); }

std::vector<std::string>& words_of_command() {
  static std::vector<std::string> words;
  return words;
}

}  // namespace ndb::cli
