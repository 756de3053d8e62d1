#include "node/own_transactions.h"

#include <algorithm>

namespace ndb::node {

void OwnTransactions::set_catalog(std::shared_ptr<const meta::Catalog> catalog) {
  routing_.emplace(std::move(catalog));
}

void OwnTransactions::start(std::uint64_t job, std::unique_ptr<client::PassBatch> batch, Ended ended) {
  if (session_ == 0) {  // no earlier process of this node has seen this version
    Writer name;
    name.u64(worker_.catalog().version);
    name.u16(node_);
    name.u8(worker_id_);
    session_ = block_hash(name.view()) | 1;
  }
  // Fragments remember one outcome for all numbers that are equal modulo kClientWritesMax.
  const auto has_its_slot = [&](const auto& t) {
    return (last_number_ - t.second.number) % limits::kClientWritesMax == 0;
  };
  do last_number_++;
  while (sent_.size() < limits::kClientWritesMax && std::ranges::any_of(sent_, has_its_slot));
  send({job, last_number_, std::move(batch), std::move(ended)}, wire::kBegin);
}

void OwnTransactions::abandon(std::uint64_t job) {
  for (auto& [request, t] : sent_) {
    if (t.job == job) t.ended = nullptr;
  }
}

void OwnTransactions::send(Transaction t, std::uint8_t flags) {
  body_.clear();
  wire::Execute head{++last_request_, wire::kAbort, 0, 0, t.number};
  if (t.ended) {
    body_.raw(t.portion.cut(t.batch->operations(), t.batch->count(), *routing_, limits::kReadBytesMax));
    body_.u64(t.batch->view());
    head.flags = static_cast<std::uint8_t>(flags | wire::kWithView | (t.portion.last() ? t.batch->flags() : 0));
    head.operations = t.portion.operations();
  }
  sent_.emplace(head.request, std::move(t));
  worker_.coordinator().on_request(head, body_.view(), txn::kOwnLink, session_);
}

void OwnTransactions::on_reply(Bytes body) {
  Reader r(body);
  const auto head = r.get<wire::ExecuteReply>();
  auto sent = sent_.extract(head.request);
  if (sent.empty()) return;
  Transaction& t = sent.mapped();
  if (head.state != wire::TxnState::open) {
    const Error why = head.error != Error::ok ? head.error : Error::txn_aborted;
    if (t.ended) t.ended(*t.batch, head.state == wire::TxnState::committed ? Error::ok : why);
    return;
  }
  NDB_CHECK(head.results == t.portion.operations());
  Bytes results = r.raw(r.left());
  if (!t.portion.first() || !t.portion.last()) {
    t.results.raw(results);
    results = t.results.view();
  }
  if (t.portion.last()) {
    t.batch->take(results);
    t.results.clear();
    t.portion = {};
  } else {
    t.portion.advance(Error::ok);
  }
  send(std::move(t), 0);
}

}  // namespace ndb::node
