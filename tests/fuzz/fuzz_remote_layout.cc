// Bytes as the manifest of a backup in a remote, and their lines as the names of segments.
// Seeds: a manifest, and the listing of an archive.
#include <algorithm>

#include "archive/remote_layout.h"
#include "base/check.h"
#include "base/text.h"

using namespace ndb;

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const Bytes bytes(reinterpret_cast<const char*>(data), size);
  if (const auto manifest = archive::Manifest::parse(bytes)) NDB_CHECK(manifest->path("").find('.') == Bytes::npos);
  std::vector<archive::RemoteSegment> all;
  for (const Bytes line : split_words(bytes, "\n")) {
    if (const auto segment = archive::RemoteSegment::parse(line)) all.push_back(*segment);
  }
  std::ranges::sort(all, {}, &archive::RemoteSegment::after);
  const auto chain = archive::chain_of(all, 5, {});
  for (std::size_t i = 1; i < chain.size(); i++) {
    NDB_CHECK(chain[i].after > chain[i - 1].after);
    if (i + 1 < chain.size()) NDB_CHECK(chain[i].after <= chain[i - 1].epoch);
  }
  return 0;
}
