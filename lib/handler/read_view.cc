#include "handler/read_view.h"

#include "handler/transaction.h"

namespace ndb::handler {

CommittedRows ReadView::committed() {
  if (has_snapshot() || !x_.reads_moments()) return newest();
  if (moment_ == nullptr) moment_ = std::make_shared<client::Snapshot>(x_.cluster().snapshot_on_demand());
  return {x_.cluster(), moment_};
}

CommittedRows ReadView::newest() const { return {x_.cluster(), snapshot_}; }

CommittedRows ReadView::values_of(const client::Table& table, Bytes image, bool locked) {
  store::KeyBuffer buffer;
  const bool is_newest =
      locked || !has_moment() || x_.writes().own(table.id(), table.shape().key_of(image, buffer)) != nullptr;
  return is_newest ? newest() : committed();
}

Result<Epoch> ReadView::fix_moment() {
  committed();
  if (moment_ == nullptr) return {Error::illegal_change, "this transaction reads no moment of its own"};
  if (Failure f = moment_->fix()) return f;
  return moment_->epoch();
}

void ReadView::end_statement() {
  if (conflicts_ != nullptr) conflicts_->end_statement();
  if (x_.locks_ranges()) return;
  conflicts_.reset();
  moment_.reset();
  has_written_ = x_.writes().has_collected();
}

SnapshotConflicts& ReadView::conflicts_of_moment() {
  if (conflicts_ == nullptr) conflicts_ = std::make_unique<SnapshotConflicts>(x_);
  return *conflicts_;
}

Result<Epoch> ReadView::begin_snapshot() {
  auto snapshot = x_.cluster().snapshot();
  if (!snapshot) return snapshot.failure();
  snapshot_ = std::make_shared<client::Snapshot>(std::move(*snapshot));
  return snapshot_->epoch();
}

void ReadView::note_unlock() {
  if (conflicts_ != nullptr) conflicts_->forget_locks();
}

}  // namespace ndb::handler
