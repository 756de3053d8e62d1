// The writes of one statement to one table. It chooses the WriteKind of each row from the table's constraints and from
// what the statement permits, and passes the row to the WriteBuffer.
#pragma once
#include "handler/write_buffer.h"
#include "handler/leaf_probe.h"

namespace ndb::handler {

// What the statement permits. With the defaults, every write is immediate.
struct WritePolicy {
  // What the statement does about a refused row. `replace` stands for upserts, too: both change the conflicting row.
  OnConflict on_conflict = OnConflict::fail;
  bool skips_orphans = false;
  bool inserts_many = false;
  bool batches = false;       // of updates and deletes that no constraint can refuse
  bool late_inserts = false;  // the statement can learn of an insert's refusal after it has gone on
  bool late_changes = false;  // the same for updates and deletes
  bool probes = false;        // it may lock the keys of new rows in advance
  // Instead of late_inserts: an insert may wait if the transaction's locks show that no row can refuse it.
  bool sure_inserts = false;
  bool outlasts = false;  // its buffered writes stay when the writer is gone. REQUIRES: the same for all its rows
};

struct NewRow {
  std::string image;
  RowOrigin origin{};
  bool needs_verdict = false;  // before the next row, whose AUTO_INCREMENT value depends on it
};

class RowWriter {
 public:
  // Shows the rows that the statement will probably insert next, until `each` returns false.
  using EachRow = std::function<bool(const ConflictProbe::ValueOf& row)>;
  using NextRows = std::function<Failure(const EachRow& each)>;

  // `read_tables`: all that the statement reads; no cascade to them is postponed. The buffer must outlive it.
  RowWriter(WriteBuffer& buffer, client::Table table, std::vector<TableId> read_tables);
  ~RowWriter() {
    if (!policy_.outlasts) buffer_.forget(table_);
  }
  RowWriter(const RowWriter&) = delete;
  RowWriter& operator=(const RowWriter&) = delete;

  Table& table() { return table_; }
  const Table& table() const { return table_; }
  WriteBuffer& buffer() const { return buffer_; }
  const WritePolicy& policy() const { return policy_; }
  void set_policy(const WritePolicy& policy);
  // New rows get values in these columns that no other row has, such as those of UUID().
  void set_fresh_columns(std::vector<std::uint16_t> columns) { fresh_columns_ = std::move(columns); }
  bool must_flush() const { return !policy_.outlasts && buffer_.has_batch_for(table_); }  // before it is destroyed
  bool can_probe() const;
  client::Lock conflict_lock() const;  // for its writes
  bool refers_to_itself() const { return refers_to_itself_; }

  // Results are those of WriteBuffer::write(). REQUIRES: the transaction has locked the row `before`.
  Result<Verdict> insert(NewRow row, const NextRows& next = {});
  Result<Verdict> update(Bytes before, Bytes after, const RowOrigin& origin = {});
  Result<Verdict> remove(Bytes before, const RowOrigin& origin = {}, const NextImages& next_locked = {});

  ConflictProbe::ValueOf keys_of(const NewRow& row) const;  // for NextRows; the row must outlive the result

 private:
  const meta::Table& definition() const { return table_.rows().definition(); }
  Write make(Write::Operation operation, Bytes before, const RowOrigin& origin);
  Result<Verdict> submit(Write write, Bytes before);
  Result<Verdict> update_current(Bytes before, Bytes after, const RowOrigin& origin);
  bool refills_own_gap(Bytes image) const;
  bool cannot_collide(Bytes image) const;
  Result<ConflictProbe::Forecast> forecast(const NewRow& row, const NextRows& next);
  bool may_be_skipped_as_orphan(Bytes image);
  WriteKind kind_of_insert(const NewRow& row, bool has_free_keys);
  Failure add_next_rows(const NextRows& next);
  Result<bool> is_sure(const NewRow& row, const NextRows& next);
  WriteKind kind_with_cascades(Write::Operation operation, bool is_leaf = false);
  WriteKind kind_of_parent_delete(Bytes before, const NextImages& next_locked);

  WriteBuffer& buffer_;
  Transaction& x_;
  const std::shared_ptr<Table> shared_table_;
  Table& table_;
  const std::vector<TableId> read_tables_;
  const bool refers_to_itself_;
  WritePolicy policy_;
  bool has_probed_ = false;

  std::size_t futile_probes_ = 0;  // in a row, for sure inserts
  std::vector<std::uint16_t> fresh_columns_;
  LeafProbe leaves_{x_, table_.rows()};
  std::map<std::pair<Write::Operation, bool>, WriteKind> kinds_with_cascades_;
};

}  // namespace ndb::handler
