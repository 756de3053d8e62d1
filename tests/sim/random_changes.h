// Somebody who changes the definitions and the rows of whatever tables a cluster has.
#pragma once
#include "lock_owner.h"
#include "pipe.h"

namespace ndb::simtest {

class RandomChanges : public sim::Actor {
 public:
  // With a `suffix`, another cluster does the same, and the two write to each other. The names of this one's tables end
  // with it. With the chance `rivalry`, it alters the others, and uses a name that the other cluster uses, too.
  // `statements`: it also makes several changes in one request.
  RandomChanges(ClusterRun& run, std::string suffix, double rivalry, bool statements)
      : run_(run), prng_(run.prng.next()), suffix_(std::move(suffix)), rivalry_(rivalry), statements_(statements) {}

  void alter_now_and_then();  // until it is quiet
  bool busy() const { return alters_ || writes_; }
  std::uint64_t accepted() const { return accepted_; }

  void answered(Time, const client::RequestResult& r, client::ClientMachine& m) override;
  Time act(Time now, client::ClientMachine& m) override;
  void lost() override {}

 private:
  meta::Column some_column();
  void name(meta::Table* t);
  follow::Order draw();
  follow::Order draw_alteration(const meta::Table& t);
  follow::Order draw_redefinition(const meta::Table& t);
  follow::Order draw_statement(const meta::Table& t);
  follow::Order draw_swap(const meta::Table& t, const meta::Table& other) const;

  ClusterRun& run_;
  Prng prng_;
  const std::string suffix_;
  const double rivalry_;
  const bool statements_;
  bool alters_ = false, writes_ = false;
  Time next_write_ = 0;
  std::uint64_t accepted_ = 0;
};

// Replaces those tables by copies, in which some columns have other types.
class RandomCopies : public LockOwner {
 public:
  using LockOwner::LockOwner;

 private:
  std::optional<meta::LockedTable> choose(const meta::Catalog& c) override;
  meta::Table redefine(const meta::Table& old) override;
  std::string convert(const meta::Table& old, const meta::Table& copy, Bytes image) override;
};

}  // namespace ndb::simtest
