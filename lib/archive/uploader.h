// Copies the closed segments of a local archive, its *spool*, to a remote, in their order. It has its own thread and
// retries for ever, so a store that hangs lets the spool grow and never stops the reader of the feed.
#pragma once
#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>
#include <thread>

#include "archive/archive_files.h"
#include "archive/archive_position.h"
#include "archive/remote.h"
#include "view/recovery.h"

namespace ndb::archive {

class Uploader {
 public:
  Uploader(ArchiveFiles files, const std::string& remote, std::uint64_t cluster, std::string passphrases);

  // Begins with the segments that the remote lacks. An empty `*position` becomes that of the remote. It asks the remote
  // only if the spool has not uploaded to it before, so an archiver can restart while the store is down.
  // Its thread also uploads again what the remote has lost. `known`: what the cluster says; it may be empty.
  Failure start(ArchivePosition* position, view::KnownProtection known);
  bool is_new() const { return is_new_; }  // it had to ask

  void set_definitions(Epoch epoch, std::string sealed_position);  // they hold for the segments that are added next
  // REQUIRES: the file does not change any more. The archive has no gap after epoch `since`.
  void add(const std::string& segment, Epoch since);
  bool is_busy() const;                   // a segment is waiting or under way
  void note_idle(std::uint64_t time_ms);  // nothing was committed between the last segment and this time
  // Waits until all is uploaded. It gives up when an upload fails, or none succeeds within `patience`.
  Failure drain(Time patience);
  Failure await_first(Time patience);  // fails if the first upload does, but not if that is slow
  UploadState state() const;
  bool lacks_backup() const { return backup_epoch_ < since_; }  // the remote has no full one that the archive continues
  // What it has found in the remote since the last call. `version`: of a catalog that the caller has seen by now.
  std::vector<meta::Inspection> take_findings(Version version);

 private:
  struct Closed {
    std::string name;
    Epoch definitions = 0;
  };
  Failure adopt_remote(ArchivePosition* position);
  Failure await_attempt(std::unique_lock<std::mutex>& lock, std::uint64_t number, Time patience);
  void run(const std::stop_token& stop);
  Failure upload_definitions(const Remote& remote, Epoch epoch);
  Failure upload(const Remote& remote, const Closed& closed);
  void mend(const Remote& remote);
  void look_for_backup(const Remote& remote);
  meta::Inspection begin_inspection() const;
  void keep(meta::Inspection found);

  const ArchiveFiles files_;
  const std::string location_;
  const std::uint64_t cluster_;
  const std::string passphrases_;
  bool is_new_ = false;
  // The thread's own.
  view::KnownProtection known_;
  Epoch uploaded_definitions_ = 0;
  Time next_mending_ = 0, next_look_ = 0;
  std::optional<Remote::Listing> backup_objects_;  // at the last look

  std::atomic<Version> version_ = 0;
  std::atomic<Epoch> since_ = 0;
  std::atomic<Epoch> backup_epoch_ = std::numeric_limits<Epoch>::max();  // of the newest full one, once that is known

  mutable std::mutex mutex_;  // for all that follows
  std::condition_variable_any changed_;
  std::deque<Closed> queue_;
  Epoch definitions_epoch_ = 0;
  std::string definitions_;  // only the newest ones, so that a long queue takes little memory
  UploadState state_;
  std::vector<meta::Inspection> findings_;
  std::uint64_t attempts_ = 0;
  std::jthread thread_;
};

}  // namespace ndb::archive
