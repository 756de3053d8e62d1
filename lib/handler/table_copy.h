// A copy of a table that a statement reads repeatedly, as the inner loop of a join or a correlated subquery does.
//
// SQL asks for one row at a time, and an answer from a data node takes as long as reading some hundred rows in a
// scan. So while a statement looks rows up, the table is read in the background: a stretch for each lookup, never more
// in all than the lookups themselves cost. When the copy is complete, the rest of the statement is answered from
// memory, also for columns without an index. A table that is larger than kBytesMax is not copied.
#pragma once
#include <map>
#include <optional>
#include <vector>

#include "handler/committed_rows.h"

namespace ndb::handler {

class TableCopy {
 public:
  static constexpr std::size_t kBytesMax = std::size_t{256} << 20;
  // So many rows of a scan take as long as one look-up, and as one key in a batch of look-ups.
  static constexpr std::size_t kRowsPerLookup = 200, kRowsPerKey = 4;

  void set_columns(std::vector<std::uint16_t> columns) { columns_ = std::move(columns); }  // as in ScanOptions

  // Called for each lookup that a data node would answer: one row by its key, or a scan. May read a stretch of the
  // table.
  Failure ask(const CommittedRows& rows, const client::Table& table, bool scan);
  Failure read(const CommittedRows& rows, const client::Table& table, std::uint64_t most);  // so many more rows
  bool complete() const { return state_ == State::complete; }

  // Candidate rows for these stored forms (there may be false matches): for the first, `from` is kNone. REQUIRES:
  // complete.
  static constexpr std::uint32_t kNone = UINT32_MAX;
  std::uint32_t find(const std::vector<std::uint16_t>& columns, Bytes stored, std::uint32_t from = kNone);
  std::uint32_t rows() const { return static_cast<std::uint32_t>(offsets_.size()); }
  Bytes image(std::uint32_t row) const;

 private:
  enum class State : std::uint8_t { waiting, reading, complete, too_large };
  struct Index {  // rows with equal hashes are a list
    std::vector<std::uint32_t> first, next;
  };
  Index& index(const std::vector<std::uint16_t>& columns);

  State state_ = State::waiting;
  std::uint64_t credit_ = 0;  // rows that may be read, but are too few to begin
  int scans_ = 0;
  std::vector<std::uint16_t> columns_;
  client::Table table_;
  CommittedRows rows_;
  std::optional<client::Scan> scan_;
  std::string images_;
  std::vector<std::size_t> offsets_;
  std::map<std::vector<std::uint16_t>, Index> indexes_;
};

}  // namespace ndb::handler
