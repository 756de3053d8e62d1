// One transaction of an alteration's pass (row_pass.h): some rows of the table get their derived rows in the tables
// that are being filled, or are verified. Like a WritePlan, it only computes requests from the results of earlier ones.
//
//   method         first request             second request            with the commit
//   insert         share-locks the rows                                inserts the derived rows
//   look_first     the same                  reads the first of each   inserts those of the rows that have none
//   compare        reads the rows            reads derived rows, parents
//   plan           whatever a WritePlan needs, under locks; it names the rows that do not fit
//   remove_parts                                                       removes the keys from the side table
//
// The first three cost a few hundred nanoseconds a row and explain nothing: they leave every row that is not as
// expected to a plan. `compare` needs no locks, because a row that a writer changes meanwhile only looks doubtful.
#pragma once
#include <memory>
#include <string>
#include <vector>

#include "client/constraints/write_plan.h"

namespace ndb::client {

class PassBatch {
 public:
  enum class Method : std::uint8_t { insert, look_first, compare, plan, remove_parts };
  // `intent`: fill or verify. REQUIRES: there are keys, and the catalog of the rules has the table.
  PassBatch(std::shared_ptr<Rules> rules, TableId table, Intent intent, Method method, std::vector<std::string> keys);

  // The next request. The first one begins with a row of the table, its anchor, unless it removes parts.
  Bytes operations() const { return request_.view(); }
  std::uint16_t count() const { return static_cast<std::uint16_t>(count_); }
  std::uint8_t flags() const { return commits_ ? wire::kCommit : wire::kBrief; }
  View view() const { return rules_->catalog().view; }  // whose rules it obeys
  void take(Bytes results);                             // the OpResults of a request that did not commit
  // Takes the rows of its keys in place of the first request. REQUIRES: it compares, and nothing was sent.
  void skip_reading(std::span<const Bytes> images);

  Method method() const { return method_; }
  const std::vector<std::string>& keys() const { return keys_; }
  std::size_t bytes() const { return bytes_; }  // of its largest request or answer
  // Once it is committed:
  const std::vector<std::string>& locked() const { return locked_; }        // keys that were left out
  const std::vector<std::string>& postponed() const { return postponed_; }  // their checks are too costly for one step
  const std::vector<std::string>& doubtful() const { return doubtful_; }
  const std::vector<Failure>& misfits() const { return misfits_; }

 private:
  struct Source {  // a row, and its operations in derived_.inserts
    std::size_t key, begin, end, count;
  };
  void add(wire::Op op, TableId table, std::uint64_t hash, Bytes key, std::uint8_t flags = 0);
  void follow_plan();
  void take_sources(std::span<const Bytes> images);
  bool derive(const TableRules& t, Bytes image, LongTexts& texts);
  void take_derived(Bytes results);
  Bytes operations_of(const Source& s) const { return derived_.inserts.view().substr(s.begin, s.end - s.begin); }

  const std::shared_ptr<Rules> rules_;
  const TableId table_;
  const Method method_;
  const std::vector<std::string> keys_;
  std::unique_ptr<WritePlan> plan_;
  Derivation derived_;  // a read in it stands for a parent that must exist
  std::vector<Source> sources_;
  Writer request_;
  std::size_t count_ = 0, bytes_ = 0;
  bool commits_ = false;
  bool anchored_ = false;  // the first read of derived rows follows one that only names the anchor
  std::vector<std::string> locked_, postponed_, doubtful_;
  std::vector<Failure> misfits_;
};

}  // namespace ndb::client
