// Backups: the options of all verbs, and the verbs that need few steps.
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>

#include "archive.h"
#include "backup_expect.h"
#include "backup_rehearse.h"
#include "backup_remote.h"
#include "backup_run.h"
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

struct BackupCommand final : Command {
  static constexpr std::uint64_t kAsStarted = UINT64_MAX;
  std::string verb, subject, directory, remote, cluster_id, password_file, archive_place, max_age, compress = "zstd";
  std::uint64_t id = 0, keep = 0, timeout_s = 0, lag_s = kAsStarted;
  std::vector<std::string> tables;
  bool wait = false, encrypt = false, nodaemon = false;
  ChangeOptions change;
  std::optional<Notebook> notebook;
  bool is_quiet = false;

  void declare(Options& o) override {
    o.text("verb", &verb, "run, expect, start, status, list, verify, rehearse, fetch, abort, remove, prune or archive",
           "VERB", true);
    o.text("id", &subject,
           "the backup (default: the next, running or newest one); archive: start, stop or status; expect: none", "ID");
    o.list("--table", &tables, "start: only this table; may be given again", "NAME");
    o.text("--to", &directory, "the shared directory of the backups; fetch: a file, or -", "PATH");
    o.text("--remote", &remote, "object storage, as rclone names it", "NAME:PATH");
    o.text("--cluster", &cluster_id, "with --remote: only the backups of this cluster", "ID");
    o.flag("--encrypt", &encrypt, "run, start: encrypt with a passphrase");
    o.text("--password-file", &password_file, "file with the passphrase; -: standard input", "FILE");
    o.choice("--compress", &compress, "run, start: how to compress", {"zstd", "none"});
    o.flag("-w,--wait", &wait, "start: wait until the backup is complete; run: first wait for the cluster");
    o.number("--timeout", &timeout_s, "with --wait: the longest wait; 0 = no limit", "SECONDS");
    o.number("--keep", &keep, "run, expect, prune: the number of complete backups that stay", "N");
    o.text("--max-age", &max_age, "expect: how old the newest verified backup may be, such as 26h", "DURATION");
    o.text("--archive", &archive_place, "expect: the directory or the remote to which an archiver writes", "PLACE");
    o.number("--lag", &lag_s, "archive start: how far the archive may be behind (10)", "SECONDS");
    o.flag("--nodaemon", &nodaemon, "archive start: stay in the foreground");
    change.declare(o);
  }

  int run(Tool& tool) override {
    if (const char* option = unused_option()) return tool.usage(fmt::format("backup {} takes no {}", verb, option));
    if (const std::string wrong = wrong_place(); !wrong.empty()) return tool.usage(wrong);
    if (Failure f = change.if_version != 0 ? read_status_for(tool, change).failure() : Failure{}) return tool.fail(f);
    notebook.emplace(tool);
    if (verb == "archive") return archive(tool);
    if (verb == "expect") return expect(tool);
    std::int64_t number = 0;
    if (!subject.empty() && (!parse_number(subject, &number) || number < 0))
      return tool.usage("'" + subject + "' is not the id of a backup");
    id = static_cast<std::uint64_t>(number);
    if (verb == "prune" && keep == 0) return tool.usage("prune needs --keep=N, the number of backups that stay");
    if (verb == "run") return run_nightly(tool);
    if (verb == "rehearse") return rehearse(tool);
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
    return tool.usage(fmt::format(
        "'{}' is none of run, expect, start, status, list, verify, rehearse, fetch, abort, remove, prune, archive",
        verb));
  }

 private:
  // One that was given, and would not do what it says.
  const char* unused_option() const {
    const bool writes = verb == "start" || verb == "archive" || verb == "run";
    const bool prunes = verb == "prune", expects = verb == "expect";
    if (!tables.empty() && verb != "start") return "--table";
    if (encrypt && !writes) return "--encrypt";
    if (compress != "zstd" && !writes) return "--compress";
    if (!directory.empty() && !writes && !prunes && !expects && verb != "fetch" && verb != "rehearse") return "--to";
    if (keep != 0 && !prunes && !expects && verb != "run") return "--keep";
    if (!max_age.empty() && !expects) return "--max-age";
    if (!archive_place.empty() && !expects) return "--archive";
    return prunes && !subject.empty() ? "id" : nullptr;
  }

  bool reads_manifests() const {
    return !remote.empty() && (verb == "list" || verb == "verify" || verb == "rehearse" || verb == "prune");
  }

