// Makes the workers of a parallel replica commit to the cluster in the primary's order. The replica's position is that
// of the last transaction in the cluster, so after a crash it would skip an earlier one that is missing.
//
// MariaDB keeps that order in a commit of one phase. In one of two phases it orders only its binary log, and lets the
// next worker go on before the engine has committed.
#pragma once
#include "server.h"

namespace ndb::mariadb {

class CommitOrder {
 public:
  explicit CommitOrder(THD* thd) : thd_(thd) {}

  // At the prepare. Waits for the earlier workers, and holds the later ones back until end_transaction().
  // False: the transaction must roll back, and the session has the error.
  bool await_turn();
  void end_transaction();

 private:
  THD* thd_;
  wait_for_commit* suspended_ = nullptr;
};

}  // namespace ndb::mariadb
