// Tablespaces, log file groups and their files.
#include <algorithm>

#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/old_levels.h"

namespace ndb::meta::rules {
namespace {

using DiskVerb = ChangeDiskObjects::Change;
using DiskLists = DiskObjects::Lists;

template <class List>
auto& entry_named(List& list, std::string_view name) {  // REQUIRES: it is there
  const auto found = std::ranges::find_if(list, [&](const auto& x) { return same_name(x.name, name); });
  NDB_CHECK(found != list.end());
  return *found;
}

CommandResult store_lists(Change& change, DiskLists lists, std::vector<std::uint64_t> ids = {}) {
  change.c.disk = DiskObjects(std::move(lists));
  change.view();
  change.changed();
  return done(std::move(ids));
}

CommandResult refuse_unless_optional(const ChangeDiskObjects& x, Error error, std::string text) {
  return x.if_needed ? nothing_to_do(std::move(text)) : refuse(error, std::move(text));
}

// A table that names this tablespace, or has rows in it. Null: there is none.
const Table* user_of(const Catalog& c, const Tablespace& space) {
  for (const auto& [id, t] : c.tables) {
    const bool named = same_name(t->tablespace, space.name) ||
                       (t->alteration.target && same_name(t->alteration.target->tablespace, space.name));
    if (named || t->disk.tablespace == space.id || std::ranges::count(t->disk.leaving_spaces, space.id) != 0)
      return t->owner != 0 ? c.table(t->owner) : t.get();
  }
  return nullptr;
}

std::size_t undo_files(const DiskObjects& objects) {
  std::size_t n = 0;
  for (const LogfileGroup& g : objects.groups()) n += g.files.size();
  return n;
}

Failure check_new_file(const Catalog& c, const ChangeDiskObjects& x, bool data) {
  if (auto wrong = wrong_file_name(x.file); !wrong.empty())
    return {Error::bad_file_name, fmt::format("file name '{:.300}' {}", x.file, wrong)};
  if (c.disk.has_file(x.file)) return {Error::disk_object_exists, fmt::format("file '{}' exists already", x.file)};
  if (x.bytes != 0 && ((data && x.bytes < kDataFileBytesMin) || x.bytes > kDataFileBytesMax))
    return {Error::bad_definition, fmt::format("INITIAL_SIZE takes 1M to {}", written_size(kDataFileBytesMax))};
  if (data ? c.disk.data_files() < kDataFilesMax : undo_files(c.disk) < kUndoFilesMax) return {};
  return {Error::bad_definition, fmt::format("a cluster takes at most {} {} files",
                                             data ? kDataFilesMax : kUndoFilesMax, data ? "data" : "undo")};
}

DataFileId append_file(DiskLists* lists, std::string_view space, std::string name, std::uint64_t bytes) {
  const DataFileId id = lists->next_id++;
  entry_named(lists->spaces, space).files.push_back({id, std::move(name), bytes / kSizeUnit * kSizeUnit});
  return id;
}

void append_grown_file(const Catalog& c, DiskLists* lists, std::string_view space, std::uint64_t bytes) {
  std::string name;
  for (std::uint32_t n = lists->next_id; name.empty() || c.disk.has_file(name); n++)
    name = fmt::format("{}{}.dat", kGrownFilePrefix, n);
  append_file(lists, space, std::move(name), bytes);
}

void take_growth(const ChangeDiskObjects& x, Tablespace* space) {
  if (x.grow_bytes != 0) space->grow_bytes = std::clamp(x.grow_bytes, kDataFileBytesMin, kDataFileBytesMax);
  if (x.max_bytes != 0) space->max_bytes = x.max_bytes;
  if (space->grow_bytes != 0 && space->max_bytes == 0) space->max_bytes = kDefaultMaxSize;
}

std::uint64_t size_of_new_file(const ChangeDiskObjects& x) { return x.bytes != 0 ? x.bytes : kInitialSize; }

Tablespace& append_space(DiskLists* lists, std::string_view name) {
  Tablespace& space = lists->spaces.emplace_back();
  space.id = lists->next_id++;
  space.name = name;
  if (!same_name(name, kDefaultTablespace)) return space;
  space.name = kDefaultTablespace;
  space.grow_bytes = kDefaultGrowth;
  space.max_bytes = kDefaultMaxSize;
  return space;
}

CommandResult create_tablespace(Change& change, const ChangeDiskObjects& x) {
  const DiskObjects& now = change.c.disk;
  if (now.space(x.name) != nullptr)
    return refuse_unless_optional(x, Error::disk_object_exists,
                                  fmt::format("tablespace \"{}\" exists already", x.name));
  const LogfileGroup* group = now.group(x.logfile_group);
  if (group == nullptr && !x.logfile_group.empty())
    return refuse(Error::no_such_disk_object, fmt::format("no such log file group: \"{}\"", x.logfile_group));
  if (now.spaces().size() - (now.space(kDefaultTablespace) != nullptr ? 1 : 0) >= kTablespacesMax)
    return refuse(Error::bad_definition, fmt::format("a cluster takes at most {} tablespaces", kTablespacesMax));
  if (auto f = check_new_file(change.c, x, true)) return refuse(std::move(f));
  DiskLists lists = now.lists();
  Tablespace& space = append_space(&lists, x.name);
  space.logfile_group = group != nullptr ? group->name : "";
  space.extent_bytes = x.extent_bytes;
  take_growth(x, &space);
  const DataFileId file = append_file(&lists, x.name, x.file, size_of_new_file(x));
  return store_lists(change, std::move(lists), {file});
}

CommandResult drop_datafile(Change& change, const Tablespace& space, const ChangeDiskObjects& x) {
  const auto file = std::ranges::find_if(space.files, [&](const DataFile& f) { return same_file(f.name, x.file); });
  if (file == space.files.end()) {
    return refuse_unless_optional(x, Error::no_such_disk_object,
                                  fmt::format("tablespace \"{}\" has no data file '{}'", space.name, x.file));
  }
  const DataFileId id = file->id;
  if (file->closed != 0) return nothing_to_do(fmt::format("data file '{}' is being dropped already", x.file), {id});
  const Table* user = user_of(change.c, space);
  if (user != nullptr && space.open_bytes() == file->bytes) {
    return refuse(Error::disk_object_in_use,
                  fmt::format("'{}' is the last data file of tablespace \"{}\", which table \"{}\" uses; add another "
                              "file first",
                              x.file, space.name, user->name));
  }
  DiskLists lists = change.c.disk.lists();
  std::vector<DataFile>& files = entry_named(lists.spaces, space.name).files;
  const auto same = files.begin() + (file - space.files.begin());
  user != nullptr ? void(same->closed = change.index) : void(files.erase(same));
  return store_lists(change, std::move(lists), {id});
}

CommandResult change_tablespace(Change& change, const ChangeDiskObjects& x) {
  const Catalog& c = change.c;
  DiskLists lists = c.disk.lists();
  const Tablespace* space = c.disk.space(x.name);
  const bool drops = x.change == DiskVerb::drop_datafile || x.change == DiskVerb::drop_tablespace;
  if (space == nullptr && (drops || !same_name(x.name, kDefaultTablespace))) {
    std::string text = fmt::format("no such tablespace: \"{}\"", x.name);
    return drops ? refuse_unless_optional(x, Error::no_such_disk_object, text)
                 : refuse(Error::no_such_disk_object, text);
  }
  if (x.change == DiskVerb::drop_datafile) return drop_datafile(change, *space, x);
  if (x.change == DiskVerb::drop_tablespace) {
    if (const Table* user = user_of(c, *space)) {
      return refuse(Error::disk_object_in_use,
                    fmt::format("table \"{}\" uses tablespace \"{}\"; drop or move it first", user->name, space->name));
    }
    std::erase(lists.spaces, *space);
    return store_lists(change, std::move(lists));
  }
  if (space == nullptr) append_space(&lists, x.name);
  if (x.change == DiskVerb::set_growth) {
    take_growth(x, &entry_named(lists.spaces, x.name));
    return lists == c.disk.lists() ? nothing_to_do("nothing to do") : store_lists(change, std::move(lists));
  }
  if (auto f = check_new_file(c, x, true))
    return f.error == Error::disk_object_exists ? refuse_unless_optional(x, f.error, f.text) : refuse(std::move(f));
  const DataFileId file = append_file(&lists, x.name, x.file, size_of_new_file(x));
  return store_lists(change, std::move(lists), {file});
}

CommandResult change_logfile_group(Change& change, const ChangeDiskObjects& x) {
  const Catalog& c = change.c;
  DiskLists lists = c.disk.lists();
  const LogfileGroup* group = c.disk.group(x.name);
  if (x.change == DiskVerb::create_logfile_group) {
    if (group != nullptr)
      return refuse_unless_optional(x, Error::disk_object_exists,
                                    fmt::format("log file group \"{}\" exists already", x.name));
    if (lists.groups.size() >= kLogfileGroupsMax)
      return refuse(Error::bad_definition,
                    fmt::format("a cluster takes at most {} log file groups", kLogfileGroupsMax));
    lists.groups.push_back({x.name, x.buffer_bytes, {}});
  } else if (group == nullptr) {
    return refuse_unless_optional(x, Error::no_such_disk_object, fmt::format("no such log file group: \"{}\"", x.name));
  }
  if (x.change == DiskVerb::drop_logfile_group) {
    const auto user = std::ranges::find(lists.spaces, group->name, &Tablespace::logfile_group);
    if (user != lists.spaces.end()) {
      return refuse(
          Error::disk_object_in_use,
          fmt::format("tablespace \"{}\" uses log file group \"{}\"; drop it first", user->name, group->name));
    }
    std::erase(lists.groups, *group);
    return store_lists(change, std::move(lists));
  }
  if (auto f = check_new_file(c, x, false))
    return f.error == Error::disk_object_exists ? refuse_unless_optional(x, f.error, f.text) : refuse(std::move(f));
  entry_named(lists.groups, x.name).files.push_back({x.file, size_of_new_file(x)});
  return store_lists(change, std::move(lists));
}

}  // namespace

CommandResult run(Change& change, const ChangeDiskObjects& x) {
  if (auto f = level_needed(change.c, kLevelWithDiskData)) return refuse(std::move(f));
  const bool group = x.change >= DiskVerb::create_logfile_group;
  if (auto wrong = wrong_name(x.name); !wrong.empty())
    return refuse(Error::bad_definition,
                  fmt::format("the name of the {} {}", group ? "log file group" : "tablespace", wrong));
  if (group) return change_logfile_group(change, x);
  return x.change == DiskVerb::create_tablespace ? create_tablespace(change, x) : change_tablespace(change, x);
}

CommandResult run(Change& change, const DataFileDrained& x) {
  const DataFile* file = change.c.disk.file(x.file);
  if (file == nullptr || file->closed == 0) return nothing_to_do("this file is not being dropped");
  std::string text = fmt::format("dropped data file '{}'", file->name);
  DiskLists lists = change.c.disk.lists();
  for (Tablespace& space : lists.spaces) std::erase(space.files, *file);
  change.c.disk = DiskObjects(std::move(lists));
  change.view();
  return {Error::ok, std::move(text), {x.file}, true};
}

CommandResult run(Change& change, const GrowTablespace& x) {
  const Tablespace* space = change.c.disk.space(x.tablespace);
  if (space == nullptr || !space->can_grow() || space->open_bytes() != x.from_bytes)
    return nothing_to_do("the tablespace has changed");
  DiskLists lists = change.c.disk.lists();
  if (change.c.disk.data_files() >= kDataFilesMax) {
    entry_named(lists.spaces, space->name).max_bytes = x.from_bytes;  // so that nodes stop waiting for it
  } else {
    const std::uint64_t most = std::min(space->max_bytes - x.from_bytes, kDataFileBytesMax);
    append_grown_file(change.c, &lists, space->name, std::clamp(x.by_bytes, kDataFileBytesMin, most));
  }
  change.c.disk = DiskObjects(std::move(lists));
  change.view();
  return done({x.tablespace});
}

TablespaceId default_tablespace(Change& change) {
  const Tablespace* space = change.c.disk.space(kDefaultTablespace);
  if (space != nullptr && space->open_bytes() != 0) return space->id;
  DiskLists lists = change.c.disk.lists();
  const Tablespace made = space != nullptr ? *space : append_space(&lists, kDefaultTablespace);
  append_grown_file(change.c, &lists, made.name,
                    std::max(std::min(made.grow_bytes, made.max_bytes), kDataFileBytesMin));
  store_lists(change, std::move(lists));
  return made.id;
}

void create_initial_disk_objects(Change& change) {
  const StoredConfig* config = change.c.config();
  if (config == nullptr || change.c.feature_level < kLevelWithDiskData) return;
  const auto first = std::ranges::find(config->nodes, NodeType::data, &ConfigNode::type);
  if (first == config->nodes.end()) return;
  for (const auto& [parameter, parse] : {std::pair{"InitialLogfileGroup", &initial_logfile_group},
                                         std::pair{"InitialTablespace", &initial_tablespace}}) {
    const auto value = first->values.find(parameter);
    const auto changes = parse(value != first->values.end() ? value->second : "");
    if (!changes) continue;  // the check of a configuration warns of a value that is wrong
    for (ChangeDiskObjects x : *changes) {
      if (!change.c.disk.groups().empty()) x.logfile_group = change.c.disk.groups().front().name;
      run(change, x);
    }
  }
}

}  // namespace ndb::meta::rules
