// Widens, drops, adds and moves the columns of a table of its own, while a client with an often outdated catalog writes
// values of the full width. Laws:
//   * the table is never rebuilt, and neither a data node nor a job refuses a row that fits it
//   * a row has the value of its last write in each column that this write knew, and the default in the newer ones,
//     also in those that have the name of a dropped one
#pragma once
#include <functional>
#include <map>
#include <set>

#include "pipe.h"

namespace ndb::simtest {

// One such change. It drops only columns that have a default. None: it would need a rebuild.
follow::Order draw_instant_change(Prng& prng, const meta::Table& t, meta::Column fresh);

class InstantChanges : public sim::Actor {
 public:
  InstantChanges(ClusterRun& run, std::uint64_t seed) : run_(run), prng_(~seed) {}

  void alter_now_and_then();  // until it is quiet
  bool busy() const { return alters_ || is_waiting_; }
  std::string note() const { return fmt::format("; {} instant changes, {} rows compared", accepted_, compared_); }

  Time act(Time now, client::ClientMachine& m) override;
  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override;
  void lost() override { is_waiting_ = false; }

 private:
  meta::Column new_column();
  follow::Order draw(const meta::Catalog& c);
  void compare(Bytes image);

  ClusterRun& run_;
  Prng prng_;
  TableId id_ = 0;
  meta::Tables::Pointer known_;                             // to the last request
  std::vector<std::map<std::string, std::string>> writes_;  // their values, by the default that only one column has
  std::set<std::size_t> may_be_dropped_;                    // an outdated client reads blanks there
  std::uint64_t columns_ = 0, accepted_ = 0, compared_ = 0;
  bool alters_ = false, is_waiting_ = false, reads_ = false;
  Time next_ = 0;
};

}  // namespace ndb::simtest
