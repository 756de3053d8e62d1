// Backups: start, watch, list, verify, fetch, abort and remove them; control the archive.
#include <filesystem>
#include <unistd.h>

#include <algorithm>

#include "archive.h"
#include "backup_parts.h"
#include "backup_remote.h"
#include "base/shell_word.h"
#include "base/text.h"
#include "view/json_value.h"
#include "cli/passphrase.h"
#include "cli/progress.h"
#include "cli/tool.h"
#include "commands.h"
#include "nodes.h"
#include "feed/seal.h"
#include "disk/backup_directory.h"
#include "os/files.h"
#include "os/waiting.h"
#include "text/json.h"
#include "admin/stock_reports.h"
#include "admin/config.h"

namespace ndb::cli {
namespace {

constexpr Time kServerPatience = 60 * kSecond;       // without any management server
constexpr Time kProgressEvery = 200 * kMillisecond;  // for progress; the end is seen at once

struct BackupRow {
  std::uint64_t id = 0, epoch = 0, rows = 0, bytes = 0, percent = 0, error = 0;
  std::int64_t started_s = 0, ended_s = 0;
  std::string state, detail, directory;
  std::vector<NodeId> nodes;
  std::optional<std::set<std::string>> tables;  // nothing = all
  bool tables_gone = false;                     // some have no name any more, and are there as numbers
  bool running() const { return state == "recording" || state == "copying" || state == "closing"; }
  bool kept() const { return state == "done"; }
  ListedBackup listed() const { return {id, bytes, nodes, !directory.empty()}; }
  archive::Manifest manifest(std::uint64_t cluster) const {
    archive::Manifest m{.cluster = hex(cluster),
                        .id = id,
                        .epoch = epoch,
                        .rows = rows,
                        .started_s = started_s,
                        .ended_s = ended_s,
                        .partial = tables.has_value(),
                        .tables = {}};
    if (tables) m.tables.assign(tables->begin(), tables->end());
    return m;
  }
};

struct BackupCommand final : Command {
  static constexpr std::uint64_t kAsStarted = UINT64_MAX;
  std::string verb, subject, directory, remote, cluster_id, password_file, compress = "zstd";
  std::uint64_t id = 0, keep = 0, timeout_s = 0, lag_s = kAsStarted;
  std::vector<std::string> tables;
  bool wait = false, encrypt = false, nodaemon = false;
  ChangeOptions change;
  std::optional<Result<std::shared_ptr<client::Cluster>>> cluster_;

  void declare(Options& o) override {
    o.text("verb", &verb, "start, status, list, verify, fetch, abort, remove, prune or archive", "VERB", true);
    o.text("id", &subject, "the backup (default: the next, running or newest one); archive: start, stop or status",
           "ID");
    o.list("--table", &tables, "start: only this table; may be given again", "NAME");
    o.text("--to", &directory, "start, archive, prune: the shared directory of the backups; fetch: a file, or -",
           "PATH");
    o.text("--remote", &remote, "object storage, as rclone names it", "NAME:PATH");
    o.text("--cluster", &cluster_id, "list, verify, prune with --remote: only the backups of this cluster", "ID");
    o.flag("--encrypt", &encrypt, "start: encrypt with a passphrase");
    o.text("--password-file", &password_file, "file with the passphrase; -: standard input", "FILE");
    o.choice("--compress", &compress, "start: how to compress", {"zstd", "none"});
    o.flag("-w,--wait", &wait, "start: wait until the backup is complete");
    o.number("--timeout", &timeout_s, "with --wait: the longest wait; 0 = no limit", "SECONDS");
    o.number("--keep", &keep, "prune: the number of complete backups that stay", "N");
    o.number("--lag", &lag_s, "archive start: how far the archive may be behind (10)", "SECONDS");
    o.flag("--nodaemon", &nodaemon, "archive start: stay in the foreground");
    change.declare(o);
  }

