#include "meta/apply/apply_directories.h"

#include "base/probe.h"
#include "base/text.h"
#include "meta/automatic_directories.h"

namespace ndb::meta::rules {
namespace {

// Null: the step is done, or its index has been dropped or rebuilt.
const OrderedIndex* index_to_change(const Catalog& c, const DirectoryChange& step) {
  const Table* t = c.table(step.table);
  const OrderedIndex* index = t == nullptr ? nullptr : t->ordered_index(step.index);
  if (index == nullptr || t->owner != 0) return nullptr;
  const bool is_due = step.adds ? !index->has_directory() : index->automatic;
  return is_due ? index : nullptr;
}

Failure check_step(const Catalog& c, const DirectoryChange& step, const OrderedIndex& index) {
  const Table& t = *c.table(step.table);
  if (step.is_begun) return {Error::cancelled, "its job was rolled back"};
  if (Failure f = alteration_lock(c, t)) return f;
  if (has_table_lock(c, t.name)) return {Error::schema_busy, "its table is locked"};
  if (!step.adds || (index.ready && suits_automatic_directory(t, index))) return {};
  return {Error::bad_definition, "its definition does not allow that"};
}

}  // namespace

void continue_directories(Change& change, std::uint64_t job) {
  NDB_CHECK(directory_job(change.c) == nullptr);
  const auto own = [&]() -> Job& { return change.c.jobs.at(job); };  // each change replaces the catalog
  for (; !own().directories.empty(); own().directories.erase(own().directories.begin())) {
    const DirectoryChange step = own().directories.front();
    const OrderedIndex* index = index_to_change(change.c, step);
    if (index == nullptr) continue;
    const std::string subject = fmt::format("index '{}' of table '{}'", index->name, change.c.table(step.table)->name);
    const Failure obstacle = check_step(change.c, step, *index);
    const CommandResult result = obstacle ? refuse(obstacle) : change_directory(change, step, own().started_s);
    if (result.error != Error::ok) {
      NDB_PROBE("meta.directory_is_left_out");
      own().detail = fmt::format("{} {} directory: {}", subject, step.adds ? "has got no" : "keeps its", result.text);
      continue;
    }
    if (result.ids.empty()) {
      own().directories.erase(own().directories.begin());
    } else {
      own().directories.front().is_begun = true;
      change.c.jobs.at(result.ids.front()).pace = own().pace;
    }
    return;
  }
}

}  // namespace ndb::meta::rules
