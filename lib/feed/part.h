// One file of a backup: what one worker of one data node has written of it (docs/internals/FORMATS.md).
//
//   file      header · blocks .. · index · trailer
//   header    "NDBPART1" · u32 crc32c of what follows · u32 bytes of the envelope · PartName: u64 backup ·
//             u32 attempt · u16 node · u8 worker · u8 0 · envelope (feed/seal.h)
//   block     u32 bytes in all · u32 crc32c of what follows · u32 number, from 0 · u8 kind · u8 flags · u16 0 ·
//             u32 plain bytes · u64 when it was written (ms since 1970), then its content, sealed
//   trailer   u64 where the index block begins · "NDBPARTE"
//
// The index lists the places of all blocks, so a reader finds the changes, or one table, without reading the rest. A
// file without its trailer was not finished.
#pragma once
#include <string>
#include <vector>

#include "base/ids.h"
#include "feed/seal.h"

namespace ndb::feed {

struct PartName {
  std::uint64_t backup = 0;
  std::uint32_t attempt = 0;  // a backup begins again when one of its nodes is lost
  NodeId node = 0;
  WorkerId worker = 0;
  friend bool operator==(const PartName&, const PartName&) = default;
};
std::string directory_of(std::uint64_t backup);  // "BACKUP-7"
std::string file_of(const PartName& name);       // "part.1.0", of node 1, worker 0

enum class BlockKind : std::uint8_t {
  head = 1,        // PartHead
  rows = 2,        // u32 table · u16 fragment · u8 moving · u8 0, then rows: u32 bytes, image
  changes = 3,     // entries (feed/changes.h)
  tables = 4,      // definitions: meta::encode(Table), without distributions
  counts = 5,      // FragmentCount each: what the `rows` blocks hold
  end = 6,         // PartEnd
  index = 7,       // u64 offset · u8 kind · u32 table (of `rows`, else 0), each
  databases = 8,   // meta::encode(Databases), then that of DiskObjects if used; only if there are any
  identities = 9,  // u64 number of the last event of the journal, then for each table: u32 id, meta::TableIdentity
  rewrites = 10,  // u32 table · u8 Rewrite · u32 bytes, the name that it was filled under; each; only if there are any
  lineage = 11,   // u64 number of the first event that the journal still has, then meta::LineageStep each
};

// A statement that had not ended in the backup's epoch, and that commits its rows in parts.
enum class Rewrite : std::uint8_t {
  none = 0,
  filling,   // CREATE TABLE .. SELECT
  deleting,  // DROP PARTITION or TRUNCATE PARTITION
  doubtful,  // only in readers: it was being filled, but has got another name or may have been finished since
};

#pragma pack(push, 1)
struct BlockHead {
  std::uint32_t bytes;
  std::uint32_t crc;
  std::uint32_t number;
  BlockKind kind;
  std::uint8_t flags;
  std::uint16_t reserved;
  std::uint32_t plain_bytes;
  std::uint64_t when_ms;
};
static_assert(sizeof(BlockHead) == 28);
#pragma pack(pop)
inline constexpr std::size_t kBlockBytes = std::size_t{256} << 10;    // about, of plain content
inline constexpr std::size_t kBlockBytesMax = std::size_t{80} << 20;  // with one huge transaction in it

// Makes the bytes of a part. Each result is valid until the next call.
class PartEncoder {
 public:
  PartEncoder(const PartName& name, const SealOptions& options) : name_(name), sealer_(options) {}
  Bytes begin();
  Bytes block(BlockKind kind, std::uint64_t when_ms, Bytes plain);
  Bytes end(std::uint64_t when_ms);
  std::uint64_t bytes() const { return bytes_; }  // so far

 private:
  void append(BlockKind kind, std::uint64_t when_ms, Bytes plain);
  const PartName name_;
  Sealer sealer_;
  Writer out_, index_;
  std::uint64_t bytes_ = 0;
  std::uint32_t number_ = 0;
};

// Where the bytes of a part come from: a file, or memory.
class PartSource {
 public:
  virtual ~PartSource() = default;
  virtual std::string name() const = 0;  // for messages: "'BACKUP-7/part.1.0'"
  virtual std::uint64_t size() const = 0;
  // Exactly n bytes; valid until the next call.
  virtual Result<Bytes> read(std::uint64_t offset, std::size_t n) = 0;
  // After a bad block: reads from another copy of the same bytes from now on. False: there is none left.
  virtual bool turn_to_copy() { return false; }
};

class MemoryPart final : public PartSource {
 public:
  MemoryPart(const std::string& path, Bytes content) : path_(path), bytes_(content) {}
  std::string name() const override { return "'" + path_ + "'"; }
  std::uint64_t size() const override { return bytes_.size(); }
  Result<Bytes> read(std::uint64_t offset, std::size_t n) override {
    NDB_CHECK(offset + n <= bytes_.size());
    return bytes_.substr(static_cast<std::size_t>(offset), n);
  }

 private:
  std::string path_;
  Bytes bytes_;
};

struct BlockPlace {
  std::uint64_t offset = 0;
  BlockKind kind = BlockKind::head;
  TableId table = 0;
};

// Reads a part; everything is checked before it is returned. Failures name the file and the offset.
class PartReader {
 public:
  explicit PartReader(PartSource& source) : source_(source) {}
  // Only what an encrypted part says, too.
  Result<PartName> identify();
  Result<std::string> recipient();     // feed/seal.h; empty: it is not encrypted
  Result<std::uint64_t> written_ms();  // when it was finished
  Failure check_blocks();              // reads all of it, and tests the checksums
  // bad_definition: no passphrase, or a wrong one; bad_message: damaged, not finished, or another kind of file.
  Failure open(Bytes passphrase);
  const std::vector<BlockPlace>& blocks() const { return blocks_; }
  // The plain content; valid until the next call.
  Result<Bytes> read(const BlockPlace& place, std::uint64_t* when_ms = nullptr);

 private:
  Result<Bytes> fetch(const BlockPlace& place);  // with its head, from any copy
  Result<Bytes> fetch_here(const BlockPlace& place);
  Failure check_blocks_here();
  Failure damaged(std::uint64_t offset, const std::string& what) const;
  Result<BlockPlace> find_index();
  Failure read_index();
  PartSource& source_;
  Opener opener_;
  std::vector<BlockPlace> blocks_;
  std::uint64_t first_ = 0;  // offset of the first block
};

}  // namespace ndb::feed
