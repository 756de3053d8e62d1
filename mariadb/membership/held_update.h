// Tells `ndb-mgm check` that the engine's package holds an update of MariaDB back. A hook of apt names that version in
// a file beside the plugin (mariadb/package/note-held-update).
#pragma once
#include "server.h"

#include <mutex>

#include "base/ids.h"

namespace ndb::mariadb {

class HeldUpdate {
 public:
  void tend();                 // often, from one thread; it reads the file if that is due
  std::string clause() const;  // follows the server's name; empty: nothing is held back

 private:
  Time next_read_ = 0;
  mutable std::mutex mutex_;
  std::string version_;
};

HeldUpdate& held_update();

}  // namespace ndb::mariadb
