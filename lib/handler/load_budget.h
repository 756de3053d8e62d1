// Decides when a load commits a part of its rows.
//
//   whole ──── it outgrows its budget ────▶ in parts: a commit follows each batch of a Loader, or else each step
#pragma once
#include "handler/write_buffer.h"

namespace ndb::handler {

class LoadBudget {
 public:
  struct Memory {
    std::uint64_t free_in_cluster = 0;  // of DataMemory, with each row counted once
    std::uint64_t for_client = 0;       // which keeps the transaction's own rows
  };
  static constexpr Footprint kStep{50'000, std::uint64_t{6} << 20};  // between two decisions

  // With `memory`, the load stays one transaction while it fits. Without, it commits in parts after its first step.
  explicit LoadBudget(std::function<Memory()> memory = {}) : memory_(std::move(memory)) {}

  bool must_commit(const Footprint& written, bool ends_batch);

 private:
  bool fits(const Footprint& written) const;

  std::function<Memory()> memory_;
  Footprint next_decision_ = kStep;
  bool is_in_parts_ = false;
};

}  // namespace ndb::handler
