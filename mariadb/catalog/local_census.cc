#include "local_census.h"

#include <set>

#include "local_objects.h"
#include "local_tables.h"
#include "os/files.h"
#include "standing.h"

namespace ndb::mariadb {
namespace {

constexpr Time kCensusPause = 250 * kMillisecond;
constexpr int kCensusPausePerWork = 50;  // many folders must not take much of the thread's time
constexpr std::size_t kExampleBytesMax = 80;

std::set<std::string> local_tables_in(const meta::Catalog& catalog) {
  std::set<std::string> tables;
  for (const std::string& database : shared_databases(catalog)) {
    for (const std::string& table : names_in(database, reg_ext)) {
      if (is_local_table({database, table})) tables.insert(fmt::format("{}.{}", database, table));
    }
  }
  return tables;
}

std::string first_few_of(const std::set<std::string>& names) {
  std::string list;
  for (const std::string& name : names) {
    if (list.size() + name.size() > kExampleBytesMax) return list.empty() ? list : list + ", ..";
    list += list.empty() ? ": " : ", ";
    list += name;
  }
  return list;
}

}  // namespace

LocalCensus& local_census() {
  static LocalCensus instance;
  return instance;
}

void LocalCensus::tend() {
  const Time began = os::monotonic_now();
  if (began < next_count_ || !is_outdated_.exchange(false)) return;
  const auto catalog = dictionary().catalog();
  if (!catalog) return;  // the first one outdates the count
  const std::set<std::string> tables = local_tables_in(**catalog);
  std::set<std::string> objects;
  for (const ObjectName& name : standing().local_objects()) objects.insert(name.title());
  next_count_ = began + kCensusPause + kCensusPausePerWork * (os::monotonic_now() - began);
  const std::lock_guard lock(mutex_);
  count_ = tables.size();
  examples_ = first_few_of(tables);
  object_count_ = objects.size();
  object_examples_ = first_few_of(objects);
}

std::string LocalCensus::notice(const std::string& server) const {
  const std::lock_guard lock(mutex_);
  std::string tables;
  if (count_ != 0) {
    tables = fmt::format("no backup has the {} local table{} that {} keeps in shared databases{}", count_,
                         count_ == 1 ? "" : "s", server, examples_);
  }
  if (object_count_ == 0) return tables;
  return fmt::format("{}{}{} keeps {} local object{} in shared databases (drop, or set ndb_share_existing){}", tables,
                     tables.empty() ? "" : "; ", server, object_count_, object_count_ == 1 ? "" : "s",
                     object_examples_);
}

}  // namespace ndb::mariadb
