// ndb-restore: backups of this cluster, and native backups of MySQL NDB Cluster, into this cluster.
#include <chrono>
#include <cstdio>

#include "base/text.h"
#include "cli/dispatch.h"
#include "cli/progress.h"
#include "cli/passphrase.h"
#include "cluster_backup.h"
#include "os/files.h"
#include "os/loop.h"
#include "restorer.h"
#include "text/json.h"

namespace ndb::restore {
namespace {

constexpr std::uint64_t kReasonsShown = 10;

struct Restore final : cli::Command {
  std::string directory, password_file, zero_dates, only;
  std::vector<std::string> tables, excluded, renamed;
  std::uint64_t id = 0, node = 0, timeout_s = 600;
  bool dry_run = false, replace = false, quiet = false;

  void declare(cli::Options& o) override {
    o.text("DIR", &directory, "directory with the files of all data nodes; subdirectories are searched, too", "DIR",
           true);
    o.number("-b,--backupid", &id, "which backup, if the directory holds several");
    o.number("-n,--nodeid", &node, "restore only what this data node has written");
    o.list("--table", &tables, "restore this table only, TABLE or DATABASE.TABLE; may be given again", "NAME");
    o.list("--exclude-table", &excluded, "leave this table out; may be given again", "NAME");
    o.list("--rename", &renamed, "give a table another name; may be given again", "NAME:NEW");
    o.choice("--only", &only, "restore only the tables' definitions, or only their rows", {"schema", "data"});
    o.text("--password-file", &password_file, "file with the password of an encrypted backup; -: standard input",
           "FILE");
    o.text("--zero-dates", &zero_dates, "write this date for 0000-00-00, which is no date; or null", "DATE");
    o.flag("--replace", &replace, "replace rows that already exist");
    o.flag("--dry-run", &dry_run, "read and check everything, change nothing");
    o.flag("--quiet", &quiet, "no progress");
    o.number("--timeout", &timeout_s, "stop after this long without progress because of a temporary error; 0 = never",
             "SECONDS");
  }

  int run(cli::Tool& tool) override {
    Options o;
    if (Failure f = interpret(&o)) return tool.usage(f.text);
    auto password = cli::read_passphrase(password_file);
    if (!password) return tool.fail(password.failure());
    o.password = std::move(*password);
    std::uint64_t number = id;
    auto found = open(tool, std::move(o), &number);
    if (!found) return tool.fail(found.failure());
    Restoration& restorer = **found;
    cli::Progress progress(fmt::format("backup {}", number), "rows", quiet);
    restorer.progress = [&](std::uint64_t done) { progress.update(done, restorer.rows_in_backup(), "restoring"); };
    std::uint64_t rejected = 0;
    restorer.reject = [&](const std::string& sentence) {
      if (++rejected <= kReasonsShown) tool.note(sentence);
    };
    tool.on_interrupt("the rows that were restored stay; repeating the command continues from there");
    const Time start = os::Loop::now();
    const Failure failure = restorer.run();
    progress.finish();
    return report(tool, restorer, number, static_cast<double>(os::Loop::now() - start) / 1e9, failure);
  }

 private:
  Failure interpret(Options* o) const {
    o->include = {tables.begin(), tables.end()};
    o->exclude = {excluded.begin(), excluded.end()};
    for (const std::string& word : renamed) {
      const std::size_t colon = word.find(':');
      if (colon == std::string::npos || colon == 0 || colon + 1 == word.size())
        return {Error::bad_definition, "--rename: '" + word + "' is not NAME:NEW"};
      o->renamed[word.substr(0, colon)] = word.substr(colon + 1);
    }
    if (!zero_dates.empty() && zero_dates != "null" && zero_dates.size() != 10)
      return {Error::bad_definition, "--zero-dates: '" + zero_dates + "' is neither a date nor null"};
    o->zero_date = zero_dates;
    o->schema = only != "data";
    o->data = only != "schema";
    o->dry_run = dry_run;
    o->load.replace = replace;
    o->load.patience = static_cast<Time>(std::min<std::uint64_t>(timeout_s, 1u << 30)) * kSecond;
    return {};
  }

  // Whichever kind of backup the directory holds. Sets its number.
  Result<std::unique_ptr<Restoration>> open(cli::Tool& tool, Options o, std::uint64_t* number) const {
    if (!os::is_directory(directory)) return Failure{Error::os_failed, "'" + directory + "' is no directory"};
    auto parts = find_parts(directory);
    if (!parts) return parts.failure();
    if (!parts->empty()) {
      if (node != 0) return Failure{Error::bad_definition, "--nodeid is for native backups of NDB Cluster"};
      auto backup = std::make_unique<ClusterBackup>(tool, std::move(o));
      if (Failure f = backup->open(*parts, id)) return f;
      *number = backup->id();
      return std::unique_ptr<Restoration>(std::move(backup));
    }
    auto backup =
        native::open_backup(directory, static_cast<std::uint32_t>(id), static_cast<std::uint32_t>(node), o.password);
    if (!backup) return backup.failure();
    *number = backup->id;
    return std::unique_ptr<Restoration>(std::make_unique<Restorer>(tool, std::move(*backup), std::move(o)));
  }

  int report(const cli::Tool& tool, const Restoration& restorer, std::uint64_t number, double seconds,
             const Failure& failure) const {
    std::uint64_t rows = 0, written = 0, there = 0, rejected = 0;
    text::Json tables_json;
    tables_json.array();
    bool created = false;
    for (const auto& [table, r] : restorer.tables()) {
      rows += r.rows;
      written += r.written;
      there += r.there;
      rejected += r.rejected;
      created = created || r.created;
      tables_json.object().member("table", r.name).member("from", r.from).member("created", r.created);
      tables_json.member("rows", r.rows).member("written", r.written).member("existing", r.there);
      tables_json.member("rejected", r.rejected).end_object();
    }
    const int status = failure ? cli::exit_status(failure.error) : rejected != 0 ? cli::kExitRefused : cli::kExitDone;
    if (tool.json()) {
      char time[32];
      std::snprintf(time, sizeof time, "%.3f", seconds);
      text::Json j;
      j.object().member("format_version", 1).member("changed", created || written > 0).member("backup", number);
      j.member("rows", dry_run ? restorer.rows_in_backup() : rows)
          .member("written", written)
          .member("existing", there)
          .member("rejected", rejected);
      j.name("seconds").raw(time).name("tables").raw(tables_json.end_array().text());
      if (failure) cli::add_error(j, failure);
      cli::print_line(j.end_object().text());
      return status;
    }
    if (failure) return tool.fail(failure);
    std::string line = dry_run ? fmt::format("backup {} can be restored: {} rows in ", number,
                                             cli::show_count(restorer.rows_in_backup()))
                               : "restored " + cli::show_count(written) + " rows of ";
    line += fmt::format("{}{}", restorer.tables().size(), restorer.tables().size() == 1 ? " table" : " tables");
    if (there > 0) line += ", " + cli::show_count(there) + " existed already";
    if (rejected > 0) line += ", " + cli::show_count(rejected) + " could not be restored";
    cli::print_line(line + " in " + cli::show_seconds(seconds));
    return status;
  }
};

}  // namespace
}  // namespace ndb::restore

int main(int argc, char** argv) {
  using namespace ndb;
  static constexpr cli::Subcommand kTable[] = {
      {"", "restore a backup, also a native one of MySQL NDB Cluster", cli::make_command<restore::Restore>}};
  return cli::tool_main("ndb-restore", "restore a backup, also a native one of MySQL NDB Cluster", kTable, argc, argv);
}