  int run(Tool& tool) override {
    if (const char* option = unused_option()) return tool.usage(fmt::format("backup {} takes no {}", verb, option));
    if (const std::string wrong = wrong_place(); !wrong.empty()) return tool.usage(wrong);
    if (Failure f = change.if_version != 0 ? read_status_for(tool, change).failure() : Failure{}) return tool.fail(f);
    if (verb == "archive") return archive(tool);
    std::int64_t number = 0;
    if (!subject.empty() && (!parse_number(subject, &number) || number < 0))
      return tool.usage("'" + subject + "' is not the id of a backup");
    id = static_cast<std::uint64_t>(number);
    if (verb == "prune" && keep == 0) return tool.usage("prune needs --keep=N, the number of backups that stay");
    if (reads_manifests()) return in_remote(tool);
    if (verb == "start" || verb == "status" || verb == "abort") {
      if (tool.is_stock()) return verb == "start" ? start_in_stock(tool) : running_in_stock(tool);
    }
    if (verb == "verify" || verb == "fetch") return read_parts(tool);
    if (verb == "start") return start(tool);
    if (verb == "list" || verb == "status") return show(tool);
    if (verb == "abort") return abort(tool);
    if (verb == "remove") return remove(tool);
    if (verb == "prune") return prune(tool);
    return tool.usage("'" + verb + "' is none of start, status, list, verify, fetch, abort, remove, prune, archive");
  }

 private:
  // One that was given, and would not do what it says.
  const char* unused_option() const {
    const bool writes = verb == "start" || verb == "archive", prunes = verb == "prune";
    if (!tables.empty() && verb != "start") return "--table";
    if (encrypt && !writes) return "--encrypt";
    if (compress != "zstd" && !writes) return "--compress";
    if (!directory.empty() && !writes && !prunes && verb != "fetch") return "--to";
    if (keep != 0 && !prunes) return "--keep";
    return prunes && !subject.empty() ? "id" : nullptr;
  }

  bool reads_manifests() const { return !remote.empty() && (verb == "list" || verb == "verify" || verb == "prune"); }

  // Why --to, --remote and --cluster do not fit the verb; empty: they do.
  std::string wrong_place() const {
    // An archiver that an earlier release has started in such a folder can still be stopped.
    if (archive::is_url(directory) && subject != "stop") return "--to takes no URL; for object storage, give --remote";
    if (!cluster_id.empty()) {
      if (!reads_manifests()) return "--cluster belongs to list, verify and prune with --remote";
      if (!archive::is_cluster_id(cluster_id)) return "--cluster is an id that 'backup list --remote' shows";
    }
    if (remote.empty()) return {};
    if (const Failure f = archive::Remote::check(remote)) return f.sentence();
    if (verb == "archive") return {};
    if (verb == "start") return wait ? "" : "--remote needs --wait, because this command uploads the backup";
    if (verb != "fetch" && !reads_manifests()) return fmt::format("backup {} takes no --remote", verb);
    return directory.empty() ? "" : fmt::format("backup {} takes either --to or --remote", verb);
  }

  static int refuse(const Tool& tool, const Failure& f) {
    return Tool::unknown_command(f) ? tool.refuse_stock("backup") : tool.fail(f);
  }

