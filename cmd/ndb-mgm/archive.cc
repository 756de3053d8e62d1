#include "archive.h"

#include <algorithm>
#include <csignal>
#include <thread>
#include <utility>

#include "base/hash.h"
#include "base/text.h"
#include "client/feed_reader.h"
#include "feed/archive.h"
#include "disk/backup_directory.h"
#include "os/daemon.h"
#include "text/json.h"
#include "replay/archive_position.h"

namespace ndb::cli {
namespace {

constexpr std::size_t kSegmentBytes = 1u << 20;  // a smaller segment is rewritten with what follows it
constexpr std::size_t kSegmentBytesMax = 64u << 20;
constexpr Time kPrompt = 2 * kSecond;            // within this, it knows well enough when a table was dropped
constexpr Time kSilence = 10 * kSecond;          // then it looks whether its cluster still exists
constexpr Time kArchivePatience = 30 * kSecond;  // with the cluster, while it starts and stops

volatile std::sig_atomic_t archive_stops = 0;

std::string in_archive(const std::string& directory, const std::string& name = {}) {
  return fmt::format("{}/{}{}{}", directory, feed::kArchiveDirectory, name.empty() ? "" : "/", name);
}
std::string pid_file(const ArchiveOptions& o) { return in_archive(o.directory, "archiver.pid"); }

// It holds the id of the last backup before the archive's last gap.
std::string gap_file(const ArchiveOptions& o) { return in_archive(o.directory, "gap"); }

// It tells the archiver to stop, which writes into it why it could not archive everything.
std::string stop_file(const ArchiveOptions& o) { return in_archive(o.directory, "stop"); }

bool no_backup_since_gap(const ArchiveOptions& o) {
  const auto text = os::read_file(gap_file(o), 32);
  std::int64_t last = 0;
  return text && parse_number(*text, &last) &&
         os::BackupDirectory::last_backup(o.directory, true) <= static_cast<std::uint64_t>(last);
}

std::vector<std::string> segments_in(const std::string& directory) {
  const auto names = os::list_directory(in_archive(directory));
  return names ? feed::split_segments(*names, 0).rest : std::vector<std::string>();
}

// It names the segments that were written, one in a line. Their own epochs may be encrypted.
std::string list_file(const ArchiveOptions& o) { return in_archive(o.directory, "segments"); }

// The last segment that was written and is gone; empty: none. Those before the first one may have been pruned.
std::string missing_segment(const ArchiveOptions& o) {
  const auto list = os::read_file(list_file(o));
  if (!list) return {};
  const auto names = split_words(*list, "\n");
  const auto present = segments_in(o.directory);
  std::string missing;
  for (const std::string& name : feed::split_segments({names.begin(), names.end()}, 0).rest) {
    if (present.empty() || (name > present.front() && !std::ranges::binary_search(present, name))) missing = name;
  }
  return missing;
}

// It is encrypted, and none of the passphrases opens it.
bool last_segment_is_locked(const std::string& directory, const std::string& passphrases) {
  const auto segments = segments_in(directory);
  if (segments.empty()) return false;
  const auto bytes = os::read_file(in_archive(directory, segments.back()), 2 * kSegmentBytesMax);
  if (!bytes) return false;
  feed::MemoryPart part(segments.back(), *bytes);
  return feed::PartReader(part).open(passphrases).error == Error::bad_definition;
}

Failure of_another_cluster(const std::string& directory) {
  return {Error::wrong_cluster,
          "'" + in_archive(directory) + "' is the archive of another cluster; give this one another directory"};
}

// Whether a cluster answers that is not the one of the archive.
bool cluster_replaced(const Tool& tool, const replay::ArchivePosition& archived, Time patience = 10 * kSecond) {
  const auto cluster = connect_cluster(tool.connectstring, patience);
  return cluster && archived.head.cluster != 0 && (*cluster)->catalog()->cluster_id != archived.head.cluster;
}

class Archiver {
 public:
  Archiver(const Tool& tool, const ArchiveOptions& options, os::Daemon& daemon)
      : tool_(tool), options_(options), daemon_(daemon) {}

