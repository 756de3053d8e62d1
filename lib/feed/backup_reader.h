// Reads a backup from its parts, in whatever order they are given, and gives the rows of exactly one epoch (I10).
//
//   BackupReader r;
//   r.add(part) ..; r.open(0, passphrase)      which backup, whether it is complete, its tables
//   r.read_changes()                           what was changed while the rows were copied
//   r.each_row(table, f)                       every row once; those of a table that was being moved may come twice
//
// Memory: the last change of each row that was changed while the backup was made, and rows that were moved then.
// Of the archive, the last change of each row that exists now or in the backup.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "feed/manifest.h"
#include "feed/merged_changes.h"
#include "feed/part.h"
#include "meta/databases.h"
#include "meta/tablespaces.h"
#include "meta/journal.h"
#include "meta/lineage.h"
#include "meta/table.h"
#include "store/bucket_sums.h"

namespace ndb::feed {

class BackupReader {
 public:
  // The source must outlive the reader. Parts of other backups are ignored.
  void add(PartSource& source);
  // `backup` 0: the only one there is. Failures name the parts that are missing, damaged or of another attempt.
  // With `share`, the parts of that data node suffice. They hold its rows for good unless rows were moving, which
  // check() and read_changes() then refuse.
  Failure open(std::uint64_t backup, Bytes passphrase, NodeId share = 0);
  bool is_share() const { return is_share_; }  // parts of other nodes are missing

  std::uint64_t id() const { return parts_.front().name.backup; }
  const PartHead& about() const { return head_; }
  Epoch epoch() const { return end_.epoch; }
  std::uint64_t written_ms() const { return written_ms_; }  // since 1970, soon after the end of that epoch
  const std::map<TableId, meta::Table>& tables() const { return tables_; }  // also hidden ones, of unique indexes
  const meta::Databases& databases() const { return databases_; }
  const meta::DiskObjects& disk_objects() const { return disk_objects_; }
  meta::TableIdentity identity(TableId table) const;
  // Of the cluster's tables, also those that the backup lacks. A backup has it only beside the shared objects; the
  // events of the archive add to it.
  const meta::Lineage& lineage() const { return lineage_; }
  bool is_lineage_cut() const { return is_lineage_cut_; }  // the journal had forgotten its first events
  Rewrite rewrite(TableId table) const;                    // that was under way in the backup's epoch
  Rewrite rewrite_after_replay(TableId table) const;
  std::uint64_t last_event() const {
    return last_event_;
  }                                             // of the journal, that these definitions include; 0 = unknown
  std::uint64_t rows() const { return rows_; }  // that were copied, of these tables

  Failure check();  // reads all parts and compares their rows with the counts and checksums of the manifest
  Failure read_changes();
  // Then an entry of the archive (feed/archive.h). A table that another one has replaced loses its name.
  Failure replay(const EntryHead& head, Bytes body);
  void note_earlier_event(Bytes encoded);  // one that the backup includes
  // Last, with the epoch that has been reached: empties the tables that a load was filling then, and returns them.
  std::vector<TableId> undo_loads(Epoch reached);
  using TakeRow = std::function<Failure(Bytes image)>;
  Failure each_row(TableId table, const TakeRow& take);       // a row that was moving may come several times, unchanged
  Failure each_row_once(TableId table, const TakeRow& take);  // takes memory, and reads the rows twice

 private:
  static constexpr std::size_t kChangesUntidied = 50'000;
  struct Part {
    std::unique_ptr<PartReader> reader;
    std::string path;  // of its source
    PartName name;
    PartHead head;
    PartEnd end;
    std::map<FragmentRef, store::BucketSum> counts;  // as its manifest says
  };
  struct Content {
    store::RowShape shape;
    std::unique_ptr<MergedChanges> changes;
    bool rebuilt = false;     // since the backup: it began with the rows of its former version
    bool is_emptied = false;  // by undo_loads()
    std::string arrived;  // changes: rows that a reorganisation brought to a fragment after its rows had been copied
    std::size_t tidy_at = kChangesUntidied;  // changed rows
  };
  Failure choose(std::uint64_t backup);
  Failure set_shape(const meta::Table& t);
  void tidy(TableId table);
  Failure check_complete(NodeId share);
  Failure refuse_share() const;
  Failure read_definitions(Part& part, std::map<TableId, meta::Table>* tables);
  Failure read_databases(Bytes encoded);
  Failure read_identities(Bytes block);
  Failure replay_event(Bytes encoded);
  Failure read_counts(Part& part);
  Failure read_rewrites(Part& part);
  Failure read_lineage(Part& part);
  Failure each_stored_row(TableId table, const TakeRow& take);
  Failure each_rebuilt_row(const meta::Table& t, const TakeRow& take);
  Failure rows_of_block(const Part& part, const Content& c, Bytes block, const TakeRow& take);
  Failure offer(const Part& part, const Content& c, Bytes image, const TakeRow& take);

  std::vector<PartSource*> sources_;
  std::vector<Part> parts_;
  PartHead head_;
  PartEnd end_;
  std::map<TableId, meta::Table> tables_;
  std::map<TableId, meta::TableIdentity> identities_;
  std::map<TableId, std::vector<meta::Column>> first_columns_;  // of rebuilt tables, before any instant change
  std::map<TableId, Rewrite> rewrites_;
  std::map<TableId, bool> is_held_;  // by the last replayed event of each table
  meta::Lineage lineage_;
  meta::Databases databases_;
  meta::DiskObjects disk_objects_;
  std::map<TableId, Content> content_;
  std::uint64_t rows_ = 0, written_ms_ = 0, last_event_ = 0;
  bool is_share_ = false, is_lineage_cut_ = false;
};

}  // namespace ndb::feed