  static Result<std::vector<BackupRow>> read(Tool& tool, std::string* json = nullptr, Time patience = 0) {
    auto r = tool.ask("ndb list backups", {}, patience);
    if (!r) return Tool::unknown_command(r.failure()) ? stock_failure("backup") : r.failure();
    auto v = JsonValue::parse(r->bulk);
    if (!v) return v.failure();
    if (json != nullptr) *json = r->bulk;
    std::vector<BackupRow> all;
    for (const JsonValue& b : (*v)["backups"].items) {
      BackupRow row;
      row.id = b["id"].number();
      row.state = b["state"].text;
      if (b["partial"].boolean()) row.tables.emplace();
      for (const JsonValue& t : b["tables"].items) (row.tables ? *row.tables : row.tables.emplace()).insert(t.text);
      for (const JsonValue& t : b["gone_tables"].items) row.tables->insert(fmt::format("${}", t.number()));
      row.tables_gone = !b["gone_tables"].items.empty();
      row.epoch = b["epoch"].number();
      row.rows = b["rows"].number();
      row.bytes = b["bytes"].number();
      row.percent = b["percent"].number();
      row.error = b["error"].number();
      row.directory = b["directory"].text;
      row.detail = b["detail"].text;
      row.started_s = static_cast<std::int64_t>(b["started_s"].number());
      row.ended_s = static_cast<std::int64_t>(b["ended_s"].number());
      for (const JsonValue& n : b["nodes"].items) row.nodes.push_back(static_cast<NodeId>(n.number()));
      all.push_back(std::move(row));
    }
    return all;
  }

  static int say(const Tool& tool, const std::string& text, std::uint64_t backup, bool changed,
                 const BackupRow* row = nullptr) {
    if (!tool.json()) {
      print_line(text);
      return kExitDone;
    }
    text::Json j;
    j.object().member("format_version", 1).member("changed", changed).member("backup", backup).member("text", text);
    if (row != nullptr) {
      j.member("state", row->state).member("epoch", row->epoch).member("rows", row->rows).member("bytes", row->bytes);
    }
    print_line(j.end_object().text());
    return kExitDone;
  }

  // Returns an exit status.
  int read_seal(const Tool& tool, feed::SealOptions* seal, std::string* all_passphrases = nullptr) const {
    seal->compress = compress == "zstd";
    if (!encrypt) return password_file.empty() ? kExitDone : tool.usage("--password-file belongs to --encrypt");
    auto passphrase = read_passphrase(password_file, true);
    if (!passphrase) return tool.fail(passphrase.failure());
    if (all_passphrases != nullptr) *all_passphrases = *passphrase;
    if (!password_file.empty()) *passphrase = passphrase->substr(0, passphrase->find_first_of("\r\n"));
    if (passphrase->empty())
      return tool.usage(
          fmt::format("--encrypt needs a passphrase: give --password-file, or set {}", kPassphraseVariable));
    auto recipient = feed::recipient_of(*passphrase);
    if (!recipient) return tool.fail(recipient.failure());
    seal->recipient = *recipient;
    return kExitDone;
  }

  int archive(Tool& tool) {
    if (subject != "start" && subject != "stop" && subject != "status")
      return tool.usage("archive needs start, stop or status");
    if (directory.empty()) return tool.usage("archive needs --to=DIR, the directory of the backups");
    if (lag_s == kAsStarted) {
      const std::uint64_t started_with = subject == "status" ? archive::ArchiveFiles(directory).lag_seconds() : 0;
      lag_s = started_with != 0 ? started_with : kDefaultLagSeconds;
    }
    if (lag_s == 0 || lag_s > 3600) return tool.usage("--lag is between 1 and 3600");
    ArchiveOptions o{{directory, {}, static_cast<Time>(lag_s) * kSecond}, nodaemon, change.dry_run};
    o.remote = remote.empty() ? archive::ArchiveFiles(directory).upload_state().remote : remote;
    if (const int status = read_seal(tool, &o.seal, &o.passphrases)) return status;
    if (subject == "start" && !encrypt) {
      const auto read = read_config(tool);
      if (!read) return tool.fail(read.failure());
      const config::Config& c = read->config;
      if (std::ranges::any_of(c.nodes, [&](const auto& n) {
            return n.kind == config::Kind::ndbd && config::effective(c, n, "EncryptedFileSystem") == "1";
          }))
        return tool.refuse("this cluster encrypts its files, so its archive needs --encrypt");
    }
    return subject == "start"  ? start_archive(tool, o)
           : subject == "stop" ? stop_archive(tool, o)
                               : show_archive(tool, o);
  }

