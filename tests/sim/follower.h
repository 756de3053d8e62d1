// A client that keeps a copy of the test table from the change feed, as a second cluster does. Now and then it pauses,
// or starts a new reader at its position. Laws: each row's changes arrive exactly once and in order, in epochs that fit
// what the writers saw; and the copy at the end of an epoch holds exactly the transactions up to that epoch (I10).
#pragma once
#include <optional>

#include "client/feed_reader.h"
#include "keeper.h"
#include "spill_memory.h"

namespace ndb::simtest {

class Follower : public sim::Actor {
 public:
  // `small_ring`: the nodes may overwrite redo that it has not read.
  Follower(Rows& rows, std::uint64_t seed, bool small_ring) : rows_(rows), prng_(seed), small_ring_(small_ring) {}

  Time act(Time now, client::ClientMachine& m) override;
  void answered(Time, const client::RequestResult&, client::ClientMachine&) override {}
  void lost() override { reader_.reset(); }
  // At the end, in the quiet: reads the rest and compares. Fails the world. Returns a remark for the verdict.
  std::string check();
  bool pauses = true;    // now and then
  bool stalled = false;  // like a reader whose output is blocked

 private:
  void apply(const feed::Change& c);
  void compare_histories();

  struct Seen {
    std::uint64_t value;
    Epoch epoch;
  };
  Rows& rows_;
  Prng prng_;
  const bool small_ring_;
  SpillMemory spill_{256};
  std::optional<client::FeedReader> reader_;
  Epoch position_ = 0;
  Time pause_until_ = 0;
  bool missed_ = false;
  std::uint64_t changes_ = 0;
  std::map<std::uint64_t, std::uint64_t> copy_;                      // id -> value
  std::map<Epoch, std::map<std::uint64_t, std::uint64_t>> samples_;  // of the copy
  std::map<std::uint64_t, std::vector<Seen>> seen_;                  // by id
};

}  // namespace ndb::simtest
