#include "schema/padded_frm.h"

#include <algorithm>
#include <map>
#include <set>

#include "meta/declared.h"
#include "store/row.h"

namespace ndb::schema {
namespace {

// The parts of an image, in their order:
//
//   header · tagged sections · u32 offset of the summary · keys · record of defaults · engine and partitions ·
//   summary · 17 bytes for each field · the fields' names · members, comments and expressions
//
// A record has no gaps, and its virtual fields follow the stored ones. So new fields push those back.
class FrmImage {
 public:
  bool read(Bytes frm);
  bool add_field(const meta::Column& c);
  std::optional<std::string> write() &&;

 private:
  static constexpr std::size_t kHeaderBytes = 64, kSummaryBytes = 288, kFieldBytes = 17;
  // In the header:
  static constexpr std::size_t kSectionBytesAt = 4, kKeysAt = 6, kFileBytesAt = 10, kRecordBytesAt = 16,
                               kKeyBytesAt = 47, kEngineBytesAt = 55;
  // In the summary:
  static constexpr std::size_t kFieldsAt = 258, kNameBytesAt = 268, kExpressionBytesAt = 286;
  // In a field:
  static constexpr std::size_t kWidthAt = 3, kOffsetAt = 5, kFlagsAt = 8, kTypeAt = 13, kCharsetAt = 14;
  static constexpr std::uint8_t kOptionsTag = 128, kVisibilityTag = 129;
  static constexpr char kInvisible = 3, kNameEnd = '\xff';

  static std::size_t u16_at(const std::string& part, std::size_t at) { return load<std::uint16_t>(&part[at]); }
  static void set_u16(std::string& part, std::size_t at, std::size_t n) {
    save(&part[at], static_cast<std::uint16_t>(n));
  }
  bool read_sections(Bytes all);
  bool add_options();
  bool add_name(const std::string& name);
  bool find_virtual_fields();
  bool move_virtual_fields();