  int read_parts(Tool& tool) {
    const bool fetch = verb == "fetch";
    const bool lacks_file = directory.empty() || (directory == "-" && ::isatty(STDOUT_FILENO));
    if (fetch && lacks_file && remote.empty())
      return tool.usage("fetch needs --to=FILE, or --to=- and a pipe, or --remote");
    auto all = read(tool);
    if (!all) return tool.fail(all.failure());
    const auto b =
        std::find_if(all->begin(), all->end(), [&](const BackupRow& x) { return x.kept() && (id == 0 || x.id == id); });
    if (b == all->end())
      return tool.fail({Error::no_such_backup, "there is no complete backup" + (id == 0 ? "" : " " + subject)});
    if (!remote.empty() && !change.dry_run) return upload(tool, *b);
    const auto passphrase = read_passphrase(password_file, true);
    if (!passphrase) return tool.fail(passphrase.failure());
    const auto cluster = connect_cluster(tool.connectstring);
    if (!cluster) return tool.fail(cluster.failure());
    tool.on_interrupt("nothing was changed");
    RemoteParts parts;
    if (Failure f = find_parts(**cluster, b->listed(), &parts)) return tool.fail(f);
    if (fetch && change.dry_run) return say(tool, fmt::format("would fetch backup {}", b->id), b->id, false, &*b);
    if (Failure f = fetch ? fetch_parts(parts, b->started_s, directory) : verify_parts(parts, *passphrase))
      return tool.fail(f);
    if (fetch && directory == "-") return kExitDone;
    return say(tool,
               fmt::format("backup {} is {}: {} rows, {}", b->id, fetch ? "in '" + directory + "'" : "intact",
                           show_count(b->rows), show_bytes(b->bytes)),
               b->id, false, &*b);
  }

  int upload(Tool& tool, const BackupRow& b) const {
    const std::string repeat =
        fmt::format("'ndb-mgm backup fetch {} --remote={}' uploads it", b.id, shell_word(remote));
    tool.on_interrupt("the backup is only in the cluster; " + repeat);
    const auto cluster = connect_cluster(tool.connectstring);
    if (!cluster) return tool.fail(cluster.failure());
    RemoteParts parts;
    if (Failure f = find_parts(**cluster, b.listed(), &parts)) return tool.fail(f);
    const auto is_new =
        upload_parts(tool, parts, b.manifest((*cluster)->catalog()->cluster_id), archive::Remote(remote));
    if (!is_new)
      return tool.fail({is_new.error(), is_new.failure().sentence() + "; the cluster has the backup, and " + repeat});
    return say(tool,
               fmt::format("{}backup {} is in '{}': {} rows, {}, epoch {}", *is_new ? "" : "nothing to do: ", b.id,
                           remote, show_count(b.rows), show_bytes(b.bytes), b.epoch),
               b.id, *is_new, &b);
  }

  int in_remote(Tool& tool) {
    const archive::Remote store(remote);
    auto backups = archive::list_backups(store, cluster_id);
    if (!backups) return tool.fail(backups.failure());
    if (verb == "verify" && id == 0 && backups->damage) return tool.fail(backups->damage);
    for (const std::string& sentence : backups->unusable) tool.note("warning: " + sentence);
    if (id != 0) std::erase_if(backups->usable, [&](const archive::Manifest& b) { return b.id != id; });
    const bool lists_all = verb == "list" && id == 0;
    if (backups->usable.empty() && !lists_all)
      return tool.fail({Error::no_such_backup, fmt::format("'{}' holds no such backup", remote)});
    if (verb == "verify") return verify_in_remote(tool, backups->usable.front());
    if (verb == "list") {
      print_remote_backups(tool, backups->usable);
      return kExitDone;
    }
    const auto pruned = archive::prune_remote(store, *backups, keep, change.dry_run);
    if (!pruned) return tool.fail(pruned.failure());
    say_pruned(tool, pruned->backups, pruned->archive_files, backups->usable.size());
    return kExitDone;
  }

