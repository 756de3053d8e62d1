// Frees segments of the value log (engine/value_log.h): it reads one, appends the rows whose remnants still point
// there, and changes those remnants in place. That needs neither locks nor redo, and each replica cleans on its own.
//
// It takes, in this order: the emptiest segment of a tablespace that runs short of places; a damaged one; one in a file
// that is being dropped. Otherwise it *scrubs*: it reads all segments, 1 MB a second, and compares their checksums.
//
// Rows that it cannot read stay behind. It then calls for a sweep, which finds their remnants and has them repaired.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "txn/context.h"
#include "txn/replicas.h"

namespace ndb::txn {

class Cleaner {
 public:
  struct Counters {
    std::uint64_t segments = 0, moved_bytes = 0, scrubbed_bytes = 0;
  };

  Cleaner(Context& context, Replicas& replicas) : context_(context), replicas_(replicas), log_(replicas.value_log()) {}

  void step();
  Time wake() const { return wake_; }
  bool take_sweep();  // true, once: rows have stayed behind
  const Counters& counters() const { return counters_; }
  bool has_room_to_drain(store::SpaceId space) const;

 private:
  enum class Phase : std::uint8_t { idle, reading, scrubbing, moving };

  void choose();
  std::optional<std::uint32_t> next_victim(bool* wanted);
  void scrub();
  void begin(std::uint32_t segment, Phase phase);
  void on_bytes();
  void move_rows();

  Context& context_;
  Replicas& replicas_;
  store::ValueLog& log_;
  Phase phase_ = Phase::idle;
  std::uint32_t segment_ = 0, offset_ = 0;
  std::string bytes_;  // of that segment
  Time next_step_ = 0, wake_ = kNever;
  std::size_t looked_at_ = 0, fruitless_ = 0;  // the last segment, and how many since the last victim
  std::size_t scrubbed_ = 0;
  Time next_scrub_ = 0;
  std::vector<std::uint32_t> left_;  // segments that were not empty afterwards
  Time check_left_at_ = kNever;
  Counters counters_;
};

}  // namespace ndb::txn