  std::string header_, keys_, record_, engine_, summary_, fields_, names_, rest_;
  std::map<std::uint8_t, std::string> sections_;
  std::size_t next_ = 0;           // where a new field goes: the hashes of long unique keys must stay the last ones
  std::set<std::size_t> virtual_;  // by their old numbers, with the hashes
  std::size_t stored_end_ = 0;     // in the record
  std::string new_fields_, new_defaults_;
};

bool FrmImage::read_sections(Bytes all) {
  for (Reader r(all); r.left() > 0;) {
    const std::uint8_t tag = r.u8();
    const std::uint8_t bytes = r.u8();
    sections_[tag] = bytes != 0 ? r.raw(bytes) : r.bytes16();
    if (r.bad() || sections_[tag].empty()) return false;
  }
  return true;
}

bool FrmImage::read(Bytes frm) {
  Reader r(frm);
  header_ = r.raw(kHeaderBytes);
  if (r.bad() || !read_sections(r.raw(u16_at(header_, kSectionBytesAt)))) return false;
  const std::size_t summary_at = r.u32();
  if (frm.size() - r.left() != u16_at(header_, kKeysAt)) return false;
  keys_ = r.raw(load<std::uint32_t>(&header_[kKeyBytesAt]));
  record_ = r.raw(u16_at(header_, kRecordBytesAt));
  engine_ = r.raw(load<std::uint32_t>(&header_[kEngineBytesAt]));
  if (frm.size() - r.left() != summary_at) return false;
  summary_ = r.raw(kSummaryBytes);
  if (r.bad()) return false;
  next_ = u16_at(summary_, kFieldsAt);
  fields_ = r.raw(next_ * kFieldBytes);
  names_ = r.raw(u16_at(summary_, kNameBytesAt));
  rest_ = r.raw(r.left());
  std::string& visibility = sections_[kVisibilityTag];
  visibility.resize(next_);
  while (next_ > 0 && (visibility[next_ - 1] & kInvisible) == kInvisible) next_--;
  return !r.bad() && next_ > 0 && find_virtual_fields();
}

// Each expression has u8 kind, u16 field, u16 size of the SQL, u8 size of the name, and both texts.
bool FrmImage::find_virtual_fields() {
  constexpr std::size_t kUnusedBytes = 16;
  constexpr std::uint8_t kVirtualColumn = 0;
  const std::size_t bytes = u16_at(summary_, kExpressionBytesAt), fields = fields_.size() / kFieldBytes;
  if (bytes > rest_.size()) return false;
  Reader r(Bytes(rest_).substr(rest_.size() - bytes + std::min(bytes, kUnusedBytes)));
  while (r.left() > 0 && !r.bad()) {
    const std::uint8_t kind = r.u8();
    const std::size_t field = r.u16();
    const std::size_t sql_bytes = r.u16();
    r.raw(sql_bytes + r.u8());
    if (kind == kVirtualColumn && field < fields) virtual_.insert(field);
  }
  for (std::size_t hash = next_; hash < fields; hash++) virtual_.insert(hash);
  stored_end_ = record_.size();
  for (const std::size_t field : virtual_)  // offsets count from 1
    stored_end_ = std::min(stored_end_, u16_at(fields_, field * kFieldBytes + kOffsetAt) - 1);
  return !r.bad();
}

// The parts of keys repeat the offsets of their fields.
bool FrmImage::move_virtual_fields() {
  constexpr std::size_t kCountsBytes = 6, kKeyBytes = 8, kPartsAt = 4, kPartBytes = 9, kPartOffsetAt = 2;
  constexpr std::size_t kFieldNumberBits = 0x3fff, kKeyCountBits = 0x7f;
  const auto shift = [&](std::string& part, std::size_t at) {
    set_u16(part, at, u16_at(part, at) + new_defaults_.size());
  };
  for (const std::size_t field : virtual_) shift(fields_, field * kFieldBytes + kOffsetAt);
  std::size_t at = kCountsBytes;
  for (std::size_t keys = Reader(keys_).u8() & kKeyCountBits; keys > 0; keys--) {
    if (at + kKeyBytes > keys_.size()) return false;
    const std::size_t end = at + kKeyBytes + load<std::uint8_t>(&keys_[at + kPartsAt]) * kPartBytes;
    if (end > keys_.size()) return false;
    for (at += kKeyBytes; at < end; at += kPartBytes) {
      if (virtual_.contains((u16_at(keys_, at) & kFieldNumberBits) - 1)) shift(keys_, at + kPartOffsetAt);
    }
  }
  return true;
}

// The table, each field and each key have a list of names and values, which ends with a zero.
bool FrmImage::add_options() {
  const auto options = sections_.find(kOptionsTag);
  if (options == sections_.end()) return true;
  constexpr unsigned kLengthBits = 0x7fff;
  Reader r(options->second);
  for (std::size_t list = 0; list <= next_; list++) {
    for (std::uint8_t name = r.u8(); name != 0 && !r.bad(); name = r.u8()) {
      r.raw(name);
      r.raw(r.u16() & kLengthBits);
    }
  }
  if (r.bad()) return false;
  options->second.insert(options->second.size() - r.left(), 1, '\0');
  return true;
}

bool FrmImage::add_name(const std::string& name) {
  std::size_t end = 0;
  for (std::size_t field = 0; field < next_; field++) {
    end = names_.find(kNameEnd, end + 1);
    if (end == std::string::npos) return false;
  }
  names_.insert(end + 1, name + kNameEnd);
  return true;
}

// The plugin only passes the values through, so four types can carry all. None needs a bit for NULL.
bool FrmImage::add_field(const meta::Column& c) {
  struct FieldType {
    std::uint8_t number;
    std::uint16_t flags;
    std::size_t width, bytes;
  };
  constexpr FieldType kBigint{8, 0x0043, 20, 8}, kUnsigned{8, 0x0042, 20, 8}, kDouble{5, 0x1f2b, 22, 8},
      kLongBlob{251, 0x0419, 8, 12}, kBinary{254, 0x0001, 0, 0};
  constexpr char kBinaryCharset = 63;
  std::string blank = store::stored_blank(c);
  const store::Value::Kind kind = store::from_stored(c, blank).kind;
  FieldType type{kBinary.number, kBinary.flags, blank.size(), blank.size()};
  if (kind == store::Value::Kind::int64) type = kBigint;
  if (kind == store::Value::Kind::uint64) type = kUnsigned;
  if (kind == store::Value::Kind::float64) type = kDouble;
  if (store::is_variable(c)) type = kLongBlob;
  if (type.number != kBinary.number) blank.assign(type.bytes, '\0');

  if (!add_options() || !add_name(c.name)) return false;
  std::string field(kFieldBytes, '\0');
  set_u16(field, kWidthAt, type.width);
  set_u16(field, kFlagsAt, type.flags);
  field[kTypeAt] = static_cast<char>(type.number);
  field[kCharsetAt] = kBinaryCharset;
  set_u16(field, kOffsetAt, stored_end_ + new_defaults_.size() + 1);
  new_fields_ += field;
  new_defaults_ += blank;
  sections_[kVisibilityTag].insert(next_++, 1, kInvisible);
  return true;
}

std::optional<std::string> FrmImage::write() && {
  if (!move_virtual_fields()) return std::nullopt;
  fields_.insert(next_ * kFieldBytes - new_fields_.size(), new_fields_);
  record_.insert(stored_end_, new_defaults_);
  const std::size_t fields = fields_.size() / kFieldBytes;
  Writer sections;
  for (const auto& [tag, text] : sections_) {
    const bool is_short = text.size() <= UINT8_MAX;
    sections.u8(tag);
    sections.u8(static_cast<std::uint8_t>(is_short ? text.size() : 0));
    if (!is_short) sections.u16(static_cast<std::uint16_t>(text.size()));
    sections.raw(text);
  }
  const std::size_t keys_at = kHeaderBytes + sections.size() + sizeof(std::uint32_t);
  if (std::max({keys_at, record_.size() + 1, fields, names_.size()}) > UINT16_MAX) return std::nullopt;
  set_u16(header_, kSectionBytesAt, sections.size());
  set_u16(header_, kKeysAt, keys_at);
  set_u16(header_, kRecordBytesAt, record_.size());
  set_u16(summary_, kFieldsAt, fields);
  set_u16(summary_, kNameBytesAt, names_.size());
  sections.u32(static_cast<std::uint32_t>(keys_at + keys_.size() + record_.size() + engine_.size()));
  std::string frm =
      header_ + std::string(sections.view()) + keys_ + record_ + engine_ + summary_ + fields_ + names_ + rest_;
  save(&frm[kFileBytesAt], static_cast<std::uint32_t>(frm.size()));
  return frm;
}

}  // namespace

std::optional<std::string> padded_frm(Bytes frm, const meta::Table& t) {
  if (!has_dropped_columns(t)) return std::string(frm);
  FrmImage image;
  if (frm.size() > kFrmBytesMax || !image.read(frm)) return std::nullopt;
  for (const meta::Column& c : t.columns) {
    if (is_dropped(c) && !image.add_field(c)) return std::nullopt;
  }
  return std::move(image).write();
}

std::string padded_version(Bytes version) {
  std::string padded(version);
  padded.at(1) ^= 1;
  return padded;
}

}  // namespace ndb::schema
