// A load that outgrows one transaction. It commits in parts if nobody can see them and a failure leaves none of them:
//
//   ALTER TABLE, CREATE TABLE .. SELECT   the cluster drops a copy or a new table that its statement has not completed
//   LOAD DATA into an empty table         the cluster empties the table again (meta/loads.h)
//
// Any other load is refused at that size. Only the end of the last part waits for the disks.
#pragma once
#include "server.h"

#include "binding.h"
#include "handler/load_budget.h"
#include "session.h"

namespace ndb::mariadb {

class LargeLoad {
 public:
  // Both must outlive it. REQUIRES: StatementTraits::is_load, and may_commit().
  LargeLoad(Binding& binding, Session& session);
  static bool may_commit(THD& thd);  // false: the statement is a part of a larger transaction

  bool is_part_due(bool ends_batch) { return budget_.must_commit(session_.buffer().footprint(), ends_batch); }
  // These two REQUIRE: the buffer is flushed. After a failure, the session may have its error already.
  Failure commit_part();
  Failure finish();

 private:
  Failure begin_parts();

  Binding& binding_;
  Session& session_;
  THD* const thd_;
  handler::LoadBudget budget_;
  std::optional<View> first_view_;  // of the first part
};

}  // namespace ndb::mariadb
