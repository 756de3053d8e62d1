// Foresees the keys that a statement takes from a scan of the session's temporary table, which has another engine.
//
// It reads that table through a handler of its own, so the statement's position and record stay as they are.
#pragma once
#include "server.h"

#include "handler/prefetcher.h"
#include "next_keys.h"

namespace ndb::mariadb {

class StagedKeys {
 public:
  struct Target {  // the index that the statement looks them up in
    const NextKeys& keys;
    const client::Lookups& lookups;
  };

  static bool supplies(const NextKeys& keys);  // their columns are all of such a table
  // Shows the keys that follow this one, until `each` returns false. REQUIRES: supplies().
  void each_after(Bytes key, const Target& target, const handler::Prefetcher::EachKey& each);

 private:
  bool go_behind(Bytes key);
  bool read_more(const Target& target);

  Writer keys_;  // of successive rows: u32 bytes and key
  std::size_t position_ = 0;
  ha_rows rows_read_ = 0;
  bool has_ended_ = false;
};

}  // namespace ndb::mariadb
