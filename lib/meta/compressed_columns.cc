#include "meta/compressed_columns.h"

#include <algorithm>

#include "meta/declared.h"
#include "meta/field_notes.h"
#include "meta/server_image.h"

namespace ndb::meta {
namespace {

constexpr std::string_view kCommentOfCompressedParts = "compressed";

std::vector<schema::FieldNote> compressed_notes(const Table& t) {
  std::vector<schema::FieldNote> notes = schema::decode_notes(schema::stored_field_notes(t));
  std::erase_if(notes, [](const schema::FieldNote& note) { return !note.has(schema::FieldNote::kCompressed); });
  return notes;
}

}  // namespace

bool has_compressed_columns(const Table& t) { return !compressed_notes(t).empty(); }

void mark_compressed_parts(const Table& owner, Table* side) {
  if (has_compressed_columns(owner)) side->comment = kCommentOfCompressedParts;
}

std::vector<std::uint16_t> compressed_columns(const Table& t, const Table& owner) {
  const auto count = static_cast<std::uint16_t>(t.columns.size());
  if (t.purpose == Purpose::side) {
    if (t.comment != kCommentOfCompressedParts) return {};
    return {static_cast<std::uint16_t>(count - 1)};
  }
  const std::vector<schema::FieldNote> notes = compressed_notes(owner);
  std::vector<std::uint16_t> numbers;
  for (std::uint16_t n = 0; n < count; n++) {
    const Column& c = t.columns[n];
    const bool holds_strings = is_long(c.type) || c.type == Type::varchar || c.type == Type::varbinary;
    if (holds_strings && (is_dropped(c) || std::ranges::contains(notes, c.name, &schema::FieldNote::name)))
      numbers.push_back(n);
  }
  return numbers;
}

}  // namespace ndb::meta
