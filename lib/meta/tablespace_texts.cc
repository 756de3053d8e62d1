// Tablespaces and log file groups as people write them: names of files, sizes, statements and parameters.
#include <algorithm>
#include <cctype>
#include <charconv>
#include <set>

#include "base/text.h"
#include "meta/catalog.h"
#include "meta/names.h"
#include "meta/tablespaces.h"

namespace ndb::meta {

namespace {

using DiskChange = ChangeDiskObjects::Change;

constexpr std::string_view kSizeLetters = "KMGT";
constexpr std::size_t kInitialObjectsBytesMax = 16384;

std::vector<std::string_view> path_parts(std::string_view name) {
  std::vector<std::string_view> parts = split_words(name, "/");
  std::erase(parts, ".");
  return parts;
}

std::string enclosed(std::string_view text, char quote) {
  std::string out(1, quote);
  for (const char ch : text) out.append(ch == quote ? 2 : 1, ch);
  return out + quote;
}

// Both ndb-sql and MariaDB read backticks.
std::string object_name(std::string_view name) {
  const auto plain = [](unsigned char ch) { return std::isalnum(ch) != 0 || ch == '_'; };
  const bool bare = !name.empty() && std::isalpha(static_cast<unsigned char>(name.front())) != 0;
  return bare && std::ranges::all_of(name, plain) ? std::string(name) : enclosed(name, '`');
}

std::string size_option(std::string_view option, std::uint64_t bytes) {
  return bytes == 0 ? "" : fmt::format(" {} {}", option, written_size(bytes));
}

// `first` creates the object with the first file, and has its default name.
Result<std::vector<ChangeDiskObjects>> initial_objects(std::string_view value, ChangeDiskObjects first) {
  const bool space = first.change == DiskChange::create_tablespace;
  const auto bad = [](std::string text) { return Failure{Error::bad_definition, std::move(text)}; };
  if (value.size() > kInitialObjectsBytesMax) return bad(fmt::format("it has over {} bytes", kInitialObjectsBytesMax));
  const std::string_view option = space ? "extent_size" : "undo_buffer_size";
  std::vector<ChangeDiskObjects> changes;
  for (const std::string_view written : split_words(value, ";")) {
    const std::string_view item = trim(written);
    if (item.empty()) continue;
    const std::size_t at = item.find('=') != item.npos ? item.find('=') : item.rfind(':');
    const std::string_view key = trim(item.substr(0, at)), rest = at == item.npos ? "" : trim(item.substr(at + 1));
    const bool setting = at != item.npos && item[at] == '=';
    std::uint64_t bytes = 0;
    if (setting && same_name(key, "name")) {
      first.name = rest;
    } else if (!parse_size(rest, &bytes) || (setting && !same_name(key, option))) {
      return bad(fmt::format("'{}' is neither name=NAME, {}=SIZE nor FILE:SIZE", item, option));
    } else if (setting) {
      (space ? first.extent_bytes : first.buffer_bytes) = bytes;
    } else {
      if (auto wrong = wrong_file_name(key); !wrong.empty()) return bad(fmt::format("file name '{}' {}", key, wrong));
      if (space && (bytes < kDataFileBytesMin || bytes > kDataFileBytesMax))
        return bad(fmt::format("data file '{}' needs a size from 1M to {}", key, written_size(kDataFileBytesMax)));
      if (std::ranges::any_of(changes, [&](const ChangeDiskObjects& x) { return same_file(x.file, key); }))
        return bad(fmt::format("it names file '{}' twice", key));
      changes.push_back({space ? DiskChange::add_datafile : DiskChange::add_undofile, "", std::string(key), bytes});
    }
  }
  if (auto wrong = wrong_name(first.name); !wrong.empty()) return bad("its name " + wrong);
  if (changes.empty() || changes.size() > kDataFilesMax)
    return bad(fmt::format("it takes 1 to {} files, each as FILE:SIZE", kDataFilesMax));
  for (ChangeDiskObjects& x : changes) x.name = first.name;
  first.file = changes.front().file;
  first.bytes = changes.front().bytes;
  changes.front() = std::move(first);
  return changes;
}

}  // namespace

std::string wrong_file_name(std::string_view name) {
  if (name.size() > kFileNameBytesMax) return fmt::format("has more than {} bytes", kFileNameBytesMax);
  if (std::ranges::any_of(name, [](unsigned char ch) { return ch < ' ' || ch == 127; }))
    return "has a control character";
  const std::vector<std::string_view> parts = path_parts(name);
  if (name.starts_with('/') || std::ranges::count(parts, "..") != 0)
    return "leaves the node's directories: give a relative name, and choose the disk with FileSystemPathDataFiles";
  return parts.empty() || name.ends_with('/') ? "names no file" : "";
}

bool same_file(std::string_view a, std::string_view b) { return path_parts(a) == path_parts(b); }

bool parse_size(std::string_view text, std::uint64_t* bytes) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), *bytes);
  const std::string_view unit = text.substr(static_cast<std::size_t>(end - text.data()));
  if (error != std::errc{} || unit.size() > 1) return false;
  if (unit.empty()) return true;
  const std::size_t letter = kSizeLetters.find(static_cast<char>(std::toupper(static_cast<unsigned char>(unit[0]))));
  return letter != kSizeLetters.npos && !__builtin_mul_overflow(*bytes, std::uint64_t{1024} << (10 * letter), bytes);
}

