// The cursors of a program that are open while it writes. SQLite refuses such a write if another connection has
// committed since the cursor began. Here that holds for each row.
//
// The transaction compares the rows that it locks with its own snapshot. This class covers the cursors that have none
// of that: those that read a single row, and those that outlive a COMMIT.
#pragma once
#include <map>
#include <optional>
#include <set>
#include <string>

#include "handler/committed_rows.h"

namespace ndb::sql {

class OpenReads {
 public:
  using Reader = const void*;

  void add_snapshot(Reader reader, TableId table, handler::CommittedRows rows);
  void add_row(Reader reader, TableId table, Bytes image);
  void remove(Reader reader) { reads_.erase(reader); }
  bool empty() const { return reads_.empty(); }
  void end_transaction();  // and its snapshot

  // For a locked row that the program is about to change. It fails with handler::kSnapshotConflict.
  Failure check_unchanged(const client::Table& table, Bytes image);

 private:
  struct Read {
    TableId table = 0;
    std::optional<handler::CommittedRows> snapshot;
    std::string image;              // without a snapshot
    bool is_in_transaction = true;  // that has the same snapshot
    std::set<std::string> written;  // by the program since the cursor began
  };
  static Result<std::string> image_seen_by(const Read& read, const client::Table& table, Bytes key);

  std::map<Reader, Read> reads_;
};

}  // namespace ndb::sql
