// What ndb_restore prints: messages, and rows as its options lay them out.
#pragma once
#include <map>
#include <string>
#include <vector>

#include "compat/layout.h"
#include "os/files.h"
#include "replay/restoration.h"

namespace ndb::restore {

using Definitions = std::map<std::uint32_t, meta::Table>;  // by their ids in the backup

void print_info(const std::string& message);       // "TIME INFO: ..", unless --verbose=0
std::string internal_name(const Restored& table);  // "zoo/def/animal"

// Whether an option asks for NDB's layout of rows.
bool wants_ndb_rows();

class RowPrinter {
 public:
  // With --tab, creates a file for each table.
  Failure open(const std::map<std::uint32_t, Restored>& tables, const Definitions& definitions);
  Failure print(const Restored& table, const std::vector<loading::TextField>& fields);
  Failure finish();

 private:
  struct Output {
    std::vector<meta::Column> columns;
    std::string path;  // empty: standard output
  };
  std::map<std::string, Output> outputs_;  // by Restored::from
  const Output* current_ = nullptr;
  std::string unwritten_;
  compat::ValueStyle style_;
  std::string separator_, line_end_, quote_, string_quote_;
};

}  // namespace ndb::restore
