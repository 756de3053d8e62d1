#include "row_search.h"

#include <algorithm>
#include <map>

namespace ndb::compare {

namespace {

constexpr std::int64_t kFetchedRowsMax = 10'000;  // of one server
constexpr std::size_t kBucketDigits = 3;          // of the hash of a key, for each step of the search

using CopiesByHash = std::map<std::string, std::int64_t>;

std::int64_t total_of(const CopiesByHash& rows) {
  std::int64_t total = 0;
  for (const auto& [hash, copies] : rows) total += copies;
  return total;
}

// Shorter literals come first, so 9 precedes 10. The first column, a hash, does not count.
bool precedes_naturally(const Row& first, const Row& second) {
  const auto rank = [](std::string_view literal) {
    const auto begins_character = [](unsigned char c) { return (c & 0xc0) != 0x80; };
    return std::pair(std::ranges::count_if(literal, begins_character), literal);
  };
  for (std::size_t column = 1; column < first.size(); column++) {
    if (first[column] != second[column]) return rank(first[column]) < rank(second[column]);
  }
  return false;
}

}  // namespace

void RowSearch::search(const Chunk& chunk) {
  if (chunk.rows() <= kFetchedRowsMax)
    fetch(chunk.condition);
  else
    search_buckets(chunk.condition, "");
}

// Among the rows whose keys have hashes with this prefix.
void RowSearch::search_buckets(const std::string& condition, const std::string& prefix) {
  if (has_ended_) return;
  const std::string bucket = fmt::format("LEFT({}, {})", table_.key_hash(), prefix.size() + kBucketDigits);
  std::string narrowed = condition;
  if (!prefix.empty()) narrowed += fmt::format(" AND {} LIKE '{}%'", table_.key_hash(), prefix);
  const Both<Rows> answers = table_.select(bucket + ", " + table_.tally(), narrowed + " GROUP BY 1");
  std::map<std::string, Chunk> buckets;
  for (const Side side : kSides) {
    for (const Row& row : answers[side]) buckets[row[0]].tallies[side] = Tally::in(row, 1);
  }
  if (buckets.size() == 1) return fetch(narrowed);  // copies of one row

  std::vector<std::vector<std::string>> batches;
  std::int64_t room = 0;
  for (const auto& [digits, chunk] : buckets) {
    if (!chunk.differs()) continue;
    if (chunk.rows() > kFetchedRowsMax) {
      search_buckets(condition, digits);
      continue;
    }
    if (chunk.rows() > room) {
      batches.emplace_back();
      room = kFetchedRowsMax;
    }
    batches.back().push_back(digits);
    room -= chunk.rows();
  }
  for (const auto& batch : batches)
    fetch(fmt::format("{} AND {} IN ('{}')", condition, bucket, fmt::join(batch, "', '")));
}

void RowSearch::fetch(const std::string& condition) {
  if (has_ended_) return;
  const Both<Rows> answers = table_.select(fmt::format("{}, {}, COUNT(*)", table_.key_hash(), table_.row_hash()),
                                           condition + " GROUP BY 1, 2");
  std::map<std::string, Both<CopiesByHash>> by_key;
  for (const Side side : kSides) {
    for (const Row& row : answers[side]) by_key[row[0]][side][row[1]] += row.integer(2);
  }
  std::vector<std::string> differing;
  for (const auto& [hash, rows] : by_key) {
    if (rows[kSource] != rows[kTarget]) differing.push_back(hash);
  }
  if (differing.empty()) return;

  for (const Row& shown : shown_keys(condition, differing)) {
    const auto entry = by_key.extract(shown[0]);
    if (!entry) continue;  // both servers have shown it
    RowDifference difference;
    for (const Side side : kSides) difference.copies[side] = total_of(entry.mapped()[side]);
    for (std::size_t i = 0; i < table_.key().size(); i++)
      difference.key.emplace_back(table_.key()[i].name(), shown[i + 1]);
    has_ended_ = !visit_(difference);
    if (has_ended_) return;
  }
}

// Rows of a key's hash and its literals, from both servers.
Rows RowSearch::shown_keys(const std::string& condition, const std::vector<std::string>& hashes) {
  std::string columns = "DISTINCT " + table_.key_hash();
  for (const Column& column : table_.key()) columns += ", " + column.shown();
  Both<Rows> answers = table_.select(
      columns, fmt::format("{} AND {} IN ('{}')", condition, table_.key_hash(), fmt::join(hashes, "', '")));
  Rows keys = std::move(answers[kSource]);
  std::ranges::move(answers[kTarget], std::back_inserter(keys));
  std::ranges::stable_sort(keys, precedes_naturally);
  return keys;
}

}  // namespace ndb::compare
