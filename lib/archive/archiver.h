// Writes the change feed of a cluster into its archive (docs/internals/FEED.md), from where the last run has stopped.
#pragma once
#include <functional>
#include <mutex>
#include <optional>
#include <string>

#include "admin/client.h"
#include "feed/archive.h"
#include "os/daemon.h"
#include "archive/archive_files.h"
#include "archive/archive_position.h"
#include "archive/reporter.h"
#include "archive/uploader.h"

namespace ndb::archive {

struct ArchiverOptions {
  std::string directory;  // of the backups
  feed::SealOptions seal;
  Time lag = 0;
  std::string passphrases{};  // one a line: that of `seal`, then earlier ones
  std::string remote{};       // empty: none
};

class Archiver {
 public:
  // `interrupted`: asked now and then; true has the effect of the stop file.
  Archiver(admin::Client& tool, const ArchiverOptions& options, os::Daemon& daemon, std::function<bool()> interrupted)
      : tool_(tool),
        options_(options),
        daemon_(daemon),
        interrupted_(std::move(interrupted)),
        files_(options.directory) {}

  // Until it is told to stop. The daemon is ready when the first segment is written.
  Failure run();

 private:
  Failure follow_across_gaps(client::Cluster& cluster);
  Failure follow(client::Cluster& cluster);
  void add(const feed::Batch& batch);
  Failure flush();
  void upload_if_due();
  void upload_segment();
  Failure announce_start();
  meta::Archiver state() const;  // for any thread
  void look_for_backup();

  admin::Client& tool_;
  const ArchiverOptions& options_;
  os::Daemon& daemon_;
  const std::function<bool()> interrupted_;
  const ArchiveFiles files_;
  ArchivePosition position_;
  Time next_look_ = 0;
  feed::SegmentWriter segment_;
  bool unwritten_ = false;
  std::string listed_;  // the last segment that this process has added to the list
  mutable std::mutex written_mutex_;
  meta::Span written_;  // the position in the file
  std::optional<Uploader> uploader_;
  Time upload_at_ = 0;               // of the open segment, at the latest
  bool has_new_definitions_ = true;  // which the uploader lacks
  std::optional<Reporter> reporter_;
};

// wrong_cluster: a cluster answers that is not the one of the archive.
Failure check_owner(const admin::Client& tool, const ArchiveFiles& files, Time patience = 10 * kSecond);
// Whether the cluster lists a complete backup of all tables, in any directory, that is of this epoch or a later one.
Result<bool> has_full_backup_since(admin::Client& tool, Epoch since);
// Tells a running archiver to stop, and waits for that. False: it is still running.
Result<bool> stop_archiver(const ArchiveFiles& files);

}  // namespace ndb::archive
