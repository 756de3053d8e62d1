// Replaces images that a data file has returned damaged, or not at all, with those of another replica.
//
//   damaged                                   every other member of the group
//     | row_wanted(row, XXH3 of its image) ---->|  has a row with that image? It may have to read it.
//     |<------------------ row_offered(image) --|  empty: no
//
// An image is accepted only if it has the hash in the remnant, so neither a stale replica nor a late answer can do
// harm. Its readers wait meanwhile, and fail with row_damaged if nobody has it. The row is then tried again by its next
// read.
#pragma once
#include <map>

#include "txn/context.h"
#include "txn/replicas.h"

namespace ndb::txn {

class RowRepair {
 public:
  RowRepair(Context& context, Replicas& replicas)
      : context_(context), replicas_(replicas), log_(replicas.value_log()) {}

  void step();
  Time wake() const { return asked_.empty() ? kNever : asked_.begin()->second.deadline; }
  void on_message(const wire::Message& m, NodeId from);  // row_wanted, row_offered
  std::uint64_t repaired() const { return repaired_; }

 private:
  struct Asked {
    store::CachedRow* row = nullptr;
    std::size_t peers = 0;  // that have not answered
    Time deadline = 0;
  };
  void ask(store::CachedRow& row);
  void on_wanted(const wire::Message& m, NodeId from);
  void on_offered(Bytes body);
  void store_again(const store::CachedRow& row);
  void give_up(store::CachedRow& row);
  std::string subject(const store::CachedRow& row) const;

  Context& context_;
  Replicas& replicas_;
  store::ValueLog& log_;
  std::map<std::uint64_t, Asked> asked_;  // by number, so also by deadline
  std::uint64_t requests_ = 0, repaired_ = 0;
  Time tell_repair_at_ = 0, tell_loss_at_ = 0;
};

}  // namespace ndb::txn
