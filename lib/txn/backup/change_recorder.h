// Copies the changes that are committed on this worker into a log in memory, while a backup reads them. It is on
// the path of every commit, so it does nothing more.
#pragma once
#include "feed/change_log.h"
#include "txn/context.h"
#include "txn/replica.h"

namespace ndb::txn {

class ChangeRecorder {
 public:
  explicit ChangeRecorder(const Context& context) : context_(context), log_(limits::kChangeLogBytes) {}

  feed::ChangeLog& log() { return log_; }
  // The rows of the record have changed here. False: it is large, and has to be passed again for its next piece.
  // REQUIRES: the entry of its transaction in Replica::prepared still exists.
  bool record(Replica& r, const RecordHead& head, Bytes body) {
    if (log_.read_by_any()) [[unlikely]]
      return copy(r, head, body);
    r.recorded_bytes = 0;
    return true;
  }

  // From now on entries say whether the running backup takes their fragment from this worker.
  void begin_backup() { backup_number_++; }
  bool backed_up(Replica& r) const;

 private:
  bool copy(Replica& r, const RecordHead& head, Bytes body);

  const Context& context_;
  feed::ChangeLog log_;
  std::uint32_t backup_number_ = 0;
};

}  // namespace ndb::txn
