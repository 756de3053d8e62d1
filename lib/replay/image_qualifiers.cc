// The expressions are the last section of an .frm file. After 16 unused bytes, each has
//
//   u8 kind, u16 column, u16 size of the SQL, u8 size of the name, name, SQL
#include "replay/image_qualifiers.h"

#include <zlib.h>

#include "meta/declared.h"
#include "meta/server_image.h"

namespace ndb::restore {
namespace {

constexpr std::size_t kFrmHeadBytes = 64, kFrmExtraSizeAt = 4, kFrmSizeAt = 10;
constexpr std::size_t kFormBytes = 288, kFormRestSizeAt = 2, kFormExpressionsSizeAt = 286;
constexpr std::size_t kBytesBeforeExpressions = 16, kKindAndColumnBytes = 3;

Failure unreadable_frm() { return {Error::bad_definition, "MariaDB's definition of it has an unknown form"}; }

// 0: it lies outside.
template <class Number>
std::size_t number_in_frm(Bytes frm, std::size_t at) {
  return at + sizeof(Number) <= frm.size() ? load<Number>(frm.data() + at) : 0;
}

Failure rename_in_expressions(Bytes section, const Renaming& renaming, Writer& w) {
  Reader r(section);
  w.raw(r.raw(kBytesBeforeExpressions));
  while (!r.bad() && r.left() > 0) {
    w.raw(r.raw(kKindAndColumnBytes));
    const std::size_t sql_bytes = r.u16();
    const Bytes name = r.raw(r.u8());
    const auto sql = rename_qualifiers(r.raw(sql_bytes), renaming, {});
    if (!sql) return sql.failure();
    w.u16(static_cast<std::uint16_t>(sql->size()));
    w.u8(static_cast<std::uint8_t>(name.size()));
    w.raw(name);
    w.raw(*sql);
  }
  return r.bad() ? unreadable_frm() : Failure{};
}

Failure append_frm(schema::ImageEntry entry, Bytes frm, Writer& image) {
  uLongf size = ::compressBound(frm.size());
  std::string packed(size, '\0');
  const auto* plain = reinterpret_cast<const Bytef*>(frm.data());
  if (::compress(reinterpret_cast<Bytef*>(packed.data()), &size, plain, frm.size()) != Z_OK)
    return {Error::os_failed, "there is no memory for its definition"};
  entry.size = static_cast<std::uint32_t>(frm.size());
  entry.packed = Bytes(packed).substr(0, size);
  schema::append(image, entry);
  return {};
}

}  // namespace

Result<std::string> rename_in_frm(Bytes frm, const Renaming& renaming) {
  const std::size_t extra_end = kFrmHeadBytes + number_in_frm<std::uint16_t>(frm, kFrmExtraSizeAt);
  const std::size_t form = number_in_frm<std::uint32_t>(frm, extra_end);
  const std::size_t section_bytes = number_in_frm<std::uint16_t>(frm, form + kFormExpressionsSizeAt);
  if (form < extra_end || form + kFormBytes + section_bytes > frm.size()) return unreadable_frm();
  const std::size_t section = frm.size() - section_bytes;
  if (frm.find("val(`", section) == Bytes::npos) return std::string(frm);  // only sequences have qualifiers there
  Writer w;
  w.raw(frm.substr(0, section));
  if (Failure failure = rename_in_expressions(frm.substr(section), renaming, w)) return failure;
  if (w.size() - section > UINT16_MAX) return {Error::bad_definition, "its expressions would be too long"};
  w.patch(kFrmSizeAt, static_cast<std::uint32_t>(w.size()));
  w.patch(form + kFormRestSizeAt, static_cast<std::uint16_t>(w.size() - form));
  w.patch(form + kFormExpressionsSizeAt, static_cast<std::uint16_t>(w.size() - section));
  return std::string(w.view());
}

Failure rename_in_server_image(meta::Table* table, const Renaming& renaming) {
  std::optional<schema::ImageEntry> entry = schema::current_image_entry(*table);
  if (!entry || renaming.databases.empty()) return {};
  std::string frm(std::min<std::size_t>(entry->size, kFrmBytesMax), '\0');
  uLongf size = frm.size();
  const auto* stored = reinterpret_cast<const Bytef*>(entry->packed.data());
  if (::uncompress(reinterpret_cast<Bytef*>(frm.data()), &size, stored, entry->packed.size()) != Z_OK)
    return unreadable_frm();
  const auto renamed = rename_in_frm(frm, renaming);
  if (!renamed || *renamed == frm) return renamed.failure();
  Writer image;
  if (Failure failure = append_frm(*entry, *renamed, image)) return failure;
  if (const auto knowledge = schema::server_knowledge(*table)) schema::append_server_knowledge(image, *knowledge);
  const schema::IndexComments comments = schema::index_comments(*table);
  const std::vector<std::uint16_t> order = declared_columns(*table);
  table->server_image = image.view();
  declare_order(order, table);
  schema::store_index_comments(comments, &table->server_image);
  return {};
}

}  // namespace ndb::restore