  // Why --to, --remote and --cluster do not fit the verb; empty: they do.
  std::string wrong_place() const {
    // An archiver that an earlier release has started in such a folder can still be stopped.
    if (archive::is_url(directory) && subject != "stop") return "--to takes no URL; for object storage, give --remote";
    if (!cluster_id.empty()) {
      if (!reads_manifests()) return "--cluster belongs to list, verify, rehearse and prune with --remote";
      if (!archive::is_cluster_id(cluster_id)) return "--cluster is an id that 'backup list --remote' shows";
    }
    if (remote.empty()) return {};
    if (const Failure f = archive::Remote::check(remote)) return f.sentence();
    if (verb == "archive" || verb == "run" || verb == "expect") return {};
    if (verb == "start") return wait ? "" : "--remote needs --wait, because this command uploads the backup";
    if (verb != "fetch" && !reads_manifests()) return fmt::format("backup {} takes no --remote", verb);
    return directory.empty() ? "" : fmt::format("backup {} takes either --to or --remote", verb);
  }

  // rclone creates the files of a directory as the mask allows.
  static void keep_files_private() { ::umask(::umask(0) | S_IRWXO); }

  static int refuse(const Tool& tool, const Failure& f) {
    return Tool::unknown_command(f) ? tool.refuse_stock("backup") : tool.fail(f);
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
    if (subject == "start" && remote.empty() && o.remote.starts_with("./") && !os::is_directory(o.remote))
      return tool.refuse(
          fmt::format("this archive uploads to '{}' in another working directory; give --remote", o.remote));
    o.remote = archive::Remote::normalised(o.remote);
    if (subject == "start" && tool.is_stock()) return tool.refuse_stock("backup archive");
    keep_files_private();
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
    auto all = read_backups(tool);
    if (!all) return tool.fail(all.failure());
    const auto b =
        std::find_if(all->begin(), all->end(), [&](const BackupRow& x) { return x.kept() && (id == 0 || x.id == id); });
    if (b == all->end())
      return tool.fail({Error::no_such_backup, "there is no complete backup" + (id == 0 ? "" : " " + subject)});
    if (fetch && id == 0 && b->tables) tool.note(fmt::format("warning: backup {} has only chosen tables", b->id));
    // A damaged copy must not replace a good one.
    if (const Failure f = fetch && id == 0 && !change.dry_run ? OwnBackups(tool, *notebook).check(*b) : Failure{};
        is_own_damage(f) && !is_unshared(f))
      return tool.fail({f.error, fmt::format("{}; name the backup to fetch it all the same", f.sentence())});
    if (!remote.empty() && !change.dry_run) return upload(tool, *b);
    const auto passphrase = read_passphrase(password_file, true);
    if (!passphrase) return tool.fail(passphrase.failure());
    tool.on_interrupt("nothing was changed");
    OwnBackups own(tool, *notebook);
    if (!fetch) return verify(tool, own, *all, *b, *passphrase);
    RemoteParts parts;
    if (Failure f = own.find(*b, &parts)) return tool.fail(f);
    if (change.dry_run) return say(tool, fmt::format("would fetch backup {}", b->id), b->id, false, &*b);
    if (Failure f = fetch_parts(parts, b->started_s, directory)) return tool.fail(f);
    if (directory == "-") return kExitDone;
    return say(tool, fmt::format("backup {} is in '{}': {}", b->id, directory, size_of(b->rows, b->bytes)), b->id,
               false, &*b);
  }

  static std::string size_of(std::uint64_t rows, std::uint64_t bytes) {
    return fmt::format("{} rows, {}", show_count(rows), show_bytes(bytes));
  }

  static Failure with_earlier(const Failure& damage, std::uint64_t intact) {
    if (intact == 0) return damage;
    return {damage.error, fmt::format("{}; backup {} is intact", damage.sentence(), intact)};
  }

  static int verify(const Tool& tool, OwnBackups& own, const std::vector<BackupRow>& all, const BackupRow& b,
                    Bytes passphrases) {
    if (const Failure f = own.verify(b, passphrases))
      return tool.fail(is_own_damage(f) ? with_earlier(f, own.verify_earlier(all, b, passphrases)) : f);
    const std::vector<std::string> holes = own.verify_archives(b, passphrases);
    for (const std::string& hole : holes) tool.note("warning: " + hole);
    say(tool, fmt::format("backup {} is intact: {}", b.id, size_of(b.rows, b.bytes)), b.id, false, &b);
    return holes.empty() ? kExitDone : kExitDegraded;
  }

