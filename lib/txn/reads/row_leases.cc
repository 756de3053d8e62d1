#include "txn/reads/row_leases.h"

#include "base/probe.h"

namespace ndb::txn {
namespace {

constexpr Time kQuietBeforeLease = 3 * kSecond;
constexpr Time kQuietBeforeLeaseInTests = 3 * wire::kRowLeaseTerm;

bool has_table_lock(const meta::Catalog& catalog, const meta::Table& table) {
  const auto names_it = [&](const meta::LockedTable& locked) { return catalog.table(locked.name) == &table; };
  work::add(catalog.locks.size());
  return std::ranges::any_of(catalog.locks, [&](const auto& entry) {
    return !entry.second.ended && std::ranges::any_of(entry.second.tables, names_it);
  });
}

}  // namespace

void RowLeases::on_call(const wire::Message& m, env::LinkId link) {
  const Clients::Client* client = clients_.find(link);
  if (client == nullptr) return;
  Reader in(m.body);
  const std::uint32_t number = in.u32();
  const auto request = in.get<wire::RowLeaseRequest>();
  const Result<Replica*> replica = in.done() ? admit(request, *client) : Error::bad_message;
  if (!replica) return context_.answer_call(link, number, replica.error());
  Writer answer;
  answer.put(grant(**replica));
  context_.answer_call(link, number, Error::ok, answer.view());
}

Result<Replica*> RowLeases::admit(const wire::RowLeaseRequest& request, const Clients::Client& client) const {
  const meta::Catalog& catalog = *context_.catalog;
  if (!clients_.allows(client, right_for(wire::Type::row_lease), request.table)) return Error::no_read_right;
  if (request.view != catalog.view) return Error::stale_view;
  if (!context_.serving() || context_.stopping || !context_.roles_settled) return Error::not_ready;
  if (catalog.single_user != 0) return Error::single_user;
  Replica* r = replicas_.find({request.table, request.fragment});
  if (r == nullptr || r->role != Role::primary) return Error::not_ready;
  return r;
}

wire::RowLease RowLeases::grant(Replica& r) const {
  const bool is_test = context_.slice_rows < limits::kSliceRowsMin;
  const Time quiet = is_test ? kQuietBeforeLeaseInTests : kQuietBeforeLease;
  RowLeaseState& state = r.row_lease;
  if (!state.is_watched || state.sequence != r.appended || may_change(r)) {
    state.is_watched = true;
    state.sequence = r.appended;
    state.disturb(context_.now);
  }
  if (const Time pause = state.quiet_since + quiet - context_.now; pause > 0) return {.pause = pause};
  NDB_PROBE("txn.rows_are_leased");
  if (state.since == 0) state.since = std::max(context_.top, context_.epoch);
  state.hold(context_.now);
  return {state.sequence, state.since};
}

// Without another write that would wait for the lease.
bool RowLeases::may_change(const Replica& r) const {
  if (r.committed != r.appended || !r.prepared.empty() || r.table.closed != Error::ok) return true;
  const meta::Table* table = context_.catalog->table(r.ref.table);
  if (table == nullptr || table->owner != 0 || table->alteration.target) return true;
  if (table->distribution.phase != meta::Phase::none || has_table_lock(*context_.catalog, *table)) return true;
  if (r.branches == 0) return false;
  const Pool<Branch>& branches = participant_.branches();
  work::add(branches.in_use() / 8);
  for (const std::uint32_t id : branches) {
    if (branches[id].replica == &r && !branches[id].changes.empty()) return true;
  }
  return false;
}

}  // namespace ndb::txn
