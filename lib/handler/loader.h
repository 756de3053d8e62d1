// Inserts the rows of a statement that never looks at them again, such as LOAD DATA.
//
// Nobody can foresee the lines of a file, so the loader first gathers a batch. That lets it probe all their keys at
// once, and skip or replace as MariaDB would. The cluster works on one batch while the front end reads the next.
//
//   add() .. add()  ──▶  is_full()  ──▶  send()  ──▶  add() ..  ──▶  finish()
#pragma once
#include "handler/row_writer.h"

namespace ndb::handler {

class Loader {
 public:
  explicit Loader(RowWriter& writer) : writer_(writer), buffer_(writer.buffer()) {}  // which must outlive it

  bool takes(const NewRow& row) const;  // false: call finish(), and give the row to the writer
  void add(NewRow row);                 // REQUIRES: takes(row), and !is_full()
  bool is_empty() const { return rows_.empty(); }
  bool is_full() const;
  bool has_pending_rows() const { return !is_empty() || awaits_batch_; }  // finish() has work

  // A refusal fails the statement, as a failure does.
  Result<Verdict> send();    // awaits the last batch, and starts this one
  Result<Verdict> finish();  // awaits this one, too

  std::vector<Refusal> take_skipped() { return std::exchange(skipped_, {}); }  // in their order
  std::uint64_t take_replaced_rows() { return std::exchange(replaced_rows_, 0); }

 private:
  Failure await_batch();
  bool needs_sent_rows() const;
  bool is_worth_probing();
  Result<Verdict> insert_unprobed(NewRow row);
  Result<Verdict> insert_or_skip(const NewRow& row, const RowWriter::NextRows& next);
  Result<Verdict> replace(const NewRow& row, const RowWriter::NextRows& next);
  Result<std::string> conflicting_row(Bytes image);
  Result<Verdict> overwrite(Bytes old_image, const NewRow& row);

  RowWriter& writer_;
  WriteBuffer& buffer_;
  std::vector<NewRow> rows_;
  std::size_t bytes_ = 0;
  std::vector<Refusal> skipped_;
  bool has_sent_ = false, has_skipped_ = false, awaits_batch_ = false;
  std::uint64_t replaced_rows_ = 0;
};

}  // namespace ndb::handler
