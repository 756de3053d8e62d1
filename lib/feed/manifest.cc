#include "feed/manifest.h"

#include "base/text.h"
#include "env/limits.h"

namespace ndb::feed {

std::string directory_of(std::uint64_t backup) { return fmt::format("BACKUP-{}", backup); }
std::string file_of(const PartName& name) { return fmt::format("part.{}.{}", name.node, name.worker); }

void encode(Writer& w, const PartHead& h) {
  w.u32(PartHead::kVersion);
  w.u64(h.cluster);
  w.bytes32(h.cluster_name);
  w.u16(static_cast<std::uint16_t>(h.writers.size()));
  for (const auto& [node, workers] : h.writers) {
    w.u16(node);
    w.u8(workers);
  }
  w.u64(h.generation);
  w.u64(static_cast<std::uint64_t>(h.started_s));
  w.u8(h.partial);
}

bool decode(Reader& r, PartHead* h) {
  if (r.u32() != PartHead::kVersion) return false;
  h->cluster = r.u64();
  h->cluster_name = r.text();
  for (std::uint16_t n = r.u16(); n > 0 && !r.bad(); n--) {
    const NodeId node = r.u16();
    h->writers[node] = r.u8();
  }
  h->generation = r.u64();
  h->started_s = static_cast<std::int64_t>(r.u64());
  h->partial = r.left() > 0 && r.u8() != 0;
  return !r.bad();
}

Failure open_part(PartReader& reader, const std::string& name, Bytes passphrase, PartHead* about, PartEnd* summary) {
  if (Failure f = reader.open(passphrase)) return f;
  const auto& blocks = reader.blocks();
  if (blocks.empty() || blocks.front().kind != BlockKind::head || blocks.back().kind != BlockKind::end)
    return {Error::bad_message, name + " is damaged: it has no head or no end"};
  auto head = reader.read(blocks.front());
  if (!head) return head.failure();
  Reader r(*head);
  if (!decode(r, about)) return {Error::bad_message, name + " was written by a newer program, or is damaged"};
  auto end = reader.read(blocks.back());
  if (!end) return end.failure();
  if (end->size() != sizeof(PartEnd)) return {Error::bad_message, name + " is damaged: its end"};
  *summary = load<PartEnd>(end->data());
  return {};
}

}  // namespace ndb::feed
