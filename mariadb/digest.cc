#include "digest.h"

#include "base/hash.h"
#include "field_codec.h"
#include "meta/server_image.h"

namespace ndb::mariadb {
namespace {

constexpr std::uint32_t kSha256Bytes = 32;

std::string weights_on(uint levels, CHARSET_INFO& collation, Bytes text) {
  constexpr std::size_t kSpareBytes = 64;
  for (std::size_t room = 4 * text.size() + 2 * kSpareBytes;; room *= 2) {
    std::string weights(room, '\0');
    const auto most = static_cast<uint>(std::min<std::size_t>(room, UINT32_MAX));
    weights.resize(bytes_of_weights(collation.strnxfrm(weights.data(), room, most, text.data(), text.size(), levels)));
    if (weights.size() + kSpareBytes < room) return weights;
  }
}

// The weights of big5_chinese_ci only count strokes, but its comparison tells all wide characters apart.
void add_wide_characters(CHARSET_INFO& collation, Bytes text, Writer& all) {
  while (!text.empty()) {
    const auto bytes = static_cast<std::size_t>(std::max(collation.charlen(text.begin(), text.end()), 1));
    if (bytes > 1) all.raw(text.substr(0, bytes));
    text.remove_prefix(bytes);
  }
}

// Each level compares as if the weight of a blank followed without end, except for the first one under NO PAD.
std::string comparable_weights(CHARSET_INFO& collation, Bytes text) {
  const bool pads = (collation.state & MY_CS_NOPAD) == 0;
  if (pads) text = text.substr(0, collation.lengthsp(text.data(), text.size()));
  std::string blank(collation.mbminlen, ' ');
  collation.fill(blank.data(), blank.size(), ' ');
  Writer all;
  for (uint level = MY_STRXFRM_LEVEL1; level <= MY_STRXFRM_LEVEL4; level *= 2) {
    if ((collation.levels_for_order & level) == 0) continue;
    std::string weights = weights_on(level, collation, text);
    const std::string padding = pads || level != MY_STRXFRM_LEVEL1 ? weights_on(level, collation, blank) : "";
    while (!padding.empty() && weights.ends_with(padding)) weights.resize(weights.size() - padding.size());
    all.bytes32(weights);
  }
  if (view_of(collation.cs_name) == "big5") add_wide_characters(collation, text, all);
  return std::string(all.view());
}

store::Value hashed(Bytes weights, std::string* scratch) {
  scratch->resize(kSha256Bytes);
  my_sha256(reinterpret_cast<uchar*>(scratch->data()), weights.data(), weights.size());
  return store::Value::of_bytes(Bytes(*scratch).substr(0, Digest::kBytes));
}

}  // namespace

std::span<const KEY_PART_INFO> declared_parts(const TABLE& form, uint key) {
  const KEY& info = form.s->key_info[key];
  return {info.key_part, info.user_defined_key_parts};
}

bool Digest::is_possible(const Field& field) {
  const std::optional<Form> form = form_of(field);
  if (form == Form::raw) return field.type_handler() == &type_handler_string;
  return form == Form::padded || form == Form::varying || form == Form::blob || typelib_of(field) != nullptr;
}

Digest::Digest(const TABLE& form, const KEY_PART_INFO& part)
    : field_(form.field[part.fieldnr - 1]),
      prefix_((part.key_part_flag & HA_PART_KEY_SEG) != 0 ? part.length / field_->charset()->mbmaxlen : 0) {}

meta::Column Digest::column_for(std::string_view field_name) const {
  std::string source =
      fmt::format("{} {} {} {} {} {}", field_name, canonical_name(*field_->charset()), field_->char_length(),
                  field_->real_type() == MYSQL_TYPE_STRING, field_->real_maybe_null(), prefix_);
  if (const TYPELIB* members = typelib_of(*field_)) {
    source += field_->real_type() == MYSQL_TYPE_SET ? " set" : " enum";
    for (uint i = 0; i < members->count; i++)
      source +=
          fmt::format(" {}:{}", members->type_lengths[i], Bytes(members->type_names[i], members->type_lengths[i]));
  }
  return {.name = fmt::format("{}{:016x}", schema::kDigestPrefix, block_hash(source)),
          .type = meta::Type::binary,
          .length = kBytes,
          .nullable = field_->real_maybe_null()};
}

store::Value Digest::of_record(const uchar* record, std::string* scratch) const {
  if (field_->is_null_in_record(record)) return store::Value::null();
  if (typelib_of(*field_) != nullptr)
    return hashed(view_of(field_->ptr_in_record(record), field_->pack_length()), scratch);
  SCOPE_VALUE(field_->ptr, const_cast<uchar*>(field_->ptr_in_record(record)));
  String buffer, view;
  const String* text = field_->val_str(&buffer, &view);
  return of_text({text->ptr(), text->length()}, scratch);
}

store::Value Digest::of_key(const KEY_PART_INFO& part, const uchar* at, std::string* scratch) const {
  if (typelib_of(*field_) != nullptr) return hashed(view_of(at, part.length), scratch);
  const bool has_length = (part.key_part_flag & (HA_VAR_LENGTH_PART | HA_BLOB_PART)) != 0;
  return of_text(has_length ? view_of(at + HA_KEY_BLOB_LENGTH, uint2korr(at)) : view_of(at, part.length), scratch);
}

store::Value Digest::of_text(Bytes text, std::string* scratch) const {
  CHARSET_INFO& collation = *field_->charset();
  if (text.empty()) text = "";
  if (prefix_ != 0) text = text.substr(0, collation.charpos(text.begin(), text.end(), prefix_));
  if (form_of(*field_) == Form::padded) text = text.substr(0, collation.lengthsp(text.data(), text.size()));
  return field_->has_charset() ? hashed(comparable_weights(collation, text), scratch) : hashed(text, scratch);
}

}  // namespace ndb::mariadb
