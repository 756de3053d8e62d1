#include "meta/field_notes.h"

#include <algorithm>

#include "base/text.h"
#include "meta/server_image.h"

namespace ndb::schema {

std::string encode_notes(const std::vector<FieldNote>& notes) {
  if (std::ranges::all_of(notes, &FieldNote::is_plain)) return {};
  Writer w;
  for (const FieldNote& note : notes) {
    w.bytes32(note.name);
    for (const std::uint8_t byte : {static_cast<std::uint8_t>(note.type), note.flags, note.digits, note.decimals})
      w.u8(byte);
  }
  return std::string(w.view());
}

std::vector<FieldNote> decode_notes(Bytes encoded) {
  std::vector<FieldNote> notes;
  for (Reader r(encoded); r.left() > 0;) {
    FieldNote note{std::string(r.bytes32()), static_cast<FieldNote::Type>(r.u8()), r.u8(), r.u8(), r.u8()};
    if (r.bad()) return {};
    notes.push_back(std::move(note));
  }
  return notes;
}

std::vector<FieldNote> field_notes(const meta::Table& t) {
  const Bytes stored = stored_field_notes(t);
  return stored.empty() || !current_image_entry(t) ? std::vector<FieldNote>() : decode_notes(stored);
}

Failure check_may_be_negative(const meta::Table& t, const meta::Column& column) {
  const auto forbids = [&](const FieldNote& note) {
    return note.has(FieldNote::kUnsigned) && note.name == column.name;
  };
  if (std::ranges::none_of(decode_notes(stored_field_notes(t)), forbids) || !current_image_entry(t)) return {};
  return {Error::value_out_of_range, "column '" + column.name + "' is UNSIGNED, and takes no negative number"};
}

Failure check_default_is_known(const meta::Table& t, const meta::Column& column) {
  if (column.default_value || column.now_by_default || column.auto_increment) return {};
  const auto is_computed = [&](const FieldNote& note) {
    return note.has(FieldNote::kComputedDefault) && note.name == column.name;
  };
  if (std::ranges::none_of(field_notes(t), is_computed)) return {};
  return {Error::server_rule,
          fmt::format("only MariaDB can compute the default of column '{}'; give it a value", column.name)};
}

}  // namespace ndb::schema