  int verify_in_remote(const Tool& tool, const archive::Manifest& b) const {
    const auto passphrase = read_passphrase(password_file, true);
    const auto reach = passphrase ? verify_remote(archive::Remote(remote), b, *passphrase) : passphrase.failure();
    if (!reach) return tool.fail(reach.failure());
    std::string text = fmt::format("backup {} is intact: {} rows, {}", b.id, show_count(b.rows), show_bytes(b.bytes));
    if (reach->has_gap) {
      text += fmt::format("; the archive has a gap after epoch {}, so make a new backup", reach->epoch);
    } else if (reach->epoch > b.epoch) {
      text += fmt::format("; the archive continues it until {} UTC",
                          show_when(static_cast<std::int64_t>(reach->time_ms / 1000)));
    }
    say(tool, text, b.id, false);
    return reach->has_gap ? kExitDegraded : kExitDone;
  }

  // The shared directory may hold the backups of an earlier cluster.
  Failure avoid_used_ids(Tool& tool) {
    const std::uint64_t last = directory.empty() ? 0 : os::BackupDirectory::last_backup(directory, true);
    if (last == 0 || id > last) return {};
    if (id != 0)
      return {Error::backup_exists, fmt::format("'{}' holds backup {}; choose a higher id", directory, last)};
    ChangeOptions trial;
    trial.dry_run = true;
    const auto next = tool.change("ndb start backup", {{"backup", "0"}}, trial);
    if (!next) return next.failure();
    if (std::strtoull(next->value("backup").c_str(), nullptr, 10) <= last) id = last + 1;
    return {};
  }

  int start(Tool& tool) {
    if (wait) tool.set_timeout(timeout_s);
    if (Failure f = avoid_used_ids(tool)) return refuse(tool, f);
    Tool::Keys keys{{"backup", std::to_string(id)}, {"compress", compress == "zstd" ? "1" : "0"}};
    if (!directory.empty()) keys.emplace_back("directory", directory);
    feed::SealOptions seal;
    if (const int status = read_seal(tool, &seal)) return status;
    if (encrypt) keys.emplace_back("recipient", trim(base64_encode(seal.recipient)));
    std::string names;
    if (tables.size() == 1) keys.emplace_back("table", tables[0]);
    if (tables.size() > 1) {
      text::Json j;
      j.object().name("tables").array();
      for (const std::string& t : tables) j.value(t);
      names = j.end_array().end_object().text();
    }
    auto r = tool.change("ndb start backup", std::move(keys), change, names);
    if (!r) return refuse(tool, r.failure());
    const std::uint64_t number = static_cast<std::uint64_t>(std::strtoull(r->value("backup").c_str(), nullptr, 10));
    if (change.dry_run) return say(tool, fmt::format("would start backup {}", number), number, false);
    if (!wait) return say(tool, fmt::format("backup {} has begun", number), number, true);
    return await(tool, number);
  }

