#include "server_image.h"

#include <zlib.h>

#include "definition.h"
#include "field_codec.h"
#include "meta/compressed_columns.h"
#include "meta/declared.h"
#include "os/files.h"
#include "meta/field_notes.h"
#include "schema/index_comment.h"
#include "meta/server_image.h"

namespace ndb::mariadb {
namespace {

static_assert(MY_UUID_SIZE == schema::kImageVersionBytes);

// Null: a definition made from the catalog's would behave the same.
const char* special_in(const Field& field) {
  const bool is_fraction = field.cmp_type() == REAL_RESULT || field.cmp_type() == DECIMAL_RESULT;
  if (field.vcol_info != nullptr) return "expression";
  const bool has_computed_default = field.default_value != nullptr && !field.default_value->expr->basic_const_item();
  if (has_computed_default && !field.has_default_now_unireg_check()) return "default";
  if (field.has_charset() && !collation_of(field.charset())) return "collation";
  if (field.invisible != VISIBLE || field.compression_method() != nullptr) return "attributes";
  const bool has_own_type =
      (form_of(field) == Form::raw && field.real_type() == MYSQL_TYPE_STRING &&
       field.type_handler() != &type_handler_string) ||
      view_of(field.type_handler()->name().lex_cstring()) == "vector" || field.type() == MYSQL_TYPE_GEOMETRY ||
      (is_fraction && field.is_unsigned()) ||
      (field.cmp_type() == REAL_RESULT && field.decimals() < FLOATING_POINT_DECIMALS) ||
      ((field.flags & ZEROFILL_FLAG) != 0 && (field.type() != MYSQL_TYPE_YEAR || field.field_length != 4));
  return has_own_type ? "type" : nullptr;
}

std::string knowledge_in(const TABLE& form) {
  for (Field** f = form.field; *f != nullptr; f++) {
    if (((*f)->flags & LONG_UNIQUE_HASH_FIELD) != 0) return "its long unique key";
    if (const char* what = special_in(**f)) return fmt::format("the {} of column \"{}\"", what, (*f)->field_name.str);
  }
  for (uint k = 0; k < form.s->keys; k++) {
    if (is_fulltext(form.key_info[k])) return std::string(schema::kFullTextKnowledge);
  }
  if (form.s->table_type == TABLE_TYPE_SEQUENCE) return std::string(schema::kSequenceKnowledge);
  const partition_info* partitions = form.part_info;
  return partitions != nullptr && !(partitions->part_type == HASH_PARTITION && partitions->list_of_part_fields)
             ? "its partitions"
             : "";
}

// The cluster counts the size of a text in UTF-8, so it has no limit for other character sets.
uint unknown_length_bytes(const Field& field) {
  constexpr uint kOfLongText = 4;
  if (field.type() != MYSQL_TYPE_BLOB || !field.has_charset() || field.compression_method() != nullptr) return 0;
  if (field.charset()->mbmaxlen > 1 && collation_of(field.charset())) return 0;
  return static_cast<const Field_blob&>(field).pack_length_no_ptr() % kOfLongText;
}

schema::FieldNote note_of(const Field& field) {
  using Note = schema::FieldNote;
  static const std::map<std::string_view, Note::Type> kTypes{
      {"uuid", Note::Type::uuid}, {"inet6", Note::Type::inet6}, {"inet4", Note::Type::inet4}};
  Note note{std::string(view_of(field.field_name))};
  if (const auto type = kTypes.find(view_of(field.type_handler()->name().lex_cstring())); type != kTypes.end())
    note.type = type->second;
  if (field.type() == MYSQL_TYPE_GEOMETRY) note.type = Note::Type::geometry;
  const bool is_real = field.cmp_type() == REAL_RESULT;
  if (field.vcol_info != nullptr && !field.stored_in_db()) note.flags |= Note::kVirtual;
  if (field.invisible != VISIBLE) note.flags |= Note::kInvisible;
  if (field.compression_method() != nullptr) note.flags |= Note::kCompressed;
  if (field.default_value != nullptr && !field.default_value->expr->basic_const_item())
    note.flags |= Note::kComputedDefault;
  if ((is_real || field.cmp_type() == DECIMAL_RESULT) && field.is_unsigned()) note.flags |= Note::kUnsigned;
  if (is_real && field.decimals() < FLOATING_POINT_DECIMALS) {
    note.digits = static_cast<std::uint8_t>(field.field_length);
    note.decimals = static_cast<std::uint8_t>(field.decimals());
  }
  note.flags |= static_cast<std::uint8_t>(unknown_length_bytes(field) << Note::kLengthBytesShift);
  return note;
}

std::string notes_of_fields(const TABLE& form) {
  std::vector<schema::FieldNote> notes;
  for (Field** f = form.field; *f != nullptr; f++) {
    if ((*f)->invisible <= INVISIBLE_USER) notes.push_back(note_of(**f));
  }
  return schema::encode_notes(notes);
}

Result<std::string> frm_of(TABLE_SHARE* share) {
  if (share->frm_image != nullptr) return std::string(view_of(share->frm_image->str, share->frm_image->length));
  return os::read_file(std::string(view_of(share->normalized_path)) + reg_ext);  // read_frm_image() refuses partitions
}

void append_image(Writer& w, const ServerImage& image, Bytes signature) {
  const std::string& frm = image.frm;
  uLongf size = ::compressBound(frm.size());
  std::string packed(size, '\0');
  ::compress(reinterpret_cast<Bytef*>(packed.data()), &size, reinterpret_cast<const Bytef*>(frm.data()), frm.size());
  packed.resize(size);
  schema::append(w, {false, signature, image.version, static_cast<std::uint32_t>(frm.size()), packed});
}

}  // namespace

std::string version_during_build(std::string version) {
  version.at(0) ^= 1;
  return version;
}

ServerImage current_image(const meta::Table& t) {
  const std::optional<schema::ImageEntry> e = schema::current_image_entry(t);
  std::string frm(e && e->size <= FRM_MAX_SIZE ? e->size : 0, '\0');
  uLongf size = frm.size();
  if (frm.empty() ||
      ::uncompress(reinterpret_cast<Bytef*>(frm.data()), &size, reinterpret_cast<const Bytef*>(e->packed.data()),
                   e->packed.size()) != Z_OK ||
      size != frm.size())
    return {{}, schema::signature_of(t, false)};
  std::string version(e->version);
  if (e->signature != schema::signature_of(t, false)) version = version_during_build(version);
  return {std::move(frm), std::move(version)};
}

// Servers of release 1.1 use the old image while an index is being built, and so does any server between two steps.
Result<std::string> stored_image(const meta::Table& definition, TABLE& form, const meta::Table* before) {
  auto frm = frm_of(form.s);
  if (!frm) return frm;
  Writer w;
  const std::string version(view_of(form.s->tabledef_version.str, MY_UUID_SIZE));
  append_image(w, {*frm, version}, schema::signature_of(definition, true));
  schema::append_server_knowledge(w, knowledge_in(form));
  if (w.size() > limits::kMetaTextBytesMax) return unsupported("a definition of this size");
  Writer notes;
  schema::append_field_notes(notes, notes_of_fields(form));
  const bool has_room = w.size() + notes.size() <= limits::kMetaTextBytesMax / 2;  // later entries need some, too
  if (!has_room && before != nullptr && has_compressed_columns(*before))
    return unsupported("a definition of this size with COMPRESSED columns");
  if (has_room) w.raw(notes.view());
  const std::size_t own_bytes = w.size();
  if (const auto old = before != nullptr ? schema::current_image_entry(*before) : std::nullopt) schema::append(w, *old);
  meta::Table holder;
  holder.server_image = w.view().substr(0, w.size() <= limits::kMetaTextBytesMax ? w.size() : own_bytes);
  for (const KEY& key : std::span(form.s->key_info, form.s->keys)) {  // for the other front ends
    if ((key.flags & HA_USES_COMMENT) == 0) continue;
    schema::set_comment_of_index(std::string(view_of(key.name)), view_of(key.comment), &holder);
  }
  return std::move(holder.server_image);
}

}  // namespace ndb::mariadb
