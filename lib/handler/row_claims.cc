#include "handler/row_claims.h"

#include <array>
#include <atomic>

namespace ndb::handler {
namespace {

// Each has the high half of a row's hash, and the tick at which its claim ended. Ticks are even.
std::array<std::atomic<std::uint64_t>, 4096> claim_slots;
std::atomic<RowClaims::Tick> claim_clock{0};
constexpr RowClaims::Tick kClaimIsOpen = 1;

std::atomic<std::uint64_t>& claim_slot(std::uint64_t row) { return claim_slots[row % claim_slots.size()]; }
std::uint64_t claim_entry(std::uint64_t row, RowClaims::Tick tick) { return row >> 32 << 32 | tick; }

}  // namespace

RowClaims::Tick RowClaims::now() { return claim_clock; }

RowClaims::~RowClaims() {
  for (const std::uint64_t row : rows_) {
    std::uint64_t open = claim_entry(row, kClaimIsOpen);
    claim_slot(row).compare_exchange_strong(open, claim_entry(row, claim_clock.fetch_add(2)));
  }
}

bool RowClaims::claim(std::uint64_t row) {
  rows_.push_back(row);  // first, since it may throw
  std::uint64_t entry = claim_slot(row);
  do {
    const auto ended = static_cast<Tick>(entry);
    const bool is_recent = ended == kClaimIsOpen || ended - began_ < now() - began_;
    if (is_recent && entry == claim_entry(row, ended)) {
      rows_.pop_back();
      return false;
    }
  } while (!claim_slot(row).compare_exchange_weak(entry, claim_entry(row, kClaimIsOpen)));
  return true;
}

}  // namespace ndb::handler
