#include "feed/part.h"

#include "base/hash.h"
#include "base/text.h"

namespace ndb::feed {

namespace {
constexpr Bytes kMagic{"NDBPART1", 8}, kEndMagic{"NDBPARTE", 8};
constexpr std::size_t kHeaderBytes = 32;  // without the envelope
constexpr std::size_t kTrailerBytes = 16;
constexpr std::size_t kEnvelopeBytesMax = 4096;
constexpr std::size_t kIndexEntryBytes = 13;
// What encryption authenticates of a block's head: all but the bytes in all, the crc and the flags.
Bytes about(const BlockHead& h, char (&bytes)[17]) {
  save(bytes, h.number);
  save(bytes + 4, h.kind);
  save(bytes + 5, h.plain_bytes);
  save(bytes + 9, h.when_ms);
  return {bytes, sizeof bytes};
}
}  // namespace

// ---- writing

Bytes PartEncoder::begin() {
  out_.clear();
  out_.raw(kMagic);
  out_.u32(0);
  out_.u32(static_cast<std::uint32_t>(sealer_.envelope().size()));
  out_.u64(name_.backup);
  out_.u32(name_.attempt);
  out_.u16(name_.node);
  out_.u8(name_.worker);
  out_.u8(0);
  out_.raw(sealer_.envelope());
  out_.patch(kMagic.size(), crc32c(out_.view().substr(kMagic.size() + 4)));
  bytes_ = out_.size();
  return out_.view();
}

void PartEncoder::append(BlockKind kind, std::uint64_t when_ms, Bytes plain) {
  BlockHead h{0, 0, number_++, kind, 0, 0, static_cast<std::uint32_t>(plain.size()), when_ms};
  char bytes[17];
  const Bytes sealed = sealer_.seal(h.number, about(h, bytes), plain, &h.flags);
  h.bytes = static_cast<std::uint32_t>(sizeof h + sealed.size());
  const std::size_t at = out_.size();
  out_.put(h);
  out_.raw(sealed);
  out_.patch(at + 4, crc32c(out_.view().substr(at + 8)));
}

Bytes PartEncoder::block(BlockKind kind, std::uint64_t when_ms, Bytes plain) {
  NDB_CHECK(plain.size() <= kBlockBytesMax);
  index_.u64(bytes_);
  index_.u8(static_cast<std::uint8_t>(kind));
  index_.u32(kind == BlockKind::rows ? load<TableId>(plain.data()) : 0);
  out_.clear();
  append(kind, when_ms, plain);
  bytes_ += out_.size();
  return out_.view();
}

Bytes PartEncoder::end(std::uint64_t when_ms) {
  out_.clear();
  append(BlockKind::index, when_ms, index_.view());
  out_.u64(bytes_);
  out_.raw(kEndMagic);
  bytes_ += out_.size();
  return out_.view();
}

// ---- reading

Failure PartReader::damaged(std::uint64_t offset, const std::string& what) const {
  return {Error::bad_message, fmt::format("{} is damaged at offset {}: {}", source_.name(), offset, what)};
}

Result<PartName> PartReader::identify() {
  const std::uint64_t size = source_.size();
  auto head = source_.read(0, static_cast<std::size_t>(std::min<std::uint64_t>(size, kHeaderBytes)));
  if (!head) return head.failure();
  if (head->size() < kHeaderBytes || !head->starts_with(kMagic))
    return Failure{Error::bad_message, source_.name() + " is no part of a backup"};
  Reader r(head->substr(kMagic.size()));
  const std::uint32_t crc = r.u32(), envelope_bytes = r.u32();
  PartName name;
  name.backup = r.u64();
  name.attempt = r.u32();
  name.node = r.u16();
  name.worker = r.u8();
  if (envelope_bytes > kEnvelopeBytesMax || size < kHeaderBytes + envelope_bytes) return damaged(12, "its header");
  first_ = kHeaderBytes + envelope_bytes;
  auto whole = source_.read(0, static_cast<std::size_t>(first_));
  if (!whole) return whole.failure();
  if (crc32c(whole->substr(12)) != crc) return damaged(8, "the checksum of its header is wrong");
  return name;
}

Result<std::string> PartReader::recipient() {
  if (auto name = identify(); !name) return name.failure();
  if (first_ == kHeaderBytes) return std::string();
  if (first_ < kHeaderBytes + kRecipientBytes) return damaged(kHeaderBytes, "its key");
  const auto bytes = source_.read(kHeaderBytes, kRecipientBytes);
  if (!bytes) return bytes.failure();
  return std::string(*bytes);
}

Failure PartReader::open(Bytes passphrase) {
  if (auto name = identify(); !name) return name.failure();
  auto whole = source_.read(0, static_cast<std::size_t>(first_));
  if (!whole) return whole.failure();
  if (Failure f = opener_.open(whole->substr(kHeaderBytes), passphrase))
    return {f.error, source_.name() + ": " + f.text};
  return read_index();
}

Result<std::uint64_t> PartReader::written_ms() {
  if (auto name = identify(); !name) return name.failure();
  const auto index = find_index();
  const auto block = index ? fetch(*index) : index.failure();
  if (!block) return block.failure();
  return std::uint64_t{load<BlockHead>(block->data()).when_ms};
}

Failure PartReader::check_blocks() {
  Failure failure = check_blocks_here();
  while (failure && source_.turn_to_copy()) failure = check_blocks_here();
  return failure;
}

Failure PartReader::check_blocks_here() {
  if (Failure f = written_ms().failure()) return f;
  const auto index = find_index();
  if (!index) return index.failure();
  std::uint64_t offset = first_;
  for (std::uint32_t number = 0; offset < index->offset; number++) {
    const auto head = source_.read(offset, sizeof(BlockHead));
    if (!head) return head.failure();
    const auto h = load<BlockHead>(head->data());
    if (Failure f = fetch_here({offset, h.kind, 0}).failure()) return f;
    if (h.number != number) return damaged(offset, "a block is out of place");
    offset += h.bytes;
  }
  return offset == index->offset ? Failure{} : damaged(index->offset, "its trailer");
}

Result<BlockPlace> PartReader::find_index() {
  const std::uint64_t size = source_.size();
  if (size < first_ + kTrailerBytes) return {Error::bad_message, source_.name() + " is not finished"};
  auto trailer = source_.read(size - kTrailerBytes, kTrailerBytes);
  if (!trailer) return trailer.failure();
  if (!trailer->ends_with(kEndMagic))
    return {Error::bad_message, source_.name() + " is not finished, or it was cut off"};
  const BlockPlace place{load<std::uint64_t>(trailer->data()), BlockKind::index, 0};
  if (place.offset < first_ || place.offset > size - kTrailerBytes) return damaged(size - kTrailerBytes, "its trailer");
  return place;
}

Failure PartReader::read_index() {
  const auto found = find_index();
  if (!found) return found.failure();
  const BlockPlace place = *found;
  const auto index = read(place);
  if (!index) return index.failure();
  if (index->size() % kIndexEntryBytes != 0) return damaged(place.offset, "its index");
  for (Reader r(*index); r.left() > 0;) {
    const std::uint64_t offset = r.u64();
    const auto kind = static_cast<BlockKind>(r.u8());
    blocks_.push_back({offset, kind, r.u32()});
  }
  return {};
}

Result<Bytes> PartReader::fetch(const BlockPlace& place) {
  Result<Bytes> block = fetch_here(place);
  while (!block && source_.turn_to_copy()) block = fetch_here(place);
  return block;
}

Result<Bytes> PartReader::fetch_here(const BlockPlace& place) {
  const std::uint64_t left = place.offset <= source_.size() ? source_.size() - place.offset : 0;
  if (left < sizeof(BlockHead)) return damaged(place.offset, "a block begins behind its end");
  auto head = source_.read(place.offset, sizeof(BlockHead));
  if (!head) return head.failure();
  const auto h = load<BlockHead>(head->data());
  if (h.bytes < sizeof h || h.bytes > left || h.plain_bytes > kBlockBytesMax || h.kind != place.kind)
    return damaged(place.offset, "the head of a block");
  auto whole = source_.read(place.offset, h.bytes);
  if (whole && crc32c(whole->substr(8)) != h.crc) return damaged(place.offset, "the checksum of a block is wrong");
  return whole;
}

Result<Bytes> PartReader::read(const BlockPlace& place, std::uint64_t* when_ms) {
  auto block = fetch(place);
  if (!block) return block.failure();
  const auto h = load<BlockHead>(block->data());
  if (when_ms != nullptr) *when_ms = h.when_ms;
  char bytes[17];
  auto plain = opener_.unseal(h.number, about(h, bytes), h.flags, h.plain_bytes, block->substr(sizeof h));
  if (!plain) return damaged(place.offset, plain.failure().text);
  return plain;
}

}  // namespace ndb::feed
