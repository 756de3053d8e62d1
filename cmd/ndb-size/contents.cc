#include "contents.h"

#include <cmath>
#include <map>

#include "base/text.h"
#include "connector/quoting.h"
#include "engine/postings.h"
#include "joined.h"
#include "meta/word_table.h"
#include "store/charset.h"
#include "store/row_packer.h"
#include "store/value.h"
#include "store/word_list.h"
#include "store/words.h"

namespace ndb::sizing {
namespace {

constexpr int kSampledRows = 500, kSampledCharacters = 200'000;

// Collects the aggregates of one scan, and where their results go.
class Aggregates {
 public:
  void add(std::string expression, std::int64_t* result) {
    expressions_.push_back(std::move(expression));
    results_.push_back(result);
  }

  void read(connector::Session& session, const SourceTable& table) const {
    const std::string query = fmt::format("SELECT {} FROM {}", joined(expressions_), table.quoted_name());
    const connector::Row row = session.row(query);
    for (std::size_t i = 0; i < results_.size(); i++) *results_[i] = row.integer(i);
  }

 private:
  std::vector<std::string> expressions_;
  std::vector<std::int64_t*> results_;
};

// The cluster stores all text in UTF-8.
void count_bytes(const SourceColumn& source, ColumnContents* contents, Aggregates* scan) {
  std::string value = connector::quote_name(source.name);
  if (!source.collation.empty()) value = fmt::format("convert({} USING utf8mb4)", value);
  scan->add(fmt::format("sum(length({}))", value), &contents->bytes);
  if (source.is_compressed()) {  // zlib stands in for Zstandard, and the first part of a value for all
    const std::string part = fmt::format("left(CAST({} AS BINARY), {})", value, limits::kValuePartBytes);
    scan->add(fmt::format("CAST(sum(if(length({0}) < {2}, 0, "
                          "length({0}) * greatest(0, 1 - length(compress({1})) / (length({1}) + 0e0)))) AS SIGNED)",
                          value, part, store::RowPacker::kCompressedMin),
              &contents->saved_bytes);
  }
  const bool is_short = source.bytes != 0 && source.bytes <= limits::kValuePartBytes;  // a geometry has no limit
  if (is_short) return;
  const std::string is_long = fmt::format("length({}) > {}", value, limits::kValuePartBytes);
  scan->add(fmt::format("sum({})", is_long), &contents->long_values);
  scan->add(fmt::format("sum(if({}, length({}), 0))", is_long, value), &contents->long_bytes);
}

// The 30th of February is refused everywhere; a zero month or day only in an index, unless all of the date is zero.
std::string is_bad_date(const std::string& name, bool is_indexed) {
  std::string impossible = fmt::format("day({0}) > day(last_day(concat(left({0}, 8), '01')))", name);
  if (!is_indexed) return impossible;
  return fmt::format("{1} OR (year({0}) + month({0}) + day({0}) > 0 AND month({0}) * day({0}) = 0)", name, impossible);
}

// Some character sets have two codes for one character, or codes without any.
bool may_lose_in_unicode(std::string_view charset) {
  return !charset.empty() && !charset.starts_with("utf") && charset != "latin1" && charset != "binary";
}

// A load computes it anew, in UTC.
bool is_stored_from_timestamp(const SourceTable& table, const SourceColumn& column) {
  return !column.is_virtual && std::ranges::any_of(table.columns, [&](const SourceColumn& other) {
    return other.type == "timestamp" && column.expression.contains(connector::quote_name(other.name));
  });
}

void count_column(const ClusterTable& table, std::size_t number, ColumnContents* contents, Aggregates* scan) {
  const meta::Column& column = table.definition().columns[number];
  if (!column.nullable) scan->add("count(*)", &contents->values);
  if (column.hidden) return;
  const SourceColumn& source = table.origin(number);
  const std::string name = connector::quote_name(source.name);
  if (column.nullable) scan->add(fmt::format("count({})", name), &contents->values);
  if (store::is_variable(column)) count_bytes(source, contents, scan);
  if (column.type == meta::Type::date || column.type == meta::Type::datetime)
    scan->add(fmt::format("sum({})", is_bad_date(name, table.source().is_indexed(source))), &contents->bad_dates);
  if (column.type == meta::Type::float32 && source.expression.empty())
    scan->add(fmt::format("sum(CAST(CONCAT({0}) AS FLOAT) <> {0})", name), &contents->rounded);
  if (is_stored_from_timestamp(table.source(), source))
    scan->add(fmt::format("sum(NOT ({} <=> ({})))", name, source.expression), &contents->recomputed);
  const std::string charset = source.collation.substr(0, source.collation.find('_'));
  if (may_lose_in_unicode(charset) && source.expression.empty()) {
    scan->add(fmt::format("sum(BINARY CONVERT(CONVERT({0} USING utf8mb4) USING {1}) <> BINARY {0})", name, charset),
              &contents->recoded);
  }
}

WordSample sample_words(connector::Session& session, const ClusterTable& table, const meta::FullTextIndex& index,
                        std::int64_t rows) {
  const meta::Table& definition = table.definition();
  std::vector<std::string> names;
  for (const std::string& name : definition.names(index.columns)) names.push_back(connector::quote_name(name));
  const std::string query =
      fmt::format("SELECT left(convert(concat_ws(' ', {}) USING utf8mb4), {}) FROM {} WHERE rand(1) * {} < {}",
                  joined(names), kSampledCharacters, table.source().quoted_name(), rows, kSampledRows);
  const store::WordRules rules(definition, index);
  const meta::Charset charset = charset_of(definition.columns[index.columns.front()].collation);
  WordSample sample;
  std::map<std::string, int> rows_of_words;
  for (const connector::Row& row : session.rows(query)) {
    if (!store::valid_text(charset, row[0])) continue;  // a collator takes only valid text
    std::vector<std::string> keys;
    rules.add_keys(row[0], &keys);
    sample.rows++;
    std::size_t room = 0;  // in the row's last list
    for (const store::CountedWord& word : store::WordRules::counted(std::move(keys))) {
      const std::size_t bytes = store::ListedWord{word.key}.bytes();
      if (bytes > room) {
        sample.lists++;
        room = meta::kWordListBytesMax;
      }
      room -= bytes;
      sample.words++;
      sample.list_bytes += static_cast<std::int64_t>(bytes);
      rows_of_words[word.key]++;
    }
  }
  // A word that only one sampled row has stands for others as rare.
  const double scale = static_cast<double>(rows) / static_cast<double>(std::max<std::int64_t>(sample.rows, 1));
  for (const auto& [key, count] : rows_of_words)
    sample.run_bytes += std::llround(static_cast<double>(std::min(key.size(), store::Postings::kWordBytesMax) + 2) *
                                     (count == 1 ? scale : 1));
  return sample;
}

}  // namespace

Contents read_contents(connector::Session& session, const ClusterTable& table) {
  Contents contents;
  contents.columns.resize(table.definition().columns.size());
  Aggregates scan;
  scan.add("count(*)", &contents.rows);
  for (std::size_t i = 0; i < contents.columns.size(); i++) count_column(table, i, &contents.columns[i], &scan);
  scan.read(session, table.source());
  for (const meta::FullTextIndex& index : table.definition().fulltext)
    contents.samples.push_back(sample_words(session, table, index, contents.rows));
  return contents;
}

}  // namespace ndb::sizing
