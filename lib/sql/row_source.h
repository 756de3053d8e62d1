// The rows that one cursor of a virtual table walks over: one row by its key, a count without columns, or a scan.
#pragma once
#include "sql/state.h"
#include "store/filter.h"

namespace ndb::sql {

class RowSource {
 public:
  // `written`: this transaction changes the table. Rows that such a statement reads are locked.
  RowSource(Session::State& s, const client::Table& t, const bool& written) : state_(s), table_(t), written_(written) {}

  // From now on, rows are locked while the cluster's transaction is open, whatever the statement does.
  void hold_rows(bool on) { holds_ = on; }

  // Each positions on the first row; then next() until at_end().
  void nothing();
  Failure by_key(Bytes key);
  // By the values of a unique index, among the rows that this transaction has not changed.
  Failure by_unique(std::size_t index, client::Values values);
  Failure count_only();
  Failure need_image();  // SQLite does not announce that it will ask for a rowid: a count becomes a scan
  // `order`: that of the range. `sorted`: SQLite relies on it, so this transaction's own rows take their places in it.
  Failure scan(client::ScanOptions options, const store::SortOrder* order = nullptr, bool sorted = false);
  // After such a scan: puts all its rows in the order of the index without its first columns.
  Failure sort_behind(std::size_t columns);
  // From memory: the rows with these stored forms in these columns, or, without any columns, those that pass the
  // filter.
  void copied(TableCopy& copy, std::vector<std::uint16_t> columns, std::string stored, const std::string& filter);
  Failure next();
  bool locks() const {
    return (written_ && !state_.reading_only) || (holds_ && state_.transaction && state_.transaction->open());
  }
  bool at_end() const { return at_end_; }
  Bytes image() const { return image_; }

 private:
  void next_copied();
  Failure more();  // the next piece of the scan, into pending_
  Failure start_scan();
  // Replaces the rows that the scan saw by the rows as they are now, locked. row_changed: one has left its place in the
  // order.
  Failure lock_pending();
  void set_own_aside(const store::SortOrder* order);
  Result<bool> bring_up_to_date();
  void add_own_before(Bytes sort_key);  // nothing = all that are left

  Session::State& state_;
  const client::Table& table_;
  const bool& written_;
  bool holds_ = false;
  client::ScanOptions options_;
  // The rows that the transaction had changed when the scan began. They come from here, and all others from the data
  // nodes, so each comes once, whatever the program changes or commits while its cursor is open.
  OwnRows::Keys own_keys_;
  const store::SortOrder* order_ = nullptr;               // in which they take their places; null: they come last
  std::vector<std::pair<std::string, std::string>> own_;  // sort key and image, the next one last
  std::optional<client::Scan> scan_;
  std::string pending_;  // rows that are ready: u32 bytes, image
  std::size_t at_ = 0;
  std::size_t piece_ = 0;  // so many bytes of rows at once
  bool scan_over_ = true;
  std::uint64_t counted_ = 0;  // rows of a count that were not returned yet
  std::uint64_t passed_ = 0;   // and those before the present one
  bool counting_ = false;
  TableCopy* copy_ = nullptr;
  std::uint32_t copied_row_ = 0;
  std::vector<std::uint16_t> equal_columns_;
  std::string equal_;
  store::Filter copy_filter_;
  bool at_end_ = true;
  std::string one_;
  Bytes image_;
};

}  // namespace ndb::sql
