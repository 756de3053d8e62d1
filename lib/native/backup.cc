#include "native/backup.h"

#include <algorithm>
#include <charconv>

#include "base/text.h"
#include "os/files.h"

namespace ndb::native {

namespace {

constexpr std::uint32_t kHostOrder = 0x12345678;
constexpr std::uint32_t kSectionWordsMax = 1u << 24;
constexpr int kDepthMax = 6;  // of directories

// "BACKUP-<id>.<node>.ctl"
bool parse_name(const std::string& name, std::uint32_t* id, std::uint32_t* node) {
  constexpr std::string_view kBegin = "BACKUP-", kEnd = ".ctl";
  if (!name.starts_with(kBegin) || !name.ends_with(kEnd)) return false;
  const char* end = name.data() + name.size() - kEnd.size();
  auto first = std::from_chars(name.data() + kBegin.size(), end, *id);
  if (first.ec != std::errc{} || first.ptr == end || *first.ptr != '.') return false;
  auto second = std::from_chars(first.ptr + 1, end, *node);
  return second.ec == std::errc{} && second.ptr == end;
}

void find_files(const std::string& directory, int depth, std::map<std::uint32_t, std::vector<FileSet>>* found) {
  auto names = os::list_directory(directory);
  if (!names || depth > kDepthMax) return;
  for (const std::string& name : *names) {
    const std::string path = directory + "/" + name;
    std::uint32_t id = 0, node = 0;
    if (os::is_directory(path)) {
      find_files(path, depth + 1, found);
    } else if (parse_name(name, &id, &node)) {
      const std::string stem = fmt::format("{}/BACKUP-{}", directory, id), of = fmt::format(".{}", node);
      (*found)[id].push_back({path, stem + "-0" + of + ".Data", stem + of + ".log", node});
    }
  }
}

// A list of properties: one word with kind (upper half) and key, then a word, or a length and bytes.
struct Property {
  std::uint32_t key = 0, number = 0;
  Bytes bytes;
};
bool next_property(Bytes* list, Property* p) {
  if (list->size() < 8) return false;
  const std::uint32_t head = big_endian(list->data());
  p->key = head & 0xffff;
  p->number = big_endian(list->data() + 4);
  p->bytes = {};
  list->remove_prefix(8);
  if (head >> 16 == 0) return true;
  const std::size_t padded = (std::size_t{p->number} + 3) / 4 * 4;
  if (head >> 16 > 2 || padded > list->size()) return false;
  p->bytes = list->substr(0, p->number);
  if (head >> 16 == 1 && !p->bytes.empty()) p->bytes.remove_suffix(1);  // its NUL
  list->remove_prefix(padded);
  return true;
}

void set_property(const Property& p, Column* c) {
  const bool yes = p.number != 0;
  switch (p.key) {
    case 1000:
      c->name = p.bytes;
      break;
    case 1003:
      c->unit = p.number;
      break;
    case 1005:
      c->units = p.number;
      break;
    case 1006:
      c->key = yes;
      break;
    case 1007:
      c->on_disk = p.number == 1;
      break;
    case 1008:
      c->nullable = yes;
      break;
    case 1010:
      c->distributes = yes;
      break;
    case 1013:
      c->type = static_cast<Type>(p.number);
      break;
    case 1014:
      c->precision = p.number;
      break;
    case 1015:
      c->scale = p.number;
      break;
    case 1016:
      c->length = p.number;
      break;
    case 1017:
      c->auto_increment = yes;
      break;
    case 1019:
      c->length_bytes = p.number;
      break;
    case 1021:
      if (p.bytes.size() > 4) c->default_value = p.bytes.substr(4, big_endian(p.bytes.data()));
      break;
    default:
      break;
  }
}

bool parse_table(Bytes list, Table* t) {
  constexpr std::uint32_t kFirstOfColumn = 1000, kEndOfColumn = 1999, kEndOfTable = 999;
  Property p;
  std::string name;
  std::uint32_t partitions = 0;
  while (next_property(&list, &p)) {
    if (p.key == kEndOfTable) break;
    if (p.key == kFirstOfColumn) t->columns.emplace_back();
    if (p.key >= kFirstOfColumn && p.key != kEndOfColumn) {
      if (t->columns.empty()) return false;
      set_property(p, &t->columns.back());
    }
    if (p.key == 1) name = p.bytes;
    if (p.key == 2) t->id = p.number;
    if (p.key == 19) t->index_of = p.bytes;
    if (p.key == 128) t->fragments = p.number;
    if (p.key == 4) t->logged = p.number != 0;
    if ((p.key == 27 || p.key == 30) && !p.bytes.empty()) t->has_server_definition = true;
    if (p.key == 127) t->balance = ~p.number;
    if (p.key == 159) t->fully_replicated = p.number != 0;
    if (p.key == 131) t->tablespace = p.number;
    if (p.key == 160) partitions = p.number;
  }
  if (t->fully_replicated && partitions != 0) t->fragments = partitions;  // each node group has a fragment for each
  constexpr std::uint32_t kBinaryCollation = 63;
  for (Column& c : t->columns) {  // ENUM and SET: a last byte of 32 is no padding
    c.has_members = c.type == Type::character && c.collation() == kBinaryCollation;
    if (c.has_members) c.type = Type::binary;
  }
  const std::size_t first = name.find('/'), last = name.rfind('/');
  if (first == std::string::npos || first == last) return false;
  t->database = name.substr(0, first);
  t->name = name.substr(last + 1);
  constexpr std::string_view kParts = "NDB$BLOB_";
  if (t->name.starts_with(kParts)) {
    const char* end = t->name.data() + t->name.size();
    const auto id = std::from_chars(t->name.data() + kParts.size(), end, t->parts_of);
    t->holds_parts =
        id.ec == std::errc{} && id.ptr != end && std::from_chars(id.ptr + 1, end, t->parts_column).ec == std::errc{};
    if (!t->holds_parts) return false;
  }
  return t->id != 0 && !t->columns.empty();
}

ForeignKey parse_foreign_key(Bytes list) {
  const auto numbers = [](Bytes bytes) {
    std::vector<std::uint32_t> all;
    for (Reader r(bytes); r.left() >= sizeof(std::uint32_t);) all.push_back(r.u32());
    return all;
  };
  ForeignKey key;
  for (Property p; next_property(&list, &p);) {
    if (p.key == 1) key.name = p.bytes.substr(p.bytes.rfind('/') + 1);  // "<parent>/<child>/<name>"
    if (p.key == 4) key.parent = p.number;
    if (p.key == 6) key.child = p.number;
    if (p.key == 12) key.on_update = p.number;
    if (p.key == 13) key.on_delete = p.number;
    if (p.key == 19) key.parent_columns = numbers(p.bytes);
    if (p.key == 21) key.columns = numbers(p.bytes);
  }
  return key;
}

void add_disk_object(ObjectKind kind, Bytes list, Backup* b) {
  const bool file = kind >= ObjectKind::data_file;
  DiskObject object;
  object.kind = kind;
  std::uint32_t id = 0;
  for (Property p; next_property(&list, &p);) {
    if (p.key == (file ? 100U : 1U)) object.name = p.bytes;
    if (p.key == (file ? 103U : 3U)) id = p.number;
    if (p.key == (file ? 104U : 1001U)) object.parent = p.number;
    if (p.key == (file ? 107U : 1000U)) object.bytes |= p.number;
    if (file && p.key == 106) object.bytes |= std::uint64_t{p.number} << 32;
  }
  b->disk_objects[id] = std::move(object);
}

Failure read_control(BackupFile& file, Backup* b) {
  constexpr std::uint32_t kDefinition = 5, kGcp = 6;
  const auto header = read_header(file);
  if (!header) return header.failure();
  if (header->kind != 1) return file.damaged("it is no control file");
  while (true) {
    auto end = file.at_end();
    if (!end) return end.failure();
    if (*end) return {};
    auto head = file.read(8);
    if (!head) return head.failure();
    const std::uint32_t kind = big_endian(head->data()), words = big_endian(head->data() + 4);
    if (words < 2 || words > kSectionWordsMax) return file.damaged("a section has an impossible length");
    auto body = file.read((std::size_t{words} - 2) * 4);
    if (!body) return body.failure();
    if (kind == kGcp && body->size() >= 8) {
      b->start_gcp = big_endian(body->data());
      b->stop_gcp = big_endian(body->data() + 4) + 1;
    }
    if (kind != kDefinition || body->size() < 4) continue;
    Table t;
    t.kind = static_cast<ObjectKind>(big_endian(body->data()));
    if (t.kind == ObjectKind::foreign_key) b->foreign_keys.push_back(parse_foreign_key(body->substr(4)));
    if (t.kind >= ObjectKind::tablespace && t.kind <= ObjectKind::undo_file)
      add_disk_object(t.kind, body->substr(4), b);
    const bool wanted = t.kind == ObjectKind::system_table || t.kind == ObjectKind::user_table ||
                        t.kind == ObjectKind::unique_index || t.kind == ObjectKind::ordered_index;
    if (!wanted) continue;
    if (!parse_table(body->substr(4), &t)) return file.damaged("the definition of a table cannot be read");
    const std::uint32_t id = t.id;
    b->tables[id] = std::move(t);
  }
}

}  // namespace

Result<Header> read_header(BackupFile& file) {
  constexpr std::size_t kBytes = 48;
  auto bytes = file.read(kBytes);
  if (!bytes) return bytes.failure();
  if (load<std::uint32_t>(bytes->data() + 0x24) != kHostOrder)
    return file.damaged("it comes from a machine with another byte order, which this program does not read");
  return Header{big_endian(bytes->data() + 0x14), big_endian(bytes->data() + 0x18)};
}

Result<Backup> open_backup(const std::string& directory, std::uint32_t id, std::uint32_t node,
                           const std::string& password) {
  std::map<std::uint32_t, std::vector<FileSet>> found;
  find_files(directory, 0, &found);
  auto refuse = [&](const std::string& why) { return Failure{Error::os_failed, "'" + directory + "' " + why}; };
  if (found.empty()) return refuse("holds no backup (BACKUP-<id>.<node>.ctl)");
  if (id == 0 && found.size() > 1) {
    std::string ids;
    for (const auto& [number, sets] : found) ids += fmt::format("{}{}", ids.empty() ? "" : ", ", number);
    return refuse("holds the backups " + ids + ": choose one with --backupid");
  }
  Backup b;
  b.id = id == 0 ? found.begin()->first : id;
  for (FileSet& s : found[b.id]) {
    if (node == 0 || s.node == node) b.files.push_back(std::move(s));
  }
  if (b.files.empty())
    return refuse(
        fmt::format("holds no files of backup {}{}", b.id, node == 0 ? "" : fmt::format(" of node {}", node)));
  for (const FileSet& s : b.files) {
    for (const std::string& path : {s.data, s.log}) {
      if (!os::exists(path)) return Failure{Error::os_failed, "'" + path + "' is missing"};
    }
  }
  auto control = BackupFile::open(b.files.front().control, password);
  if (!control) return control.failure();
  if (Failure f = read_control(**control, &b)) return f;
  if (b.stop_gcp == 0) return (*control)->damaged("it does not say when the backup ended; was it completed?");
  return b;
}

}  // namespace ndb::native
