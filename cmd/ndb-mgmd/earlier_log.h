// What a start does with the metadata log that it finds in ndb_<id>_mgm.
//
// --initial cannot know yet whether the data nodes will come with their files. It therefore sets the log of a started
// cluster aside (disk/set_aside.h). If they do come, the log is put back, and to the other members this server has just
// been down for a while: it has all its votes and entries.
#pragma once
#include <cstdint>
#include <string>

#include "disk/set_aside.h"
#include "log/store.h"

namespace ndb::mgmd {

class EarlierLog {
 public:
  enum class Fate : std::uint8_t {
    keep,
    forget,    // set it aside; if its cluster has never started, delete it and leave the set as it is
    discard,   // delete it
    put_back,  // replace it by the one that was set aside
  };
  explicit EarlierLog(const std::string& directory);

  // REQUIRES: the store is locked, and not open.
  Failure prepare(Fate fate) const;
  // The cluster that this server can return to; 0 = none. `present`: the open store.
  std::uint64_t cluster_set_aside(log::Store& present) const;

 private:
  Failure forget() const;
  Failure discard() const;
  Failure put_back() const;

  const std::string directory_;
  const os::SetAside set_;
};

}  // namespace ndb::mgmd
