// Which column each field of a file goes to: by a header, by a list, or by the order of the table.
#pragma once
#include <optional>
#include <string>
#include <vector>

#include "load/records.h"
#include "meta/table.h"

namespace ndb::loading {

// A field is called by its name in the file, or by its number from 1.
struct FieldOptions {
  bool header = false;
  std::vector<std::string> columns{};  // of the fields, in order; "-" is none. Empty: all, or those of the header
  std::vector<std::string> ignored{};
  std::vector<std::pair<std::string, std::string>> renamed{};  // a field, and its column
  bool without_auto_increment = false;                         // a file without a header has no field for that column
  bool no_header = false;                                      // the first record is a row
  // What a later record is that equals the header. With `ask`, it is skipped only if it cannot be a row.
  enum class Repeated : std::uint8_t { ask, skip, keep };
  Repeated repeated_headers = Repeated::ask;

  bool begins_with_row() const { return !header && (no_header || !columns.empty()); }
};

struct FieldMap {
  static constexpr int kIgnored = -1;
  std::vector<int> columns;  // of the fields
  std::string problem;       // of the first field that has no column
  std::size_t named = 0;     // fields that were recognised by their names
  std::size_t unnamed = 0;   // at the end of the header; they are not among `columns`
  bool index = false;        // the first field has no name, and is ignored: pandas and R number the rows there
  bool blanks = false;       // some name has blanks around it

  bool is_header() const { return named > 0 && problem.empty(); }
  std::vector<std::string> column_names(const meta::Table& t) const;  // without the ignored fields
};

FieldMap map_names(const meta::Table& t, const FieldOptions& o, const std::vector<Bytes>& names);
FieldMap map_header(const meta::Table& t, const FieldOptions& o, const Record& header);
FieldMap map_positions(const meta::Table& t, const FieldOptions& o);
// As SELECT * writes them in MariaDB, if that differs: with virtual columns, and without invisible ones.
std::optional<FieldMap> map_selected(const meta::Table& t, const FieldOptions& o);
// Two of its words or more, and half of all, name columns, and no field is a number. Taking such a first record for a
// row could send all values to the wrong columns.
bool resembles_header(Bytes record, const meta::Table& t);

}  // namespace ndb::loading
