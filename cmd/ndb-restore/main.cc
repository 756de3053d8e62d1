// ndb-restore: backups of this cluster, and native backups of MySQL NDB Cluster, into this cluster.
#include <cstdio>

#include "archive/archive_reach.h"
#include "base/text.h"
#include "cli/dispatch.h"
#include "cli/ndb_names.h"
#include "cli/out_of_memory.h"
#include "cli/progress.h"
#include "cli/passphrase.h"
#include "replay/cluster_backup.h"
#include "os/files.h"
#include "os/loop.h"
#include "replay/native_backup.h"
#include "ndb_output.h"
#include "remote_choice.h"
#include "stock_options.h"
#include "text/json.h"
#include "view/times.h"

namespace ndb::restore {
namespace {

constexpr std::uint64_t kReasonsShown = 10;

void add_objects(text::Json& j, const std::vector<RestoredObject>& objects) {
  j.name("objects").array();
  for (const RestoredObject& o : objects)
    j.object()
        .member("object", o.title)
        .member("restored", o.obstacle.empty())
        .member("reason", o.obstacle)
        .end_object();
  j.end_array();
}

void add_accounts(text::Json& j, const std::vector<RestoredAccount>& accounts) {
  j.name("accounts").array();
  for (const RestoredAccount& a : accounts)
    j.object().member("account", a.name).member("existed", a.exists).end_object();
  j.end_array();
}

struct Restore final : cli::Command {
  std::string directory, password_file, zero_dates, only, to_epoch, to_time, remote, cluster;
  std::optional<archive::Download> download;
  Options options;
  StockOptions stock;
  std::vector<std::string> tables, excluded, renamed;
  std::uint64_t id = 0, node = 0, timeout_s = 600;
  bool dry_run = false, replace = false, quiet = false, prints_config = false, no_durable = false;

  void declare(cli::Options& o) override {
    o.text("PATH", &directory,
           "a directory with the files of all data nodes, a fetched backup, or - for standard input", "PATH");
    o.text("--remote", &remote, "instead of PATH: object storage, as rclone names it", "NAME:PATH");
    o.text("--cluster", &cluster, "with --remote: whose backup, if it holds those of several clusters", "ID");
    o.flag("--print-config", &prints_config, "with --remote: print the saved configuration, and restore nothing");
    o.text("--to-epoch", &to_epoch, "go on through the archive up to this epoch, or to its end", "EPOCH|latest");
    o.text("--to-time", &to_time, "the same up to 'YYYY-MM-DD HH:MM:SS', in UTC or with +HH:MM, or @SECONDS", "TIME");
    o.text("--archive", &options.archive, "the archive, if it is not the directory ARCHIVE in or next to PATH", "DIR");
    o.number("-b,--backupid", &id, "which backup, if the directory holds several");
    o.number("-n,--nodeid", &node, "the files of this data node suffice; restore what they hold");
    o.list("--table", &tables, "restore this table only, TABLE or DATABASE.TABLE; may be given again", "NAME");
    o.list("--exclude-table", &excluded, "leave this table out; may be given again", "NAME");
    o.list("--rename", &renamed, "give a table another name; may be given again", "NAME:NEW");
    o.choice("--only", &only, "restore only the tables' definitions, or only their rows", {"schema", "data"});
    o.text("--password-file", &password_file, "file with the password of an encrypted backup; -: standard input",
           "FILE");
    o.text("--zero-dates", &zero_dates, "NDB's backups: write this date, or null, instead of 0000-00-00", "DATE");
    o.flag("--replace", &replace, "replace rows that already exist");
    o.flag("--accept-violations", &options.accept_violations,
           "succeed although rows violate foreign keys or CHECK constraints");
    o.flag("--accept-losses", &options.accept_losses, "restore although that changes values or loses constraints");
    o.flag("--no-durable", &no_durable, "do not wait until the rows are on disk");
    o.flag("--restore-epoch", &options.restore_epoch, "record where ndb-apply has to continue");
    o.flag("--dry-run", &dry_run, "read and check everything, change nothing");
    o.flag("--quiet", &quiet, "no progress");
    o.number("--timeout", &timeout_s, "stop after this long without progress because of a temporary error; 0 = never",
             "SECONDS");
    o.flag("--exclude-missing-columns", &options.exclude_missing_columns,
           "leave out columns that an existing table lacks");
    o.flag("--exclude-missing-tables", &options.exclude_missing_tables, "leave out tables that do not exist here");
    o.flag("--no-restore-disk-objects", &options.skip_disk_objects,
           "create no tablespaces; tables use those that exist, or the default one");
    o.flag("--print-data", &options.print, "print the rows as tab-separated values, and restore nothing");
    stock.declare(o);
  }

