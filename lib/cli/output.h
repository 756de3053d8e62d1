// What tools print on stdout: tables for people, tab-separated values for shells, JSON for programs.
//
//   table  columns padded with blanks, names of columns in capitals, first letter of nothing changed
//   tsv    one line of names in small letters, then one line a row; tabs and line ends inside a value become blanks
//   json   one object on one line, always with "format_version" and "changed"
#pragma once
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "view/numbers.h"

namespace ndb::cli {

enum class Format { table, json, tsv };
std::optional<Format> find_format(std::string_view word) noexcept;

class Table {
 public:
  explicit Table(std::vector<std::string> names) : names_(std::move(names)) {}
  Table& row(std::vector<std::string> values);  // as many as there are names
  bool empty() const { return rows_.empty(); }
  std::string text(Format format) const;  // table or tsv; with a line end
  void print(Format format) const;

 private:
  std::vector<std::string> names_;
  std::vector<std::vector<std::string>> rows_;
};

void print(std::string_view text);  // on stdout, as it is
void print_line(std::string_view text);
// The object with "changed" as its second member, when it does not say so itself.
std::string with_changed(std::string_view json_object, bool changed);

using view::join_ids;
using view::show_bytes;
using view::show_count;
using view::show_seconds;
using view::show_when;

}  // namespace ndb::cli
