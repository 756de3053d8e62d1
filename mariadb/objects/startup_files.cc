#include "startup_files.h"

#include "os/files.h"
#include "trigger_files.h"

namespace ndb::mariadb {
namespace {

std::string file_with(const ObjectName& name) {
  if (name.family() == kViews) return *os::read_file(path_of(name.database, name.name, reg_ext));
  const auto table = table_of_trigger(name.database, name.name);
  return table ? *os::read_file(path_of(name.database, *table, TRG_EXT)) : "";
}

}  // namespace

StartupFiles::StartupFiles(const ObjectNames& shared) {
  if (opt_init_file == nullptr || mysqld_server_started != 0) return;
  for (const ObjectName& name : shared) {
    if (name.family() == kViews || name.family() == kTriggers) texts_[name] = file_with(name);
  }
}

void StartupFiles::note(const ObjectName& name) {
  if (texts_.contains(name)) texts_[name] = file_with(name);
}

void StartupFiles::forget(ObjectFamily family) {
  std::erase_if(texts_, [&](const auto& file) { return file.first.family() == family; });
}

// The version of a view is its whole file. That of a trigger is the time of its creation.
ObjectNames StartupFiles::changed(ObjectFamily family, const LocalObjects& kind, const Objects& now) const {
  ObjectNames names;
  for (const auto& [name, text] : texts_) {
    if (name.family() != family) continue;
    const std::optional<std::string> state = state_in(now, name);
    const bool is_replaced = state && text.find(kind.version(*state)) == std::string::npos;
    const bool is_dropped = !state && !text.empty() && file_with(name).empty();
    if (is_replaced || is_dropped) names.insert(name);
  }
  return names;
}

}  // namespace ndb::mariadb
