// The AUTO_INCREMENT values of the rows that one statement writes to one table, while the verdicts on them may be
// outstanding. All calls also suit a table without such a column.
#pragma once
#include "server.h"

#include "auto_increment.h"
#include "binding.h"
#include "handler/row_writer.h"

namespace ndb::mariadb {

class RowNumbering {
 public:
  // All must outlive it.
  RowNumbering(const Binding& binding, handler::Transaction& x, AutoIncrement& counter)
      : binding_(binding), form_(binding.form()), x_(x), counter_(counter) {}
  ~RowNumbering() { counter_.set_least(0); }
  RowNumbering(const RowNumbering&) = delete;
  RowNumbering& operator=(const RowNumbering&) = delete;

  AutoIncrement& counter() const { return counter_; }
  NumberSource source() const { return {form_.in_use, &x_.cluster(), binding_.table()}; }
  handler::RowOrigin origin() const;  // of the present row
  // The numbers depend on whether this row is refused, and nothing could correct them afterwards.
  bool needs_verdict(const handler::NewRow& row, const handler::WritePolicy& policy) const;

  std::uint64_t number_in(Bytes image) const;  // 0: it has none that counts
  void note_given(Bytes image);                // the row is written, and its number was not generated
  void note_duplicate(Bytes image);            // ... is refused as a duplicate
  Failure raise_counter();                     // beyond the given numbers

  // The statement ends as if it had stopped at this row. It fails temporarily if a generated number was taken.
  Failure return_to(const handler::Refusal& refusal);
  // Prepares another number for the row in record[0], because its generated one is taken.
  Failure discard_taken(bool may_draw_again);

 private:
  const Binding& binding_;
  TABLE& form_;
  handler::Transaction& x_;
  AutoIncrement& counter_;
};

}  // namespace ndb::mariadb
