#include "database_filter.h"

#include <algorithm>

#include "base/text.h"
#include "sql_text.h"

namespace ndb::changes {

bool changes_objects(const feed::Batch& batch) {
  return std::ranges::any_of(batch.changes, [](const feed::Change& c) {
    return c.operation < feed::Operation::define && c.table->definition->name == "mysql.ndb_objects";
  });
}

bool DatabaseFilter::is_chosen(std::string_view database) const {
  return std::ranges::any_of(databases_, [&](const std::string& name) { return same_name(name, database); });
}

bool DatabaseFilter::is_chosen(const meta::TableState& table) const {
  return table && is_chosen(database_of(*table.table));
}

bool DatabaseFilter::is_chosen(const feed::Change& change) const {
  const meta::Table& table = *change.table->definition;
  return table.owner != 0 ? side_tables_.contains(table.id) : is_chosen(database_of(table));
}

void DatabaseFilter::add(feed::Event event) {
  if (const auto& database = event.database_after ? event.database_after : event.database_before) {
    if (!is_chosen(database->name)) return;
  } else if (!event.storage) {
    const bool was_chosen = is_chosen(event.before), stays_chosen = is_chosen(event.after);
    if (!was_chosen && !stays_chosen) return;
    if (was_chosen) side_tables_.erase(event.before->side);
    if (stays_chosen) side_tables_.insert(event.after->side);
    if (!stays_chosen) event.after = event.newest = {};
    if (!was_chosen && event.before) {
      event.before = {};
      event.existing = true;
    }
  }
  part_.events.push_back(std::move(event));
}

const feed::Batch& DatabaseFilter::chosen_part_of(const feed::Batch& batch) {
  part_ = batch;
  part_.events.clear();
  for (const feed::Event& event : batch.events) add(event);
  std::erase_if(part_.changes, [&](const feed::Change& change) { return !is_chosen(change); });
  part_.omits_accounts = batch.omits_accounts && is_chosen("mysql");
  return part_;
}

}  // namespace ndb::changes
