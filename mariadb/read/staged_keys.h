// Foresees the keys that a statement takes from a scan of the session's temporary table, which has another engine.
//
// It reads that table through a handler of its own, so the statement's position and record stay as they are.
#pragma once
#include "server.h"

#include "binding.h"
#include "handler/prefetcher.h"

namespace ndb::mariadb {

class StagedKeys {
 public:
  struct Target {  // the index that the statement looks them up in
    const JOIN_TAB& tab;
    const Binding& binding;
    const client::Lookups& lookups;
  };

  // Shows the keys that follow this one, until `each` returns false. None if the plan has no such source.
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
