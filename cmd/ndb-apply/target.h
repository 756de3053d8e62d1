// A table of the target cluster: keeps its definition in step with the source's, and turns lines into its rows.
#pragma once
#include "cli/tool.h"
#include "client/row_builder.h"
#include "input.h"

namespace ndb::apply {

class Target {
 public:
  // Creates the table if it is missing, and adds the columns and ordered indexes that it lacks.
  Failure open(cli::Tool& tool, client::Cluster& cluster, const meta::Table& source);
  const client::Table& table() const { return table_; }
  // The image is empty if the line deletes the row.
  Failure convert(const Line& line, std::string* key, std::string* image);

 private:
  client::Table table_;
  client::RowBuilder rows_, keys_;
  client::JsonReader reader_;
  client::Record record_;
};

}  // namespace ndb::apply
