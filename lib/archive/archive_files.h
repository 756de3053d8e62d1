// The directory ARCHIVE beside the backups, and the files that the archiver keeps in it (docs/internals/FORMATS.md,
// section 12). They belong to the owner of that directory, even if root writes them.
#pragma once
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/errors.h"
#include "base/fields.h"
#include "base/ids.h"

namespace ndb::archive {

inline constexpr std::size_t kSegmentBytesMax = 64u << 20;  // of plain content, beyond which a segment is written

struct UploadState {
  std::string remote;            // empty: the archive has none
  Epoch epoch = 0;               // the end of the last uploaded segment
  std::uint64_t time_ms = 0;     // the remote has all commits up to this time
  std::string trouble;           // why the last upload has failed
  Epoch since = 0;               // the uploads have no gap after it
  std::uint64_t segment_ms = 0;  // the time of `epoch`
  NDB_FIELDS(remote, epoch, time_ms, trouble, since, segment_ms)
};

Epoch epoch_before_segment(std::string_view name);  // the reverse of feed::segment_file()

class ArchiveFiles {
 public:
  explicit ArchiveFiles(std::string backups) : backups_(std::move(backups)) {}  // the directory of the backups

  std::string directory() const;
  std::string path(const std::string& name) const { return directory() + "/" + name; }
  std::string pid_file() const { return path("archiver.pid"); }
  std::string log_file() const { return path("archiver.log"); }
  // It tells the archiver to stop, which writes into it why it could not archive everything. A file, not a signal: on a
  // shared mount the process may belong to another host.
  std::string stop_file() const { return path("stop"); }

  bool exists() const;
  bool running() const;
  Failure prepare_start(Time lag) const;
  std::uint64_t lag_seconds() const;  // that the last start was given; 0 = unknown

  std::vector<std::string> segments() const;  // sorted
  Failure list_segment(const std::string& name) const;
  // The last segment that was listed and is gone; empty: none. Those before the first one may have been pruned.
  std::string missing_segment() const;
  Epoch whole_since(Epoch end) const;  // no segment is missing after this epoch, in an archive that has reached `end`
  // It is encrypted, and none of the passphrases opens it.
  bool last_segment_is_locked(const std::string& passphrases) const;
  // Removes the segments that end before this epoch and await no upload, and returns their number.
  Result<std::size_t> prune(Epoch oldest_backup, bool dry_run) const;

  std::string upload_file() const { return path("uploaded"); }
  UploadState upload_state() const;
  Failure write_upload_state(const UploadState& state) const;

  // A gap stays noted until the archiver has seen a backup of all tables that follows it.
  Failure note_gap() const;
  bool gap_is_noted() const;
  Failure forget_gap() const;

  // The last epoch with a change of accounts that the archiver may not read; 0: none.
  Epoch omitted_accounts() const;
  Failure note_omitted_accounts(Epoch epoch) const;

  Failure write(const std::string& name, Bytes content, unsigned mode = 0644) const;  // atomically

 private:
  const std::string backups_;
};

}  // namespace ndb::archive
