// What an aggregation with expressions groups instead of the table's rows: narrow rows with the columns that it uses,
// and a BIGINT for each expression.
#pragma once
#include "store/aggregation.h"
#include "store/expression.h"

namespace ndb::store {

class ComputedRows {
 public:
  // The shape has to outlive the result.
  static Result<ComputedRows> make(const RowShape& source, const Aggregation& aggregation);

  const RowShape& shape() const { return shape_; }
  const Aggregation& aggregation() const { return aggregation_; }  // the same one, in terms of these rows
  std::size_t share_search() { return Expression::share_search(expressions_); }
  bool reads(std::uint16_t column) const;  // of the source
  // The result lasts until the next call. Nothing: an expression is undecided for one of the rows.
  std::optional<std::span<const Bytes>> compute(std::span<const Bytes> images);

 private:
  bool lay_out(std::span<const Bytes> images);
  bool fill_computed(std::size_t number, std::span<const Bytes> images);
  void fill_copied(std::size_t number, std::span<const Bytes> images);

  const RowShape* source_ = nullptr;
  RowShape shape_;  // a constant key, the expressions, and then the copied columns
  Aggregation aggregation_;
  std::vector<Expression> expressions_;
  std::vector<std::uint16_t> copied_;
  std::size_t items_ = 0;  // of all expressions
  std::string rows_;
  std::vector<char*> starts_;  // of each row
  std::vector<Bytes> images_;
};

}  // namespace ndb::store
