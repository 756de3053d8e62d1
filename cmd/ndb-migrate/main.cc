// ndb-migrate: moves a live database between InnoDB and the cluster. Read on in plan.h and run.cc.
#include <CLI/CLI.hpp>

#include <algorithm>
#include <cctype>

#include "base/text.h"
#include "cli/exit.h"
#include "cli/signals.h"
#include "cli/version.h"
#include "cli/words.h"
#include "os/fault.h"
#include "program.h"

namespace ndb::migrate {
namespace {

struct Subcommand {
  Verb verb;
  const char* name;
  const char* summary;
  unsigned timeout_s;  // 0: it does not wait
};
constexpr Subcommand kSubcommands[] = {
    {Verb::start, "start", "copy the database, and let the target follow the source", 3600},
    {Verb::status, "status", "say where the move stands, and how far the replica lags", 0},
    {Verb::switch_over, "switch", "make the target the primary, and let the source follow it", 60},
    {Verb::finish, "finish", "end the replication, and with it the way back", 0}};

// The name becomes part of replication filters and of an option's name, which have no quotes.
std::string check_database(const std::string& name) {
  const auto is_plain = [](unsigned char c) { return c >= 0x80 || std::isalnum(c) != 0 || c == '_' || c == '-'; };
  if (name.empty() || !std::ranges::all_of(name, is_plain)) return "its name may have only letters, digits, _ and -";
  constexpr std::string_view kSystem[] = {"information_schema", "mysql", "ndbinfo", "performance_schema", "sys"};
  return std::ranges::contains(kSystem, lowered(name)) ? "a system database cannot move" : "";
}

void declare(CLI::App& app, const Subcommand& subcommand, Options& options) {
  CLI::App& command = *app.add_subcommand(subcommand.name, subcommand.summary);
  command.preparse_callback([&](std::size_t) {
    options.verb = subcommand.verb;
    options.timeout = std::chrono::seconds(subcommand.timeout_s);
  });
  command.add_option("DATABASE", options.database, "what moves")->required()->type_name("")->check(check_database);
  command.add_option("--source", options.source_file, "the option file for the server that it leaves")
      ->required()
      ->type_name("FILE");
  command.add_option("--target", options.target_file, "the same for the server that it moves to")
      ->required()
      ->type_name("FILE");
  command.add_flag("--dry-run", options.is_dry_run, "check, print the steps, and change nothing");
  if (subcommand.timeout_s != 0) {
    const auto set = [&](unsigned seconds) { options.timeout = std::chrono::seconds(seconds); };
    command.add_option_function<unsigned>("--timeout", set, fmt::format("for each wait ({})", subcommand.timeout_s))
        ->type_name("SECONDS")
        ->check(CLI::PositiveNumber.description(""));
  }
  if (subcommand.verb == Verb::status) {
    const auto set = [&](const std::string& format) { options.is_json = format == "json"; };
    command.add_option_function<std::string>("--format", set, "output format")
        ->type_name("table|json")
        ->check(CLI::IsMember({"table", "json"}).description(""));
  }
  if (subcommand.verb == Verb::finish) {
    const auto set = [&] { options.verb = Verb::abandon; };
    command.add_flag_callback("--abandon", set, "before the switch: leave the database on the source");
  }
}

int parse_and_run(int argc, char** argv) {
  Options options;
  CLI::App app{"Moves a database between InnoDB and the cluster while its application runs.", kTool};
  app.set_help_flag("-h,--help", "print this help and exit");
  app.set_version_flag("--version", fmt::format("{} {}", kTool, cli::kToolVersion), "print the version and exit");
  app.require_subcommand(1);
  for (const Subcommand& subcommand : kSubcommands) declare(app, subcommand, options);
  try {
    app.parse(cli::words_to_parse({argv + 1, argv + argc}));
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);  // --help, --version
    return cli::report_refusal(kTool, cli::usage_sentence(error.what()) + "; see 'ndb-migrate --help'",
                               cli::kExitUsage);
  }
  os::arm_fault();
  cli::on_interrupt(kTool, "repeat the command to go on");
  return run(options);
}

}  // namespace
}  // namespace ndb::migrate

int main(int argc, char** argv) try {
  ndb::cli::begin_output(argc, argv);
  return ndb::cli::end_output(ndb::migrate::kTool, ndb::migrate::parse_and_run(argc, argv));
} catch (const std::exception& error) {
  return ndb::cli::report_refusal(ndb::migrate::kTool, error.what());
}
