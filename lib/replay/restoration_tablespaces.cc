// The tablespaces of a restore.
#include <algorithm>

#include "admin/status.h"
#include "admin/tablespaces.h"
#include "base/text.h"
#include "replay/restoration.h"

namespace ndb::restore {

namespace {

// One that exists is used as it is, unless an interrupted restore has left it with some of its files.
template <class Object>
bool lacks_files(const Object* here, const Object& stored) {
  return here == nullptr || std::ranges::all_of(here->files, [&](const auto& file) {
           return std::ranges::any_of(stored.files, [&](const auto& f) { return meta::same_file(f.name, file.name); });
         });
}

meta::DiskObjects missing_disk_objects(const meta::DiskObjects& stored, const meta::DiskObjects& here,
                                       const std::set<std::string>* used) {
  meta::DiskObjects::Lists lists = stored.lists();
  std::erase_if(lists.spaces, [&](const meta::Tablespace& s) {
    return (used != nullptr && !used->contains(lowered(s.name))) || !lacks_files(here.space(s.name), s);
  });
  std::erase_if(lists.groups, [&](const meta::LogfileGroup& g) {
    const bool needed =
        used == nullptr || std::ranges::count(lists.spaces, g.name, &meta::Tablespace::logfile_group) != 0;
    return !needed || !lacks_files(here.group(g.name), g);
  });
  return meta::DiskObjects(std::move(lists));
}

}  // namespace

Failure Restoration::create_tablespaces(schema::Executor& executor, const meta::Catalog& catalog,
                                        std::map<std::uint32_t, meta::Table>* definitions,
                                        const std::deque<std::uint32_t>& missing) {
  std::set<std::string> used;
  for (const std::uint32_t id : missing) {
    const meta::Table& t = definitions->at(id);
    if (!t.tablespace.empty() || wants_disk(t))
      used.emplace(t.tablespace.empty() ? meta::kDefaultTablespace : lowered(t.tablespace));
  }
  const bool all = whole_backup_ && options_.schema && !options_.exclude_missing_tables;
  const meta::DiskObjects wanted = options_.skip_disk_objects
                                       ? meta::DiskObjects()
                                       : missing_disk_objects(disk_objects_, catalog.disk, all ? nullptr : &used);
  for (meta::ChangeDiskObjects change : changes_that_create(wanted)) {
    change.if_needed = true;
    if (const Failure f = executor.in_turn([&] { return admin::change_disk_objects(tool_, change); })) {
      return {f.error, fmt::format("{}: {}; --no-restore-disk-objects uses the default tablespace instead",
                                   statement_of(change), f.sentence())};
    }
  }
  for (const std::uint32_t id : missing) {
    meta::Table& t = definitions->at(id);
    const auto takes_rows = [&](const meta::DiskObjects& objects) {
      return objects.space(t.tablespace) != nullptr && objects.space(t.tablespace)->open_bytes() != 0;
    };
    if (t.tablespace.empty() || takes_rows(wanted) || takes_rows(catalog.disk)) continue;
    tool_.note(fmt::format("warning: table '{}' uses the default tablespace instead of '{}'", t.name, t.tablespace));
    t.tablespace.clear();
  }
  return {};
}

}  // namespace ndb::restore
