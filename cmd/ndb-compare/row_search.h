// Finds the differing rows of a chunk. It divides a large one into buckets by the hashes of the keys, so only the
// hashes and keys of suspect rows travel, and its memory is bounded.
#pragma once
#include <functional>

#include "table_pair.h"

namespace ndb::compare {

struct RowDifference {
  std::vector<std::pair<std::string, std::string>> key;  // columns and SQL literals
  Both<std::int64_t> copies{};                           // rows with that key
};

class RowSearch {
 public:
  using Visitor = std::function<bool(const RowDifference&)>;  // false ends the search
  RowSearch(TablePair& table, Visitor visit) : table_(table), visit_(std::move(visit)) {}

  void search(const Chunk& chunk);

 private:
  void search_buckets(const std::string& condition, const std::string& prefix);
  void fetch(const std::string& condition);
  Rows shown_keys(const std::string& condition, const std::vector<std::string>& hashes);

  TablePair& table_;
  const Visitor visit_;
  bool has_ended_ = false;
};

}  // namespace ndb::compare
