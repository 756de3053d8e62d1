#include "activity.h"

#include <algorithm>

namespace ndb::compare {

namespace {

constexpr char kRenames[] = "com_rename_table";
constexpr char kAlterations[] = "com_alter_table";

}  // namespace

bool Activity::may_have_moved_tables() { return has_counted({kRenames, kAlterations}); }

bool Activity::may_have_changed(const ObjectName& name, bool has_partitioned_tables) {
  if (name.is_table()) {
    // A table that is created or altered has a new time, but an exchange of a partition gives it none.
    return has_partitioned_tables ? may_have_moved_tables() : has_counted({kRenames});
  }
  std::string word = name.is_database() ? "db" : name.kind;
  std::ranges::replace(word, ' ', '_');
  return has_counted({kRenames, "com_create_" + word, "com_alter_" + word});
}

Activity::Counts Activity::read_counts() {
  Counts counts;
  for (const Row& row : session_.rows("SHOW GLOBAL STATUS LIKE 'Com%'")) counts[lowered(row[0])] = row[1];
  return counts;
}

// Not every kind of object has both counters.
bool Activity::has_counted(const std::vector<std::string>& counters) {
  Counts now = read_counts();
  return std::ranges::any_of(counters, [&](const std::string& counter) { return now[counter] != counts_[counter]; });
}

}  // namespace ndb::compare
