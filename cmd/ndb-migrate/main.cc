// ndb-migrate: moves a live database between InnoDB and the cluster. Read on in plan.h and run.cc.
#include <algorithm>
#include <cctype>
#include <map>

#include "base/text.h"
#include "cli/command_line.h"
#include "cli/exit.h"
#include "cli/signals.h"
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

struct Arguments : Options {
  std::int64_t timeout_s = 0;  // 0: that of the subcommand
  std::string format;
  bool abandons = false;
};

std::string example_of(const Subcommand& subcommand) {
  return fmt::format("{} {} --source=old.cnf --target=new.cnf shop", kTool, subcommand.name);
}

const cli::CommandLine& declare(cli::CommandLine& program, const Subcommand& subcommand, Arguments& given) {
  cli::CommandLine& line = program.subcommand(subcommand.name, subcommand.summary, example_of(subcommand).c_str());
  const auto take_database = [&given](const std::string& name) { return check_database(given.database = name); };
  line.value("DATABASE", take_database, "what moves", "", true);
  line.text("--source", &given.source_file, "the option file for the server that it leaves", "FILE", true);
  line.text("--target", &given.target_file, "the same for the server that it moves to", "FILE", true);
  line.flag("--dry-run", &given.is_dry_run, "check, print the steps, and change nothing");
  if (subcommand.timeout_s != 0) {
    const std::string help = fmt::format("for each wait ({})", subcommand.timeout_s);
    line.number_between("--timeout", &given.timeout_s, help.c_str(), "SECONDS", 1, 999'999'999);
  }
  if (subcommand.verb == Verb::status) line.choice("--format", &given.format, "output format", {"table", "json"});
  if (subcommand.verb == Verb::switch_over)
    line.flag("--no-compare", &given.skips_comparison, "shorten the outage: you have just run ndb-compare");
  if (subcommand.verb == Verb::finish)
    line.flag("--abandon", &given.abandons, "before the switch: leave the database on the source");
  return line;
}

int parse_and_run(int argc, char** argv) {
  Arguments options;
  cli::CommandLine line({kTool, "move a database between InnoDB and the cluster while its application runs",
                         example_of(kSubcommands[0])});
  std::map<const cli::CommandLine*, Subcommand> subcommands;
  for (const Subcommand& subcommand : kSubcommands) subcommands[&declare(line, subcommand, options)] = subcommand;
  if (const auto status = line.parse({argv + 1, argv + argc})) return *status;
  if (&line.chosen() == &line) return line.refuse("a subcommand is required");
  const Subcommand& chosen = subcommands.at(&line.chosen());
  options.verb = options.abandons ? Verb::abandon : chosen.verb;
  options.timeout = std::chrono::seconds(options.timeout_s != 0 ? options.timeout_s : chosen.timeout_s);
  options.is_json = options.format == "json";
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
