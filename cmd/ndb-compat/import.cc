// ndb_import DATABASE FILE...: runs ndb-import for each file, and reports on standard error as NDB's program does.
#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <filesystem>
#include <map>

#include "base/text.h"
#include "os/files.h"
#include "programs.h"

namespace ndb::cli {
namespace {

// The one that belongs to this program, else the one on PATH.
std::string importer_path() {
  std::error_code e;
  const std::filesystem::path folder = std::filesystem::read_symlink("/proc/self/exe", e).parent_path();
  for (const auto& place : {folder, folder.parent_path()}) {
    if (!e && os::exists(place / "ndb-import")) return place / "ndb-import";
  }
  return "ndb-import";
}

// The object that ndb-import prints.
Result<JsonValue> run_importer(std::vector<std::string> words) {
  words.insert(words.begin(), {importer_path(), "--format=json"});
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return os::os_failure("run", words[0], errno);
  os::Fd from(ends[0]), to(ends[1]);
  posix_spawn_file_actions_t actions;
  ::posix_spawn_file_actions_init(&actions);
  ::posix_spawn_file_actions_adddup2(&actions, to.get(), STDOUT_FILENO);
  pid_t child = 0;
  const int error = ::posix_spawnp(&child, argv[0], &actions, nullptr, argv.data(), environ);
  ::posix_spawn_file_actions_destroy(&actions);
  if (error != 0) return os::os_failure("run", words[0], error);
  to.reset();
  std::string printed;
  char piece[4096];
  for (ssize_t n = 0; (n = ::read(from.get(), piece, sizeof piece)) > 0;)
    printed.append(piece, static_cast<std::size_t>(n));
  ::waitpid(child, nullptr, 0);
  auto result = JsonValue::parse(printed);
  return result ? std::move(result) : Failure{Error::os_failed, "ndb-import has ended without a result"};
}

void report_line(const std::string& line) { std::fprintf(stderr, "%s\n", line.c_str()); }

// The records of the files that are done (ndb-import(1), "Repeating an import"), with their locks. They stay if a later
// file fails, so that a repetition of the command doubles no row.
using ImportRecords = std::map<std::string, os::Fd>;

Failure hold_record(const std::string& path, ImportRecords* records) {
  if (path.empty()) return {};
  auto lock = os::lock_file(path);
  if (lock) records->emplace(path, std::move(*lock));
  return lock.failure();
}

// True: it has succeeded.
bool import_one(std::size_t number, const std::string& database, const std::string& file, ImportRecords* records) {
  compat::Arguments a = ndb_arguments();
  const std::string base = std::filesystem::path(file).filename(), stem = std::filesystem::path(file).stem();
  const std::string table = a.text("table", stem.substr(0, stem.find('.'))), directory = a.text("state-dir", ".");
  const std::string rejects = (directory == "." ? "" : directory + "/") + stem + ".rej";
  a.remove_operands();
  a.set("table", table_in(database, table));
  a.set("rejects", rejects);
  a.set("dialect", "mysql");
  if (!a.has("fields-terminated-by")) a.set("fields-terminated-by", "\\t");
  if (a.number("max-rows", 0) == 0) a.remove("max-rows");
  if (a.number("monitor", 2) == 0) a.set("quiet");
  if (a.text("output-type") == "null") a.set("dry-run");
  std::vector<std::string> words = a.words();
  if (ndb_arguments().operands().size() > 2) words.emplace_back("--keep-record");
  words.insert(words.end(), {"--", file});

  const std::string job = fmt::format("job-{}", number),
                    what = fmt::format("import {}.{} from {}", database, table, file);
  report_line(fmt::format("{0} {1}\n{0} [starting] {1}\n{0} [running] {1}", job, what));
  const auto result = run_importer(std::move(words));
  const JsonValue r = result ? *result : JsonValue();
  std::string error = result ? r["error"]["sentence"].text : result.failure().sentence();
  if (const Failure f = error.empty() ? hold_record(r["record"].text, records) : Failure{}) error = f.sentence();
  const auto seconds = std::strtoull(r["seconds"].text.c_str(), nullptr, 10);
  report_line(fmt::format("{} [{}] {}", job, error.empty() ? "success" : "error", what));
  report_line(fmt::format("{} imported {} rows in {}h{}m{}s at {} rows/s", job, r["imported"].number(), seconds / 3600,
                          seconds / 60 % 60, seconds % 60, r["rows_per_second"].number()));
  if (const std::uint64_t skipped = r["skipped"].number(); skipped != 0)
    report_line(fmt::format("{} skipped {} rows that exist with the same values", job, skipped));
  if (const std::uint64_t rejected = r["rejected"].number(); rejected != 0)
    report_line(
        fmt::format("{} rejected {} rows (limit {}), see {}", job, rejected, a.number("max-rejects", 0), rejects));
  else if (!a.flag("keep-state") && !base.ends_with(".rej"))
    (void)os::remove_file(rejects);
  if (!error.empty()) report_line(fmt::format("{} error[data-{}]: {}", job, r["error"]["number"].number(), error));
  return error.empty();
}

}  // namespace

int run_import(Tool& tool) {
  const std::vector<std::string> operands = ndb_arguments().operands();
  if (operands.size() < 2) return tool.usage("name a database and a file; see 'ndb_import --help'");
  if (const std::string type = ndb_arguments().text("output-type", "ndb"); type != "ndb" && type != "null")
    return tool.usage("--output-type is ndb or null");
  std::size_t run = 0, failed = 0;
  ImportRecords records;
  while (run + 1 < operands.size() && (failed == 0 || ndb_arguments().flag("continue"))) {
    run++;
    failed += !import_one(run, operands[0], operands[run], &records);
  }
  report_line(fmt::format("jobs summary: defined: {} run: {} with success: {} with failure: {}", operands.size() - 1,
                          run, run - failed, failed));
  if (failed != 0) return kExitRefused;
  for (const auto& [path, lock] : records) {
    if (const Failure f = os::remove_file(path)) return tool.fail(f);
  }
  return kExitDone;
}

}  // namespace ndb::cli
