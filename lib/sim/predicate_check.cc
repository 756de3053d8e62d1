#include "base/text.h"
#include "sim/predicate_check.h"

#include <algorithm>
#include <set>

namespace ndb::sim {
namespace {

class Dependencies {
 public:
  Dependencies(const std::vector<PredicateTxn>& history, const std::map<std::uint64_t, Writers>& rows)
      : history_(history), rows_(rows), later_(history.size()) {
    for (const PredicateTxn& x : history) ended_.push_back(x.ended);
  }

  std::string broken() {
    if (std::string wrong = add_writes(); !wrong.empty()) return wrong;
    for (std::size_t t = 0; t < history_.size(); t++) {
      if (history_[t].outcome != PredicateTxn::Outcome::committed && !wrote_.contains(t)) continue;
      for (const PredicateTxn::Read& read : history_[t].reads) {
        if (std::string wrong = add_read(t, read); !wrong.empty()) return fmt::format("transaction {} {}", t, wrong);
      }
    }
    for (auto& after : later_) std::ranges::sort(after, {}, beginning());
    is_sorted_ = true;
    while (std::erase_if(choices_, [&](const Choice& c) { return decide_by_paths(c); }) != 0) {
    }
    return cycle();
  }

 private:
  struct Choice {  // the reader precedes the first, or follows the second
    std::size_t reader, enters, leaves;
  };

  struct Beginning {
    const PredicateTxn* history;
    Time operator()(std::uint32_t t) const { return history[t].began; }
  };
  Beginning beginning() const { return {history_.data()}; }

  void order(std::size_t before, std::size_t after) {
    if (before == after) return;
    std::vector<std::uint32_t>& all = later_[before];
    const auto place = is_sorted_ ? std::ranges::upper_bound(all, history_[after].began, {}, beginning()) : all.end();
    all.insert(place, static_cast<std::uint32_t>(after));
  }

  std::string add_writes() {
    std::map<std::size_t, std::size_t> found;
    for (const auto& [key, writers] : rows_) {
      for (std::size_t i = 0; i < writers.size(); i++) {
        if (writers[i] >= history_.size() || !history_[writers[i]].writes.contains(key))
          return fmt::format("row {} has a write that nobody made", key);
        found[writers[i]]++;
        wrote_.insert(writers[i]);
        if (i > 0) order(writers[i - 1], writers[i]);
      }
      for (std::size_t i = writers.size(); i-- > 1;) {
        if (history_[writers[i - 1]].ended == kNever)
          ended_[writers[i - 1]] = std::min(ended_[writers[i - 1]], ended_[writers[i]]);
      }
    }
    for (std::size_t t = 0; t < history_.size(); t++) {
      const PredicateTxn& x = history_[t];
      const bool counts = x.outcome == PredicateTxn::Outcome::committed ||
                          (x.outcome == PredicateTxn::Outcome::unknown && found[t] != 0);
      if (found[t] != (counts ? x.writes.size() : 0))
        return fmt::format("{} of the {} writes of transaction {} are there", found[t], x.writes.size(), t);
    }
    return {};
  }

  // False: the next version was acknowledged before the reader began.
  bool precedes(std::size_t reader, std::size_t writer) {
    order(reader, writer);
    return history_[writer].ended >= history_[reader].began;
  }

  std::string add_read(std::size_t t, const PredicateTxn::Read& read) {
    for (const auto& [key, seen] : read.rows) {
      if (!rows_.contains(key)) return fmt::format("has read row {}, which never existed", key);
    }
    const auto [first, last] = read.key ? rows_.equal_range(*read.key) : std::pair(rows_.begin(), rows_.end());
    for (auto candidate = first; candidate != last; ++candidate) {
      const auto& [key, writers] = *candidate;
      const auto fits = [&, k = key](std::uint64_t writer) {
        const std::optional<std::uint64_t> value = history_[writer].writes.at(k);
        return value && *value >= read.low && *value <= read.high;
      };
      if (const auto row = read.rows.find(key); row != read.rows.end()) {
        const Writers& seen = row->second;
        if (seen.empty() || std::ranges::mismatch(seen, writers).in1 != seen.end() || !fits(seen.back()))
          return fmt::format("has read a version of row {} that is not committed, or does not fit", key);
        order(seen.back(), t);
        if (seen.size() < writers.size() && !precedes(t, writers[seen.size()]))
          return fmt::format("has read an outdated version of row {}", key);
        continue;
      }
      const auto enters = std::ranges::find_if(writers, fits);
      const auto leaves = std::find_if_not(enters, writers.end(), fits);
      if (leaves != writers.end() && !decide_by_time({t, *enters, *leaves})) choices_.push_back({t, *enters, *leaves});
      if (enters != writers.end() && leaves == writers.end() && !precedes(t, *enters))
        return fmt::format("has missed row {}", key);
    }
    return {};
  }

  // Only transactions that overlap in time are followed. That may leave a choice open, but never makes a wrong one.
  bool reaches(std::size_t from, std::size_t to) const {
    std::set<std::size_t> seen{from};
    for (std::vector<std::size_t> open{from}; !open.empty();) {
      const std::size_t at = open.back();
      open.pop_back();
      if (at == to) return true;
      for (const std::size_t next : later_[at]) {
        if (history_[next].began > ended_[to]) break;
        if (seen.insert(next).second) open.push_back(next);
      }
    }
    return false;
  }

  void put_reader_last(const Choice& c) {
    if (c.leaves == c.reader) order(c.reader, c.enters);  // it has changed a row that it should have found
    order(c.leaves, c.reader);
  }

  bool decide_by_time(const Choice& c) {
    if (c.enters == c.reader || history_[c.leaves].began > ended_[c.reader]) return order(c.reader, c.enters), true;
    return ended_[c.enters] < history_[c.reader].began ? (put_reader_last(c), true) : false;
  }

  bool decide_by_paths(const Choice& c) {
    if (reaches(c.enters, c.reader)) return put_reader_last(c), true;
    return reaches(c.reader, c.leaves) ? (order(c.reader, c.enters), true) : false;
  }

  std::string cycle() const {
    std::vector<std::size_t> earlier(later_.size()), free;
    for (const auto& after : later_) {
      for (const std::size_t t : after) earlier[t]++;
    }
    for (std::size_t t = 0; t < earlier.size(); t++) {
      if (earlier[t] == 0) free.push_back(t);
    }
    for (std::size_t done = 0; done < free.size(); done++) {
      for (const std::size_t t : later_[free[done]]) {
        if (--earlier[t] == 0) free.push_back(t);
      }
    }
    const auto stuck = std::ranges::find_if(earlier, [](std::size_t n) { return n != 0; });
    if (stuck == earlier.end()) return {};
    return fmt::format("a cycle of dependencies leads to transaction {}", stuck - earlier.begin());
  }

  const std::vector<PredicateTxn>& history_;
  const std::map<std::uint64_t, Writers>& rows_;
  std::vector<std::vector<std::uint32_t>> later_;  // with repetitions; a range read has an edge for most rows
  bool is_sorted_ = false;                         // each of those lists, by the transactions' beginnings
  std::vector<Time> ended_;  // at the latest: one with an unknown outcome has ended before the next writer of its row
  std::set<std::size_t> wrote_;
  std::vector<Choice> choices_;
};

}  // namespace

std::string broken_history(const std::vector<PredicateTxn>& history, const std::map<std::uint64_t, Writers>& rows) {
  return Dependencies(history, rows).broken();
}

}  // namespace ndb::sim
