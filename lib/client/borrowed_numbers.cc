#include "client/borrowed_numbers.h"

namespace ndb::client {

// As many as it has used. A gap must not exhaust a type with few numbers left.
std::uint64_t BorrowedNumbers::Loan::spare_numbers(const wire::CounterChange& change) const {
  constexpr std::uint64_t kSingleDraws = 4, kSpareMax = 4096, kShareOfRest = 64;
  if (draws < kSingleDraws || cluster->catalog()->feature_level < wire::kLevelWithBorrowedNumbers) return 0;
  const std::uint64_t rest = (change.most - std::min(+change.most, change.after(next))) / change.step;
  return std::min({used, kSpareMax, rest / kShareOfRest});
}

void BorrowedNumbers::Loan::give_back() {
  if (next < end) Counter(*cluster, table, column).give_back(next, end);
  end = next;
}

Result<std::uint64_t> BorrowedNumbers::take(Cluster& cluster, const Table& table, std::uint16_t column,
                                            wire::CounterChange change) {
  auto known = loans_.find(table.id());
  if (known == loans_.end()) known = loans_.emplace(table.id(), Loan{&cluster, table, column}).first;
  Loan& loan = known->second;
  if (change.first(loan.next) >= loan.end || change.after(loan.next) > loan.end) {
    loan.give_back();
    wire::CounterChange larger = change;
    larger.count += loan.spare_numbers(change);
    Numbers numbers(cluster, table, column);
    const Result<std::uint64_t> first = larger.count == change.count ? numbers.take(change, 1) : numbers.borrow(larger);
    if (!first) return first;
    loan.next = *first;
    loan.end = larger.after(*first);
  }
  loan.draws++;
  loan.used += change.count;
  return change.first(std::exchange(loan.next, change.after(loan.next)));
}

bool BorrowedNumbers::raise(TableId table, std::uint64_t least) {
  const auto known = loans_.find(table);
  if (known == loans_.end()) return false;
  Loan& loan = known->second;
  loan.next = std::max(loan.next, std::min(least, loan.end));
  return least <= loan.end;
}

void BorrowedNumbers::give_up(TableId table) { loans_.erase(table); }

void BorrowedNumbers::give_back() {
  for (auto& [table, loan] : loans_) loan.give_back();
  loans_.clear();
}

}  // namespace ndb::client
