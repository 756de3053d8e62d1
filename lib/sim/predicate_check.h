// Is a history of transactions with predicate reads serializable? (Adya's graph: Weak Consistency, MIT, 1999.)
//
// Each row is inserted once, its value only grows, and it is deleted at most once. So it passes through any range of
// values at most once, and a read that lacks it came before its entry or after its exit. Each row names its writers in
// their order. Checked:
//   * a row that was read is a committed version, and fits the predicate
//   * every write of a committed transaction is there, none of an aborted one, all or none of an unknown one
//   * no read lacks a write that was acknowledged before the read began
//   * no cycle of write-write, write-read and read-write dependencies, also through rows that a read did not find
#pragma once
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/ids.h"

namespace ndb::sim {

using Writers = std::vector<std::uint64_t>;  // places in the history

struct PredicateTxn {
  enum class Outcome : std::uint8_t { committed, aborted, unknown } outcome = Outcome::unknown;
  struct Read {
    std::optional<std::uint64_t> key{};  // else all rows with a value in [low, high]
    std::uint64_t low = 0, high = UINT64_MAX;
    std::map<std::uint64_t, Writers> rows{};
  };
  std::vector<Read> reads{};
  std::map<std::uint64_t, std::optional<std::uint64_t>> writes{};  // the new value; nothing = deleted
  Time began = 0, ended = kNever;
};

// Empty, or what is wrong. `rows`: all that ever existed, after the last transaction.
std::string broken_history(const std::vector<PredicateTxn>& history, const std::map<std::uint64_t, Writers>& rows);

}  // namespace ndb::sim
