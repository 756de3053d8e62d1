// A catalog as clients receive it. The bytes of all tables are megabytes, which no step copies: they stay in the blocks
// that the catalog's versions share (meta/shared_map.h).
#pragma once
#include <vector>

#include "meta/catalog.h"

namespace ndb::control {

class EncodedCatalog {
 public:
  // before: the tables that the client has; null = none.
  EncodedCatalog(const meta::Catalog& now, const meta::Tables* before);

  // Encodes a few hundred tables. True: all are encoded, as the other functions require.
  bool prepare_some();
  bool prepared() const { return !parts_.empty(); }
  std::size_t size() const { return size_; }
  // Appends the bytes from `from` on, n at most, and returns their number.
  std::size_t copy(std::size_t from, std::size_t n, Writer& w) const;

 private:
  Writer head_, tail_;
  meta::Tables tables_;  // between them
  std::vector<Bytes> parts_;
  std::size_t size_ = 0;
};

}  // namespace ndb::control
