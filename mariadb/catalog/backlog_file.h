// The content of the file `ndb_backlog` (backlog.h). It needs none of MariaDB's headers.
#pragma once
#include "meta/databases.h"

namespace ndb::mariadb {

struct BacklogChange {
  meta::Database database;
  std::string copy{}, final_name{};  // empty: it is about the database
  friend bool operator==(const BacklogChange&, const BacklogChange&) = default;
};

inline constexpr std::uint8_t kBacklogFormat = 1;
inline constexpr std::size_t kBacklogBytesMax = std::size_t{16} << 20;

inline std::string encode_backlog(const std::vector<BacklogChange>& changes) {
  Writer w;
  w.u8(kBacklogFormat);
  for (const BacklogChange& change : changes) {
    encode(w, change.database);
    w.bytes32(change.copy);
    w.bytes32(change.final_name);
  }
  return std::string(w.view());
}

// False: it is damaged, and `changes` has those before the damage.
inline bool decode_backlog(Bytes content, std::vector<BacklogChange>* changes) {
  Reader r(content);
  if (r.u8() != kBacklogFormat) r.fail();
  while (r.left() > 0 && !r.bad()) {
    BacklogChange change;
    decode(r, &change.database);
    change.copy = r.bytes32();
    change.final_name = r.bytes32();
    if (!r.bad()) changes->push_back(std::move(change));
  }
  return !r.bad();
}

}  // namespace ndb::mariadb