  int upload(Tool& tool, const BackupRow& b) {
    const std::string repeat =
        fmt::format("'ndb-mgm backup fetch {} --remote={}' uploads it", b.id, shell_word(remote));
    tool.on_interrupt("the backup is only in the cluster; " + repeat);
    keep_files_private();
    OwnBackups own(tool, *notebook);
    const auto done = RemoteStore(tool, *notebook, remote).upload(own, b, RemoteStore::Clear::allowed);
    if (!done)
      return tool.fail({done.error(), done.failure().sentence() + "; the cluster has the backup, and " + repeat});
    return say(tool,
               fmt::format("{}backup {} is in '{}': {}, epoch {}", done->is_new ? "" : "nothing to do: ", b.id, remote,
                           size_of(b.rows, b.bytes), b.epoch),
               b.id, done->is_new, &b);
  }

  int in_remote(Tool& tool) {
    RemoteStore store(tool, *notebook, remote);
    auto backups = verb == "list" ? archive::list_backups(archive::Remote(remote), cluster_id)
                                  : store.list(cluster_id, verb == "verify");
    if (!backups) return tool.fail(backups.failure());
    if (verb == "verify") return verify_in_remote(tool, store, *backups);
    for (const std::string& sentence : backups->unusable) tool.note("warning: " + sentence);
    if (id != 0) std::erase_if(backups->usable, [&](const archive::Manifest& b) { return b.id != id; });
    const bool lists_all = verb == "list" && id == 0;
    if (backups->usable.empty() && !lists_all) return tool.fail(not_in_remote());
    if (verb == "list") {
      print_remote_backups(tool, backups->usable);
      return kExitDone;
    }
    const auto pruned = store.prune(*backups, keep, change.dry_run);
    if (!pruned) return tool.fail(pruned.failure());
    Removed removed{{}, pruned->archive_files, backups->usable.size()};
    for (const archive::Manifest& b : pruned->backups) removed.backups.push_back(b.id);
    return say_pruned(tool, removed);
  }

  Failure not_in_remote() const { return {Error::no_such_backup, fmt::format("'{}' holds no such backup", remote)}; }

  int verify_in_remote(const Tool& tool, RemoteStore& store, const archive::RemoteBackups& backups) const {
    const auto passphrase = read_passphrase(password_file, true);
    if (!passphrase) return tool.fail(passphrase.failure());
    const auto fail = [&](const Failure& f) {
      if (!archive::is_damage(f)) return tool.fail(f);
      return tool.fail(with_earlier(f, store.verify_earlier(backups.usable, *passphrase)));
    };
    if (id == 0 && backups.damage) return fail(backups.damage);
    for (const std::string& sentence : backups.unusable) tool.note("warning: " + sentence);
    const auto b =
        std::ranges::find_if(backups.usable, [&](const archive::Manifest& x) { return id == 0 || x.id == id; });
    if (b == backups.usable.end()) return tool.fail(not_in_remote());
    if (const Failure f = store.verify(*b, *passphrase)) return fail(f);
    const auto reach = store.verify_archive(*b, *passphrase);
    if (!reach) return tool.fail(reach.failure());
    if (reach->damage) return tool.fail(reach->damage);
    std::string text = fmt::format("backup {} is intact: {}", b->id, size_of(b->rows, b->bytes));
    const bool has_gap = reach->has_hole() || reach->has_cut_end;
    if (has_gap) {
      text += fmt::format("; the archive has a gap after epoch {}, so make a new backup", reach->span.epoch);
    } else if (reach->span.epoch > b->epoch) {
      text += fmt::format("; the archive continues it until {} UTC",
                          show_when(static_cast<std::int64_t>(reach->span.time_ms / 1000)));
    }
    say(tool, text, b->id, false);
    return has_gap ? kExitDegraded : kExitDone;
  }

  int expect(Tool& tool) const {
    if (!subject.empty() && subject != "none") return tool.usage("expect takes only the word none, which withdraws it");
    return expect_backups(tool, {directory, remote, archive_place, max_age, keep, !subject.empty(), change});
  }

  void take_expected_places() {
    (void)notebook->begin({}, false);
    const meta::Expectation& expected = notebook->known().expectation;
    if (directory.empty() && remote.empty()) {
      directory = expected.directory;
      remote = expected.remote;
    }
    directory = place_of_directory(directory);
    const bool is_expected = directory == expected.directory && archive::Remote::normalised(remote) == expected.remote;
    if (keep == 0 && is_expected) keep = expected.keep;
  }

