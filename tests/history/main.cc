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
// Exit status: 0 the history is consistent, 1 it is not, 2 a line cannot be read.
#include <iostream>
#include <iterator>
#include <sstream>

#include "sim/append_check.h"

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

}  // namespace

int main() {  // NOLINT(bugprone-exception-escape): an exception may end it
  History history;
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
