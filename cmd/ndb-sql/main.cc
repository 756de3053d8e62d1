// ndb-sql: SQL over the tables of a cluster.
#include <CLI/CLI.hpp>

#include <cerrno>
#include <fcntl.h>
#include <iostream>
#include <unistd.h>

#include "base/text.h"
#include "admin/connect.h"
#include "cli/out_of_memory.h"
#include "cli/signals.h"
#include "cli/security_options.h"
#include "cli/ndb_names.h"
#include "cli/version.h"
#include "cli/words.h"
#include "admin/info_source.h"
#include "admin/management_schema.h"
#include "os/files.h"
#include "shell.h"

namespace {

using namespace ndb;

constexpr Time kFailover = 2500 * kMillisecond;  // another member of a node group has taken over long before
constexpr Time kLong = 24 * 3600 * kSecond;

// The script exists and is not a directory.
Result<int> open_script(const std::string& path) {
  if (os::is_directory(path)) return os::os_failure("read", path, EISDIR);
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return os::os_failure("read", path, errno);
  return fd;
}

// In version 0.1, -f stood for --force. It still does where no file follows.
std::vector<std::string> with_force(std::vector<std::string> words) {
  for (std::size_t i = 0; i < words.size() && words[i] != "--"; i++) {
    const bool file_follows = i + 1 < words.size() && (words[i + 1].size() < 2 || words[i + 1][0] != '-');
    if (words[i] == "-f" && !file_follows) words[i] = "--force";
  }
  return words;
}

std::unique_ptr<sql::Session> open_session(std::shared_ptr<client::Cluster> cluster, cli::Tool& tool) {
  auto session = std::make_unique<sql::Session>(std::move(cluster), admin::management_schema(tool));
  session->set_management(admin::info_source(tool));
  return session;
}

// Those of the options -e.
int run_texts(tool::Shell& shell, const std::vector<std::string>& texts, bool keep_going) {
  int status = 0;
  for (std::size_t i = 0; i < texts.size() && (status == 0 || keep_going); i++)
    status = shell.run_text(texts[i], texts.size() > 1 ? fmt::format("-e {}", i + 1) : "");
  return status;
}

std::string explain(const CLI::ParseError& error, const CLI::App& app) {
  if (std::ranges::count(app.remaining(), "--json") != 0) return "'--json' is not known here; use --format=json";
  return cli::usage_sentence(error.what()) + "; see 'ndb-sql --help'";
}

int run(int argc, char** argv) {
  cli::Tool tool("ndb-sql");
  CLI::App app{"SQL over the tables of a cluster", "ndb-sql"};
  cli::declare_search_path(app);
  std::vector<std::string> statements;
  std::string file, database, encoding, format = "table";
  bool keep_going = false, durable = true, wait = false, dry_run = false, version = false;
  app.set_help_flag("-h,--help", "print this help and exit");
  app.get_formatter()->column_width(36);
  app.add_option("-c,--connectstring,--ndb-connectstring", tool.connectstring,
                 "management servers: host[:port][,host[:port]...]")
      ->type_name("STRING");
  app.add_option("-D,--database", database, "the current database, as after USE")->type_name("NAME");
  app.add_option("-e,--execute", statements, "run these statements and exit; may be repeated")
      ->type_name("SQL")
      ->expected(1)
      ->multi_option_policy(CLI::MultiOptionPolicy::TakeAll)
      ->allow_extra_args(false);
  app.add_option("--format", format, "how results are printed: table, csv, tsv or json")
      ->type_name("WORD")
      ->check(CLI::IsMember({"table", "csv", "tsv", "json"}));
  app.add_flag("--dry-run", dry_run, "print the plans of ALTER TABLE and CREATE INDEX; change nothing");
  app.add_flag("--durable,!--no-durable", durable, "whether commits wait until they are on disk, as by default");
  app.add_option("-f,--file,FILE", file, "run the statements of this file; without it and without -e: standard input")
      ->type_name("FILE");
  app.add_option("--encoding", encoding, "of the script, such as windows-1252, or binary (UTF-8)")->type_name("NAME");
  app.add_flag("--keep-going,--force", keep_going,
               "continue after a failed statement; the exit status is that of the first");
  app.add_flag("--keep-transaction", keep_going, "the same, also within a transaction: undo only that statement");
  app.add_flag("--wait", wait, "wait for data nodes that do not run, instead of failing after some seconds");
  app.add_flag("--version", version, "print the version and exit");
  if (const auto status = cli::adapt_arguments(app, &argc, &argv)) return *status;
  try {
    app.parse(ndb::cli::words_to_parse(with_force({argv + 1, argv + argc})));
  } catch (const CLI::Success&) {
    std::cout << app.help();
    return 0;
  } catch (const CLI::ParseError& e) {
    return tool.usage(explain(e, app));
  }
  if (version) {
    std::printf("ndb-sql %s\n", std::string(cli::kToolVersion).c_str());
    return 0;
  }
  if (!file.empty() && !statements.empty()) return tool.usage("-e and a file exclude each other");
  if (!loading::TextDecoder::knows(encoding)) return tool.usage("--encoding: '" + encoding + "' is unknown");
  const Result<int> input = file.empty() ? STDIN_FILENO : open_script(file);
  if (!input) return tool.fail(input.failure());
  const bool terminal = statements.empty() && file.empty() && ::isatty(0) != 0;
  if (!terminal) cli::on_interrupt("ndb-sql", "committed changes stay, an open transaction is rolled back");
  auto cluster = admin::connect_cluster(tool.connectstring, 3 * kSecond, wait ? kLong : kFailover);
  if (!cluster) return tool.fail(cluster.failure());
  auto session = open_session(*cluster, tool);
  if (Failure f = database.empty() ? Failure{} : session->use(database)) return tool.fail(f);
  session->set_durable(durable);
  session->set_dry_run(dry_run);
  tool::Shell shell(tool, std::move(session), format, keep_going);
  if (app.count("--keep-transaction") > 0) shell.keep_transaction();
  int status = 0;
  if (terminal) {
    status = shell.run_terminal();
  } else if (!statements.empty()) {
    status = run_texts(shell, statements, keep_going);
  } else {
    loading::Script script(*input, file.empty() ? "<stdin>" : file, encoding);
    status = shell.run_script(script, file.empty() ? "<stdin>" : file);
  }
  shell.end_transaction();
  return status;
}

}  // namespace

int main(int argc, char** argv) {
  ndb::cli::report_lack_of_memory("ndb-sql");
  cli::begin_output(argc, argv);
  return cli::end_output("ndb-sql", run(argc, argv));
}
