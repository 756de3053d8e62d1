// A table of the target cluster: keeps its definition in step with the source's, and turns lines into its rows.
#pragma once
#include "cli/tool.h"
#include "client/row_builder.h"
#include "input.h"

namespace ndb::apply {

class Target {
 public:
  // Creates the table if it is missing, without foreign keys. Adds the columns and ordered indexes that it lacks, and
  // drops the unique indexes that the source lacks. `lenient`: those stay, and the columns may have any order.
  Failure open(cli::Tool& tool, client::Cluster& cluster, meta::Table source, bool lenient);
  Failure use(const client::Table& table);  // as it is
  const client::Table& table() const { return table_; }
  // The image is empty if the line deletes the row.
  Failure convert(const Line& line, std::string* key, std::string* image);

 private:
  client::Table table_;
  client::RowBuilder rows_, keys_;
  client::JsonReader reader_{false};
  client::Record record_;
};

// The source has rebuilt a table. If the table here still is like its former version, it is rebuilt in the same way.
// `before`: its id here when that was first tried; 0 = unknown.
Failure rebuild(cli::Tool& tool, client::Cluster& cluster, meta::Table former, meta::Table source, TableId before);

// The definition is from before a rebuild that has happened here, and that has moved columns.
bool is_outdated(const meta::Table& source, const meta::Table& here);

Failure other_order(const std::string& table);  // of its columns

}  // namespace ndb::apply