  int start_in_stock(Tool& tool) const {
    if (!remote.empty()) return tool.refuse_stock("--remote");
    if (!directory.empty() || !tables.empty() || change.if_version != 0)
      return tool.refuse_stock("--to, --table or --if-version");
    if (feed::SealOptions unused; !encrypt && read_seal(tool, &unused) != kExitDone) return kExitUsage;
    Tool::Keys keys{{"completed", wait ? "2" : "1"}, {"backupid", id == 0 ? "" : subject}};
    if (encrypt) {
      const auto password = read_passphrase(password_file);
      if (!password) return tool.fail(password.failure());
      const auto allowed = [](char c) { return c > ' ' && c <= '~' && std::strchr("!\"$%'\\^", c) == nullptr; };
      if (password->empty() || password->size() > 256 || !std::ranges::all_of(*password, allowed))
        return tool.usage("for NDB, a passphrase has 1 to 256 ASCII characters, without blanks and ! \" $ % ' \\ ^");
      keys.insert(keys.end(),
                  {{"encryption_password", *password}, {"password_length", std::to_string(password->size())}});
    }
    if (change.dry_run) return say(tool, "would start a backup", id, false);
    tool.on_interrupt("the backup continues; 'ndb-mgm backup status' shows it");
    constexpr std::uint64_t kWeek_s = 604'800;
    const auto r = tool.order("start backup", keys, static_cast<Time>(timeout_s == 0 ? kWeek_s : timeout_s) * kSecond);
    if (!r) return tool.fail(r.failure());
    return say(tool, "backup " + r->value("id") + (wait ? " is complete" : " has begun"),
               std::strtoull(r->value("id").c_str(), nullptr, 10), true);
  }

  // NDB knows only the backup that is running.
  int running_in_stock(Tool& tool) const {
    const auto events = dump_events(tool, text::stock::kBackupStatus, {});
    if (!events) return tool.fail(events.failure());
    BackupRow b;
    b.state = "copying";
    for (const NodeEvent& e : *events) {
      if (e.number("starting_node") == 0 || (id != 0 && e.number("backup_id") != id)) continue;
      b.id = e.number("backup_id");
      b.rows += e.number("n_records_hi") << 32 | e.number("n_records_lo");
      b.bytes += e.number("n_bytes_hi") << 32 | e.number("n_bytes_lo");
    }
    const std::string who = fmt::format("backup {}", b.id);
    if (b.id == 0) return say(tool, id == 0 ? "no backup is running" : "this backup is not running", id, false);
    if (verb == "status")
      return say(tool, fmt::format("{} is running: {} rows, {}", who, show_count(b.rows), show_bytes(b.bytes)), b.id,
                 false, &b);
    if (change.dry_run) return say(tool, "would abort " + who, b.id, false);
    const auto r = tool.order("abort backup", {{"id", std::to_string(b.id)}});
    return r ? say(tool, who + " is aborted", b.id, true) : tool.fail(r.failure());
  }

  int await(Tool& tool, std::uint64_t number) {
    const std::string who = fmt::format("backup {}", number);
    tool.on_interrupt(who + " continues; 'ndb-mgm backup status' shows it");
    const Time deadline = timeout_s == 0 ? kNever : os::monotonic_now() + static_cast<Time>(timeout_s) * kSecond;
    Progress progress(who, "rows", tool.json());
    const os::Waiting waiting("for " + who + " to end");
    std::uint64_t version = 0;
    while (true) {
      auto all = read(tool, nullptr, kServerPatience);
      if (!all) return tool.fail(all.failure());
      const auto b = std::find_if(all->begin(), all->end(), [&](const BackupRow& x) { return x.id == number; });
      if (b == all->end()) return tool.fail({Error::no_such_backup, who + " is gone"});
      if (b->running() && os::monotonic_now() < deadline) {
        progress.update(b->rows, b->percent == 0 ? 0 : b->rows * 100 / b->percent, b->state);
        version = tool.wait_for_change(version, kProgressEvery);
        continue;
      }
      progress.finish();
      if (b->running()) return tool.refuse(who + " is still running", kExitStillRunning);
      if (b->kept()) {
        if (!remote.empty()) return upload(tool, *b);
        return say(tool,
                   fmt::format("{} is complete: {} rows, {}, epoch {}", who, show_count(b->rows), show_bytes(b->bytes),
                               b->epoch),
                   number, true, &*b);
      }
      return tool.fail({static_cast<Error>(b->error), who + " has no result: " + b->detail});
    }
  }

