// A change of one row as streams, the redo log, row moves and backups carry it (docs/internals/FORMATS.md):
//
//   change, 16 bytes   u8 kind · u8 flags · u16 key bytes · u32 image bytes · u64 hash, then key, then image
//                      (put: no key, it is in the image; remove: no image)
//
// With FeedBeforeImages, the part that a change does not need holds the row as it was before.
#pragma once
#include "base/bytes.h"

namespace ndb::store {

enum class ChangeKind : std::uint8_t { none = 0, put = 1, remove = 2 };
inline constexpr std::uint8_t kInserts = 1;  // the row did not exist
inline constexpr std::uint8_t kDoubles = 2;  // a double write: the same transaction changes the row in another fragment

#pragma pack(push, 1)
struct Change {
  ChangeKind kind;
  std::uint8_t flags;
  std::uint16_t key_bytes;
  std::uint32_t image_bytes;
  std::uint64_t hash;
};
static_assert(sizeof(Change) == 16);
#pragma pack(pop)

struct ChangeView {
  Change head;
  Bytes key;
  Bytes image;
  Bytes before() const { return head.kind == ChangeKind::put ? key : image; }
};
// The next change of a run of changes; false at the end or when the rest is damaged (then `rest` is not empty).
inline bool next_change(Bytes& rest, ChangeView* c) {
  if (rest.size() < sizeof(Change)) return false;
  c->head = load<Change>(rest.data());
  const std::size_t n = std::size_t{c->head.key_bytes} + c->head.image_bytes;
  if (rest.size() - sizeof(Change) < n) return false;
  c->key = rest.substr(sizeof(Change), c->head.key_bytes);
  c->image = rest.substr(sizeof(Change) + c->head.key_bytes, c->head.image_bytes);
  rest.remove_prefix(sizeof(Change) + n);
  return true;
}

}  // namespace ndb::store
