// ndb-sql: SQL over the tables of a cluster.
#include <cerrno>
#include <fcntl.h>
#include <unistd.h>

#include "base/text.h"
#include "admin/connect.h"
#include "cli/command_line.h"
#include "cli/out_of_memory.h"
#include "cli/signals.h"
#include "cli/security_options.h"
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

int run(int argc, char** argv) {
  cli::Tool tool("ndb-sql");
  cli::CommandLine line(
      {"ndb-sql", "SQL over the tables of a cluster", "ndb-sql -e 'SELECT count(*) FROM orders'\nndb-sql schema.sql"});
  std::vector<std::string> statements;
  std::string file, database, encoding, format = "table";
  bool keep_going = false, durable = true, wait = false, dry_run = false;
  line.any_text("-D,--database", &database, "the current database, as after USE", "NAME");
  line.list("-e,--execute", &statements, "run these statements and exit; may be repeated", "SQL");
  line.any_text("-f,--file,FILE", &file, "run the statements of this file; without it and without -e: standard input",
                "FILE");
  line.any_text("--encoding", &encoding, "of the script, such as windows-1252, or binary (UTF-8)", "NAME");
  line.flag("--dry-run", &dry_run, "print the plans of ALTER TABLE and CREATE INDEX; change nothing");
  line.flag("--durable,!--no-durable", &durable, "whether commits wait until they are on disk, as by default");
  line.flag("--keep-going,--force", &keep_going,
            "continue after a failed statement; the exit status is that of the first");
  line.flag("--keep-transaction", &keep_going, "the same, also within a transaction: undo only that statement");
  line.flag("--wait", &wait, "wait for data nodes that do not run, instead of failing after some seconds");
  line.any_text("-c,--connectstring,--ndb-connectstring", &tool.connectstring,
                "management servers: host[:port][,host[:port]...]", "STRING");
  cli::declare_search_path(line);
  line.choice("--format", &format, "how results are printed", {"table", "csv", "tsv", "json"});
  if (const auto status = line.translate_ndb_options(&argc, &argv)) return *status;
  if (const auto status = line.parse(with_force({argv + 1, argv + argc}))) return *status;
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
  if (line.is_given("--keep-transaction")) shell.keep_transaction();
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
