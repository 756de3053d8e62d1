// The writes of an SQL engine to one table, a row at a time: INSERT, UPDATE and DELETE, with IGNORE and REPLACE.
//
// Images come from client::Transaction::encode(). A call that fails has changed nothing, unless it has ended the whole
// transaction (Transaction::failed) or the write was to be collected.
#pragma once
#include <map>
#include <set>
#include <string>

#include "handler/conflict_probe.h"

namespace ndb::handler {

enum class OnConflict : std::uint8_t {
  fail,
  ignore,   // the row is left out
  replace,  // the rows that have its key or one of its unique values are removed
};

struct WriteOptions {
  OnConflict conflict = OnConflict::fail;
  // It may be sent later, with others. Their failure then comes from a later call, and takes the statement with it.
  bool collects = false;
  int numbered = -1;            // the column in which the row has just got an AUTO_INCREMENT number
  bool overlaps = false;        // the nodes may work on a full batch while the next one is collected
  Bytes patch{};                // of an update that keeps its key: it is sent instead of the image
  bool cascades_later = false;  // with those of its batch, which the engine tests with write_effects.h
  bool buffered = false;        // a WriteBuffer sends the batches and explains the failures, in InnoDB's order
};

// Its defaults and its children are those of this definition, even if the engine knows an older one.
const meta::Table& newest(const client::Table& table, const meta::Catalog& catalog);

bool same_value(const store::RowShape& shape, Bytes a, Bytes b, std::uint16_t column);  // in two images
// The row as cascades have left it, with the columns that an update from `before` to `after` changes.
Result<std::string> rebased(const store::RowShape& shape, Bytes before, Bytes after, const OwnRows::Row& now);

class Table {
 public:
  Table(Transaction& x, client::Table table) : x_(x), table_(std::move(table)), conflicts_(x, table_) {}
  Table(const Table&) = delete;
  Table& operator=(const Table&) = delete;

  const client::Table& rows() const { return table_; }
  ConflictProbe& conflicts() { return conflicts_; }

  // False: it was left out, as OnConflict::ignore asks.
  Result<bool> insert(Bytes image, const WriteOptions& options) { return write({}, image, options); }
  Result<bool> update(Bytes old_key, Bytes image, const WriteOptions& options) {
    return write(old_key, image, options);
  }
  Failure remove(Bytes key, const WriteOptions& options);

  // An engine may compute all new rows of an UPDATE before it writes the first, which may affect the others. So it
  // reports each row that it has read in order to change it.
  void will_change(Bytes image);
  bool was_replaced(Bytes key) const;  // since then, the row has moved, or REPLACE has removed it
  void forget_reads();                 // at the start of a transaction, or of a statement

 private:
  Result<bool> write(std::optional<Bytes> old_key, Bytes image, const WriteOptions& options);
  Result<bool> put(std::optional<Bytes> old_key, Bytes image, const WriteOptions& options);
  Result<bool> resolve(std::optional<Bytes> old_key, Bytes image, const WriteOptions& options);
  Failure put_at_new_key(std::optional<Bytes> old_key, Bytes key, Bytes image, const WriteOptions& options);
  Failure change(wire::Op op, Bytes key, Bytes image, const WriteOptions& options);
  Failure update_known(Bytes key, Bytes image);
  Result<std::string> row_with_key(Bytes key);
  Failure make_way(Bytes key, Bytes image, const WriteOptions& options);
  Result<std::string> keep_cascades(Bytes key, Bytes image);
  bool removed(Bytes key) const;  // by this transaction

  Transaction& x_;
  const client::Table table_;
  ConflictProbe conflicts_;
  bool outgrown_ = false;                       // rows have columns that were added since table_ was looked up
  std::map<std::string, std::string> as_read_;  // by identity, if the table's updates cascade to itself
  std::set<std::string> replaced_;              // identities
};

}  // namespace ndb::handler
