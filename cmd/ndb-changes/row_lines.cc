#include "row_lines.h"

#include <numeric>

#include "base/digits.h"
#include "base/text.h"
#include "load/json_rows.h"
#include "load/tsv.h"
#include "store/long_value.h"
#include "store/text.h"
#include "text/table.h"

namespace ndb::changes {

namespace {

constexpr std::array kRowOperations{"insert", "update", "delete"};

bool is_signed_integer(meta::Type t) {
  using enum meta::Type;
  return t == tinyint || t == smallint || t == mediumint || t == integer || t == bigint;
}

char* put_integer(char* to, const char* stored, unsigned bytes, bool is_signed) {
  std::uint64_t bits = 0;
  if (bytes == 4)
    bits = load<std::uint32_t>(stored);
  else if (bytes == 8)
    bits = load<std::uint64_t>(stored);
  else
    std::memcpy(&bits, stored, bytes);
  const unsigned unused = 64 - 8 * bytes;
  return is_signed ? put_signed(to, static_cast<std::int64_t>(bits << unused) >> unused) : put_unsigned(to, bits);
}

// Eight hexadecimal digits.
void put_hex32(char* to, std::uint64_t n) {
  n = (n | n << 16) & 0x0000ffff0000ffff;
  n = (n | n << 8) & 0x00ff00ff00ff00ff;
  n = (n | n << 4) & 0x0f0f0f0f0f0f0f0f;
  const std::uint64_t letters = (n + 0x0606060606060606) >> 4 & 0x0101010101010101;
  save(to, __builtin_bswap64(n + digits::kZeros + letters * ('a' - '0' - 10)));
}

void end_at(const char* end, Writer& out) { out.truncate(static_cast<std::size_t>(end - out.data())); }

}  // namespace

inline char* RowLines::Label::put(char* to) const {
  for (std::size_t at = 0; at < bytes_; at += kPiece) std::memcpy(to + at, padded_.data() + at, kPiece);
  return to + bytes_;
}

RowLines::RowLines(const feed::Table& table, bool json, bool before) : table_(table), json_(json), before_(before) {
  std::vector<std::uint16_t> all(table.shape.columns());
  std::iota(all.begin(), all.end(), std::uint16_t{0});
  key_ = part_of(table.definition->primary_key, R"(,"key":{)");
  row_ = part_of(all, R"(},"row":{)");
  old_row_ = part_of(all, R"(},"before":{)");
}

RowLines::Part RowLines::part_of(const std::vector<std::uint16_t>& columns, const std::string& opening) const {
  Part part;
  for (const std::uint16_t c : columns) {
    const store::ColumnShape& s = table_.shape.column(c);
    std::string label = !json_ ? "\t" : part.fields.empty() ? opening : ",";
    if (json_) text::quote_json(&label, table_.definition->columns[c].name), label += ':';
    const bool is_plain = is_integer(s.column.type) && s.added == 0;
    part.fields.push_back({Label(std::move(label)), c, static_cast<std::uint8_t>(is_plain ? s.bytes : 0),
                           is_signed_integer(s.column.type), s.slot, s.null_bit});
    part.room += part.fields.back().label.room() + kDigitsRoom;
  }
  return part;
}

void RowLines::begin_epoch(Epoch epoch) {
  epoch_ = epoch;
  std::string name;
  json_ ? text::quote_json(&name, table_.definition->name) : loading::put_tsv(&name, table_.definition->name);
  for (std::size_t i = 0; i < heads_.size(); i++) {
    heads_[i] = Label(json_ ? fmt::format(R"({{"operation":"{}","epoch":{},"table":{},"transaction":")",
                                          kRowOperations[i], epoch, name)
                            : fmt::format("{}\t{}\t{}\t", kRowOperations[i], epoch, name));
  }
}

void RowLines::put(const feed::Change& c, Writer& out) {
  put_head(c, out);
  c.after.empty() ? put_key(c.removed_key, out) : put_part(key_, c.after, out);
  if (!json_ || !c.after.empty()) put_part(row_, c.after, out);
  if (before_ && (!json_ || !c.before.empty())) put_part(old_row_, c.before, out);
  json_ ? out.raw("}}\n") : out.u8('\n');
}

void RowLines::put_head(const feed::Change& c, Writer& out) {
  constexpr std::size_t kSessionDigits = 16;
  if (c.epoch != epoch_ || heads_[0].room() == 0) begin_epoch(c.epoch);
  const Label& head = heads_[static_cast<std::size_t>(c.operation)];
  char* to = head.put(out.extend(head.room() + kSessionDigits + 1 + kDigitsRoom));
  put_hex32(to, c.txn.session >> 32);
  put_hex32(to + kSessionDigits / 2, c.txn.session & 0xffffffff);
  to[kSessionDigits] = '.';
  end_at(put_unsigned(to + kSessionDigits + 1, c.txn.number), out);
  if (json_) c.applied ? out.raw(R"(","applied":true)") : out.u8('"');
}

void RowLines::put_key(Bytes key, Writer& out) {
  for (const Field& f : key_.fields) put_value(f, table_.shape.next_of_key(key, f.column), out);
}

// Without an image all values are null.
void RowLines::put_part(const Part& part, Bytes image, Writer& out) {
  char* to = out.extend(part.room);
  for (const Field& f : part.fields) {
    const bool is_plain = f.integer_bytes != 0 && !image.empty() &&
                          (f.null_bit == store::ColumnShape::kNotNull || !table_.shape.is_null(image, f.column));
    if (is_plain) {
      to = put_integer(f.label.put(to), image.data() + f.slot, f.integer_bytes, f.is_signed);
      continue;
    }
    end_at(to, out);
    put_value(f, image.empty() ? store::Value::null() : table_.shape.get(image, f.column), out);
    to = out.extend(part.room);
  }
  end_at(to, out);
}

void RowLines::put_value(const Field& f, const store::Value& v, Writer& out) {
  const meta::Column& column = table_.definition->columns[f.column];
  end_at(f.label.put(out.extend(f.label.room())), out);
  if (v.is_null()) return out.raw(json_ ? "null" : loading::kTsvNull);
  value_.clear();
  if (v.reference) {
    const store::LongValue value = *store::LongValue::of(v.bytes);
    value_ = fmt::format(R"({{"long_value":"{} {} {}"}})", value.id, value.bytes, value.checksum);
  } else if (column.type <= meta::Type::float64 || column.type == meta::Type::year || column.type == meta::Type::bit) {
    store::value_to_text(column, v, &value_);
  } else {
    text_.clear();
    is_binary(column.type) ? store::put_hex(v.bytes, &text_) : store::value_to_text(column, v, &text_);
    json_ ? loading::put_json(&value_, text_) : loading::put_tsv(&value_, text_);
  }
  out.raw(value_);
}

}  // namespace ndb::changes
