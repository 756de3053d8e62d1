// The long values of a backup's table, all in memory.
#pragma once
#include "feed/backup_reader.h"

namespace ndb::restore {

using LongValueParts = std::map<std::uint64_t, std::map<std::uint64_t, std::string>>;  // by value, then by number

inline Result<LongValueParts> long_value_parts(feed::BackupReader& backup, const meta::Table& t) {
  LongValueParts parts;
  if (!backup.tables().contains(t.side)) return parts;
  const store::RowShape side = *store::RowShape::make(meta::side_table(t));
  const auto keep = [&](Bytes image) {
    parts[side.get(image, 0).u][side.get(image, 1).u] = side.stored(image, 2);
    return Failure{};
  };
  if (Failure failure = backup.each_row(t.side, keep)) return failure;
  return parts;
}

}  // namespace ndb::restore
