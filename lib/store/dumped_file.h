// One file of a data node, which a dump reads piece by piece: it may be larger than memory.
#pragma once
#include <functional>
#include <string>

#include "base/bytes.h"
#include "base/errors.h"

namespace ndb::store {

struct DumpedFile {
  Bytes head;  // its first 4 KiB at least, or all of it
  std::uint64_t bytes = 0;
  // At least one byte and at most `max`, valid until the next read. REQUIRES: offset < bytes.
  std::function<Result<Bytes>(std::uint64_t offset, std::size_t max)> read;

  static DumpedFile of(Bytes all) {
    return {all, all.size(), [all](std::uint64_t offset, std::size_t max) { return all.substr(offset, max); }};
  }
};

std::string dump_redo_file(const DumpedFile& file);

}  // namespace ndb::store
