// How far an archive of changes reaches, and the definitions of the tables at that point.
//
// The file `position` is written after each segment, and can be read without the passphrase. An encrypted archive
// leaves the definitions out of it, and keeps the whole position once more in `position.sealed`, which has the form of
// a segment. That file is written first, and only the archiver reads it.
#pragma once
#include <map>
#include <string>

#include "feed/seal.h"
#include "meta/table.h"

namespace ndb::archive {

struct ArchivePosition {
  struct Head {
    std::uint64_t cluster = 0;
    Epoch since = 0, epoch = 0;  // there is no gap between them
    std::uint64_t time_ms = 0;
  } head;
  std::map<TableId, meta::Table> tables;  // as of that epoch

  // Without a recipient, the definitions are written in clear text.
  Failure write(const std::string& archive, const feed::SealOptions& seal) const;
  Failure read(const std::string& archive);  // without sealed definitions; nothing if there is no position yet
  Failure read_whole(const std::string& archive, Bytes passphrases);

  std::string sealed(const feed::SealOptions& seal) const;  // all of it, in the form of a segment
  Failure unseal(const std::string& path, Bytes passphrases);
};

}  // namespace ndb::archive
