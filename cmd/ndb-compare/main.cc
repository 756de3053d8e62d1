// ndb-compare: says whether databases are equal on two MariaDB servers. Read on in run.cc.
#include <CLI/CLI.hpp>

#include <sys/stat.h>
#include <unistd.h>

#include <set>

#include "cli/exit.h"
#include "cli/version.h"
#include "cli/words.h"
#include "program.h"

namespace ndb::compare {
namespace {

constexpr char kSummary[] =
    "Says whether databases have the same definitions, objects and rows on two MariaDB servers, of any engines.\n"
    "If one server replicates from the other, both are compared at one position; the replica pauses briefly for that.\n"
    "Exit status: 0 equal, 1 different, 2 usage, 4 something could not be compared, 5 a server cannot be reached.";

std::string check_count(const std::string& text) {
  const bool has_only_digits = text.find_first_not_of("0123456789") == text.npos;
  if (has_only_digits && !text.empty() && text.size() <= 9) return {};
  return "'" + text + "' is no number from 0 to 999999999";
}

std::string check_option_file(const std::string& path) {
  struct stat status {};
  if (path.empty()) return {};
  if (::stat(path.c_str(), &status) != 0 || !S_ISREG(status.st_mode) || ::access(path.c_str(), R_OK) != 0)
    return "'" + path + "' is no readable option file";
  if ((status.st_mode & S_IWOTH) != 0) return "mariadb would ignore '" + path + "', because everybody may write to it";
  return {};
}

int parse_and_run(int argc, char** argv) {
  Options options;
  std::set<std::string> databases;
  std::string keys = std::to_string(options.keys_max);
  std::string timeout_s = std::to_string(options.timeout.count());
  std::string format;
  CLI::App app{kSummary, kTool};
  app.set_help_flag("-h,--help", "print this help and exit");
  app.set_version_flag("--version", kTool + (" " + std::string(cli::kToolVersion)), "print the version and exit");
  app.add_option("DATABASE", databases, "what to compare")->required()->type_name("");
  app.option_defaults()->take_last();
  app.add_option("--source", options.source_file, "the option file for one server (default: those of mariadb)")
      ->type_name("FILE")
      ->check(check_option_file);
  app.add_option("--target", options.target_file, "the same for the other server")
      ->type_name("FILE")
      ->check(check_option_file);
  app.add_option("--keys", keys, "name so many differing rows of a table (" + keys + ")")
      ->type_name("N")
      ->check(check_count);
  app.add_option("--timeout", timeout_s, "for the replica to catch up (" + timeout_s + ")")
      ->type_name("SECONDS")
      ->check(check_count);
  app.add_option("--format", format, "output format")
      ->type_name("table|json")
      ->check(CLI::IsMember({"table", "json"}).description(""));
  app.add_flag("-q,--quiet", options.is_quiet, "print no progress and no summary");
  try {
    app.parse(cli::words_to_parse({argv + 1, argv + argc}));
    if (options.source_file.empty() && options.target_file.empty())
      throw CLI::ValidationError("give --source, --target or both");
  } catch (const CLI::ParseError& error) {
    if (error.get_exit_code() == 0) return app.exit(error);  // --help, --version
    cli::print_note(kTool, cli::usage_sentence(error.what()));
    return cli::kExitUsage;
  }
  options.databases.assign(databases.begin(), databases.end());
  options.keys_max = std::stoul(keys);
  options.timeout = std::chrono::seconds(std::stol(timeout_s));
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