  int run(cli::Tool& tool) override {
    Options o = options;
    o.print_line = cli::print_line;
    if (directory.empty()) directory = stock.backup_path;
    if (Failure f = check_remote()) return tool.usage(f.text);
    if (directory.empty() && id != 0) directory = ".";
    if (directory.empty() && remote.empty())
      return tool.usage("name a backup: a directory, a file, or -; see 'ndb-restore --help'");
    if (directory == "-" && password_file == "-")
      return tool.usage("the backup and its passphrase cannot both be on standard input");
    if (Failure f = interpret(&o)) return tool.usage(f.text);
    tool.set_timeout(timeout_s);
    auto password = cli::read_passphrase(password_file, true);
    if (!password) return tool.fail(password.failure());
    o.password = std::move(*password);
    if (!remote.empty()) {
      if (Failure f = fetch(tool, &o)) return tool.fail(f);
      if (prints_config) return cli::kExitDone;
    }
    const compat::Arguments& a = cli::ndb_arguments();
    const bool like_ndb = cli::ndb_name() != nullptr;
    if (like_ndb) cli::print_line(fmt::format("Backup Id = {}\nNodeid = {}", id, node));
    if (like_ndb && a.number("verbose", 1) > 0) cli::print_line("backup path = " + directory);
    if (const std::int64_t slice = a.number("slice-id", 0); slice != 0) {
      if (slice < 0 || slice >= a.number("num-slices", 1)) return tool.usage("--slice-id must be below --num-slices");
      return tool.note("nothing to do: slice 0 restores the rows of all slices"), cli::kExitDone;
    }
    // Without -m or -r, ndb_restore only reads the backup.
    const bool shows = (options.print && wants_ndb_rows()) || a.flag("print") || a.flag("print-meta");
    const bool restores = stock.names_work() || o.restore_epoch || o.until || !only.empty() || (!like_ndb && !shows);
    if (shows || !restores) {
      if (directory == "-") return tool.usage("these options read the backup twice, so it must be in a file");
      if (const int status = show(tool, o); status != cli::kExitDone || !restores) return status;
      o.print = false;
    }
    // ndb_restore -r overwrites rows, so scripts rely on -m to fail in a cluster that has the tables.
    o.tables_are_new = like_ndb && o.schema;
    return restore(tool, std::move(o));
  }

 private:
  Failure check_remote() const {
    const auto wrong = [](const char* sentence) { return Failure{Error::bad_definition, sentence}; };
    if (remote.empty()) {
      if (prints_config || !cluster.empty()) return wrong("--cluster and --print-config need --remote");
      return {};
    }
    if (!directory.empty() || !options.archive.empty()) return wrong("--remote replaces PATH and --archive");
    if (!cluster.empty() && !archive::is_cluster_id(cluster))
      return wrong("--cluster is an id that 'ndb-mgm backup list --remote' shows");
    return archive::Remote::check(remote);
  }

  // Prints the configuration, or downloads what is needed and makes that the backup to restore.
  Failure fetch(cli::Tool& tool, Options* o) {
    const archive::Remote store(remote);
    const WantedBackup wanted{cluster, id, o->until, !prints_config && !o->accept_losses && o->include.empty()};
    const auto backups = choose_backups(tool, store, wanted);
    if (!backups) return backups.failure();
    download.emplace(store);
    if (prints_config) {
      const auto config = newest_config(tool, *backups, o->password, &*download);
      if (config) cli::print(*config);
      return config.failure();
    }
    if (backups->front().encrypted && o->password.empty())
      return {Error::bad_definition,
              fmt::format("backup {} is encrypted: give its passphrase with --password-file", backups->front().id)};
    const auto backup = download_intact(tool, *backups, wanted, &*download);
    if (!backup) return backup.failure();
    if (Failure f = o->until ? download->get_archive(*backup, *o->until) : Failure{}) return f;
    if (!download->cut_end().empty())
      tool.note(fmt::format("warning: the archive's last segment, {}, is truncated and left out", download->cut_end()));
    id = backup->id;
    directory = download->file_of(backup->path(archive::kTarSuffix));
    o->archive = download->archive();
    return {};
  }