  Failure run() {
    if (Failure f = position_.read(in_archive(options_.directory))) return f;
    const auto cluster = connect_cluster(tool_.connectstring);
    if (!cluster) return cluster.failure();
    const std::uint64_t id = (*cluster)->catalog()->cluster_id;
    if (position_.head.cluster != 0 && position_.head.cluster != id) return of_another_cluster(options_.directory);
    while (true) {
      position_.head.cluster = id;
      const Failure failure = follow(**cluster);
      if (Failure f = flush()) return f;
      if (failure.error != Error::feed_gap) return failure;
      tool_.note("warning: the archive has a gap: " + failure.sentence());
      const std::string last = std::to_string(os::BackupDirectory::last_backup(options_.directory, true));
      if (Failure f = os::write_file_atomically(gap_file(options_), last)) return f;
      position_ = {};
      segment_ = {};
    }
  }

 private:
  Failure follow(client::Cluster& cluster) {
    client::FeedOptions from{.interval = std::min(options_.lag / 4, 500 * kMillisecond), .patience = 0};
    from.resumes = position_.head.epoch != 0;
    if (from.resumes) from.after = position_.head.epoch;
    for (const auto& [id, t] : position_.tables) from.known.push_back(t);
    client::Feed feed = cluster.feed(from);
    client::FeedReader& reader = feed.reader();
    Time deadline = daemon_.awaited() ? cluster.now() + kArchivePatience : kNever, next_flush = 0;
    Time heard = cluster.now();
    for (bool stopping = false; !stopping || reader.head() == 0 || reader.position() < reader.head();) {
      const bool told = archive_stops != 0 || os::exists(stop_file(options_));
      if (told && !std::exchange(stopping, true)) {  // it still archives what was committed by now
        reader.find_head();
        deadline = cluster.now() + kArchivePatience / 6;
      }
      if (cluster.now() > deadline) return {Error::not_ready, "the cluster delivers no changes: " + reader.trouble()};
      const auto batch = feed.next(100 * kMillisecond);
      if (!batch) return batch.failure();
      const bool silent = *batch == nullptr && cluster.now() > heard + kSilence;
      if (silent && cluster_replaced(tool_, position_)) return of_another_cluster(options_.directory);
      if (silent || *batch != nullptr) heard = cluster.now();
      if (*batch != nullptr) add(**batch);
      if (!unwritten_ || (cluster.now() < next_flush && segment_.plain_bytes() < kSegmentBytesMax)) continue;
      next_flush = cluster.now() + options_.lag / 2;
      if (Failure f = flush()) return f;
      if (!stopping) deadline = kNever;
      if (!daemon_.awaited()) continue;
      daemon_.detach();
      daemon_.ready("");
    }
    return {};
  }

  void add(const feed::Batch& batch) {
    const Time behind = os::unix_now_ns() - static_cast<Time>(batch.time_ms) * kMillisecond;
    segment_.add(batch, batch.drop_pending && behind > kPrompt);
    for (const feed::Change& c : batch.changes) {
      if (c.operation == feed::Operation::define) position_.tables[c.table->definition->id] = *c.table->definition;
      if (c.operation == feed::Operation::define && c.table->definition->former)
        position_.tables.erase(c.table->definition->former->id);
      if (c.operation == feed::Operation::drop) position_.tables.erase(c.table->definition->id);
    }
    if (position_.head.epoch == 0) position_.head.since = batch.after;
    position_.head.epoch = batch.epoch;
    position_.head.time_ms = batch.time_ms;
    unwritten_ = true;
  }

