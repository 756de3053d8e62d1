// ndb-compare: says whether databases are equal on two MariaDB servers. Read on in run.cc.
#include <unistd.h>

#include <filesystem>
#include <set>

#include "cli/command_line.h"
#include "cli/exit.h"
#include "program.h"

namespace ndb::compare {
namespace {

constexpr char kSummary[] =
    "Says whether databases have the same definitions, objects and rows on two MariaDB servers, of any engines.\n"
    "If one server replicates from the other, both are compared at one position; the replica pauses briefly for that.";
constexpr char kStatuses[] =
    "Exit status: 0 equal, 1 different, 2 usage, 4 something could not be compared, 5 a server cannot be reached.";

constexpr std::int64_t kCountMax = 999'999'999;

std::string check_option_file(const std::string& path) {
  namespace fs = std::filesystem;
  if (path.empty()) return {};
  std::error_code unknown;
  const fs::file_status status = fs::status(path, unknown);
  if (!fs::is_regular_file(status) || ::access(path.c_str(), R_OK) != 0)
    return "'" + path + "' is no readable option file";
  if ((status.permissions() & fs::perms::others_write) != fs::perms::none)
    return "mariadb would ignore '" + path + "', because everybody may write to it";
  return {};
}

void declare_option_file(cli::CommandLine& line, const char* name, std::string* path, const char* help) {
  line.value(
      name, [path](const std::string& given) { return check_option_file(*path = given); }, help, "FILE");
}

int parse_and_run(int argc, char** argv) {
  Options options;
  std::vector<std::string> databases;
  std::int64_t timeout_s = options.timeout.count();
  std::string format;
  cli::CommandLine line({kTool, kSummary, "ndb-compare --source=old.cnf --target=new.cnf shop", kStatuses});
  line.let_last_value_win();
  line.list("DATABASE", &databases, "what to compare", "", true);
  declare_option_file(line, "--source", &options.source_file,
                      "the option file for one server (default: those of mariadb)");
  declare_option_file(line, "--target", &options.target_file, "the same for the other server");
  line.number_between("--keys", &options.keys_max, "name so many differing rows of a table (20)", "N", 0, kCountMax);
  line.number_between("--timeout", &timeout_s, "for the replica to catch up (60)", "SECONDS", 0, kCountMax);
  line.choice("--format", &format, "output format", {"table", "json"});
  line.flag("-q,--quiet", &options.is_quiet, "print no progress and no summary");
  if (const auto status = line.parse({argv + 1, argv + argc})) return *status;
  if (options.source_file.empty() && options.target_file.empty()) return line.refuse("give --source, --target or both");
  options.databases.assign_range(std::set(std::from_range, databases));
  options.timeout = std::chrono::seconds(timeout_s);
  options.is_json = format == "json";
  return run(options);
}

}  // namespace
}  // namespace ndb::compare

int main(int argc, char** argv) try {
  ndb::cli::begin_output(argc, argv);
  return ndb::compare::parse_and_run(argc, argv);
} catch (const std::exception& error) {
  ndb::cli::print_note(ndb::compare::kTool, error.what());
  return ndb::cli::kExitUnknown;
}
