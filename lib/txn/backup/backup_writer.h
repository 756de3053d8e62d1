// This worker's share of a backup (meta/backup.h, docs/internals/BACKUP.md): the rows of the fragments that this node
// writes, and every change that is committed to them until the backup's epoch is durable. Together they give the rows
// at the end of that epoch.
//
//   catalog: copying, a new attempt   ->  records changes, copies the rows a little at a time       copied
//   catalog: closing, epoch E         ->  ... when E is durable, every change of E is in the log    written
//
// Rows and changes go to a file (feed/part.h), whose thread compresses and encrypts them. Clients notice little: a step
// copies some 50 us of rows, and there is a pause between two.
#pragma once
#include <string>
#include <vector>

#include "feed/backup_files.h"
#include "txn/backup/change_recorder.h"
#include "txn/context.h"
#include "txn/reads/complete_tables.h"
#include "txn/replicas.h"
#include "wire/messages.h"

namespace ndb::txn {

class BackupWriter {
 public:
  BackupWriter(Context& context, const Replicas& replicas, const CompleteTables& complete, ChangeRecorder& recorder)
      : context_(context), replicas_(replicas), complete_(complete), recorder_(recorder) {}

  void attach(feed::BackupFiles& files) { files_ = &files; }
  feed::BackupFiles* files() const { return files_; }
  void catalog_changed();
  void step();
  void keep_up();  // only with the changes, in a step that leaves other work to a later one
  void on_disk(std::uint64_t tag, int status);
  Time wake() const { return next_piece_; }
  const wire::BackupProgress& progress() const { return progress_; }

  // Tags of its requests to the disk have this bit, besides those of DiskTags.
  static constexpr std::uint64_t kTag = std::uint64_t{1} << 62;

 private:
  struct Pace {
    std::size_t piece_bytes;  // of rows, in one step
    Time pause;
    std::size_t block_bytes;
  };
  void choose_pace();
  void begin(const meta::Backup& b);
  void stop();
  void give_up(Error error, std::string detail);
  void remove_old_files();
  void write_head(const meta::Backup& b);
  bool take_changes();
  void count_rows();
  void copy_rows();
  bool next_fragment();
  bool copy_some(Replica& r);
  void end_fragment();
  void mark_rewrite(const meta::Table& t, Writer& marks) const;
  bool write_definitions();
  bool write_lineage();
  void flush(feed::BlockKind kind, Writer* block);
  void finish();

  Context& context_;
  const Replicas& replicas_;
  const CompleteTables& complete_;
  ChangeRecorder& recorder_;
  feed::BackupFiles* files_ = nullptr;  // null: this process writes no files
  wire::BackupProgress progress_;
  std::string directory_;      // of the backup, as in its options
  Epoch since_ = 0;            // the copies have the changes of epochs up to this one
  Epoch epoch_ = 0;            // that the backup ends with; 0 = not known yet
  std::uint64_t read_to_ = 0;  // of the change log
  bool recording_ = false;     // the change log is open
  bool finishing_ = false;
  std::uint64_t tag_ = 0;
  Time next_piece_ = kNever;
  Pace pace_{};
  std::uint64_t served_ = 0;  // operations of clients, at the last step
  Time clients_until_ = 0;

  std::uint64_t counted_ = 0;  // rows when the copying began
  std::uint64_t copied_ = 0;   // a row that moves may be copied twice

  // the fragment that is being copied
  FragmentRef next_;  // where to look for the next one
  bool open_ = false;
  feed::FragmentCount count_;
  std::uint64_t cursor_ = 0;
  std::vector<store::RowRef> found_;
  store::Pins pins_;  // of those, while some are being read

  std::shared_ptr<const meta::Catalog> defining_;  // whose definitions are being written
  TableId next_definition_ = 1;
  std::uint64_t next_event_ = 1;    // of its journal
  Writer rows_, changes_, counts_;  // blocks that are being filled
  Version removed_ = 0;             // the catalog up to which old files were removed
};

}  // namespace ndb::txn
