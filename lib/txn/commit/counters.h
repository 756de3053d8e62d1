// The AUTO_INCREMENT counters whose rows (store/counter_row.h) have their primary on this worker.
//
// A counter lives in memory, under a name that no other one ever has: its *holder*. It gives out only numbers that the
// committed row grants to this holder, and asks its callers to write those grants. So the counter needs no part in
// failovers, reorganisations or recovery: its successor has another name, and continues from the row's ceiling.
#pragma once
#include <map>

#include "store/counter_row.h"
#include "txn/commit/clients.h"
#include "txn/replicas.h"
#include "wire/counter.h"

namespace ndb::txn {

class Counters {
 public:
  Counters(Context& context, const Replicas& replicas, Clients& clients)
      : context_(context), replicas_(replicas), clients_(clients) {}

  void on_call(const wire::Message& m, env::LinkId link);
  void view_changed();
  std::uint64_t peek(const Replica& side) const;  // as wire::FragmentSize::next_number

 private:
  struct Counter {
    std::uint64_t holder = 0, next = 0;
    std::uint64_t before = 0;              // `next` before the last change; 0 = it cannot return there
    std::uint64_t taken = 0, skipped = 0;  // under the present grant
    std::uint64_t ceiling = 0, durable_ceiling = 0;
    Epoch epoch = 0;     // `ceiling` is durable with it
    bool asked = false;  // a caller is raising `ceiling`
    void take_back(const wire::CounterChange& change);
    std::uint64_t next_under(const store::CounterRow& row) const;
    std::uint64_t headroom(const wire::CounterChange& change) const;
  };
  Error find_primary(const Clients::Client& client, TableId table, env::Right right, const Replica** primary) const;
  Counter& follow(TableId table, const store::CounterRow& row);
  static wire::CounterReply apply(Counter& c, const store::CounterRow& row, const wire::CounterChange& change);
  void reply(env::LinkId link, std::uint32_t request, Error error, const wire::CounterReply& result = {},
             Epoch durable = 0);

  Context& context_;
  const Replicas& replicas_;
  Clients& clients_;
  const std::string key_ = store::CounterRow::key();
  std::map<TableId, Counter> counters_;  // by side table
  std::uint64_t holders_ = 0;            // named so far
  Writer message_;
};

}  // namespace ndb::txn
