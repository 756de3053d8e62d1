#include "client/constraints/directory.h"

#include <algorithm>

#include "base/hash.h"
#include "meta/directory_table.h"

namespace ndb::client {

DirectoryRows::DirectoryRows(const meta::Table& owner, const meta::OrderedIndex& index)
    : shape_(*store::RowShape::make(owner)), order_(index, shape_), key_(owner.primary_key) {}

bool DirectoryRows::write(Bytes image, const store::RowShape& directory, Writer& row) const {
  store::SortBuffer buffer;
  const Bytes place = order_.beginning(image, order_.columns(), buffer);
  std::string hashes = directory_key(order_, place, place);
  if (hashes.empty()) return false;
  const std::uint16_t bucket = meta::bucket_of(shape_.hash_of_image(image));
  NDB_CHECK(hashes.size() + sizeof bucket ==
            meta::kValueHashBytes + directory.column(meta::kDirectoryEntryColumn).bytes);
  hashes.append(reinterpret_cast<const char*>(&bucket), sizeof bucket);
  std::vector values{store::Value::of_bytes(Bytes(hashes).substr(0, meta::kValueHashBytes)),
                     store::Value::of_bytes(Bytes(hashes).substr(meta::kValueHashBytes))};
  for (const std::uint16_t column : key_) values.push_back(shape_.get(image, column));
  const Error e = directory.encode(values, row);
  NDB_CHECK(e == Error::ok);
  return true;
}

std::string directory_key(const store::SortOrder& order, Bytes first, Bytes last) {
  std::string key;
  for (const Bytes value : order.shared_values(first, last)) {
    if (key.empty() && order.nullable(0) && value.size() == 1) break;
    const std::uint64_t hash = key_hash(value);
    key.append(reinterpret_cast<const char*>(&hash), key.empty() ? meta::kValueHashBytes : meta::kFurtherHashBytes);
  }
  return key;
}

std::uint16_t bucket_of_directory_key(Bytes key) {
  return meta::bucket_of(key_hash(key.substr(0, meta::kValueHashBytes)));
}

std::string owner_key_in(const store::RowShape& directory, Bytes entry, const store::RowShape& owner) {
  std::vector<store::Value> values;
  for (std::size_t column = meta::kDirectoryKeyColumn; column < directory.columns(); column++)
    values.push_back(directory.get(entry, static_cast<std::uint16_t>(column)));
  Writer key;
  return owner.encode_key(values, key) == Error::ok ? std::string(key.view()) : std::string();
}

std::optional<Buckets> buckets_in(const store::RowShape& directory, Bytes rows) {
  Buckets buckets;
  for (Reader r(rows); r.left() > 0;) {
    const Bytes image = r.bytes32();
    if (r.bad() || !directory.valid_image(image)) return std::nullopt;
    const Bytes entry = directory.stored(image, meta::kDirectoryEntryColumn);
    buckets.push_back(load<std::uint16_t>(entry.data() + entry.size() - sizeof(std::uint16_t)));
    if (buckets.back() >= limits::kBuckets) return std::nullopt;
  }
  return buckets;
}

std::vector<FragmentId> fragments_with(const Routing& routing, TableId table, const Buckets& buckets) {
  std::vector<FragmentId> fragments(buckets.size());
  std::ranges::transform(buckets, fragments.begin(), [&](std::uint16_t b) { return routing.read_places(table)[b]; });
  std::ranges::sort(fragments);
  fragments.erase(std::unique(fragments.begin(), fragments.end()), fragments.end());
  return fragments;
}

}  // namespace ndb::client
