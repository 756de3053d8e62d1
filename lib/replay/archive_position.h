// How far an archive of changes reaches.
#pragma once
#include <map>
#include <string>

#include "base/hash.h"
#include "meta/catalog.h"
#include "os/files.h"

namespace ndb::replay {

// The file `position`. It is written after each segment, and can be read without the passphrase.
struct ArchivePosition {
  struct {
    std::uint64_t cluster = 0;
    Epoch since = 0, epoch = 0;  // there is no gap between them
    std::uint64_t time_ms = 0;
  } head;
  std::map<TableId, meta::Table> tables;  // as of that epoch

  Failure write(const std::string& archive) const {
    Writer w;
    w.u32(0);
    w.put(head);
    for (const auto& [id, t] : tables) meta::encode(w, t);
    w.patch(0, crc32c(w.view().substr(4)));
    return os::write_file_atomically(archive + "/position", w.view(), 0640);
  }
  Failure read(const std::string& archive) {
    const std::string path = archive + "/position";
    if (!os::exists(path)) return {};
    const auto bytes = os::read_file(path);
    if (!bytes) return bytes.failure();
    Reader r(*bytes);
    if (const std::uint32_t crc = r.u32(); crc != crc32c({r.at(), r.left()})) r.fail();
    head = r.get<decltype(head)>();
    for (meta::Table t; r.left() > 0 && meta::decode(r, &t); t = {}) tables[t.id] = t;
    return r.done() ? Failure{}
                    : Failure{Error::bad_message,
                              "'" + path + "' is damaged; remove it, start the archive, and make a backup"};
  }
};

}  // namespace ndb::replay
