// One table on both servers, reduced to the stored columns that both have. The servers compute the checksums.
#pragma once
#include "column.h"
#include "definition.h"
#include "wide_integer.h"

namespace ndb::compare {

struct Tally {
  std::int64_t rows = 0;
  WideInteger checksum = 0;

  // From the columns of TablePair::tally().
  static Tally in(const Row& row, std::size_t first) { return {row.integer(first), wide_integer(row, first + 1)}; }
  void add(const Tally& more) {
    rows += more.rows;
    checksum += more.checksum;
  }
  bool operator==(const Tally&) const = default;
};

// The rows that meet a condition.
struct Chunk {
  std::string condition;
  Both<Tally> tallies;

  bool differs() const { return tallies[kSource] != tallies[kTarget]; }
  std::int64_t rows() const { return std::max(tallies[kSource].rows, tallies[kTarget].rows); }
};

class TablePair {
 public:
  // Locks the table's definition on both servers, until release_tables().
  TablePair(Both<Session>& sessions, const ObjectName& name);

  // Conditions that divide the table into chunks.
  std::vector<std::string> ranges(std::int64_t estimated_rows);
  Chunk read_chunk(const std::string& condition);
  // `rest`: a condition, and perhaps further clauses.
  Both<Rows> select(std::string_view columns, std::string_view rest);

  const std::vector<Column>& key() const { return key_; }  // all columns if there is no common primary key
  const std::string& key_hash() const { return key_hash_; }
  const std::string& row_hash() const { return row_hash_; }
  std::string tally() const { return fmt::format("COUNT(*), SUM(CRC32({}))", row_hash_); }

 private:
  Both<Session>& sessions_;
  const std::string table_;
  std::vector<Column> key_;
  std::string key_hash_;
  std::string row_hash_;
  bool has_ranges_ = false;
};

}  // namespace ndb::compare
