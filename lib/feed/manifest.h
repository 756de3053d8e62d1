// What the blocks of a part say about its backup. Every part names all others, so any of them tells whether the backup
// is complete.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "base/bytes.h"
#include "base/ids.h"
#include "feed/part.h"

namespace ndb::feed {

struct PartHead {
  static constexpr std::uint32_t kVersion = 1;
  std::uint64_t cluster = 0;
  std::string cluster_name;
  std::map<NodeId, std::uint8_t> writers;  // the data nodes that write this backup, and their numbers of workers
  std::uint64_t generation = 0;            // of the configuration
  std::int64_t started_s = 0;              // since 1970
  bool partial = false;                    // of chosen tables
};
void encode(Writer& w, const PartHead& h);
bool decode(Reader& r, PartHead* h);

#pragma pack(push, 1)
struct FragmentCount {
  TableId table = 0;
  FragmentId fragment = 0;
  std::uint16_t reserved = 0;
  std::uint64_t rows = 0;      // that were copied
  std::uint64_t checksum = 0;  // of them: the wrapping sum of block_hash(image)
  FragmentRef ref() const { return {table, fragment}; }
};
static_assert(sizeof(FragmentCount) == 24);
struct PartEnd {
  Epoch since = 0;  // the rows have the changes of epochs up to this one
  Epoch epoch = 0;  // with the changes of epochs up to this one, the backup is the cluster at the end of this epoch
  Version version = 0;
  std::uint64_t rows = 0;
  std::uint64_t changes = 0;  // entries
};
static_assert(sizeof(PartEnd) == 40);
#pragma pack(pop)

// Opens a part, and reads its first and its last block.
Failure open_part(PartReader& reader, const std::string& name, Bytes passphrase, PartHead* about, PartEnd* summary);

}  // namespace ndb::feed
