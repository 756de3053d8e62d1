#include "cli/dispatch.h"

#include "cli/command_line.h"
#include "cli/ndb_names.h"
#include "cli/security_options.h"

namespace ndb::cli {
namespace {

// A tool's commands with their options.
class Dispatcher {
 public:
  Dispatcher(Tool& tool, const char* name, const char* summary, std::span<const Subcommand> table)
      : tool_(tool), line_({.name = name, .summary = summary, .examples = first_examples(table)}) {
    for (const Subcommand& row : table) {
      CommandLine& line = *row.name == '\0' ? line_ : line_.subcommand(row.name, row.summary, row.example);
      Command& command = *commands_.emplace_back(&line, row.make()).second;
      command.declare(line);
      if (&line != &line_) declare_common(line, command);
    }
    declare_common(line_, *commands_.front().second);
  }

  CommandLine& line() { return line_; }

  // Requires: the line is parsed.
  int run() {
    for (const auto& [line, command] : commands_) {
      if (line != &line_.chosen()) continue;
      tool_.on_interrupt("earlier requests continue");
      return command->run(tool_);
    }
    return line_.refuse("a subcommand is required");
  }

 private:
  static std::string first_examples(std::span<const Subcommand> table) {
    std::string lines;
    for (const Subcommand& row : table.first(std::min<std::size_t>(table.size(), 3)))
      lines += (lines.empty() ? "" : "\n") + std::string(row.example);
    return lines;
  }

  void declare_common(CommandLine& line, const Command& command) {
    line.text("-c,--connectstring,--ndb-connectstring", &tool_.connectstring,
              "management servers: host[:port][,host[:port]...]", "STRING");
    if (!command.takes_connectstring()) line.hide("--connectstring");
    declare_search_path(line);
    line.choice("--format", &tool_.format_word, "output format", command.formats());
  }

  Tool& tool_;
  CommandLine line_;
  std::vector<std::pair<const CommandLine*, std::unique_ptr<Command>>> commands_;
};

}  // namespace

int dispatch_words(Tool& tool, const char* name, const char* summary, std::span<const Subcommand> table,
                   const std::vector<std::string>& words) {
  Dispatcher dispatcher(tool, name, summary, table);
  const std::optional<int> status = dispatcher.line().parse(words);
  return status ? *status : dispatcher.run();
}

int tool_main(const char* name, const char* summary, std::span<const Subcommand> table, int argc, char** argv) {
  begin_output(argc, argv);
  const compat::ProgramName* link = compat::find_program(argv[0]);
  Tool tool(link != nullptr ? std::string(link->name) : name);
  Dispatcher dispatcher(tool, name, summary, table);
  const std::optional<int> status = dispatcher.line().parse_with_ndb_options(&argc, &argv);
  return end_output(tool.name(), status ? *status : ndb_status(dispatcher.run()));
}

}  // namespace ndb::cli
