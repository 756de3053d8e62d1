#include "client/counter.h"

#include "base/check.h"
#include "client/core.h"
#include "client/retry.h"
#include "store/counter_row.h"

namespace ndb::client {

using store::CounterRow;
using wire::CounterChange;
using wire::CounterReply;

namespace {
Retry counter_retry(Cluster& cluster) {
  Retry retry(cluster);
  retry.also(Remedy::wait_for_slot).also(Remedy::wait_for_operator).obey_lock_wait_timeout();
  return retry;
}
}  // namespace

Counter::Counter(Cluster& cluster, const Table& table, std::uint16_t column)
    : cluster_(cluster), table_(table), column_(column) {
  NDB_CHECK(table.definition().side != 0);
  NDB_CHECK(column < table.definition().columns.size());
}

Result<std::uint64_t> Counter::change(CounterChange change) {
  NDB_CHECK(change.step != 0);
  Retry retry = counter_retry(cluster_);
  for (int attempt = 0;; attempt++) {
    if (attempt == 3) change.flags |= CounterChange::kAhead;  // others keep taking what this client has granted
    const Result<CounterReply> reply = call(change, retry);
    if (!reply) return reply.failure();
    Failure failure;
    if (reply->wanted != 0) failure = grant(*reply);
    if (reply->before != 0) return +reply->before;
    // After a grant the holder has numbers, so the next attempt needs no pause.
    const bool has_granted = !failure;
    if (has_granted) failure = {Error::row_changed, {}};
    if (!retry.allows(failure)) return retry.explain(failure);
    if (!has_granted) retry.pause();
  }
}

void Counter::give_back(std::uint64_t first, std::uint64_t end) {
  Writer body;
  body.u32(table_.side().id());
  body.put(CounterChange{.least = first, .most = end, .flags = CounterChange::kGivesBack});
  (void)call_once(body.view());
}

Result<std::uint64_t> Counter::peek() {
  Retry retry = counter_retry(cluster_);
  const auto reply = call({.flags = CounterChange::kPeek}, retry);
  if (!reply) return reply.failure();
  return reply->ceiling != 0 ? +reply->before : after_rows();
}

Result<std::uint64_t> Counter::after_rows() {
  ScanOptions options;
  const auto catalog = cluster_.catalog();
  const meta::Table* now = catalog->table(table_.id());
  for (const meta::OrderedIndex& index : (now != nullptr ? *now : table_.definition()).ordered) {
    if (!index.ready || index.parts.front().column != column_) continue;
    options.range = {.index = index.id, .first = {}, .last = {}, .descending = !index.parts.front().descending};
    options.range->wanted = 1;
  }
  std::uint64_t next = 1;
  auto scan = cluster_.scan_fragments(table_, options);
  for (Bytes image; next == 1 || !options.range;) {
    const auto more = scan ? scan->next(&image) : scan.failure();
    if (!more) return more.failure();
    if (!*more) break;
    if (const Value v = table_.shape().get(image, column_); v.i > 0) next = std::max(next, v.u + 1);
  }
  return next;
}

// ---- the holder

Result<CounterReply> Counter::call(const CounterChange& change, Retry& retry) {
  Writer body;
  body.u32(table_.side().id());
  body.put(change);
  for (;;) {
    const Result<std::string> answer = call_once(body.view());
    if (answer && answer->size() < sizeof(CounterReply)) return Error::bad_message;
    if (answer) return load<CounterReply>(answer->data());
    if (!retry.allows(answer.failure())) return retry.explain(answer.failure());
    retry.pause();
    // A read finds the row's new primary, with the patience and the errors of any other operation.
    std::string image;
    if (Failure f = cluster_.read(table_.side(), CounterRow::key(), &image).failure()) return f;
  }
}

Result<std::string> Counter::call_once(Bytes body) {
  const TableId side = table_.side().id();
  const std::uint64_t hash = table_.side().shape().hash(CounterRow::key());
  detail::Core& core = *cluster_.core_;
  Result<std::string> answer(Error::stale_view);
  CallId id = 0;
  const auto ask = [&](ClientMachine& m) {
    if (!m.routing().knows(side)) return;
    const Route route = m.routing().row(side, hash);
    id = m.calls().start({route.node, route.worker, wire::Type::counter, std::string(body)});
    core.counter_calls++;
  };
  const auto answered = [&] {
    if (id != 0 && core.machine().calls().answered(id)) answer = core.machine().calls().take(std::exchange(id, 0));
    return id == 0;
  };
  if (core.exchange(ask, true, answered)) return answer;
  core.with([&](ClientMachine& m) { m.calls().cancel(id); });
  return Failure{Error::cancelled, "interrupted"};
}

// ---- the row

// It does not wait for the lock. The holder sees to it that the grant becomes durable.
Failure Counter::grant(const CounterReply& request) {
  Transaction x = cluster_.begin();
  CounterRow row;
  const Result<bool> exists = lock_row(x, &row);
  if (!exists) return exists.error() == Error::row_locked ? Failure{Error::lock_timeout, {}} : exists.failure();
  if (*exists && row.ceiling != request.ceiling) return (void)x.commit(false), Failure{};  // another was quicker
  const std::uint64_t from = row.holder == request.holder ? row.from : row.ceiling;
  return write_row(x, *exists, {std::max(row.ceiling, +request.wanted), request.holder, from});
}

// False: there is none yet. A new counter begins behind the rows that are there.
Result<bool> Counter::lock_row(Transaction& x, CounterRow* row) {
  std::string image;
  Result<bool> exists = x.read_key(table_.side(), CounterRow::key(), &image, Lock::exclusive, Wait::refuse);
  if (!exists) return exists;
  const Result<std::uint64_t> first = *exists ? std::uint64_t{0} : after_rows();
  if (!first) return first.failure();
  *row = *exists ? CounterRow::of(table_.side().shape(), image) : CounterRow{*first};
  return exists;
}

Failure Counter::write_row(Transaction& x, bool exists, const CounterRow& row) {
  const Table& side = table_.side();
  Failure f = x.add(exists ? wire::Op::replace : wire::Op::insert, side, CounterRow::key(), row.image(side.shape()));
  if (!f) f = x.commit(false);
  // Another client has created the row. Data nodes take every hidden table for a unique index.
  if (f.error == Error::unique_violation) return {Error::row_changed, {}};
  return f.error == Error::outcome_unknown ? Failure{Error::node_failure, {}} : f;
}

}  // namespace ndb::client
