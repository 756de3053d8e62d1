// ndb-size: estimates the DataMemory for databases of a MariaDB server, and lists what a move would refuse, change or
// leave behind.
#include <algorithm>
#include <climits>
#include <csignal>

#include "base/text.h"
#include "cli/command_line.h"
#include "cli/exit.h"
#include "cli/out_of_memory.h"
#include "cli/output.h"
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

constexpr char kNotes[] =
    "It only reads, but it scans every table once. Options after -- are those of the mariadb client.\n"
    "Exit status: 0 the report is complete, 1 the server or a table could not be read, 2 usage.";

void declare(cli::CommandLine& line, Arguments& arguments) {
  Target& target = arguments.target;
  line.let_last_value_win();
  line.list("DATABASE", &arguments.databases, "the databases that are to move", "", true);
  line.number_between("--nodes", &target.nodes, "data nodes (2)", "N", 0, INT_MAX);
  line.number_between("--replicas", &target.replicas, "replicas of each row (2)", "N", 1, limits::kReplicasMax);
  line.number_between("--disk-saving", &target.disk_saving_mib, "what STORAGE DISK must save (256)", "MIB", 0, INT_MAX);
  line.choice("--format", &arguments.format, "output format", {"table", "json"});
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
  cli::CommandLine line(
      {kToolName,
       "the DataMemory for databases of a MariaDB server, and what a move would refuse, change or leave behind",
       "ndb-size --nodes=4 shop crm -- --host=old", kNotes});
  Arguments arguments;
  declare(line, arguments);
  const auto separator = std::ranges::find(words, "--");
  if (separator != words.end()) arguments.client_options.assign(separator + 1, words.end());
  if (const auto status = line.parse({words.begin(), separator})) return *status;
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