  // Prints definitions and rows in NDB's layout. The layout of a value depends on its column, which a first pass finds.
  int show(cli::Tool& tool, Options o) const {
    const compat::Arguments& a = cli::ndb_arguments();
    Definitions definitions;
    Options first = o;
    first.print = first.data = first.check_only = false;
    first.dry_run = true;
    first.inspect = [&](const Definitions& all) { definitions = all; };
    std::uint64_t number = id;
    const auto inspected = open(tool, std::move(first), &number);
    if (Failure f = inspected ? (*inspected)->run() : inspected.failure()) return tool.fail(f);
    for (const auto& [table_id, table] : (*inspected)->tables()) {
      if (!a.flag("print") && !a.flag("print-meta")) break;
      const meta::Table& t = definitions.at(table_id);
      cli::print("-- " + internal_name(table) + " --\n" + compat::properties_layout(t) + compat::attributes_layout(t) +
                 compat::indexes_layout(t));
    }
    if (!o.print && !a.flag("print")) return cli::kExitDone;
    RowPrinter printer;
    if (Failure f = printer.open((*inspected)->tables(), definitions)) return tool.fail(f);
    o.print = true;
    o.print_fields = std::bind_front(&RowPrinter::print, &printer);
    const int status = restore(tool, std::move(o));
    const Failure unwritten = printer.finish();
    return unwritten ? tool.fail(unwritten) : status;
  }

  int restore(cli::Tool& tool, Options o) const {
    const bool prints = o.print;
    const std::string passphrases = o.password;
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
    if (prints && !failure) return rejected == 0 ? cli::kExitDone : cli::kExitRefused;
    const double seconds = static_cast<double>(os::Loop::now() - start) / 1e9;
    if (!failure) note_later_commits(tool, restorer, passphrases);
    return report(tool, restorer, number, seconds, failure);
  }

  void note_later_commits(const cli::Tool& tool, const Restoration& restorer, Bytes passphrases) const {
    const auto* backup = dynamic_cast<const ClusterBackup*>(&restorer);
    if (backup == nullptr || to_epoch == "latest" || directory == "-" || only == "schema") return;
    const std::optional<archive::LaterCommits> later =
        remote.empty()
            ? archive::find_later_commits(archive_directory(), backup->cluster(), backup->epoch(), passphrases)
            : archive::find_later_commits(archive::Remote(remote), hex(backup->cluster()), backup->epoch(),
                                          passphrases);
    if (!later) return;
    const std::string end =
        fmt::format(", up to {} UTC,", cli::show_when(static_cast<std::int64_t>(later->end_ms / 1000)));
    tool.note(
        fmt::format("the archive {} later commits{} which this restore leaves out; --to-epoch=latest includes them",
                    later->is_certain ? "has" : "may have", later->end_ms != 0 ? end : ","));
  }

  std::string archive_directory() const {
    std::string archive = options.archive;
    const std::string inside = directory + "/" + feed::kArchiveDirectory;
    const std::string beside =
        (os::is_directory(directory) ? directory + "/../" : directory.substr(0, directory.rfind('/') + 1)) +
        feed::kArchiveDirectory;
    if (archive.empty()) archive = !os::is_directory(inside) && os::is_directory(beside) ? beside : inside;
    const std::string below = archive + "/" + feed::kArchiveDirectory;
    return os::is_directory(below) ? below : archive;
  }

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
    o->durable = !no_durable;
    o->load.replace = replace;
    o->load.patience = static_cast<Time>(std::min<std::uint64_t>(timeout_s, 1u << 30)) * kSecond;
    o->one_node = node != 0;
    if (Failure f = interpret_point(o)) return f;
    if (Failure f = stock.interpret(o)) return f;
    // NDB's procedures restore the rows node by node, and record the epoch with one of these runs or with a last one.
    const bool needs_all = o->restore_epoch && o->data && cli::ndb_name() == nullptr;
    if (node <= limits::kNodeIdMax && !needs_all) o->node = static_cast<NodeId>(node);
    if (o->restore_epoch && o->schema && !o->data)
      return {Error::bad_definition, "--restore-epoch needs the rows, not only the schema"};
    return {};
  }

  Failure interpret_point(Options* o) const {
    if (to_epoch.empty() && to_time.empty())
      return o->archive.empty() ? Failure{} : Failure{Error::bad_definition, "--archive needs --to-epoch or --to-time"};
    if (!to_epoch.empty() && !to_time.empty()) return {Error::bad_definition, "give either --to-epoch or --to-time"};
    o->until.emplace();
    if (!to_time.empty()) {
      const std::optional<view::Moment> moment = view::parse_time(to_time);
      if (!moment) {
        return {Error::bad_definition,
                "--to-time: '" + to_time + "' is neither 'YYYY-MM-DD HH:MM:SS', in UTC or with +HH:MM, nor @SECONDS"};
      }
      o->until->time_ms = static_cast<std::uint64_t>(moment->time_since_epoch().count());
    } else if (std::int64_t epoch = 0; parse_number(to_epoch, &epoch) && epoch > 0) {
      o->until->epoch = static_cast<Epoch>(epoch);
    } else if (to_epoch != "latest") {
      return {Error::bad_definition, "--to-epoch: '" + to_epoch + "' is neither an epoch nor latest"};
    }
    o->archive = archive_directory();
    return {};
  }