  // With the id of a complete backup, the job goes on with that one.
  Result<BackupRow> make_for_run(Tool& tool, const feed::SealOptions& seal, bool again, bool* is_new) {
    if (again) id = 0;
    const auto all = read_backups(tool);
    if (!all) return all.failure();
    for (const BackupRow& b : *all) {
      if (b.id != id || !b.kept()) continue;
      if (b.tables) return {Error::bad_definition, fmt::format("backup {} has only chosen tables", id)};
      return b;
    }
    const auto number = begin(tool, seal);
    if (!number) return number.failure();
    *is_new = true;
    auto b = await(tool, *number);
    if (b && b->running()) return {Error::backup_running, fmt::format("backup {} is still running", *number)};
    return b;
  }

  int run_nightly(Tool& tool) {
    is_quiet = ::isatty(STDERR_FILENO) == 0;
    if (is_quiet) os::Waiting::tell_with(nullptr);
    const Time patient_until = wait ? deadline() : 0;
    await_cluster(tool, patient_until);
    if (tool.is_stock()) return tool.refuse_stock("backup run");
    if (const auto all = read_backups(tool); !all) return tool.fail(all.failure());
    tool.set_timeout(timeout_s);
    take_expected_places();
    RunOptions o{directory, remote, {}, keep, {}, encrypt};
    feed::SealOptions seal{.compress = compress == "zstd", .recipient = {}};
    if (const int status = encrypt ? read_seal(tool, &seal, &o.passphrases) : kExitDone) return status;
    const auto passphrases = encrypt ? Result<std::string>(o.passphrases) : read_passphrase(password_file, true);
    if (!passphrases) return tool.fail(passphrases.failure());
    o.passphrases = *passphrases;
    if (change.dry_run) return preview_run(tool, seal);
    if (!remote.empty()) keep_files_private();
    bool is_new = false;
    o.make = [&, wanted = id](bool again) {
      return make_when_serving(tool, patient_until, [&] {
        id = wanted;
        return make_for_run(tool, seal, again, &is_new);
      });
    };
    const auto done = run_backup(tool, *notebook, o);
    if (!done) return tool.fail(done.failure());
    std::string text = fmt::format("backup {} is intact", done->backup.id);
    if (!done->removed.empty()) text += "; removed " + done->removed.words();
    if (tool.json())
      say(tool, text, done->backup.id, is_new || done->has_uploaded || !done->removed.empty(), &done->backup);
    return done->removed.is_held_up ? kExitDegraded : kExitDone;
  }

  int rehearse(Tool& tool) {
    if (remote.empty() && tool.is_stock()) return tool.refuse_stock("backup rehearse");
    take_expected_places();
    const auto passphrases = read_passphrase(password_file, true);
    if (!passphrases) return tool.fail(passphrases.failure());
    return rehearse_backup(tool, *notebook, {id, directory, remote, cluster_id, *passphrases, change.dry_run});
  }

