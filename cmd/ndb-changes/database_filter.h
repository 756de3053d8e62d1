// The option --database. A table that is renamed out of the chosen databases is dropped for the reader, and one that is
// renamed into them enters like an existing one, without its earlier rows.
#pragma once
#include <set>

#include "feed/batch.h"

namespace ndb::changes {

bool changes_objects(const feed::Batch& batch);  // views, triggers, routines or events

class DatabaseFilter {
 public:
  explicit DatabaseFilter(std::vector<std::string> databases) : databases_(std::move(databases)) {}

  // Valid until the next call, and as long as the original. REQUIRES: it gets every batch, and each has events.
  const feed::Batch& chosen_part_of(const feed::Batch& batch);

 private:
  bool is_chosen(std::string_view database) const;
  bool is_chosen(const meta::TableState& table) const;
  bool is_chosen(const feed::Change& change) const;
  void add(feed::Event event);

  const std::vector<std::string> databases_;
  std::set<TableId> side_tables_;  // of the chosen tables; they name no database
  feed::Batch part_;
};

}  // namespace ndb::changes
