#include "estimate.h"

#include <algorithm>

#include "meta/directory_table.h"
#include "meta/tablespaces.h"
#include "meta/word_table.h"
#include "store/long_value.h"
#include "store/value.h"

namespace ndb::sizing {
namespace {

double mean(std::int64_t sum, std::int64_t count) {
  return count == 0 ? 0 : static_cast<double>(sum) / static_cast<double>(count);
}

class Estimator {
 public:
  Estimator(meta::Table table, const Contents& contents) : table_(std::move(table)), contents_(contents) {
    table_.on_disk = true;  // a footprint has both sizes
  }

  Footprint total() const {
    Footprint sum = own_rows();
    sum += long_values();
    for (const meta::UniqueIndex& index : table_.unique) sum += unique_index(index);
    for (const meta::OrderedIndex& index : table_.ordered) {
      if (index.global) sum += directory(index);
    }
    for (std::size_t i = 0; i < table_.fulltext.size(); i++) sum += words(table_.fulltext[i], contents_.samples[i]);
    return sum;
  }

 private:
  Footprint own_rows() const {
    constexpr auto kReferenceBytes = static_cast<std::int64_t>(store::LongValue::kReferenceBytes);
    std::vector<double> lengths;
    double saved_bytes = 0;
    for (std::size_t i = 0; i < contents_.columns.size(); i++) {
      const ColumnContents& column = contents_.columns[i];
      const std::int64_t short_bytes = column.bytes - column.long_bytes;
      lengths.push_back(mean(short_bytes + column.long_values * kReferenceBytes, contents_.rows));
      saved_bytes += mean(short_bytes, contents_.rows) * mean(column.saved_bytes, column.bytes);
      saved_bytes += mean(contents_.rows - column.values, contents_.rows) * least_bytes_of(table_.columns[i]);
    }
    return footprint_of(table_, static_cast<double>(contents_.rows), lengths, saved_bytes);
  }

  // The last part of a value is half full on average.
  Footprint long_values() const {
    std::int64_t values = 0, bytes = 0;
    double saved_bytes = 0;
    for (const ColumnContents& column : contents_.columns) {
      saved_bytes += static_cast<double>(column.long_bytes) * mean(column.saved_bytes, column.bytes);
      values += column.long_values;
      bytes += column.long_bytes;
    }
    const std::int64_t parts = bytes / limits::kValuePartBytes + (values + 1) / 2;
    meta::Table side = side_table(table_);
    side.on_disk =
        std::ranges::any_of(columns_for_disk(table_), [&](auto c) { return is_long(table_.columns[c].type); });
    std::vector<double> lengths(side.columns.size());
    lengths.back() = mean(bytes, parts);
    return footprint_of(side, static_cast<double>(parts), lengths, saved_bytes * mean(1, parts));
  }

  // A row with NULL in one of the columns has no entry.
  Footprint unique_index(const meta::UniqueIndex& index) const {
    const meta::Table hidden = hidden_table(table_, index);
    std::vector<double> lengths = inherited_lengths(hidden);
    std::int64_t rows = contents_.rows;
    for (std::size_t i = 0; i < index.columns.size(); i++) {
      rows = std::min(rows, contents_.columns[index.columns[i]].values);
      if (index.prefixes.empty() || index.prefixes[i] == 0) continue;
      lengths[i] = std::min<double>(mean_length(index.columns[i]), index.prefixes[i]);
    }
    return footprint_of(hidden, static_cast<double>(rows), lengths);
  }

  Footprint directory(const meta::OrderedIndex& index) const {
    const meta::Table hidden = directory_table(table_, index);
    const std::int64_t rows = contents_.columns[index.parts.front().column].values;
    return footprint_of(hidden, static_cast<double>(rows), inherited_lengths(hidden));
  }

  Footprint words(const meta::FullTextIndex& index, const WordSample& sample) const {
    const meta::Table hidden = word_table(table_, index);
    std::vector<double> lengths(hidden.columns.size());
    lengths[meta::kWordColumn] = mean(sample.list_bytes, sample.lists);
    for (const std::uint16_t c : table_.primary_key) {
      const meta::Column& column = table_.columns[c];
      lengths[meta::kRowKeyColumn] +=
          store::is_variable(column) ? sizeof(std::uint16_t) + mean_length(c) : store::stored_bytes(column);
    }
    const auto rows = static_cast<double>(contents_.rows);
    Footprint sum = footprint_of(hidden, mean(sample.lists, sample.rows) * rows, lengths);
    return sum += footprint_of_postings(mean(sample.words, sample.rows) * rows, static_cast<double>(sample.run_bytes));
  }

  // Of the values that are not NULL.
  double mean_length(std::size_t column) const {
    return mean(contents_.columns[column].bytes, contents_.columns[column].values);
  }

  // The mean lengths of the columns that a hidden table repeats, and 0 for its own.
  std::vector<double> inherited_lengths(const meta::Table& hidden) const {
    std::vector<double> lengths;
    for (const meta::Column& column : hidden.columns) {
      const int number = table_.column(column.name);
      lengths.push_back(number < 0 ? 0 : mean_length(static_cast<std::size_t>(number)));
    }
    return lengths;
  }

  meta::Table table_;
  const Contents& contents_;
};

}  // namespace

Footprint estimate(const meta::Table& table, const Contents& contents) { return Estimator(table, contents).total(); }

}  // namespace ndb::sizing
