// Requests for a table that has been rebuilt (rebuilt_table.h). The first one is refused, and teaches the client.
#include "client/rebuilt_table.h"
#include "client/transactions.h"

namespace ndb::client {

bool Transactions::names_rebuilt_table(const Slot& s) {
  if (!context_.follows_rebuilds || !context_.catalog) return false;
  bool names = false;
  TableId last = 0;
  for (Reader r(s.operations()); r.left() > 0;) {
    const auto op = r.get<wire::Operation>();
    r.raw(std::size_t{op.key_bytes} + op.payload_bytes);
    const TableId table = op.table;
    if (std::exchange(last, table) == table) continue;
    if (auto found = rebuilt_.contains(table) ? nullptr : RebuiltTable::find(*context_.catalog, table))
      rebuilt_[table] = std::move(found);
    names = names || rebuilt_.contains(table);
  }
  return names;
}

bool Transactions::may_be_rebuilt(const Slot& s, const wire::ExecuteReply& refusal) {
  if (!context_.follows_rebuilds || s.txn.begun) return false;
  return refusal.view > context_.catalog->view || names_rebuilt_table(s);
}

bool Transactions::follow_rebuilds(Slot& s, Handle h) {
  if (s.stage() != RequestStage::plain || !s.portion.first() || !names_rebuilt_table(s)) return true;
  const std::string operations(s.operations());
  s.message.truncate(kHead);
  std::uint32_t number = 0;
  for (Reader r(operations); r.left() > 0; number++) {
    const auto op = r.get<wire::Operation>();
    const Bytes key = r.raw(op.key_bytes), payload = r.raw(op.payload_bytes);
    const auto rebuilt = rebuilt_.find(op.table);
    if (rebuilt == rebuilt_.end()) {
      s.message.put(op);
      s.message.raw(key);
      s.message.raw(payload);
    } else if (const Error e = rebuilt->second->convert_operation(op, key, payload, s.message); e != Error::ok) {
      end_with(s, h, e);
      return s.stage() == RequestStage::ending;
    } else if (op.kind < wire::Op::insert) {
      s.converted_reads.emplace(number, rebuilt->second);
    }
  }
  s.request.needs_plan = true;
  name_anchor(s);
  return true;
}

Error Transactions::convert_results(Slot& s) {
  const std::string results(s.reply.view());
  s.reply.clear();
  Error misfit = Error::ok;
  std::uint32_t number = 0;
  for (Reader r(results); r.left() > 0 && !r.bad(); number++) {
    auto result = r.get<wire::OpResult>();
    std::string image(r.raw(result.bytes));
    for (auto [first, at] = s.converted_reads.equal_range(number); at != first && !image.empty();) {
      Writer former;
      if (const Error e = (--at)->second->convert_back(image, former); e != Error::ok) result.error = misfit = e;
      image = former.view();
    }
    result.bytes = static_cast<std::uint32_t>(image.size());
    s.reply.put(result);
    s.reply.raw(image);
  }
  return misfit;
}

// A row that the former definition cannot hold must not pass for a missing one.
void Transactions::finish_converted(Slot& s, Handle h, Error e, wire::TxnState state, bool answered) {
  const Error misfit = answered ? convert_results(s) : Error::ok;
  s.converted_reads.clear();
  if (misfit == Error::ok || (state != wire::TxnState::open && s.txn.writes)) return finish(s, h, e, state, answered);
  s.attempt.inside = state == wire::TxnState::open;
  finish(s, h, misfit, wire::TxnState::aborted, false);
}

}  // namespace ndb::client