  int preview_run(Tool& tool, const feed::SealOptions& seal) {
    const auto all = read_backups(tool);
    if (!all) return tool.fail(all.failure());
    const bool exists = std::ranges::any_of(*all, [&](const BackupRow& b) { return b.id == id && b.kept(); });
    const auto number = exists ? Result<std::uint64_t>(id) : begin(tool, seal);
    if (!number) return refuse(tool, number.failure());
    std::string text = fmt::format("would {} backup {}", exists ? "verify" : "make and verify", *number);
    if (!directory.empty()) text += fmt::format(" in '{}'", directory);
    if (!remote.empty()) text += fmt::format(", with a copy in '{}'", remote);
    if (keep != 0) text += fmt::format(", and then keep {}", keep);
    return say(tool, text, *number, false);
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

  // Returns the backup's id.
  Result<std::uint64_t> begin(Tool& tool, const feed::SealOptions& seal) {
    if (Failure f = avoid_used_ids(tool)) return f;
    Tool::Keys keys{{"backup", std::to_string(id)}, {"compress", compress == "zstd" ? "1" : "0"}};
    if (!directory.empty())
      keys.emplace_back("directory", directory.starts_with('/') ? directory : place_of_directory(directory));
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
    if (!r) return r.failure();
    BackupRow begun;
    begun.id = std::strtoull(r->value("backup").c_str(), nullptr, 10);
    if (!remote.empty() && tables.empty() && !change.dry_run) RemoteStore(tool, *notebook, remote).await(begun);
    change.if_version = 0;
    return begun.id;
  }

  int start(Tool& tool) {
    if (wait) tool.set_timeout(timeout_s);
    feed::SealOptions seal;
    if (const int status = read_seal(tool, &seal)) return status;
    const auto number = begin(tool, seal);
    if (!number) return refuse(tool, number.failure());
    if (change.dry_run) return say(tool, fmt::format("would start backup {}", *number), *number, false);
    if (!wait) return say(tool, fmt::format("backup {} has begun", *number), *number, true);
    const auto b = await(tool, *number);
    if (!b) return tool.fail(b.failure());
    if (b->running()) return tool.refuse(fmt::format("backup {} is still running", *number), kExitStillRunning);
    if (!remote.empty()) return upload(tool, *b);
    return say(tool, fmt::format("backup {} is complete: {}, epoch {}", *number, size_of(b->rows, b->bytes), b->epoch),
               *number, true, &*b);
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

  Time deadline() const {
    if (timeout_s == 0 || timeout_s > UINT32_MAX) return kNever;
    return os::monotonic_now() + static_cast<Time>(timeout_s) * kSecond;
  }

  // The backup still runs if --timeout has ended first.
  Result<BackupRow> await(Tool& tool, std::uint64_t number) {
    const std::string who = fmt::format("backup {}", number);
    tool.on_interrupt(who + " continues; 'ndb-mgm backup status' shows it");
    const Time end = deadline();
    Progress progress(who, "rows", tool.json() || is_quiet);
    const os::Waiting waiting("for " + who + " to end");
    std::uint64_t version = 0;
    while (true) {
      auto all = read_backups(tool, nullptr, kServerPatience);
      if (!all) return all.failure();
      const auto b = std::find_if(all->begin(), all->end(), [&](const BackupRow& x) { return x.id == number; });
      if (b == all->end()) return {Error::no_such_backup, who + " is gone"};
      if (b->running() && os::monotonic_now() < end) {
        progress.update(b->rows, b->percent == 0 ? 0 : b->rows * 100 / b->percent, b->state);
        version = tool.wait_for_change(version, kProgressEvery);
        continue;
      }
      progress.finish();
      const Failure missing = b->kept() ? OwnBackups(tool, *notebook).note_complete(*b) : Failure{};
      if (is_unshared(missing) && verb == "start") tool.note("warning: " + missing.sentence());
      if (b->running() || b->kept()) return *b;
      return {b->error == 0 ? Error::cancelled : static_cast<Error>(b->error), who + " has no result: " + b->detail};
    }
  }

  int show(Tool& tool) {
    std::string json;
    auto all = read_backups(tool, &json);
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
    auto all = read_backups(tool);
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
    if (is_last_restorable(tool))
      tool.note(fmt::format("warning: {} is the last backup that can be restored; make a new one", who));
    auto r = tool.change("ndb remove backup", {{"backup", std::to_string(id)}}, change);
    if (!r) return refuse(tool, r.failure());
    const bool changed = r->value("changed") == "1";
    return say(tool,
               change.dry_run ? "would remove " + who
               : changed      ? who + " is removed"
                              : "nothing to do: " + who + " is removed already",
               id, changed);
  }

  bool is_last_restorable(Tool& tool) {
    const auto all = read_backups(tool);
    if (!all) return false;
    const auto is_whole = [](const BackupRow& b) { return b.kept() && !b.tables; };
    const auto removed = std::ranges::find(*all, id, &BackupRow::id);
    if (removed == all->end() || !is_whole(*removed)) return false;
    (void)notebook->begin({}, false);
    // A remote that gets no backups any more may be gone.
    const auto is_elsewhere = [&](const meta::Copy& copy) {
      const bool is_in_use = copy.epoch >= removed->epoch || copy.remote == notebook->known().expectation.remote;
      return !copy.remote.empty() && copy.is_good() && is_in_use;
    };
    if (std::ranges::any_of(notebook->known().copies, is_elsewhere)) return false;
    OwnBackups own(tool, *notebook);
    return std::ranges::none_of(*all, [&](const BackupRow& b) { return b.id != id && is_whole(b) && !own.check(b); });
  }

  int say_pruned(const Tool& tool, const Removed& removed) const {
    std::string text = (change.dry_run ? "would remove " : "removed ") + removed.words();
    if (removed.empty()) text = fmt::format("nothing to do: there are {} backups", removed.kept);
    say(tool, text, removed.backups.empty() ? 0 : removed.backups.front(), !removed.empty() && !change.dry_run);
    return removed.is_held_up ? kExitDegraded : kExitDone;
  }

  int prune(Tool& tool) {
    if (keep >= limits::kBackupsKept)
      return tool.usage(fmt::format("--keep is below {}: the cluster lists no more backups", limits::kBackupsKept));
    OwnBackups own(tool, *notebook);
    const auto removed = prune_cluster(tool, own, {keep, directory, false, change});
    return removed ? say_pruned(tool, *removed) : refuse(tool, removed.failure());
  }
};

}  // namespace

std::unique_ptr<Command> make_backup() { return make_command<BackupCommand>(); }
}  // namespace ndb::cli
