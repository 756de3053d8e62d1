#include "meta/table_formats.h"

#include <algorithm>

#include "meta/word_table.h"

namespace ndb::meta {

bool uses_unicode_14(const Table& t) {
  return follows_unicode_14(t.collation) || std::ranges::any_of(t.columns, follows_unicode_14, &Column::collation);
}

bool has_newest_format(const Table& t) {
  if (has_latest_format(t)) return true;
  return uses_unicode_14(t) || !t.fulltext.empty() || t.has_directory() ||
         std::ranges::any_of(t.foreign, &ForeignKey::to_index);
}

bool has_latest_format(const Table& t) {
  if (t.unique.size() > limits::kFewUniqueIndexes || t.ordered.size() > limits::kFewOrderedIndexes) return true;
  if (stop_word_bytes(t) != 0) return true;
  return is_sensitive(t.collation) || std::ranges::any_of(t.columns, is_sensitive, &Column::collation);
}

bool has_format_of_level_12(const Table& t) {
  return std::ranges::any_of(t.columns, [](const Column& c) { return c.scale > limits::kShortScaleMax; });
}

}  // namespace ndb::meta