  int show(Tool& tool) {
    std::string json;
    auto all = read(tool, &json);
    if (!all) return tool.fail(all.failure());
    const bool status = verb == "status";
    if (tool.json() && !status && id == 0) {
      print_line(with_changed(json, false));
      return kExitDone;
    }
    if (id != 0) std::erase_if(*all, [&](const BackupRow& b) { return b.id != id; });
    if (id != 0 && all->empty()) return tool.fail({Error::no_such_backup, fmt::format("there is no backup {}", id)});
    if (status && all->size() > 1) all->resize(1);
    Table table({"id", "state", "percent", "started", "seconds", "rows", "size", "epoch", "detail"});
    for (const BackupRow& b : *all) {
      const bool people = tool.format() == Format::table;
      table.row({std::to_string(b.id), b.state, std::to_string(b.percent), show_when(b.started_s),
                 b.ended_s == 0 ? "" : std::to_string(b.ended_s - b.started_s),
                 people ? show_count(b.rows) : std::to_string(b.rows),
                 people ? show_bytes(b.bytes) : std::to_string(b.bytes), std::to_string(b.epoch), b.detail});
    }
    if (tool.json()) {
      if (all->empty()) return say(tool, "there is no backup yet", 0, false);
      const BackupRow& b = all->front();
      return say(tool, fmt::format("backup {}: {}", b.id, b.state), b.id, false, &b);
    }
    if (all->empty() && tool.format() == Format::table) {
      print_line("there is no backup yet");
    } else {
      table.print(tool.format());
    }
    return kExitDone;
  }

  int abort(Tool& tool) {
    auto all = read(tool);
    if (!all) return tool.fail(all.failure());
    const auto b =
        std::find_if(all->begin(), all->end(), [&](const BackupRow& x) { return id == 0 ? x.running() : x.id == id; });
    if (b == all->end() && id != 0) return tool.fail({Error::no_such_backup, fmt::format("there is no backup {}", id)});
    if (b == all->end() || !b->running()) return say(tool, "nothing to do: no such backup is running", id, false);
    const std::string who = fmt::format("backup {}", b->id);
    auto r = tool.change("ndb abort backup", {{"backup", std::to_string(b->id)}}, change);
    if (!r) return refuse(tool, r.failure());
    return say(tool, change.dry_run ? "would abort " + who : who + " is aborted", b->id, !change.dry_run);
  }

  int remove(Tool& tool) {
    if (id == 0) return tool.usage("remove needs the id of a backup");
    const std::string who = fmt::format("backup {}", id);
    auto r = tool.change("ndb remove backup", {{"backup", std::to_string(id)}}, change);
    if (!r) return refuse(tool, r.failure());
    const bool changed = r->value("changed") == "1";
    return say(tool,
               change.dry_run ? "would remove " + who
               : changed      ? who + " is removed"
                              : "nothing to do: " + who + " is removed already",
               id, changed);
  }

  // One in the directory that the cluster has forgotten, or that another cluster has made; 0 = none.
  std::uint64_t unlisted_backup(const std::vector<BackupRow>& listed) const {
    for (const std::uint64_t found : os::BackupDirectory::backups_in(directory)) {
      if (std::ranges::count(listed, found, &BackupRow::id) == 0) return found;
    }
    return 0;
  }

  Failure look_for_parts(const Tool& tool, const BackupRow& b) {
    if (!cluster_) cluster_ = connect_cluster(tool.connectstring);
    if (!*cluster_) return cluster_->failure();
    client::Cluster& cluster = ***cluster_;
    const auto catalog = cluster.catalog();
    for (const NodeId writer : b.nodes) {
      const meta::Node* n = catalog->node(writer);
      if (b.directory.empty() && n != nullptr && n->state != meta::NodeState::in_sync)
        return {Error::not_ready, fmt::format("node {} has a part of it, and is not in sync", writer)};
    }
    RemoteParts parts;
    return find_parts(cluster, b.listed(), &parts);
  }

