#include "txn/monitoring/inspector.h"

namespace ndb::txn {

void Inspector::on_call(const wire::Message& m, env::LinkId link) {
  const Clients::Client* client = clients_.find(link);
  if (client == nullptr) return;
  work::Doing doing("answering for ndbinfo");
  Reader in(m.body);
  const std::uint32_t request = in.u32();
  const auto call = in.get<wire::InspectionCall>();
  Writer result;
  // A client that does not read its answers gets short ones.
  const bool swamped = context_.step_overfull() || context_.out->backlog(link) > limits::kFrameBytesFull;
  const Error error = in.bad() ? Error::bad_message : swamped ? Error::too_many_open : answer(*client, call, result);
  work::add_bytes(result.size());
  Writer& w = context_.writer(link);
  const std::size_t at = wire::begin_message(w, wire::Type::call_reply, 0, context_.worker);
  w.u32(request);
  w.put(error);
  w.raw(result.view());
  wire::end_message(w, at);
}

Error Inspector::answer(const Clients::Client& client, const wire::InspectionCall& call, Writer& w) {
  if (client.restricted && !client.restricted->has(wire::kInspect.right)) return Error::not_authorised;
  if (!context_.in_sync(context_.node)) return Error::not_ready;
  switch (call.what) {
    case wire::Inspection::figures:
      w.put(figures());
      return Error::ok;
    case wire::Inspection::memory:
      list_memory({call.table, static_cast<FragmentId>(call.argument)}, w);
      return Error::ok;
    case wire::Inspection::counters:
      list_counters({call.table, static_cast<FragmentId>(call.argument)}, w);
      return Error::ok;
    case wire::Inspection::sizes:
      list_sizes(client, {call.table, static_cast<FragmentId>(call.argument)}, w);
      return Error::ok;
    case wire::Inspection::all_locks:
      list_locks(client, call, w);
      return Error::ok;
    case wire::Inspection::waits:
      list_waits(client, w);
      return Error::ok;
    case wire::Inspection::compact:
      if (const Error e = check_writer(client, call.table); e != Error::ok) return e;
      w.u64(compactor_.request_pass());
      return Error::ok;
    case wire::Inspection::compacted:
      w.u8(compactor_.has_passed(call.argument) ? 1 : 0);
      return Error::ok;
    case wire::Inspection::postpone_indexes:
      if (const Error e = check_writer(client, call.table); e != Error::ok) return e;
      index_builder_.postpone(call.table);
      return Error::ok;
    case wire::Inspection::build_indexes:
      if (const Error e = check_writer(client, call.table); e != Error::ok) return e;
      w.u8(index_builder_.resume(call.table) ? 1 : 0);
      return Error::ok;
  }
  return Error::bad_message;
}

Error Inspector::check_writer(const Clients::Client& client, TableId table) const {
  if (context_.catalog->table(table) == nullptr) return Error::no_such_table;
  if (!clients_.allows(client, env::Right::write, table)) return Error::no_write_right;
  const NodeId single = context_.catalog->single_user;
  return single != 0 && client.api_node != single ? Error::single_user : Error::ok;
}

wire::WorkerFigures Inspector::figures() const {
  const WorkerCounters& c = context_.counters;
  const std::uint64_t ring = persistence_.logs() ? persistence_.disk().layout().capacity() : 0;
  return {.process = process_,
          .uptime_s = static_cast<std::uint64_t>((context_.now - std::min(started_, context_.now)) / kSecond),
          .redo_bytes = ring,
          .redo_used_bytes = ring == 0 ? 0 : ring - std::min(ring, persistence_.ring_room()),
          .reads = c.reads,
          .writes = c.writes,
          .commits = c.commits,
          .aborts = c.aborts,
          .lock_waits = c.lock_waits,
          .scans = c.scans,
          .scanned_rows = c.scanned_rows,
          .copied_rows = c.copied_rows,
          .moved_rows = c.moved_rows,
          .lookup_calls = c.lookup_calls,
          .lookup_keys = c.lookup_keys,
          .lookup_rows = c.lookup_rows};
}

void Inspector::list_memory(FragmentRef from, Writer& w) const {
  w.u8(0);
  for (std::size_t listed = 0; listed < wire::kReplicasListedMax; listed++) {
    const Replica* r = replicas_.next(&from);
    if (r == nullptr) return;
    const store::Fragment& f = r->rows;
    const std::uint64_t hash_index = f.bytes() - f.row_bytes() - f.ordered().bytes();
    w.put(wire::ReplicaMemory{r->ref.table, r->ref.fragment, false, 0, f.rows(), f.row_bytes(), hash_index});
    f.ordered().each_complete([&](const store::Tree& tree) {
      w.put(wire::ReplicaMemory{r->ref.table, r->ref.fragment, true, tree.order().id(), f.rows(), tree.bytes(), 0});
    });
  }
  w.patch<std::uint8_t>(0, 1);
}

void Inspector::list_counters(FragmentRef from, Writer& w) const {
  w.u8(0);
  for (std::size_t listed = 0; listed < wire::kReplicasListedMax; listed++) {
    const Replica* r = replicas_.next(&from);
    if (r == nullptr) return;
    wire::ReplicaCounters counters = r->counters.exact();
    counters.table = r->ref.table;
    counters.fragment = r->ref.fragment;
    w.put(counters);
  }
  w.patch<std::uint8_t>(0, 1);
}

void Inspector::list_sizes(const Clients::Client& client, FragmentRef from, Writer& w) const {
  w.u8(0);
  for (std::size_t left = wire::kSizesListedMax; left > 0; left--) {
    const Replica* r = replicas_.next(&from);
    if (r == nullptr) return;
    work::add(1);
    if (r->is_primary()) {
      w.put(size_of(client, *r));
    } else if (left == 1) {  // the next call goes on behind it
      w.put(wire::FragmentSize{r->ref.table, r->ref.fragment});
    }
  }
  w.patch<std::uint8_t>(0, 1);
}

wire::FragmentSize Inspector::size_of(const Clients::Client& client, const Replica& r) const {
  const std::uint64_t ordered = r.rows.ordered().bytes();
  wire::FragmentSize size{r.ref.table, r.ref.fragment, r.rows.rows(), r.rows.bytes() - ordered + r.rows.disk_bytes(),
                          ordered};
  if (r.table.table->purpose == meta::Purpose::side) {
    const bool may_read = clients_.allows(client, env::Right::read, r.ref.table);
    size.next_number = may_read ? numbers_.peek(r) : wire::FragmentSize::kUnknown;
  }
  if (const std::uint64_t writes = r.counters.exact().writes(); writes != 0)
    size.written_s =
        context_.out->unix_ms(writes == r.counters.reported.writes ? r.counters.written_at : context_.now) / 1000;
  return size;
}

void Inspector::list_locks(const Clients::Client& client, const wire::InspectionCall& call, Writer& w) const {
  // Clients::allows() passes a table that has been dropped.
  const auto visible = [&](TableId table) {
    return context_.catalog->table(table) != nullptr && clients_.allows(client, env::Right::read, table);
  };
  std::vector<wire::RowLock> locks;
  w.u64(locks_.list_from(call.argument, visible, &locks));
  for (const wire::RowLock& lock : locks) w.put(lock);
}

void Inspector::list_waits(const Clients::Client& client, Writer& w) const {
  std::vector<WaitEdge> waits = deadlocks_.waits();
  std::erase_if(waits, [&](const WaitEdge& wait) { return !clients_.allows(client, env::Right::read, wait.table); });
  w.u8(waits.size() > wire::kWaitsListedMax ? 1 : 0);
  waits.resize(std::min(waits.size(), wire::kWaitsListedMax));
  for (const WaitEdge& wait : waits)
    w.put(
        wire::ListedWait{wire::id_of_transaction(wait.waiter), wire::id_of_transaction(wait.blocker), wait.waited_us});
}

}  // namespace ndb::txn
