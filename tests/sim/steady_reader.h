// A client that writes rows which nobody changes, and then reads the whole table again and again, slowly: a few rows at
// a time, with pauses in which nodes die and rows move. Law: a scan gives each of these rows exactly once, and no row
// twice.
#pragma once
#include <set>

#include "keeper.h"

namespace ndb::simtest {

class SteadyReader : public sim::Actor {
 public:
  SteadyReader(Rows& rows, std::uint64_t seed) : all_(rows), prng_(seed) {}

  Time act(Time now, client::ClientMachine& m) override;
  void answered(Time now, const client::RequestResult& r, client::ClientMachine& m) override;
  void lost() override;
  bool is_idle() const { return !writing_; }
  std::uint64_t scans() const { return scans_; }
  static constexpr std::uint64_t kFirst = 2'000'000, kRows = 150;

 private:
  void write(client::ClientMachine& m);
  void read(client::ClientMachine& m);
  void judge();

  Rows& all_;
  Prng prng_;
  std::uint64_t written_ = 0, scans_ = 0;
  std::size_t note_ = 0;
  bool writing_ = false;
  client::ScanHandle scan_ = client::kNoScan;
  std::set<std::uint64_t> seen_;
};

}  // namespace ndb::simtest
