// The writes of a Transaction: the operations that it has collected but not sent, and the rows as it has left them.
// While the transaction has a mark, each change of a row can be undone.
#pragma once
#include <map>

#include "client/cluster.h"
#include "client/constraints/table_rules.h"
#include "handler/own_rows.h"

namespace ndb::handler {

class Transaction;

class WriteSet {
 public:
  explicit WriteSet(Transaction& x) : x_(x) {}
  WriteSet(const WriteSet&) = delete;
  WriteSet& operator=(const WriteSet&) = delete;

  // ---- operations (table.h)
  // Collects an operation. A remove with an image moves the row to that one's key, and the write of that image follows.
  Failure add(wire::Op op, const client::Table& table, Bytes key, Bytes image, std::uint8_t flags = 0);
  Failure add_patch(const client::Table& table, Bytes key, Bytes patch, Bytes image);  // `image`: as it will be read
  // The next operation inserts a row. If the client has just given it a number as its key, and another one has chosen
  // the same, that is a temporary error.
  void will_insert(const client::Table& table, bool new_number);
  // As this client knows them now; null if the table is gone. They last until the next call.
  const client::TableRules* rules_of(const client::Table& table);
  bool has_collected() const { return collected_ > 0; }
  bool should_flush() const;  // so much is collected
  Failure flush();
  // The same without waiting, if no rule of a table can refuse the writes. The next flush() returns their failure.
  Failure flush_ahead();
  Failure send_ahead();  // the same for any writes. REQUIRES: no read or write precedes that flush()
  // Instead of flush(), for writes that no row can refuse and that cascade nothing: they travel with the next request,
  // and take no round trip. If they fail all the same, for lack of memory, the whole transaction fails. `first`: the
  // mark of their statement. False: they cannot wait, because there are earlier marks, or too many of them.
  bool defer(std::uint64_t first);
  bool has_deferred() const { return has_deferred_; }  // at any time of this transaction
  Failure flush_deferred();

  // ---- own rows
  bool has_changes() const { return !changed_.empty(); }
  std::size_t changed_rows() const;
  bool leaves_changed_row() const;                          // that it has not removed
  OwnRows* changed(TableId table);                          // null: none
  const OwnRows::Row* own(TableId table, Bytes key) const;  // null: the row is not changed
  void remember(const client::Table& table, Bytes key, OwnRows::Row row);
  void forget_changes() { changed_.clear(); }
  // Unless it has a mark. From then on, only locking reads by key see the writes so far. REQUIRES: they are flushed.
  void forget_sent_rows();

  // ---- for the transaction
  struct Position {
    std::size_t changes = 0;  // that can be undone
    std::size_t collected = 0;
  };
  Position position() const { return {undoable_.size(), collected_}; }
  void undo_to(std::size_t changes);  // and drops what is collected
  void forget_undo();                 // the last mark is released
  Failure commit(bool durable);
  void give_up();
  void end();

 private:
  void note(const client::Table& table, Bytes key, Bytes image);  // no image: the row is removed
  void remember_cascades();
  Failure judge_numbers(Failure f);

  Transaction& x_;
  std::map<TableId, OwnRows> changed_;
  std::vector<TableId> undoable_;  // the table of each change since the first mark
  std::unique_ptr<client::Rules> rules_;
  std::size_t collected_ = 0, collected_bytes_ = 0;  // of operations that were not sent yet
  std::size_t flushed_ = 0;                          // operations
  std::map<TableId, client::Table> numbered_;        // in which some of them insert a row with a new number as its key
  bool with_rules_ = false;                          // some are for a table with rules
  bool keys_given_ = false;                          // some insert a row with another key
  bool has_deferred_ = false;
};

}  // namespace ndb::handler
