#include "row_lines.h"

#include "base/digits.h"
#include "base/text.h"
#include "load/json_rows.h"
#include "load/tsv.h"
#include "meta/declared.h"
#include "store/long_value.h"
#include "store/text.h"
#include "text/table.h"

namespace ndb::changes {

namespace {

constexpr std::array kRowOperations{"insert", "update", "delete"};
constexpr std::size_t kTransactionRoom = 64 + kDigitsRoom;  // with the mark "applied" and the end of the line

bool is_signed_integer(meta::Type t) {
  using enum meta::Type;
  return t == tinyint || t == smallint || t == mediumint || t == integer || t == bigint;
}

inline char* put_integer(char* to, const char* stored, unsigned bytes, bool is_signed) {
  if (bytes == 4)
    return is_signed ? put_signed(to, load<std::int32_t>(stored)) : put_unsigned(to, load<std::uint32_t>(stored));
  std::uint64_t bits = 0;
  bytes == 8 ? void(bits = load<std::uint64_t>(stored)) : void(std::memcpy(&bits, stored, bytes));
  const unsigned unused = 64 - 8 * bytes;
  return is_signed ? put_signed(to, static_cast<std::int64_t>(bits << unused) >> unused) : put_unsigned(to, bits);
}

inline char* put_text(char* to, Bytes text) { return std::copy_n(text.data(), text.size(), to); }

// Eight hexadecimal digits.
void put_hex32(char* to, std::uint64_t n) {
  n = (n | n << 16) & 0x0000ffff0000ffff;
  n = (n | n << 8) & 0x00ff00ff00ff00ff;
  n = (n | n << 4) & 0x0f0f0f0f0f0f0f0f;
  const std::uint64_t letters = (n + 0x0606060606060606) >> 4 & 0x0101010101010101;
  save(to, __builtin_bswap64(n + digits::kZeros + letters * ('a' - '0' - 10)));
}

}  // namespace

inline char* RowLines::Label::put(char* to) const {
  const std::size_t bytes = bytes_;
  std::memcpy(to, padded_.data(), kPiece);
  for (std::size_t at = kPiece; at < bytes; at += kPiece) std::memcpy(to + at, padded_.data() + at, kPiece);
  return to + bytes;
}

RowLines::RowLines(const feed::Table& table, bool json, bool before) : table_(table), json_(json), before_(before) {
  const std::vector<std::uint16_t> all = declared_columns(*table.definition);
  key_ = part_of(table.definition->primary_key, R"(,"key":{)");
  row_ = part_of(all, R"(},"row":{)");
  old_row_ = part_of(all, R"(},"before":{)");
  session_digits_.fill('0');
  begin_epoch(UINT64_MAX);  // the longest
  room_ += heads_[0].room() + kTransactionRoom;
  NDB_CHECK(room_ <= Output::kPageBytes);
}

RowLines::Part RowLines::part_of(const std::vector<std::uint16_t>& columns, const std::string& opening) {
  Part part;
  for (const std::uint16_t c : columns) {
    const store::ColumnShape& s = table_.shape.column(c);
    std::string label = !json_ ? "\t" : part.empty() ? opening : ",";
    if (json_) text::quote_json(&label, table_.definition->columns[c].name), label += ':';
    const bool is_plain = is_integer(s.column.type) && s.added == 0;
    part.push_back({Label(std::move(label)), c, static_cast<std::uint8_t>(is_plain ? s.bytes : 0),
                    is_signed_integer(s.column.type), s.slot, s.null_bit});
    room_ += part.back().label.room() + kDigitsRoom;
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

void RowLines::put(const feed::Change& c, Output& out) {
  if (c.epoch != epoch_) begin_epoch(c.epoch);
  if (c.run.empty()) put_row(c, out);
  for (feed::Change row = c; !row.run.empty() && row.next_of_run();) put_row(row, out);
}

void RowLines::put_row(const feed::Change& c, Output& out) {
  char* to = put_head(c, out.room(room_));
  to = c.after.empty() ? put_key(c.removed_key, to, out) : put_part(key_, c.after, to, out);
  if (!json_ || !c.after.empty()) to = put_part(row_, c.after, to, out);
  if (before_ && (!json_ || !c.before.empty())) to = put_part(old_row_, c.before, to, out);
  out.end_at(json_ ? put_text(to, "}}\n") : put_text(to, "\n"));
}

inline char* RowLines::put_head(const feed::Change& c, char* to) {
  if (std::exchange(session_, c.txn.session) != c.txn.session) {
    put_hex32(&session_digits_[0], session_ >> 32);
    put_hex32(&session_digits_[8], session_ & 0xffffffff);
  }
  to = heads_[static_cast<std::size_t>(c.operation)].put(to);
  to = put_text(to, {session_digits_.data(), session_digits_.size()});
  to = put_unsigned(put_text(to, "."), c.txn.number);
  return !json_ ? to : c.applied ? put_text(to, R"(","applied":true)") : put_text(to, "\"");
}

char* RowLines::put_key(Bytes key, char* to, Output& out) {
  for (const Field& f : key_) to = put_value(f, table_.shape.next_of_key(key, f.column), to, out);
  return to;
}

// Without an image all values are null.
char* RowLines::put_part(const Part& part, Bytes image, char* to, Output& out) {
  for (const Field& f : part) {
    const bool is_plain = f.integer_bytes != 0 && !image.empty() &&
                          (f.null_bit == store::ColumnShape::kNotNull || !table_.shape.is_null(image, f.column));
    to = is_plain ? put_integer(f.label.put(to), image.data() + f.slot, f.integer_bytes, f.is_signed)
                  : put_value(f, image.empty() ? store::Value::null() : table_.shape.get(image, f.column), to, out);
  }
  return to;
}

char* RowLines::put_value(const Field& f, const store::Value& v, char* to, Output& out) {
  const meta::Column& column = table_.definition->columns[f.column];
  to = f.label.put(to);
  if (v.is_null()) return put_text(to, json_ ? "null" : loading::kTsvNull);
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
  out.end_at(to);
  out.put(value_);
  return out.room(room_);
}

}  // namespace ndb::changes
