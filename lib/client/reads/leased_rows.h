// The rows that a client may read from its own memory, because their primary has promised that they will not change
// (txn/reads/row_leases.h).
//
//   const auto found = leased.find(now, wanted);
//   if (!found.image) { ... read the row as usual ...; leased.keep(later, wanted, found.generation, image); }
//
// No read waits for a lease. find() asks for one when a fragment is read twice within a term, and the answer comes with
// that read's. The rows outlast the term, and count again if the next lease finds their fragment unchanged.
//
// A lease knows nothing of DROP TABLE. So only SQL servers use it, which hear of each change before it returns.
#pragma once
#include <map>

#include "client/links/calls.h"
#include "client/reads/row_cache.h"
#include "wire/row_lease.h"

namespace ndb::client {

class LeasedRows {
 public:
  LeasedRows(Context& context, Calls& calls) : context_(context), calls_(calls) {}

  struct Wanted {
    const meta::Table& table;  // as the reader knows it
    std::uint64_t hash = 0;
    Bytes key;
    const Moment* moment = nullptr;  // of an open snapshot; null: the row as it is now
  };
  struct Found {
    std::optional<Bytes> image{};         // as in RowCache::find()
    RowCache::Generation generation = 0;  // 0: no lease covers the read
  };

  // ---- for the owner of the machine. `now` must be read after the read has begun, or ended.
  void set_capacity(std::size_t bytes) { cache_.set_capacity(bytes); }
  Found find(Time now, const Wanted& wanted);
  // REQUIRES: the read has followed find(), and was settled or in that snapshot.
  void keep(Time now, const Wanted& wanted, RowCache::Generation generation, Bytes image);

  // ---- for the machine
  bool is_asking() const { return !questions_.empty(); }
  void take_answers();

 private:
  struct Lease {
    wire::RowLease granted;
    RowCache::Generation generation = 0;
    std::optional<Time> last_read;
    Time until = 0;
    Time next_question = 0;  // kNever while one is under way
  };
  struct Question {
    CallId call = 0;
    FragmentRef fragment;
    Time asked = 0;
  };

  std::optional<Route> route_of(const Wanted& wanted);
  void follow_view();
  void ask(Time now, TableId table, const Route& route, Lease& lease);
  void take_answer(const Question& question);

  Context& context_;
  Calls& calls_;
  RowCache cache_;
  View view_ = 0;  // of the leases and the questions
  std::map<FragmentRef, Lease> leases_;
  std::vector<Question> questions_;
  RowCache::Generation last_generation_ = 0;
};

}  // namespace ndb::client
