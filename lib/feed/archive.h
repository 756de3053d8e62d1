// The archive: the change feed in files, for point-in-time recovery (docs/internals/FEED.md; docs/internals/FORMATS.md,
// section 12). Each segment has the form of a backup's part, with a head, blocks of entries, and an end that names its
// epochs.
#pragma once
#include <functional>
#include <string>
#include <vector>

#include "feed/batch.h"
#include "feed/changes.h"
#include "feed/part.h"

namespace ndb::feed {

inline constexpr const char* kArchiveDirectory = "ARCHIVE";
inline constexpr std::string_view kSegmentPrefix = "after.";
std::string segment_file(Epoch after);  // names sort by epoch
// The segments among the sorted names of a directory: those that end before an epoch, and the rest.
struct Segments {
  std::vector<std::string> earlier, rest;
};
Segments split_segments(std::vector<std::string> names, Epoch epoch);

class SegmentWriter {
 public:
  void add(const Batch& batch, bool doubtful = false);  // doubtful: tables may have been dropped by then
  bool empty() const { return epoch_ == 0; }
  std::size_t plain_bytes() const { return bytes_; }
  Epoch after() const { return after_; }
  std::string encode(std::uint64_t cluster, const SealOptions& options) const;  // all that was added so far

 private:
  void put(const EntryHead& head, Bytes body);
  std::vector<Writer> blocks_;
  std::size_t bytes_ = 0;
  Epoch after_ = 0, epoch_ = 0;
  std::uint64_t time_ms_ = 0;
};

struct PointInTime {
  Epoch epoch = UINT64_MAX;
  std::uint64_t time_ms = UINT64_MAX;  // the last epoch that had ended by then; neither = the end of the archive
};

// Passes on the entries between a backup and a point in time. Segments are given in the order of their names.
class ArchiveReplay {
 public:
  using Take = std::function<Failure(const EntryHead& head, Bytes body)>;
  ArchiveReplay(std::uint64_t cluster, Epoch backup, PointInTime until, Take take)
      : cluster_(cluster),
        backup_(backup),
        until_(until),
        take_(std::move(take)),
        epoch_(backup),
        reached_(until.epoch <= backup) {}

  // For the entries of the backup's epoch and earlier ones, as far as the segments have them.
  using TakeEarlier = std::function<void(const EntryHead& head, Bytes body)>;
  void on_earlier_entry(TakeEarlier take) { take_earlier_ = std::move(take); }
  Failure read(PartSource& segment, Bytes passphrase);
  bool wants_more() const { return !gap_ && (!reached_ || lacks_earlier_entries()); }
  bool reached() const { return reached_; }  // it has passed on all entries up to the point
  bool gap() const { return gap_; }          // the segment after epoch() is missing
  bool too_early() const { return too_early_ || until_.epoch < backup_; }  // the point precedes the backup
  Epoch epoch() const { return epoch_; }
  std::uint64_t time_ms() const { return time_ms_; }      // of that epoch; 0 = unknown
  std::uint64_t sure_ms() const { return sure_ms_; }      // it has passed on all commits up to this time; 0 = unknown
  bool doubtful() const { return doubtful_; }             // of that epoch, as SegmentWriter::add says
  bool changes_follow() const { return !open_.empty(); }  // between that epoch and the next one whose time is known

 private:
  bool lacks_earlier_entries() const { return until_.epoch == backup_ && seen_ < backup_; }
  Failure complete(Epoch epoch, std::uint64_t time_ms, bool doubtful);
  const std::uint64_t cluster_;
  const Epoch backup_;
  const PointInTime until_;
  const Take take_;
  TakeEarlier take_earlier_ = [](const EntryHead&, Bytes) {};
  Epoch epoch_;
  Epoch seen_ = 0;  // the last complete epoch in the segments so far; it may precede the backup
  std::uint64_t time_ms_ = 0, sure_ms_ = 0;
  bool reached_, gap_ = false, too_early_ = false, doubtful_ = false;
  Writer open_;  // entries of epochs that are not complete yet
};

}  // namespace ndb::feed
