#include "txn/commit/counters.h"

#include "txn/reads/deferred_reads.h"

namespace ndb::txn {

// How far the ceiling runs ahead, which is the gap that a failover leaves. It grows with the demand, so that a busy
// counter never waits for the disk, and spares a type with few numbers left.
std::uint64_t Counters::Counter::headroom(const wire::CounterChange& change) const {
  constexpr std::uint64_t kLeast = 32, kMost = 65536, kShareOfSkipped = 8, kShareOfRest = 64;
  if (!change.has(wire::CounterChange::kAhead)) return 0;
  const std::uint64_t rest = change.most - std::min(+change.most, change.after(next));
  return std::min(std::clamp(taken, kLeast, kMost) * change.step + skipped / kShareOfSkipped, rest / kShareOfRest);
}

std::uint64_t Counters::Counter::next_under(const store::CounterRow& row) const {
  return std::max({next, row.holder == holder ? row.from : row.ceiling, std::uint64_t{1}});
}

// Any other change forbids it, even one that has left the counter as it was: its caller relies on where the counter is.
void Counters::Counter::take_back(const wire::CounterChange& change) {
  if (before == 0 || before > change.least || change.least > change.most || next != change.most) return;
  next = change.least;
  before = 0;
}

void Counters::on_call(const wire::Message& m, env::LinkId link) {
  const Clients::Client* client = clients_.find(link);
  if (client == nullptr) return;
  Reader in(m.body);
  const std::uint32_t request = in.u32();
  const TableId table = in.u32();
  const auto change = in.get<wire::CounterChange>();
  if (in.bad() || change.step == 0) return reply(link, request, Error::bad_message);
  const bool peeks = change.has(wire::CounterChange::kPeek);
  const Replica* r = nullptr;
  if (const Error e = find_primary(*client, table, peeks ? env::Right::read : env::Right::write, &r); e != Error::ok)
    return reply(link, request, e);

  store::CounterRow row;
  const std::uint64_t hash = r->table.shape.hash(key_);
  if (const store::RowRef ref = r->rows.find_committed(key_, hash); ref != 0) {
    const Bytes image = r->rows.row(ref)->remnant()
                            ? r->rows.whole(ref, hash, context_.deferred->begin(), store::Demand::by_key)
                            : r->rows.image(ref);
    if (image.empty()) {
      if (const Error e = context_.deferred->defer(m, {link}); e != Error::ok) reply(link, request, e);
      return;
    }
    row = store::CounterRow::of(r->table.shape, image);
  }
  Counter& c = follow(table, row);
  const bool gives_back = !peeks && change.has(wire::CounterChange::kGivesBack);
  if (gives_back) c.take_back(change);
  if (peeks || gives_back) return reply(link, request, Error::ok, {c.next, row.ceiling});
  const wire::CounterReply result = apply(c, row, change);
  const bool waits = result.before != 0 && c.next > c.durable_ceiling && !change.has(wire::CounterChange::kVolatile);
  reply(link, request, Error::ok, result, waits ? c.epoch : 0);
}

std::uint64_t Counters::peek(const Replica& side) const {
  const store::RowRef ref = side.rows.find_committed(key_, side.table.shape.hash(key_));
  if (ref == 0) return 0;
  if (side.rows.row(ref)->remnant()) return wire::FragmentSize::kUnknown;
  const auto row = store::CounterRow::of(side.table.shape, side.rows.image(ref));
  const auto known = counters_.find(side.ref.table);
  return known == counters_.end() ? row.ceiling : known->second.next_under(row);
}

Error Counters::find_primary(const Clients::Client& client, TableId table, env::Right right,
                             const Replica** primary) const {
  const meta::Catalog& catalog = *context_.catalog;
  if (!clients_.allows(client, right, table))
    return right == env::Right::read ? Error::no_read_right : Error::no_write_right;
  if (!context_.serving() || !context_.roles_settled) return Error::not_ready;
  if (catalog.single_user != 0 && client.api_node != catalog.single_user) return Error::single_user;
  const TableState* t = replicas_.table(table);
  if (t == nullptr) return Error::stale_view;
  if (t->table->purpose != meta::Purpose::side) return Error::bad_message;
  const meta::Distribution& d = t->table->distribution;
  *primary = replicas_.find({table, d.read_target(meta::bucket_of(t->shape.hash(key_)), d.phase)});
  return *primary != nullptr && (*primary)->role == Role::primary ? Error::ok : Error::stale_view;
}

// The table's counter, brought up to date with its row.
Counters::Counter& Counters::follow(TableId table, const store::CounterRow& row) {
  const meta::Catalog& catalog = *context_.catalog;
  Counter& c = counters_[table];
  if (c.holder == 0) {  // a node that has restarted serves only in a later view
    Writer name;
    name.u64(catalog.cluster_id);
    name.u64(catalog.view);
    name.put(context_.node);
    name.put(context_.worker);
    name.u64(++holders_);
    c.holder = block_hash(name.view()) | 1u;
  }
  if (row.holder != c.holder) c.taken = c.skipped = c.before = 0;
  c.next = c.next_under(row);
  if (c.epoch <= clients_.stored()) c.durable_ceiling = c.ceiling;
  if (row.ceiling != c.ceiling) {
    c.ceiling = row.ceiling;
    c.durable_ceiling = std::min(c.durable_ceiling, c.ceiling);  // a change feed can lower it
    c.epoch = context_.epoch;
    if (std::exchange(c.asked, false)) clients_.want_durable(c.epoch);
  }
  return c;
}

// Even a change that leaves the counter as it is needs the grant: an earlier holder may not know of its successor yet.
wire::CounterReply Counters::apply(Counter& c, const store::CounterRow& row, const wire::CounterChange& change) {
  const std::uint64_t after = change.after(c.next), headroom = c.headroom(change);
  wire::CounterReply result{0, row.ceiling, wire::saturating_sum(after, headroom), c.holder};
  if (row.holder != c.holder || after > row.ceiling) return result;
  const std::uint64_t raised = std::max(c.next, +change.least);
  // One jump says little about the next, so each counts only as much as those before it, several times over.
  constexpr std::uint64_t kGrowth = 16;
  c.skipped += std::min((raised - c.next) / kGrowth, c.skipped + 1) * kGrowth;
  c.taken += (after - raised) / change.step + (raised > c.next ? 1 : 0);
  result.before = c.before = std::exchange(c.next, after);
  if (row.ceiling - after >= headroom / 2 || std::exchange(c.asked, true)) result.wanted = 0;
  return result;
}

void Counters::reply(env::LinkId link, std::uint32_t request, Error error, const wire::CounterReply& result,
                     Epoch durable) {
  message_.clear();
  const std::size_t at = wire::begin_message(message_, wire::Type::call_reply, 0, context_.worker);
  message_.u32(request);
  message_.put(error);
  if (error == Error::ok) message_.put(result);
  wire::end_message(message_, at);
  clients_.reply_when_durable(link, durable, message_.view());
}

void Counters::view_changed() {
  std::erase_if(counters_, [&](const auto& counter) { return context_.catalog->table(counter.first) == nullptr; });
}

}  // namespace ndb::txn
