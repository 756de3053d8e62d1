// Reads the beginning of a file in one way, and tells how well the rows fit the table and what their values show.
#pragma once
#include "load/layout.h"

namespace ndb::loading {

struct Trial {
  Layout layout;                         // with its title, its width and its spare fields
  std::size_t named = 0;                 // columns that the header names
  bool index = false;                    // as in FieldMap
  bool begins_well = false;              // with a header that has no fault, or with a row that fits
  std::size_t fitting = 0, misfits = 0;  // rows
  std::size_t nulls = 0;                 // written as an escape
  bool quoted_empty_text = false, unquoted_text = false;
  bool zero_byte = false;  // in a text
  // In columns that hold no text:
  std::size_t empty_values = 0;
  bool quoted_values = false;
  std::string null_word;
  bool decimal_point = false, decimal_comma = false, day_first = false, month_first = false;
};

Trial try_layout(Layout layout, const Sample& sample, const meta::Table& table, const FileOptions& options);

}  // namespace ndb::loading