  // Whichever kind of backup the directory holds. Sets its number.
  Result<std::unique_ptr<Restoration>> open(cli::Tool& tool, Options o, std::uint64_t* number) const {
    auto parts = archive::find_parts(directory);
    if (!parts) return parts.failure();
    if (!parts->empty()) {
      if (!zero_dates.empty())
        return Failure{Error::bad_definition, "--zero-dates is for native backups of NDB Cluster"};
      auto backup = std::make_unique<ClusterBackup>(tool, std::move(o));
      if (Failure f = backup->open(std::move(*parts), id)) return f;
      *number = backup->id();
      return std::unique_ptr<Restoration>(std::move(backup));
    }
    if (o.until || o.restore_epoch)
      return Failure{Error::no_such_backup,
                     "'" + directory + "' holds no backup that an archive or a feed could continue"};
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
    bool created = restorer.created_databases();
    const auto objects = std::ranges::count_if(restorer.objects(), &RestoredObject::is_new);
    if (objects > 0 && !dry_run) created = true;
    for (const auto& [table, r] : restorer.tables()) {
      rows += r.rows;
      written += r.written;
      there += r.there;
      rejected += r.rejected;
      created = created || r.created;
      tables_json.object().member("table", r.name).member("from", r.from).member("created", r.created);
      tables_json.member("rows", r.rows).member("written", r.written).member("existing", r.there);
      tables_json.member("rejected", r.rejected).member("verified", r.verified).end_object();
    }
    const int status = failure ? cli::exit_status(failure.error) : rejected != 0 ? cli::kExitRefused : cli::kExitDone;
    if (tool.json()) {
      char time[32];
      std::snprintf(time, sizeof time, "%.3f", seconds);
      text::Json j;
      j.object().member("format_version", 1).member("changed", created || written > 0).member("backup", number);
      j.member("epoch", restorer.epoch())
          .member("time_s", restorer.time_ms() / 1000)
          .member("rows", rows)
          .member("written", written)
          .member("existing", there)
          .member("rejected", rejected)
          .member("violations", restorer.violations());
      j.name("seconds").raw(time).name("tables").raw(tables_json.end_array().text());
      add_objects(j, restorer.objects());
      add_accounts(j, restorer.accounts());
      if (failure) cli::add_error(j, failure);
      cli::print_line(j.end_object().text());
      return status;
    }
    if (cli::ndb_name() != nullptr) {
      if (status != cli::kExitDone) cli::print_line(fmt::format("Failed to restore BACKUP-{}", number));
      if (status != cli::kExitDone) return failure ? tool.fail(failure) : status;
      for (const auto& [table, r] : restorer.tables()) {
        if (r.created) print_info("Successfully restored table `" + internal_name(r) + "`");
      }
      print_info(fmt::format("Restored {} tuples and 0 log entries", written + there));
      return print_info("Data and log restore successful"), status;
    }
    if (failure) return tool.fail(failure);
    std::string line = dry_run ? fmt::format("backup {} can be restored: {} rows in ", number, cli::show_count(rows))
                               : "restored " + cli::show_count(written) + " rows of ";
    line += fmt::format("{}{}", restorer.tables().size(), restorer.tables().size() == 1 ? " table" : " tables");
    if (objects > 0) line += fmt::format(" and {} other {}", objects, objects == 1 ? "object" : "objects");
    if (restorer.epoch() != 0) line += fmt::format(" as of epoch {}", restorer.epoch());
    if (there > 0) line += ", " + cli::show_count(there) + " existed already";
    if (rejected > 0) line += ", " + cli::show_count(rejected) + " could not be restored";
    line += " in " + cli::show_seconds(seconds);
    if (restorer.time_ms() != 0)
      line += fmt::format("; it reaches {} UTC", cli::show_when(static_cast<std::int64_t>(restorer.time_ms() / 1000)));
    cli::print_line(line);
    return status;
  }
};

}  // namespace
}  // namespace ndb::restore

int main(int argc, char** argv) {
  ndb::cli::report_lack_of_memory("ndb-restore");
  using namespace ndb;
  static constexpr cli::Subcommand kTable[] = {{"", "restore a backup, also a native one of MySQL NDB Cluster",
                                                cli::make_command<restore::Restore>, "ndb-restore /backups/BACKUP-7"}};
  return cli::tool_main("ndb-restore", "restore a backup, also a native one of MySQL NDB Cluster", kTable, argc, argv);
}
