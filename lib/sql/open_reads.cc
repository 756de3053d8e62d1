#include "sql/open_reads.h"

#include "handler/row_hash.h"
#include "handler/snapshot_conflicts.h"

namespace ndb::sql {

void OpenReads::add_snapshot(Reader reader, TableId table, handler::CommittedRows rows) {
  Read& read = reads_[reader];
  if (read.snapshot) return;
  read.table = table;
  read.snapshot = std::move(rows);
}

void OpenReads::add_row(Reader reader, TableId table, Bytes image) {
  Read& read = reads_[reader];
  read.table = table;
  read.image = image;
  read.is_in_transaction = false;
}

void OpenReads::end_transaction() {
  for (auto& [reader, read] : reads_) read.is_in_transaction = false;
}

// Empty: the cursor cannot have returned that row.
Result<std::string> OpenReads::image_seen_by(const Read& read, const client::Table& table, Bytes key) {
  std::string image;
  if (read.snapshot) {
    const Result<bool> found = read.snapshot->read(table, key, &image);
    if (!found) return found.failure();
    return image;
  }
  store::KeyBuffer buffer;
  if (table.shape().same_key(table.shape().key_of(read.image, buffer), key)) image = read.image;
  return image;
}

Failure OpenReads::check_unchanged(const client::Table& table, Bytes image) {
  for (auto& [reader, read] : reads_) {
    if (read.table != table.id()) continue;
    store::KeyBuffer buffer;
    const Bytes key = table.shape().key_of(image, buffer);
    std::string identity = table.shape().identity(key);
    if (!read.is_in_transaction && !read.written.contains(identity)) {
      const Result<std::string> seen = image_seen_by(read, table, key);
      if (!seen) return seen.failure();
      if (!seen->empty() && !handler::has_same_values(table.shape(), *seen, image))
        return handler::snapshot_conflict(table);
    }
    read.written.insert(std::move(identity));
  }
  return {};
}

}  // namespace ndb::sql