  void say_pruned(Tool& tool, const std::vector<std::uint64_t>& gone, std::size_t files, std::uint64_t kept) {
    std::string which = gone.empty() ? "" : (gone.size() == 1 ? "backup " : "backups ") + join_ids(gone, ", ");
    if (files != 0)
      which += fmt::format("{}{} {} of the archive", gone.empty() ? "" : " and ", files, files == 1 ? "file" : "files");
    const std::string text = which.empty()    ? fmt::format("nothing to do: there are {} backups", kept)
                             : change.dry_run ? "would remove " + which
                                              : "removed " + which;
    say(tool, text, gone.empty() ? 0 : gone.front(), !which.empty() && !change.dry_run);
  }

  int prune(Tool& tool) {
    if (keep >= limits::kBackupsKept)
      return tool.usage(fmt::format("--keep is below {}: the cluster lists no more backups", limits::kBackupsKept));
    auto all = read(tool);  // the newest first
    if (!all) return tool.fail(all.failure());
    if (!directory.empty()) directory = std::filesystem::absolute(directory);
    const archive::ArchiveFiles archive_files(directory);
    const bool archived = !directory.empty() && archive_files.exists();
    if (!directory.empty() && !os::is_directory(directory))
      tool.note(fmt::format("warning: this host has no directory '{}'", directory));
    if (Failure f = archived ? archive::check_owner(tool, archive_files) : Failure{}) return tool.fail(f);
    std::uint64_t kept = 0;
    std::map<std::filesystem::path, std::map<decltype(BackupRow::tables), std::uint64_t>> by_place;
    const auto place = [](const std::string& d) { return (std::filesystem::path(d) / "").lexically_normal(); };
    // The archive serves the backups elsewhere only while it has no usable one of its own.
    const bool beside_archive =
        archived && std::ranges::any_of(*all, [&](const BackupRow& b) {
          return b.kept() && !b.tables && place(b.directory) == place(directory) && !look_for_parts(tool, b);
        });
    Epoch oldest = 0;
    std::vector<std::uint64_t> gone;
    for (const BackupRow& b : *all) {
      if (!b.kept()) continue;
      auto& newer = by_place[place(b.directory)];
      const bool elsewhere = place(b.directory) != place(directory);
      const bool spared = elsewhere && !directory.empty() && !b.directory.empty();
      const bool stays = newer[b.tables] < keep || spared;
      const Failure missing = stays && !spared ? look_for_parts(tool, b) : Failure{};
      if (missing) tool.note(fmt::format("warning: backup {} does not count: {}", b.id, missing.sentence()));
      newer[b.tables] += !missing;
      if (stays) {
        kept++;
        if (b.tables_gone && !spared) {
          tool.note(
              fmt::format("backup {} stays: it has tables that have been dropped, truncated or rebuilt since", b.id));
        }
        if (beside_archive && elsewhere) continue;
        if (!b.tables || newer[std::nullopt] == 0) oldest = b.epoch;
        continue;
      }
      auto r = tool.change("ndb remove backup", {{"backup", std::to_string(b.id)}}, change);
      if (!r) return refuse(tool, r.failure());
      change.if_version = change.dry_run ? change.if_version : 0;  // this removal has raised it
      gone.push_back(b.id);
    }
    const std::uint64_t unlisted = archived ? unlisted_backup(*all) : 0;
    if (unlisted != 0) {
      tool.note(
          fmt::format("warning: the cluster does not list backup {} in '{}', so all of the archive stays until you "
                      "delete that backup",
                      unlisted, directory));
      oldest = 0;
    }
    const auto files = archive_files.prune(oldest, change.dry_run);
    if (!files) return tool.fail(files.failure());
    say_pruned(tool, gone, *files, kept);
    return unlisted == 0 ? kExitDone : kExitDegraded;
  }
};

}  // namespace

std::unique_ptr<Command> make_backup() { return make_command<BackupCommand>(); }
}  // namespace ndb::cli
