#include "control/encoded_catalog.h"

#include "base/probe.h"
#include "meta/client_tables.h"

namespace ndb::control {

EncodedCatalog::EncodedCatalog(const meta::Catalog& now, const meta::Tables* before) {
  if (before != nullptr && before->differences(now.tables) <= limits::kMetaTablesAtOnce) {
    NDB_PROBE("meta.catalog_in_part");
    encode_for_client(head_, now, before);
    return;
  }
  encode_head_for_client(head_, now);
  tables_ = now.tables;
  head_.u32(static_cast<std::uint32_t>(tables_.size()));
  encode_databases_for_client(tail_, now);
}

bool EncodedCatalog::prepare_some() {
  if (prepared()) return true;
  std::vector<Bytes> parts{head_.view()};
  if (!meta::encode_ahead(tables_, &parts)) return false;
  parts.push_back(tail_.view());
  parts_ = std::move(parts);
  for (const Bytes part : parts_) size_ += part.size();
  return true;
}

std::size_t EncodedCatalog::copy(std::size_t from, std::size_t n, Writer& w) const {
  NDB_CHECK(prepared());
  std::size_t copied = 0;
  for (auto part = parts_.begin(); part != parts_.end() && copied < n; ++part) {
    const std::size_t skipped = std::min(from, part->size());
    const Bytes piece = part->substr(skipped, n - copied);
    w.raw(piece);
    copied += piece.size();
    from -= skipped;
  }
  return copied;
}

}  // namespace ndb::control
