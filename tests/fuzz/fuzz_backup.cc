// Bytes as a part of a backup and as a segment of the archive, with the checksums of their blocks made right.
// Seeds: the part of `ndb-mgm backup start --compress=none` on one node, and segments.
#include "base/check.h"
#include "base/hash.h"
#include "feed/archive.h"
#include "feed/backup_reader.h"

using namespace ndb;

namespace {

struct Part final : feed::PartSource {
  std::string bytes;
  std::string name() const override { return "part"; }
  std::uint64_t size() const override { return bytes.size(); }
  Result<Bytes> read(std::uint64_t offset, std::size_t n) override {
    NDB_CHECK(offset <= bytes.size() && n <= bytes.size() - offset);
    return Bytes(bytes).substr(offset, n);
  }
};

void repair_checksums(std::string& bytes) {
  constexpr std::size_t kHeaderBytes = 32;
  for (std::size_t at = kHeaderBytes; at + sizeof(feed::BlockHead) <= bytes.size();) {
    const std::size_t n = load<feed::BlockHead>(bytes.data() + at).bytes;
    if (n < sizeof(feed::BlockHead) || n > bytes.size() - at) return;
    save(bytes.data() + at + 4, crc32c(Bytes(bytes).substr(at + 8, n - 8)));
    at += n;
  }
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  Part part;
  part.bytes.assign(reinterpret_cast<const char*>(data), size);
  repair_checksums(part.bytes);

  feed::PartReader blocks(part);
  feed::PartHead head;
  feed::PartEnd end;
  if (feed::open_part(blocks, part.name(), {}, &head, &end)) return 0;

  feed::BackupReader reader;
  reader.add(part);
  if (!reader.open(0, {})) {
    (void)reader.check();
    if (reader.read_changes()) return 0;
    for (const auto& table : reader.tables()) (void)reader.each_row(table.first, [](Bytes) { return Failure{}; });
  }
  feed::BackupReader later;
  feed::ArchiveReplay replay(head.cluster, end.since, {},
                             [&](const feed::EntryHead& h, Bytes body) { return later.replay(h, body); });
  replay.on_earlier_entry([&](const feed::EntryHead&, Bytes body) { later.note_earlier_event(body); });
  (void)replay.read(part, {});
  return 0;
}
