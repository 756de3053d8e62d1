// ndb-history: applies the simulator's check of list-append histories to one that real clients have recorded.
//
// Each line of the standard input is a word, and its numbers:
//
//   committed N | aborted N | unknown N   transaction N begins, and has this outcome
//   read KEY ELEMENT..                    it has seen this list
//   locked KEY ELEMENT..                  the same, under a lock or in a snapshot
//   append KEY ELEMENT..                  it has appended these
//   final KEY ELEMENT..                   the list after the last transaction
//
// With --predicates it applies the check of sim/predicate_check.h. Transactions are numbered from 0, in their order:
//
//   committed BEGAN ENDED | aborted .. | unknown ..   the next transaction, with two times
//   key KEY | range LOW HIGH                          it has looked for these rows,
//   row KEY WRITER..                                  and found this one
//   write KEY [VALUE]                                 it has written or deleted a row
//   final KEY WRITER..                                a row that has ever existed, at the end
//
// Exit status: 0 the history is consistent, 1 it is not, 2 a line cannot be read.
#include <iostream>
#include <iterator>
#include <sstream>

#include "sim/append_check.h"
#include "sim/predicate_check.h"

namespace {

using ndb::sim::List;
using ndb::sim::ListTxn;

struct History {
  std::vector<ListTxn> transactions;
  std::map<std::uint64_t, List> final_lists;
};

bool add_line(const std::string& line, History* history) {
  static const std::map<std::string, ListTxn::Outcome> kOutcomes = {{"committed", ListTxn::Outcome::committed},
                                                                    {"aborted", ListTxn::Outcome::aborted},
                                                                    {"unknown", ListTxn::Outcome::unknown}};
  std::istringstream words(line);
  std::string word;
  std::uint64_t number = 0;
  if (!(words >> word >> number)) return false;
  const List elements{std::istream_iterator<std::uint64_t>(words), {}};
  if (!words.eof()) return false;
  if (const auto outcome = kOutcomes.find(word); outcome != kOutcomes.end()) {
    history->transactions.push_back({outcome->second, {}, {}, "transaction " + std::to_string(number)});
    return true;
  }
  if (word == "final") return history->final_lists.emplace(number, elements).second;
  if (history->transactions.empty()) return false;
  ListTxn& txn = history->transactions.back();
  if (word == "read" || word == "locked") {
    txn.reads.push_back({number, elements, word == "locked"});
    return true;
  }
  for (const std::uint64_t element : elements) txn.appends.emplace_back(number, element);
  return word == "append";
}

struct PredicateHistory {
  std::vector<ndb::sim::PredicateTxn> transactions;
  std::map<std::uint64_t, ndb::sim::Writers> final_lists;
};

bool add_line(const std::string& line, PredicateHistory* history) {
  using Outcome = ndb::sim::PredicateTxn::Outcome;
  static const std::map<std::string, Outcome> kOutcomes = {
      {"committed", Outcome::committed}, {"aborted", Outcome::aborted}, {"unknown", Outcome::unknown}};
  std::istringstream words(line);
  std::string word;
  std::uint64_t first = 0;
  if (!(words >> word >> first)) return false;
  const List rest{std::istream_iterator<std::uint64_t>(words), {}};
  if (!words.eof()) return false;
  if (const auto outcome = kOutcomes.find(word); outcome != kOutcomes.end() && rest.size() == 1) {
    const ndb::Time ended = outcome->second == Outcome::committed ? static_cast<ndb::Time>(rest[0]) : ndb::kNever;
    history->transactions.push_back({outcome->second, {}, {}, static_cast<ndb::Time>(first), ended});
    return true;
  }
  if (word == "final") return history->final_lists.emplace(first, rest).second;
  if (history->transactions.empty()) return false;
  ndb::sim::PredicateTxn& txn = history->transactions.back();
  if (word == "key") return txn.reads.push_back({.key = first}), true;
  if (word == "range" && rest.size() == 1) return txn.reads.push_back({.low = first, .high = rest[0]}), true;
  if (word == "row") return !txn.reads.empty() && txn.reads.back().rows.emplace(first, rest).second;
  return word == "write" && txn.writes.emplace(first, rest.empty() ? std::nullopt : std::optional(rest[0])).second;
}

template <class Kind>
int check() {
  Kind history;
  for (std::string line; std::getline(std::cin, line);) {
    if (add_line(line, &history)) continue;
    std::cerr << "ndb-history: cannot read the line '" << line << "'\n";
    return 2;
  }
  const std::string violation = ndb::sim::broken_history(history.transactions, history.final_lists);
  std::cout << history.transactions.size() << " transactions: " << (violation.empty() ? "consistent" : violation)
            << '\n';
  return violation.empty() ? 0 : 1;
}

}  // namespace

int main(int argc, char** argv) {  // NOLINT(bugprone-exception-escape): an exception may end it
  return argc > 1 && std::string(argv[1]) == "--predicates" ? check<PredicateHistory>() : check<History>();
}