  Failure flush() {
    if (!std::exchange(unwritten_, false)) return {};
    const std::string name = feed::segment_file(segment_.after()), path = in_archive(options_.directory, name);
    if (Failure f = os::write_file_atomically(path, segment_.encode(position_.head.cluster, options_.seal), 0640))
      return f;
    if (std::exchange(listed_, name) != name) {
      if (Failure f = os::append_file(list_file(options_), name + "\n")) return f;
    }
    if (segment_.plain_bytes() >= kSegmentBytes) segment_ = {};
    return position_.write(in_archive(options_.directory));
  }

  const Tool& tool_;
  const ArchiveOptions& options_;
  os::Daemon& daemon_;
  replay::ArchivePosition position_;
  feed::SegmentWriter segment_;
  bool unwritten_ = false;
  std::string listed_;  // the last segment that this process has added to the list
};

int report_archive(const Tool& tool, const ArchiveOptions& options, bool changed, const std::string& what) {
  replay::ArchivePosition p;
  if (Failure f = p.read(in_archive(options.directory))) return tool.fail(f);
  const auto segments = segments_in(options.directory);  // `prune` removes the first ones
  if (std::int64_t after = 0;
      !segments.empty() && parse_number(segments[0].substr(feed::kSegmentPrefix.size()), &after))
    p.head.since = std::max(p.head.since, static_cast<Epoch>(after));
  const auto time_s = static_cast<std::int64_t>(p.head.time_ms / 1000);
  const std::int64_t lag_s = p.head.epoch == 0 ? 0 : std::max<std::int64_t>(0, os::unix_now_ns() / kSecond - time_s);
  text::Json j;
  j.object()
      .member("format_version", 1)
      .member("changed", changed)
      .member("running", os::lock_holder(pid_file(options)).has_value());
  j.member("since", p.head.since)
      .member("epoch", p.head.epoch)
      .member("time_s", time_s)
      .member("lag_seconds", lag_s)
      .end_object();
  const std::string covered = fmt::format("; it takes a backup of epoch {} or later up to epoch {} ({} UTC)",
                                          p.head.since, p.head.epoch, show_when(time_s));
  print_line(tool.json() ? j.text() : what + (p.head.epoch == 0 ? "" : covered));
  return kExitDone;
}

}  // namespace

bool has_archive(const std::string& directory) { return os::exists(in_archive(directory)); }

std::uint64_t lag_of_archive(const std::string& directory) {
  const auto text = os::read_file(in_archive(directory, "lag"), 32);
  std::int64_t seconds = 0;
  return text && parse_number(*text, &seconds) && seconds > 0 ? static_cast<std::uint64_t>(seconds)
                                                              : kDefaultLagSeconds;
}

int start_archive(Tool& tool, const ArchiveOptions& options) {
  if (os::lock_holder(pid_file(options))) {
    if (Failure f = check_owner_of_archive(tool, options.directory)) return tool.fail(f);
    if (!options.seal.recipient.empty() && !segments_in(options.directory).empty() &&
        !last_segment_is_locked(options.directory, ""))
      tool.note("warning: the last file of the archive is not encrypted; if it runs without --encrypt, stop it first");
    return report_archive(tool, options, false, "nothing to do: the archive is running");
  }
  if (last_segment_is_locked(options.directory, options.passphrases)) {
    return tool.refuse(options.seal.recipient.empty()
                           ? "this archive is encrypted; give --encrypt, or begin another one in another directory"
                           : "this archive has another passphrase; to change it, keep the old one in the second line "
                             "of --password-file");
  }
  if (options.dry_run) return report_archive(tool, options, false, "would start the archive");
  if (Failure f = os::make_directories(in_archive(options.directory))) return tool.fail(f);
  if (Failure f = os::remove_file(stop_file(options))) return tool.fail(f);
  if (Failure f =
          os::write_file_atomically(in_archive(options.directory, "lag"), std::to_string(options.lag / kSecond)))
    return tool.fail(f);
  auto daemon = os::daemonise({pid_file(options), in_archive(options.directory, "archiver.log"), options.foreground});
  if (!daemon) return tool.fail(daemon.failure());
  if (daemon->is_caller()) {
    return daemon->caller_status() == 0 ? report_archive(tool, options, true, "the archive is running")
                                        : tool.fail(daemon->caller_failure());
  }
  std::signal(SIGTERM, [](int) { archive_stops = 1; });
  const Failure failure = Archiver(tool, options, *daemon).run();
  if (!failure) return kExitDone;
  if (os::exists(stop_file(options))) (void)os::write_file_atomically(stop_file(options), failure.sentence());
  return daemon->failed(exit_status(failure.error), failure) ? kExitRefused : tool.fail(failure);
}

int stop_archive(Tool& tool, const ArchiveOptions& options) {
  const auto holder = os::lock_holder(pid_file(options));
  if (!has_archive(options.directory)) tool.note(fmt::format("warning: '{}' has no archive", options.directory));
  if (!holder) return report_archive(tool, options, false, "nothing to do: the archive is stopped");
  if (Failure f = check_owner_of_archive(tool, options.directory)) return tool.fail(f);
  if (options.dry_run) return report_archive(tool, options, false, "would stop the archive");
  // A file, not a signal: on a shared mount the process may belong to another host.
  if (Failure f = os::append_file(stop_file(options), {})) return tool.fail(f);
  for (const Time deadline = os::monotonic_now() + kArchivePatience; os::lock_holder(pid_file(options));) {
    if (os::monotonic_now() > deadline) return tool.refuse("the archive is still stopping", kExitStillRunning);
    std::this_thread::sleep_for(std::chrono::milliseconds(10));
  }
  const int status = report_archive(tool, options, true, "the archive is stopped");
  const auto trouble = os::read_file(stop_file(options), 4096);
  if (!trouble || trouble->empty()) return status;
  tool.note("warning: it lacks the last changes: " + *trouble);
  return kExitDegraded;
}

int show_archive(Tool& tool, const ArchiveOptions& options) {
  const bool running = os::lock_holder(pid_file(options)).has_value();
  replay::ArchivePosition p;
  if (Failure f = p.read(in_archive(options.directory))) return tool.fail(f);
  const bool foreign = cluster_replaced(tool, p, 3 * kSecond);
  if (foreign) tool.note("warning: " + of_another_cluster(options.directory).sentence());
  const Time behind = os::unix_now_ns() - static_cast<Time>(p.head.time_ms) * kMillisecond;
  const bool stuck = p.head.epoch != 0 && behind > 6 * options.lag;
  const bool gap = no_backup_since_gap(options);
  const std::string missing = missing_segment(options);
  if (!missing.empty()) {
    tool.note(
        fmt::format("warning: '{}' is missing, so earlier backups reach no later epoch; put it back, or make a "
                    "new backup and prune the earlier ones",
                    in_archive(options.directory, missing)));
  }
  const int status = report_archive(tool, options, false,
                                    !running ? "the archive is stopped"
                                    : stuck  ? "the archive is far behind; stop it and start it again to see why"
                                    : gap    ? "the archive has a gap since the last backup; make a new backup"
                                             : "the archive is running");
  return status == kExitDone && (!running || stuck || gap || foreign || !missing.empty()) ? kExitDegraded : status;
}

Failure check_owner_of_archive(const Tool& tool, const std::string& directory) {
  replay::ArchivePosition p;
  return !p.read(in_archive(directory)) && cluster_replaced(tool, p) ? of_another_cluster(directory) : Failure{};
}

Result<std::size_t> prune_archive(const std::string& directory, Epoch oldest_backup, bool dry_run) {
  if (directory.empty() || !os::is_directory(in_archive(directory))) return std::size_t{0};
  auto names = os::list_directory(in_archive(directory));
  if (!names) return names.failure();
  const auto earlier = feed::split_segments(*names, oldest_backup).earlier;
  for (const std::string& name : earlier) {
    if (Failure f = dry_run ? Failure{} : os::remove_file(in_archive(directory, name))) return f;
  }
  return earlier.size();
}

}  // namespace ndb::cli
