#include "feed/redo_redaction.h"

namespace ndb::feed {
namespace {

bool is_plausible(const store::RedoBlockHead& head, std::uint64_t position) {
  if (head.magic != store::RedoBlockHead::kMagic || head.position != position) return false;
  return head.bytes > sizeof head && head.bytes <= limits::kRedoBlockBytesMax;
}

void redact_entry(char* entry) {
  auto head = load<store::RedoEntryHead>(entry);
  const bool is_change = head.kind == store::RedoKind::record || head.kind == store::RedoKind::writes;
  head.kind = is_change ? store::RedoKind::writes : store::RedoKind::created;  // a cursor looks into neither
  save(entry, head);
  std::memset(entry + sizeof head, 0, head.bytes - sizeof head);
}

// False: the block is damaged.
bool redact_block(char* block, const std::set<TableId>& hidden) {
  auto head = load<store::RedoBlockHead>(block);
  const Bytes whole(block, head.bytes);
  if (store::redo_block_crc(whole) != head.crc) return false;
  for (Bytes rest = whole.substr(sizeof head); !rest.empty();) {
    char* const start = block + (whole.size() - rest.size());
    store::RedoEntry entry;
    if (!store::next_redo_entry(rest, &entry)) return false;
    if (hidden.contains(entry.ref.table)) redact_entry(start);
  }
  head.previous = 0;  // that checksum would confirm a guess
  save(block, head);
  head.crc = store::redo_block_crc(whole);
  save(block, head);
  return true;
}

}  // namespace

std::optional<store::RedoBlockHead> first_head(std::uint64_t position, Bytes piece) {
  for (std::size_t i = 0; i + sizeof(store::RedoBlockHead) <= piece.size(); i++) {
    if (load<std::uint32_t>(piece.data() + i) != store::RedoBlockHead::kMagic) continue;
    if (const auto head = load<store::RedoBlockHead>(piece.data() + i); head.position == position + i) return head;
  }
  return {};
}

std::size_t bytes_through_first_block(std::uint64_t position, Bytes piece) {
  const auto head = first_head(position, piece);
  if (!head || !is_plausible(*head, head->position)) return 0;
  return head->position - position + head->bytes;
}

void redact(std::uint64_t position, const std::set<TableId>& hidden, std::string* piece) {
  const auto first = first_head(position, *piece);
  std::size_t at = first ? first->position - position : piece->size();
  std::memset(piece->data(), 0, at);
  while (at + sizeof(store::RedoBlockHead) <= piece->size()) {
    char* const block = piece->data() + at;
    const auto head = load<store::RedoBlockHead>(block);
    const bool is_block = is_plausible(head, position + at);
    if (is_block && at + head.bytes > piece->size()) break;
    if (!is_block || !redact_block(block, hidden)) {
      std::memset(block, 0, piece->size() - at);
      return;
    }
    at += head.bytes;
  }
  piece->resize(at);
}

}  // namespace ndb::feed
