#include "handler/word_postings.h"

#include "client/reads/index_range.h"
#include "meta/word_table.h"
#include "store/filter.h"

namespace ndb::handler {
namespace {

Result<client::Scan> scan_single_words(const CommittedRows& rows, const client::Table& words,
                                       const store::SoughtWord& sought) {
  const store::Value first = store::Value::of_bytes(sought.key);
  const std::string last = std::string(sought.key).append(meta::kWordKeyBytesMax - sought.key.size(), '\xff');
  const store::SortOrder& order = *words.orders().front();
  client::ScanOptions options;
  client::RangeOptions& range = options.range.emplace();
  const Error e = sought.is_prefix ? client::set_range(order, {}, {{first}}, {{store::Value::of_bytes(last)}}, &range)
                                   : client::set_range(order, {&first, 1}, {}, {}, &range);
  if (e != Error::ok) return e;
  return rows.scan(words, options);
}

Result<client::Scan> scan_lists(const CommittedRows& rows, const client::Table& words,
                                const store::SoughtWord& sought) {
  return rows.scan(words, {.filter = std::string(store::FilterWriter().has_word(meta::kWordColumn, sought).view())});
}

}  // namespace

Failure each_posting(const CommittedRows& rows, const client::Table& words, const store::SoughtWord& sought,
                     const std::function<bool()>& interrupted, const std::function<void(const Posting&)>& each) {
  const bool has_lists = holds_word_lists(words.definition());
  const store::RowShape& shape = words.shape();
  auto scan = has_lists ? scan_lists(rows, words, sought) : scan_single_words(rows, words, sought);
  if (!scan) return scan.failure();
  for (Bytes image; !interrupted();) {
    const Result<bool> more = scan->next(&image);
    if (!more || !*more) return more.failure();
    const Bytes text = shape.stored(image, meta::kWordColumn), row_key = shape.stored(image, meta::kRowKeyColumn);
    if (!has_lists) {
      each({text, row_key, static_cast<std::uint16_t>(shape.get(image, meta::kWordCountColumn).u)});
      continue;
    }
    Reader list(text);
    for (store::ListedWord word; next_word(list, &word);) {
      if (sought.matches(word.key)) each({word.key, row_key, word.count});
    }
  }
  return {Error::cancelled, {}};
}

}  // namespace ndb::handler
