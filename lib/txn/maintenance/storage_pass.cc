#include "txn/maintenance/storage_pass.h"

#include <algorithm>

#include "base/probe.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kPassRows = 128, kPassBytes = std::size_t{128} << 10;  // in one step
constexpr std::size_t kPassReplicas = 256;                                   // looked at in one step
constexpr Time kPassPause = 200 * kMicrosecond;
constexpr Time kPassRestMin = 10 * kMillisecond, kPassRestMax = 10 * kSecond;
}  // namespace

void StoragePass::look() {
  again_ = current_ || next_ != FragmentRef{};  // a walk is under way
  rest_ = 0;
  next_step_ = std::min(next_step_, context_.now);
}

void StoragePass::sweep() {
  NDB_PROBE("disk.sweep");
  sweep_wanted_ = true;
  look();
}

void StoragePass::step() {
  if (reading_ && pins_.waiting()) return;
  reading_ = false;
  if (context_.now < next_step_) return;
  work::Doing doing("moving columns between memory and disk");
  next_step_ = context_.now + kPassPause;
  Replica* r = current_ ? replicas_.find(*current_) : nullptr;
  if (r == nullptr || r->rows.cold() == nullptr || !r->rows.cold()->pass.wanted) return find_replica();
  if (replicas_.value_log().busy() && replicas_.value_log().writing()) {
    next_step_ = context_.now + kPassRestMin;
    return;
  }
  settle_some(*r);
}

void StoragePass::find_replica() {
  current_.reset();
  pins_.clear();
  if (next_ == FragmentRef{}) sweeps_ = std::exchange(sweep_wanted_, false);
  for (std::size_t n = 0; n < kPassReplicas; n++) {
    work::add(1);
    const Replica* r = replicas_.next(&next_);
    if (r == nullptr) {
      next_ = {};
      next_step_ = std::exchange(again_, false) ? context_.now + rest_ : kNever;
      rest_ = std::clamp(2 * rest_, kPassRestMin, replicas_.value_log().options().eager ? kSecond / 4 : kPassRestMax);
      return;
    }
    store::ColdRows* cold = r->rows.cold();
    if (cold != nullptr && sweeps_) cold->pass = {.wanted = true};
    if (cold == nullptr || !cold->pass.wanted) continue;
    current_ = r->ref;
    return;
  }
}

void StoragePass::settle_some(Replica& r) {
  using Settled = store::Fragment::Settled;
  store::ColdRows::Pass& pass = r.rows.cold()->pass;
  const std::size_t most = replicas_.value_log().options().eager ? 4 : kPassRows / (1 + r.table.orders.size());
  found_.clear();
  const std::uint64_t next = r.rows.scan(pass.cursor, found_, r.rows.rows_in(kPassBytes, most));
  store::Pins pins;
  bool skipped = false;
  for (const store::RowRef ref : found_)
    skipped = r.rows.settle(ref, pins, replicas_.room_for_writes()) != Settled::yes || skipped;
  pins_ = std::move(pins);
  reading_ = pins_.waiting();
  if (reading_) return;
  pass.cursor = next;
  pass.skipped = pass.skipped || skipped;
  if (next != store::kScanEnd) return;
  if (pass.skipped) NDB_PROBE("disk.pass_repeated");
  again_ = again_ || pass.skipped;
  pass = {.wanted = pass.skipped};
  current_.reset();
  index_builder_.wanted(r.ref);  // recovery may have put its indexes off until now
}

}  // namespace ndb::txn
