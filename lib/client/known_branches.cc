#include "client/known_branches.h"

#include "wire/operation_list.h"

namespace ndb::client {
namespace {

constexpr std::size_t kKnownBranchesMax = 64;

bool suits_direct_request(const wire::ListedOperation& op, const Routing& routing) {
  if (op.head.kind == wire::Op::read || !routing.knows(op.head.table)) return false;
  if (op.head.kind < wire::Op::insert) return (op.head.flags & (wire::kRange | wire::kUnlock)) == 0;
  if (op.head.kind == wire::Op::remove && !op.payload.empty()) return false;
  return !routing.needs_plan(op.head.table, op.head.kind == wire::Op::insert, op.payload);
}

bool may_name_row(Bytes operations, const wire::Operation& row) {
  for (wire::ListedOperation op; wire::take_operation(&operations, &op);) {
    if (op.head.table == row.table && op.head.hash == row.hash) return true;
  }
  return false;
}

}  // namespace

std::size_t KnownBranches::place_of(TableId table, FragmentId fragment) const {
  std::size_t place = 0;
  while (place < all_.size() && (all_[place].table != table || all_[place].fragment != fragment)) place++;
  return place;
}

void KnownBranches::note_opened(Bytes operations, const Routing& routing) {
  wire::ListedOperation op;
  for (std::size_t n = all_.size(); n < kKnownBranchesMax && wire::take_operation(&operations, &op); n++) {
    if (!routing.knows(op.head.table)) continue;
    const FragmentId fragment = routing.row(op.head.table, op.head.hash).fragment;
    if (!has(op.head.table, fragment)) all_.push_back({op.head.table, fragment});
  }
}

Route KnownBranches::route_of(Bytes operations, Bytes earlier, const Routing& routing) const {
  if (lost_.node != 0) return {};
  const TableId table = load<wire::Operation>(operations.data()).table;
  Route route;
  for (wire::ListedOperation op; wire::take_operation(&operations, &op);) {
    if (op.head.table != table || !suits_direct_request(op, routing) || may_name_row(earlier, op.head)) return {};
    const Route own = routing.row(table, op.head.hash);
    if (own.node == 0 || (route.node != 0 && own.fragment != route.fragment)) return {};
    route = own;
  }
  const meta::Table& definition = *routing.catalog().table(table);
  if (definition.disk.any() || !definition.distribution.next.empty()) return {};
  return all_.size() < kKnownBranchesMax || has(table, route.fragment) ? route : Route{};
}

void KnownBranches::note_work(FragmentId fragment, Bytes operations, std::uint32_t step, bool has_changes) {
  const TableId table = load<wire::Operation>(operations.data()).table;
  if (!has(table, fragment)) all_.push_back({table, fragment});
  wire::DirectWork& work = all_[place_of(table, fragment)];
  for (wire::ListedOperation op; wire::take_operation(&operations, &op);) {
    work.operations++;
    if (op.head.kind < wire::Op::insert) continue;
    work.writes++;
    work.last_write = step;
  }
  work.has_changes = has_changes ? 1 : 0;
  has_news_ = true;
}

void KnownBranches::note_lost(const wire::LostRequest& request) {
  lost_ = request;
  has_news_ = true;
}

void KnownBranches::write_report(Writer& link, WorkerId coordinator, std::uint64_t transaction) {
  const auto is_used = [](const wire::DirectWork& work) { return work.operations != 0; };
  const auto used = static_cast<std::uint16_t>(std::ranges::count_if(all_, is_used));
  const std::size_t at = wire::begin_message(link, wire::Type::execute, coordinator, 0);
  link.put(wire::Execute{0, 0, wire::kReport, used, transaction});
  for (wire::DirectWork& work : all_) {
    if (is_used(work)) link.put(work);
    work = {work.table, work.fragment};
  }
  wire::end_message(link, at);
  has_news_ = false;
  if (lost_.node == 0) return;
  const std::size_t second = wire::begin_message(link, wire::Type::execute, coordinator, 0);
  link.put(wire::Execute{0, wire::kAbort, wire::kReport, 0, transaction});
  link.put(lost_);
  wire::end_message(link, second);
}

}  // namespace ndb::client
