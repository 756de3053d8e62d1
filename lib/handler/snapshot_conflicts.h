// Snapshot isolation: a transaction that has a snapshot must not lock a row that another one has changed since.
//
// The client compares the locked row with the snapshot's. That takes one round trip for a batch of keys, and none for a
// row that the transaction has read by its key. A row that was changed and then changed back is no conflict.
//
// Rows are tested when a statement uses them, because it may have locked more in advance. As in InnoDB, only the
// table's own rows count, and not those of its unique indexes.
#pragma once
#include "handler/committed_rows.h"
#include "handler/held_rows.h"

namespace ndb::handler {

class Transaction;
struct Refusal;
struct Write;

// The failure's text is the table's name. The front end has to roll the transaction back.
inline constexpr Error kSnapshotConflict = Error::verify_failed;
Failure snapshot_conflict(const client::Table& table);

class SnapshotConflicts {
 public:
  explicit SnapshotConflicts(Transaction& x) : x_(x) {}  // for the snapshot that it has now

  // ---- reads; no image means that the key has no row
  void note_read(const client::Table& table, Bytes key, Bytes image);  // in the snapshot
  void note_lock(const client::Table& table, Bytes key);               // the next test fetches this row, too
  Failure check_locked(const client::Table& table, Bytes key, Bytes image);

  // ---- writes, which lock their new keys, their parents and the rows that they cascade to
  void note_update(const Write& update, Bytes before);
  void note_cascade(const client::Table& table, Bytes key);
  Failure check_applied(std::span<const Write> writes);
  Failure check_refused(const Refusal& refusal);

  void forget_locks() { verified_.clear(); }  // the transaction has released some
  void end_statement() { suspects_.clear(), unfetched_.clear(); }

 private:
  struct Keys {
    client::Table table;
    std::set<std::string> keys{};
  };
  using KeysByTable = std::map<TableId, Keys>;

  bool is_verified(const client::Table& table, Bytes key) const;
  void add(KeysByTable& to, const client::Table& table, Bytes key) const;
  void suspect_parents(const Write& write, Bytes before);
  Failure check_suspects();

  Transaction& x_;
  HeldRows fingerprints_;  // of rows in the snapshot
  HeldRows verified_;      // locked, and unchanged
  std::map<TableId, std::vector<std::string>> unfetched_;
  KeysByTable suspects_;  // writes have locked them without reading them
  std::map<std::string, client::Table> parents_;
};

}  // namespace ndb::handler
