// What ordinary transactions have locked since this worker became the primary of further fragments. A replay that
// comes after the period of precedence (precedence.h) may lock a row again only if nobody else has done so meanwhile.
//
// No replay is noted, not even one that inherits its branch: its locks are older than the history, or in it already.
//
// Equal values would not prove that: a transaction may lock a row only to exclude others, and leave it unchanged.
#pragma once
#include "txn/context.h"
#include "txn/replica.h"
#include "txn/txn_map.h"

namespace ndb::txn {

class LockHistory {
 public:
  explicit LockHistory(Context& context) : context_(context) {}

  void begin(View view);  // for the replicas that become primaries in this view or later; one that runs goes on
  void end();
  void note(const Replica& r, const wire::Operation& op, Bytes payload);  // it may end the history, which is bounded

  // Whether an operation of a replay may take its lock in a branch that is no orphan's heir.
  static bool admits(const Context& context, const Replica& r, const wire::Operation& op, Bytes payload, View held_in);

 private:
  struct Locked {  // the last views in which it was
    View shared = 0, exclusive = 0;
    void reset() { *this = {}; }
  };
  bool covers(const Replica& r) const { return r.primary_since >= since_; }
  bool conflicts(const Replica& r, const wire::Operation& op) const;

  Context& context_;
  View since_ = 0;
  TxnMap<Locked> locked_;
};

}  // namespace ndb::txn
