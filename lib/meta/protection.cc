#include "meta/protection.h"

#include "base/hash.h"
#include "base/text.h"
#include "meta/catalog.h"
#include "wire/records.h"

namespace ndb::meta {
namespace {

bool have_known_states(const std::vector<Copy>& copies) {
  return std::ranges::all_of(copies, [](const Copy& copy) { return copy.state <= CopyState::damaged; });
}

// The first members of a record. Without a rehearsal, the bytes are thus those of feature level 12.
void put_record_of(Writer& w, const auto&... members) {
  Writer record;
  (wire::put_field(record, members), ...);
  w.bytes32(record.view());
}

}  // namespace

const Span* Archive::span_of(Epoch backup) const {
  for (const Span& span : spans) {
    if (span.since <= backup && backup <= span.epoch) return &span;
  }
  return nullptr;
}

std::string name_of_place(const std::string& place) {
  if (place.size() <= wire::kRecordTextBytesMax) return place;
  const std::string end = "..." + hex(block_hash(place));
  const std::size_t folder = place.rfind('/', wire::kRecordTextBytesMax - end.size());
  return place.substr(0, folder == std::string::npos ? 0 : folder) + end;
}

const Archive* Protection::archive(const std::string& place, bool is_remote) const {
  for (const Archive& known : archives) {
    if (known.place == place && known.is_remote == is_remote) return &known;
  }
  return nullptr;
}

const Copy* Protection::copy(const std::string& remote, std::uint64_t backup) const {
  for (auto known = copies.rbegin(); known != copies.rend(); ++known) {
    if (known->remote == remote && known->backup == backup) return &*known;
  }
  return nullptr;
}

const Protection& protection_of(const Catalog& c) {
  static const Protection none;
  return c.protection ? *c.protection : none;
}

void encode(Writer& w, const Protection& protection) {
  if (protection.rehearsal != Rehearsal{}) return wire::put_field(w, protection);
  put_record_of(w, protection.expectation, protection.archivers, protection.archives, protection.copies);
}

void decode(Reader& r, Protection* protection) {
  wire::get_field(r, *protection);
  if (!have_known_states(protection->copies)) r.fail();
}

void encode(Writer& w, const ProtectionNote& note) {
  if (note.rehearsal != Rehearsal{}) return wire::put_field(w, note);
  put_record_of(w, note.kind, note.expectation, note.archiver, note.inspection);
}

void decode(Reader& r, ProtectionNote* note) {
  wire::get_field(r, *note);
  if (note->kind > ProtectionNote::Kind::rehearsal) r.fail();
  if (!have_known_states(note->inspection.listed) || !have_known_states(note->inspection.judged)) r.fail();
}

}  // namespace ndb::meta
