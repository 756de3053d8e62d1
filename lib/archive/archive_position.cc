#include "archive/archive_position.h"

#include "base/hash.h"
#include "feed/part.h"
#include "os/files.h"
#include "os/ownership.h"

namespace ndb::archive {

namespace {

std::string clear_file(const std::string& archive) { return archive + "/position"; }
std::string sealed_file(const std::string& archive) { return archive + "/position.sealed"; }

Failure damaged_position(const std::string& path) {
  return {Error::bad_message, "'" + path + "' is damaged; remove it, start the archive, and make a backup"};
}

void read_definitions(Reader& r, std::map<TableId, meta::Table>* tables) {
  while (r.left() > 0 && !r.bad()) {
    meta::Table t;
    if (!meta::decode(r, &t)) return r.fail();
    const TableId id = t.id;
    (*tables)[id] = std::move(t);
  }
}

}  // namespace

std::string ArchivePosition::sealed(const feed::SealOptions& seal) const {
  feed::PartEncoder encoder({}, seal);
  std::string file(encoder.begin());
  Writer block;
  block.put(head);
  file += encoder.block(feed::BlockKind::head, head.time_ms, block.view());
  for (auto t = tables.begin(); t != tables.end();) {
    for (block.clear(); t != tables.end() && block.size() < feed::kBlockBytes; ++t) meta::encode(block, t->second);
    file += encoder.block(feed::BlockKind::tables, head.time_ms, block.view());
  }
  return file += encoder.end(head.time_ms);
}

Failure ArchivePosition::unseal(const std::string& path, Bytes passphrases) {
  const auto bytes = os::read_file(path);
  if (!bytes) return bytes.failure();
  feed::MemoryPart part(path, *bytes);
  feed::PartReader reader(part);
  if (Failure f = reader.open(passphrases)) return f.error == Error::bad_message ? damaged_position(path) : f;
  for (const feed::BlockPlace& place : reader.blocks()) {
    const auto block = reader.read(place);
    if (!block) return damaged_position(path);
    Reader r(*block);
    if (place.kind == feed::BlockKind::head) head = r.get<ArchivePosition::Head>();
    read_definitions(r, &tables);
    if (!r.done()) return damaged_position(path);
  }
  return {};
}

Failure ArchivePosition::write(const std::string& archive, const feed::SealOptions& seal) const {
  const os::AsOwnerOf owner(archive);
  const bool seals = !seal.recipient.empty();
  if (Failure f = seals ? os::write_file_atomically(sealed_file(archive), sealed(seal), 0640) : Failure{}) return f;
  Writer w;
  w.u32(0);
  w.put(head);
  for (auto t = tables.begin(); !seals && t != tables.end(); ++t) meta::encode(w, t->second);
  w.patch(0, crc32c(w.view().substr(4)));
  return os::write_file_atomically(clear_file(archive), w.view(), 0640);
}

Failure ArchivePosition::read(const std::string& archive) {
  const std::string path = clear_file(archive);
  if (!os::exists(path)) return {};
  const auto bytes = os::read_file(path);
  if (!bytes) return bytes.failure();
  Reader r(*bytes);
  if (const std::uint32_t crc = r.u32(); crc != crc32c({r.at(), r.left()})) r.fail();
  head = r.get<Head>();
  read_definitions(r, &tables);
  return r.done() ? Failure{} : damaged_position(path);
}

Failure ArchivePosition::read_whole(const std::string& archive, Bytes passphrases) {
  if (Failure f = read(archive)) return f;
  if (head.epoch == 0 || !tables.empty() || !os::exists(sealed_file(archive))) return {};
  ArchivePosition whole;
  if (Failure f = whole.unseal(sealed_file(archive), passphrases)) return f;
  if (whole.head.cluster == head.cluster && whole.head.epoch >= head.epoch) *this = std::move(whole);
  return {};
}

}  // namespace ndb::archive
