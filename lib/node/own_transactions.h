// Runs the transactions of passes (client/constraints/pass_batch.h) at this worker's own coordinator, without a link in
// between. They are ordinary transactions, so failovers, reorganisations, epochs and snapshots treat them like those of
// clients.
#pragma once
#include <functional>
#include <map>
#include <memory>
#include <optional>

#include "client/constraints/pass_batch.h"
#include "client/portion.h"
#include "txn/worker.h"

namespace ndb::node {

class OwnTransactions {
 public:
  // `error`: ok if it was committed.
  using Ended = std::function<void(const client::PassBatch& batch, Error error)>;
  OwnTransactions(const txn::WorkerOptions& options, txn::Worker& worker)
      : node_(options.node), worker_id_(options.worker), worker_(worker) {}

  void set_catalog(std::shared_ptr<const meta::Catalog> catalog);
  // `ended` is called from on_reply(). REQUIRES: the worker admits transactions, and has the primary of the first key.
  void start(std::uint64_t job, std::unique_ptr<client::PassBatch> batch, Ended ended);
  void abandon(std::uint64_t job);  // its transactions end at their next request, and tell nobody
  void on_reply(Bytes body);

 private:
  struct Transaction {
    std::uint64_t job = 0, number = 0;
    std::unique_ptr<client::PassBatch> batch;
    Ended ended;
    client::Portion portion{};
    Writer results{};  // of earlier portions
  };
  void send(Transaction t, std::uint8_t flags);

  const NodeId node_;
  const WorkerId worker_id_;
  txn::Worker& worker_;
  std::optional<client::Routing> routing_;
  std::uint64_t session_ = 0, last_number_ = 0;
  std::uint32_t last_request_ = 0;
  std::map<std::uint32_t, Transaction> sent_;  // by request
  Writer body_;
};

}  // namespace ndb::node
