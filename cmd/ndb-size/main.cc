// ndb-size: estimates the DataMemory for databases of a MariaDB server, and lists what a move would refuse, change or
// leave behind.
#include <CLI/CLI.hpp>

#include <algorithm>
#include <csignal>

#include "base/text.h"
#include "cli/exit.h"
#include "cli/out_of_memory.h"
#include "cli/output.h"
#include "cli/version.h"
#include "cli/words.h"
#include "connector/quoting.h"
#include "env/limits.h"
#include "report_text.h"

namespace ndb::sizing {
namespace {

struct Arguments {
  std::vector<std::string> databases;
  Target target;
  std::string format = "table";
  std::vector<std::string> client_options;
};

void declare(CLI::App& app, Arguments& arguments) {
  Target& target = arguments.target;
  app.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::TakeLast);
  app.add_option("DATABASE", arguments.databases, "the databases that are to move")
      ->required()
      ->type_name("")
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
  app.add_option("--nodes", target.nodes, "data nodes (2)")->type_name("N");
  app.add_option("--replicas", target.replicas, "replicas of each row (2)")
      ->type_name("N")
      ->check(CLI::Range(1, static_cast<int>(limits::kReplicasMax)).description(""));
  app.add_option("--disk-saving", target.disk_saving_mib, "what STORAGE DISK must save (256)")
      ->type_name("MIB")
      ->check(CLI::Number.description(""));
  app.add_option("--format", arguments.format, "output format")
      ->type_name("table|json")
      ->check(CLI::IsMember({"table", "json"}).description(""));
  app.set_help_flag("-h,--help", "print this help and exit");
  app.set_version_flag("--version", fmt::format("{} {}", kToolName, cli::kToolVersion), "print the version and exit");
  app.get_formatter()->column_width(36);
  app.footer(
      "It only reads, but it scans every table once. Options after -- are those of the mariadb client.\n"
      "Exit status: 0 the report is complete, 1 the server or a table could not be read, 2 usage.");
}

int fail(std::string_view sentence, int status = cli::kExitRefused) {
  return cli::report_refusal(kToolName, connector::printable(sentence), status);
}

Report read_report(const connector::Login& login, const Arguments& arguments) {
  connector::Session session(login);
  session.run("SET SESSION TRANSACTION READ ONLY");
  return make_report(session, {arguments.databases.begin(), arguments.databases.end()}, arguments.target);
}

int print_report(const Arguments& arguments) {
  const auto login = connector::Login::read(kToolName, arguments.client_options);
  if (!login) return fail(login.failure().sentence());
  const Report report = read_report(*login, arguments);
  std::signal(SIGPIPE, SIG_DFL);  // the session is closed, and a reader such as head may leave early
  cli::print(arguments.format == "json" ? as_json(report) : as_table(report));
  return report.unread.empty() ? cli::kExitDone : cli::kExitRefused;
}

int run(const std::vector<std::string>& words) {
  CLI::App app{"the DataMemory for databases of a MariaDB server, and what a move would refuse, change or leave behind",
               kToolName};
  Arguments arguments;
  declare(app, arguments);
  const auto separator = std::ranges::find(words, "--");
  if (separator != words.end()) arguments.client_options.assign(separator + 1, words.end());
  try {
    app.parse(cli::words_to_parse({words.begin(), separator}));
  } catch (const CLI::CallForVersion&) {
    cli::print_line(app.version());
    return cli::kExitDone;
  } catch (const CLI::Success&) {
    cli::print(app.help());
    return cli::kExitDone;
  } catch (const CLI::ParseError& error) {
    return fail(cli::usage_sentence(error.what()) + "; see 'ndb-size --help'", cli::kExitUsage);
  }
  const Target& target = arguments.target;
  if (target.nodes < 1 || target.nodes % target.replicas != 0)
    return fail("--nodes must be a positive multiple of --replicas", cli::kExitUsage);
  return print_report(arguments);
}

}  // namespace
}  // namespace ndb::sizing

int main(int argc, char** argv) {
  using ndb::sizing::kToolName;
  ndb::cli::report_lack_of_memory(kToolName);
  ndb::cli::begin_output(1, argv);  // without the options, so that failures go to standard error in both formats
  try {
    return ndb::cli::end_output(kToolName, ndb::sizing::run({argv + 1, argv + argc}));
  } catch (const std::exception& error) {
    return ndb::sizing::fail(error.what());
  }
}
