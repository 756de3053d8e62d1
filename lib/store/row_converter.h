// Turns rows of one table into rows of another. Columns are matched by name, and those without a match get their
// default. Values of another type go through their text, except from integer to integer. Equal input always gives equal
// output.
#pragma once
#include "store/row.h"

namespace ndb::store {

// What becomes of the fractions of a second that a column has no digits for.
enum class Fractions : std::uint8_t {
  cut,      // as InnoDB does
  rounded,  // as the rebuilds of release 1.4 do, whose rows an archive or a feed may hold
  // For a rebuild, in which clients of 1.4 may take part: a value fits only if it is the same both ways.
  unambiguous,
};

class RowConverter {
 public:
  // REQUIRES: valid definitions
  RowConverter(const meta::Table& from, const meta::Table& to, Fractions fractions = Fractions::cut);
  const RowShape& from() const { return from_; }
  const RowShape& to() const { return to_; }
  // The column of `from` that one of `to` comes from. REQUIRES: there is one.
  std::uint16_t source(std::uint16_t column) const { return static_cast<std::uint16_t>(sources_[column]); }
  // Appends the image. A failure names the column. `last`, if given, is the value of the last column.
  Failure convert(Bytes image, Writer& out, const Value* last = nullptr) const;

 private:
  bool copy_stored(Bytes image, Writer& out) const;

  RowShape from_, to_;
  std::vector<int> sources_;  // by column of `to`; -1: none
  Fractions fractions_;
};

// "(7, 'Oslo')"
std::string key_text(const meta::Table& t, const RowShape& shape, Bytes key);

}  // namespace ndb::store