std::string written_size(std::uint64_t bytes) {
  std::size_t letters = 0;
  for (; bytes != 0 && bytes % 1024 == 0 && letters < 3; letters++) bytes /= 1024;  // MySQL knows no T
  return fmt::format("{}{}", bytes, letters == 0 ? "" : kSizeLetters.substr(letters - 1, 1));
}

Result<std::vector<ChangeDiskObjects>> initial_logfile_group(std::string_view value) {
  return initial_objects(value, {DiskChange::create_logfile_group, "DEFAULT-LG"});
}

Result<std::vector<ChangeDiskObjects>> initial_tablespace(std::string_view value) {
  return initial_objects(value, {DiskChange::create_tablespace, "DEFAULT-TS"});
}

std::vector<ChangeDiskObjects> changes_that_create(const DiskObjects& objects) {
  std::vector<ChangeDiskObjects> changes;
  for (const LogfileGroup& g : objects.groups()) {
    for (const UndoFile& f : g.files) {
      ChangeDiskObjects& x = changes.emplace_back(ChangeDiskObjects{DiskChange::add_undofile, g.name, f.name, f.bytes});
      if (&f != g.files.data()) continue;
      x.change = DiskChange::create_logfile_group;
      x.buffer_bytes = g.buffer_bytes;
    }
  }
  for (const Tablespace& s : objects.spaces()) {
    bool exists = s.name == kDefaultTablespace;
    if (exists && (s.grow_bytes != kDefaultGrowth || s.max_bytes != kDefaultMaxSize)) {
      changes.push_back(
          {.change = DiskChange::set_growth, .name = s.name, .grow_bytes = s.grow_bytes, .max_bytes = s.max_bytes});
    }
    for (const DataFile& f : s.files) {
      if (f.closed != 0 || (exists && f.name.starts_with(kGrownFilePrefix))) continue;
      if (std::exchange(exists, true))
        changes.push_back({DiskChange::add_datafile, s.name, f.name, f.bytes});
      else
        changes.push_back({DiskChange::create_tablespace, s.name, f.name, f.bytes, s.logfile_group, s.extent_bytes, 0,
                           s.grow_bytes, s.max_bytes});
    }
  }
  return changes;
}

std::string statement_of(const ChangeDiskObjects& x) {
  const std::string name = object_name(x.name);
  const std::string file = enclosed(x.file, '\''), size = size_option("INITIAL_SIZE", x.bytes);
  const std::string growth = size_option("AUTOEXTEND_SIZE", x.grow_bytes) + size_option("MAX_SIZE", x.max_bytes);
  switch (x.change) {
    case DiskChange::create_tablespace:
      return fmt::format("CREATE TABLESPACE {} ADD DATAFILE {}{}{}{}{} ENGINE=NDB", name, file,
                         x.logfile_group.empty() ? "" : " USE LOGFILE GROUP " + object_name(x.logfile_group),
                         size_option("EXTENT_SIZE", x.extent_bytes), size, growth);
    case DiskChange::add_datafile:
      return fmt::format("ALTER TABLESPACE {} ADD DATAFILE {}{} ENGINE=NDB", name, file, size);
    case DiskChange::drop_datafile:
      return fmt::format("ALTER TABLESPACE {} DROP DATAFILE {} ENGINE=NDB", name, file);
    case DiskChange::set_growth:
      return fmt::format("ALTER TABLESPACE {}{} ENGINE=NDB", name, growth);
    case DiskChange::drop_tablespace:
      return fmt::format("DROP TABLESPACE {} ENGINE=NDB", name);
    case DiskChange::create_logfile_group:
      return fmt::format("CREATE LOGFILE GROUP {} ADD UNDOFILE {}{}{} ENGINE=NDB", name, file, size,
                         size_option("UNDO_BUFFER_SIZE", x.buffer_bytes));
    case DiskChange::add_undofile:
      return fmt::format("ALTER LOGFILE GROUP {} ADD UNDOFILE {}{} ENGINE=NDB", name, file, size);
    case DiskChange::drop_logfile_group:
      return fmt::format("DROP LOGFILE GROUP {} ENGINE=NDB", name);
  }
  return {};
}

ChangeDiskObjects file_for_room(const DiskObjects& objects, const Tablespace& space) {
  ChangeDiskObjects add{DiskChange::add_datafile, space.name, "", 0};
  add.bytes = std::clamp(space.open_bytes(), kInitialSize, kDataFileBytesMax);
  for (std::size_t n = space.files.size() + 1; add.file.empty() || objects.has_file(add.file); n++)
    add.file = fmt::format("data{}.dat", n);
  return add;
}

std::string full_sentence(const Catalog& c, const std::vector<TableId>& tables) {
  std::set<const Tablespace*> spaces;
  const auto note = [&](TableId id) {
    spaces.insert(c.table(id) ? c.disk.space(c.table(id)->disk.tablespace) : nullptr);
  };
  for (const TableId id : tables) {
    note(id);
    if (const Table* t = c.table(id)) std::ranges::for_each(t->alteration.tables, note);
  }
  spaces.erase(nullptr);
  if (spaces.size() != 1) return "a tablespace is full; 'ndb-mgm why' names it, and the statement that adds a file";
  const Tablespace& space = **spaces.begin();
  return fmt::format("tablespace \"{}\" is full; delete rows, or add a file: {}", space.name,
                     statement_of(file_for_room(c.disk, space)));
}

}  // namespace ndb::meta
