#include "client/numbers.h"

#include "client/block_lock.h"
#include "meta/numbering.h"

namespace ndb::client {

namespace {

// A client's blocks grow with the numbers that it has used or skipped, so it wastes at most an eighth.
constexpr std::uint64_t kWastedShare = 8, kBlockNumbersMax = 65536;

std::uint64_t grown_block(const detail::NumberBlock& n) {
  return std::clamp<std::uint64_t>(n.used / kWastedShare, 1, kBlockNumbersMax);
}

// A single primary key cannot be used twice, even if a restart undoes the counter: the insert draws another.
bool may_be_volatile(const Table& table, std::uint16_t column, std::uint64_t count) {
  return count == 1 && table.definition().primary_key == std::vector{column};
}

}  // namespace

std::optional<std::uint16_t> Numbers::column_of(const meta::Table& table) {
  const auto column = std::ranges::find_if(table.columns, &meta::Column::auto_increment);
  if (column == table.columns.end()) return {};
  return static_cast<std::uint16_t>(column - table.columns.begin());
}

bool Numbers::fits(const Value& number) const {
  Writer unused;
  return number.i > 0 && table_.shape().encode_patch(column_, number, unused) == Error::ok;
}

std::uint64_t Numbers::first_number(const meta::Catalog& catalog) const {
  const meta::Table* now = catalog.table(table_.id());
  return (now != nullptr ? *now : table_.definition()).first_number;
}

// A block is a range of the counter, of which the client uses what the cluster's numbering allows.
Failure Numbers::fill(Value* value) {
  const bool given = !value->is_null();
  if (given && !fits(*value)) return {};
  detail::BlockLock lock(*cluster_.core_, table_.side().id());
  if (Failure failure = lock.await_refill(cluster_)) return failure;
  detail::NumberBlock& n = lock.block();
  if (given && value->u < n.next) return {};
  auto catalog = given ? nullptr : cluster_.catalog();
  meta::Numbering numbering = given ? meta::Numbering{} : meta::numbering_of(*catalog);
  if (!given && n.next < first_number(*catalog)) n.next = n.end;  // ALTER TABLE has raised it
  const std::uint64_t wanted = given ? value->u : numbering.first_from(n.next);
  std::uint64_t skips = n.used == 0 || !given ? 0 : wanted - n.next;
  if (wanted >= n.end) {
    if (!given) lock.refill([&] { cluster_.refresh(); });  // a client that has been idle knows an old catalog
    catalog = cluster_.catalog();
    if (!given) numbering = meta::numbering_of(*catalog);
    // Without these, each row of a sparse import would wait for the disk.
    std::uint64_t gaps = given && grown_block(n) > 1 ? n.skipped / kWastedShare : 0;
    while (gaps > 0 && !fits(Value::of_uint(wanted + 2 * gaps))) gaps /= 2;
    const std::uint64_t count = grown_block(n) + gaps;
    wire::CounterChange change{std::max(given ? wanted : 0, first_number(*catalog)), count * numbering.increment};
    if (given && wanted < change.least) change.count = 0;
    if (given) change.flags |= wire::CounterChange::kUnlessPassed;
    if (may_be_volatile(table_, column_, count)) change.flags |= wire::CounterChange::kVolatile;
    const Result<std::uint64_t> before = lock.refill([&] { return counter_.change(change); });
    if (!before) return before.failure();
    if (!given && change.after(*before) == UINT64_MAX)
      return {Error::value_out_of_range, "table '" + table_.name() + "' has no AUTO_INCREMENT numbers left"};
    if (*before != n.end)
      skips = n.skipped = 0;  // the gap may be what this client has wasted, and would feed on itself
    n.next = change.first(*before);
    n.end = change.after(*before);
    if (given && wanted < n.next) return {};
  }
  if (!given) *value = Value::of_uint(numbering.first_from(n.next));
  n.next = value->u + 1;
  n.used++;
  n.skipped += skips;
  return {};
}

Result<std::uint64_t> Numbers::take(wire::CounterChange change, std::uint64_t block) {
  const auto catalog = cluster_.catalog();
  change.least = std::max(+change.least, first_number(*catalog));
  change.flags |= wire::CounterChange::kAhead;
  if (block <= 1) {
    const Result<std::uint64_t> before = counter_.change(change);
    if (!before) return before.failure();
    const detail::BlockLock lock(*cluster_.core_, table_.side().id());
    std::uint64_t& passed = lock.block().passed;
    passed = std::max(passed, change.after(*before));
    return change.first(*before);
  }
  detail::BlockLock lock(*cluster_.core_, table_.side().id());
  if (Failure failure = lock.await_refill(cluster_)) return failure;
  detail::NumberBlock& n = lock.block();
  if (change.first(n.next) >= n.end || change.after(n.next) > n.end) {
    wire::CounterChange larger = change;
    larger.count = std::max(+change.count, block);
    const Result<std::uint64_t> before = lock.refill([&] { return counter_.change(larger); });
    if (!before) return before.failure();
    if (*before != n.end) n.next = *before;
    n.end = larger.after(*before);
    n.passed = std::max(n.passed, n.end);
  }
  n.used += change.count;
  return change.first(std::exchange(n.next, change.after(n.next)));
}

// The counter may return below these numbers, so the client does not note that it has passed them.
Result<std::uint64_t> Numbers::borrow(wire::CounterChange change) {
  change.least = std::max(+change.least, first_number(*cluster_.catalog()));
  change.flags |= wire::CounterChange::kAhead;
  const Result<std::uint64_t> before = counter_.change(change);
  return before ? change.first(*before) : before;
}

Failure Numbers::raise(std::uint64_t least, std::uint64_t most) {
  {
    detail::BlockLock lock(*cluster_.core_, table_.side().id());
    if (Failure failure = lock.await_refill(cluster_)) return failure;
    detail::NumberBlock& n = lock.block();
    n.next = std::max(n.next, std::min(least, n.end));
    if (least <= n.passed) return {};
  }
  return take({.least = least, .most = most}, 1).failure();
}

bool Numbers::has_passed(std::uint64_t least) {
  const detail::BlockLock lock(*cluster_.core_, table_.side().id());
  return least <= lock.block().passed;
}

Result<std::uint64_t> Numbers::peek(bool in_block) {
  if (in_block) {
    const detail::BlockLock lock(*cluster_.core_, table_.side().id());
    if (const detail::NumberBlock& n = lock.block(); n.next < n.end) return n.next;
  }
  const Result<std::uint64_t> next = counter_.peek();
  return next ? std::max(*next, first_number(*cluster_.catalog())) : next;
}

void Numbers::give_up_block() {
  const detail::BlockLock lock(*cluster_.core_, table_.side().id());
  detail::NumberBlock& n = lock.block();
  n.next = n.end;
}

Failure Numbers::recount() {
  const Result<std::uint64_t> next = counter_.after_rows();
  return next ? counter_.change({.least = *next}).failure() : next.failure();
}

Failure Numbers::recover() {
  give_up_block();
  return recount();
}

}  // namespace ndb::client
