#include "control/encoded_catalog.h"

#include "base/probe.h"

namespace ndb::control {

EncodedCatalog::EncodedCatalog(const meta::Catalog& now, const meta::Tables* before, bool divides) {
  const meta::RecentTables recent(divides ? now.tables : meta::Tables());
  if (before != nullptr && before->differences(now.tables) <= limits::kMetaTablesAtOnce &&
      (!divides || recent.agrees_with(meta::RecentTables(*before)))) {
    NDB_PROBE("meta.catalog_in_part");
    encode_changes_for_client(head_, now, before, recent);
    return;
  }
  encode_head_for_client(head_, now);
  tables_ = now.tables;
  if (recent.any()) {
    divided_.emplace(now, recent);
    return;
  }
  head_.u32(static_cast<std::uint32_t>(tables_.size()));
  encode_databases_for_client(tail_, now);
}

bool EncodedCatalog::divide_some(std::vector<Bytes>* parts) {
  std::size_t added = 0;
  for (const auto& [id, t] : tables_) {
    if (id < next_) continue;
    next_ = id;
    if (added++ == limits::kMetaTablesAtOnce / 2) return false;
    divided_->add(*t);
  }
  for (const Bytes part : divided_->parts()) parts->push_back(part);
  return true;
}

bool EncodedCatalog::prepare_some() {
  if (prepared()) return true;
  std::vector<Bytes> parts{head_.view()};
  if (!(divided_ ? divide_some(&parts) : meta::encode_ahead(tables_, &parts))) return false;
  parts.push_back(tail_.view());
  parts_ = std::move(parts);
  for (const Bytes part : parts_) size_ += part.size();
  return true;
}

std::size_t EncodedCatalog::copy(std::size_t from, std::size_t n, Writer& w) const {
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
