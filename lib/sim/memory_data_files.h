// A worker's data files in memory, for tests and the simulator. Requests end when the simulator says so, in any order.
// A crash keeps any sectors of the writes under way, and may bring a removed file back. Faults: damage that stays,
// reads that fail or return wrong bytes once, a full device, a lost file, and writes that fail.
#pragma once
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/prng.h"
#include "store/data_files.h"

namespace ndb::sim {

class MemoryDataFiles : public store::DataFiles {
 public:
  std::map<store::FileId, std::uint64_t> list() override;
  void create(store::FileId file, std::uint64_t bytes, std::uint64_t tag) override;
  void remove(store::FileId file) override;
  void write(store::FileId file, std::uint64_t offset, std::shared_ptr<const std::string> bytes,
             std::uint64_t tag) override;
  void read(store::FileId file, std::uint64_t offset, std::size_t bytes, std::uint64_t tag) override;
  void submit() override {}
  bool take(Done* done) override;
  std::string name_of(store::FileId file) const override;

  // ---- the simulator's side
  std::size_t pending() const { return requests_.size(); }
  void complete_one(Prng& prng);  // any. REQUIRES: pending() != 0
  void crash(Prng& prng);
  void wipe();  // the files are gone
  void set_full(bool full) { full_ = full; }
  void break_writes() { broken_ = true; }  // until the next crash
  void set_read_faults(double chance) { read_faults_ = chance; }
  void damage(Prng& prng, double share);  // of the sectors that were written
  void lose_files() { files_.clear(); }   // REQUIRES: no process uses them
  std::uint64_t bytes_read() const { return bytes_read_; }

 private:
  static constexpr std::size_t kSector = 128;
  struct File {
    std::uint64_t bytes = 0;
    std::string written;  // from its beginning; zeros follow
  };
  struct Request {
    enum class Kind : std::uint8_t { create, write, read } kind;
    store::FileId file;
    std::uint64_t tag, offset, bytes;
    std::shared_ptr<const std::string> data{};
  };
  struct Ended {
    std::uint64_t tag;
    Failure failure{};
    std::string bytes{};
  };
  void put(const Request& write, std::size_t from, std::size_t bytes);
  Ended carry_out(const Request& r, Prng& prng);

  std::map<store::FileId, File> files_, removed_;
  std::vector<Request> requests_;
  std::deque<Ended> ended_;
  std::set<std::pair<store::FileId, std::uint64_t>> faulted_;  // the next read there is right
  std::string taken_;
  bool full_ = false, broken_ = false;
  double read_faults_ = 0;
  std::uint64_t bytes_read_ = 0;
};

}  // namespace ndb::sim
