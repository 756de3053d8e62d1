// The copies that ALTER TABLE fills never appear in the log. When one replaces its table, the log alters that table.
//
// A copy is *repeatable* if a replica gets its rows by running the ALTER TABLE itself. Another has invented values,
// or other rows than its table. The log keeps its rows until the exchange, and then empties and refills the table.
#pragma once
#include <map>
#include <memory>

#include "feed/net_changes.h"
#include "feed/value_parts.h"

namespace ndb::binlog {

bool is_interim(const meta::Table& t);  // a copy, or a table that is arriving from another engine
bool is_logged(const meta::Table& t);   // interim tables, hidden ones and the database `mysql` are not

// What the server that makes a copy knows beyond the two definitions.
struct CopyFacts {
  std::map<std::string, std::string> origins{};  // the old name of each renamed column; empty for a new column
  bool keeps_rows = false;                       // all of them, and no others
  bool depends_on_session = true;                // an expression or an sql_mode does, which the log does not repeat
  bool is_strict = false;
  bool has_long_values = false;  // outside their rows. They go with the source, so a late log may omit earlier changes
};
void describe_copy(const meta::Table& source, const CopyFacts& facts, meta::Table* copy);  // in its server_image
bool is_repeatable(const meta::Table& source, const meta::Table& copy);
void match_columns(meta::TableState* source, meta::TableState* copy);  // gives counterparts the same identity

// The rows of the interim tables whose creation the log has seen.
class CopiedRows {
 public:
  CopiedRows(feed::SpillSpace& space, feed::ValueParts& parts) : space_(space), parts_(parts) {}

  void begin(const meta::Table& t);
  void add(const feed::Change& change);                          // of an interim table or of its long values
  std::unique_ptr<feed::NetChanges> take(const meta::Table& t);  // null: they are unknown
  void discard(const meta::Table& t);
  void clear() { rows_.clear(); }

 private:
  feed::SpillSpace& space_;
  feed::ValueParts& parts_;
  std::map<TableId, std::unique_ptr<feed::NetChanges>> rows_;
};

}  // namespace ndb::binlog
