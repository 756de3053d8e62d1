// The groups of an aggregation, with their aggregates so far. A data node adds the rows of one batch and writes the
// groups into its answer; the client merges all answers. The result does not depend on the order of rows or answers,
// except for the rounding in sums of FLOAT and DOUBLE.
//
// Written groups follow each other: the key (group_keys.h), then the state of each aggregate (accumulator.h).
//
// Until finish(), each spelling of a collated text is a group of its own, so data nodes compute no collation keys.
#pragma once
#include <memory>
#include <vector>

#include "store/accumulator.h"
#include "store/group_keys.h"

namespace ndb::store {

class ComputedRows;

class Groups {
 public:
  // The shape has to outlive it. REQUIRES: the aggregation has passed its check().
  Groups(const RowShape& shape, Aggregation aggregation, std::size_t bytes_max = SIZE_MAX);

  const Aggregation& aggregation() const { return aggregation_; }
  std::size_t size() const { return keys_.size(); }
  std::size_t bytes() const;  // of memory, about; no less than write() writes
  bool too_large() const { return bytes() > bytes_max_ || size() > INT32_MAX; }
  std::size_t copies() const;  // a row adds at most so many times its size to bytes(), beside a constant

  std::size_t share_search();  // Expression::share_search()
  bool reads(std::uint16_t column) const;
  const meta::Column& argument(std::size_t n) const;   // of the n-th aggregate. REQUIRES: it has one
  bool is_undecided() const { return is_undecided_; }  // an expression was for some row, so the groups are useless

  void add(std::span<const Bytes> images);
  void write(Writer& w) const;
  bool merge(Bytes written);  // takes any bytes. False: they are malformed, and a part of them may have been merged
  void clear();
  // After the last row: joins the groups that are equal under their collations, and keeps the lowest of their keys.
  // Without GROUP BY there is one group then, even if there were no rows.
  void finish();

  // ---- results
  Value key(std::size_t group, std::size_t n) const;  // of the n-th column of GROUP BY
  const Accumulator& aggregate(std::size_t n) const { return accumulators_[n]; }
  // Whether a key, a minimum or a maximum stands for equal texts with different bytes, such as 'a' and 'A'.
  bool has_other_spellings() const;

 private:
  const RowShape& grouped_shape() const;
  const Aggregation& grouping() const;
  void make_room();
  void write_states(std::size_t group, Writer& w) const;
  std::string identity(std::size_t group) const;

  const RowShape* shape_;
  Aggregation aggregation_;
  std::size_t bytes_max_;
  std::shared_ptr<ComputedRows> computed_;  // null: it has no expressions
  GroupKeys keys_;
  std::vector<Accumulator> accumulators_;
  std::size_t room_ = 0;  // of the accumulators, in groups
  bool joined_spellings_ = false, is_undecided_ = false;
};

}  // namespace ndb::store
