// The cursors that clients keep open at this worker between two batches of a scan. Each holds old versions of rows
// (engine/cursor.h), so none may be forgotten: a cursor goes when it has been read to its end, when its client closes
// it, uses its name again or loses its link, after limits::kScanCursorIdle without a request, and, the longest idle
// first, when there are more than limits::kScanCursorsMax.
#pragma once
#include <list>
#include <map>
#include <memory>

#include "engine/cursor.h"
#include "env/machine.h"

namespace ndb::txn {

class ScanCursors {
 public:
  struct Name {
    env::LinkId link = 0;
    std::uint16_t scan = 0;  // the client's number of it
    FragmentId fragment = 0;
    auto operator<=>(const Name&) const = default;
  };

  std::unique_ptr<store::Cursor> take(const Name& name);  // null: there is none
  void put(const Name& name, std::unique_ptr<store::Cursor> cursor, Time now);
  void client_down(env::LinkId link);
  void expire(Time now);

 private:
  struct Open {
    Name name;
    std::unique_ptr<store::Cursor> cursor;
    Time used_at;
  };
  std::list<Open> by_use_;  // the longest idle first
  std::map<Name, std::list<Open>::iterator> by_name_;
};

}  // namespace ndb::txn
