#include "server_image.h"

#include <zlib.h>

#include "base/hash.h"

namespace ndb::mariadb {
namespace {

// Of all that an image repeats. An index that is being built does not count yet, unless `complete`.
std::string signature_of(const meta::Table& t, bool complete) {
  meta::Table said;
  said.columns = t.columns;
  for (meta::Column& c : said.columns) c.old_rows.reset();
  said.primary_key = t.primary_key;
  said.distribution_key = t.distribution_key;
  said.comment = t.comment;
  said.collation = t.collation;
  for (const meta::UniqueIndex& u : t.unique) said.unique.push_back({u.name, u.columns, 0, u.prefixes});
  for (const meta::OrderedIndex& i : t.ordered) {
    if (i.ready || complete) said.ordered.push_back({i.name, i.parts});
  }
  std::sort(said.unique.begin(), said.unique.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  std::sort(said.ordered.begin(), said.ordered.end(), [](const auto& a, const auto& b) { return a.name < b.name; });
  Writer bytes, signature;
  meta::encode(bytes, said);
  signature.u64(block_hash(bytes.view()));
  bytes.u8(0);
  signature.u64(block_hash(bytes.view()));
  return std::string(signature.view());
}

struct ImageEntry {
  bool short_name = false;
  Bytes version, packed, whole;
  std::uint32_t size = 0;
};

std::optional<ImageEntry> entry_with(Bytes stored, Bytes signature) {
  for (Reader r(stored); r.left() > 0;) {
    const std::size_t begin = stored.size() - r.left();
    ImageEntry e;
    e.short_name = r.u8() == 1;
    const Bytes signed_for = r.raw(MY_UUID_SIZE);
    e.version = r.raw(MY_UUID_SIZE);
    e.size = r.u32();
    e.packed = r.bytes32();
    if (r.bad() || e.size > FRM_MAX_SIZE) break;
    e.whole = stored.substr(begin, stored.size() - r.left() - begin);
    if (signed_for == signature) return e;
  }
  return std::nullopt;
}

Result<std::string> frm_of(TABLE_SHARE* share) {
  if (share->frm_image != nullptr) return std::string(view_of(share->frm_image->str, share->frm_image->length));
  const uchar* image = nullptr;
  std::size_t size = 0;
  if (share->read_frm_image(&image, &size)) return Failure{Error::os_failed, "the server's definition cannot be read"};
  std::string frm(view_of(image, size));
  share->free_frm_image(image);
  return frm;
}

}  // namespace

ServerImage current_image(const meta::Table& t) {
  const std::string signature = signature_of(t, false);
  const std::optional<ImageEntry> e = entry_with(t.server_image, signature);
  if (!e) return {{}, signature};
  std::string frm(e->size, '\0');
  uLongf size = e->size;
  const int status = ::uncompress(reinterpret_cast<Bytef*>(frm.data()), &size,
                                  reinterpret_cast<const Bytef*>(e->packed.data()), e->packed.size());
  if (status != Z_OK || size != e->size) return {{}, signature};
  return {std::move(frm), std::string(e->version), e->short_name};
}

Result<std::string> stored_image(const meta::Table& definition, TABLE_SHARE* share, const meta::Table* before) {
  auto frm = frm_of(share);
  if (!frm) return frm;
  uLongf size = ::compressBound(frm->size());
  std::string packed(size, '\0');
  ::compress(reinterpret_cast<Bytef*>(packed.data()), &size, reinterpret_cast<const Bytef*>(frm->data()), frm->size());
  Writer w;
  w.u8(share->db_type() == ndb_hton ? 1 : 0);
  w.raw(signature_of(definition, true));
  w.raw(view_of(share->tabledef_version.str, MY_UUID_SIZE));
  w.u32(static_cast<std::uint32_t>(frm->size()));
  w.bytes32(Bytes(packed).substr(0, size));
  if (w.view().size() > limits::kMetaTextBytesMax) return unsupported("a definition of this size");
  const auto old = before == nullptr ? std::nullopt : entry_with(before->server_image, signature_of(*before, false));
  if (old && w.view().size() + old->whole.size() <= limits::kMetaTextBytesMax) w.raw(old->whole);
  return std::string(w.view());
}

}  // namespace ndb::mariadb
