#include "meta/tablespaces.h"

#include <algorithm>
#include <utility>

#include "base/text.h"
#include "meta/catalog.h"
#include "meta/codec/codec.h"
#include "meta/names.h"

namespace ndb::meta {

namespace {

template <class List>
const typename List::value_type* find_by_name(const List& list, std::string_view name) {
  const auto found = std::ranges::find_if(list, [&](const auto& x) { return same_name(x.name, name); });
  return found == list.end() ? nullptr : &*found;
}

bool in_ordered_index(const Table& t, std::uint16_t column) {
  return std::ranges::any_of(t.ordered, [&](const OrderedIndex& i) {
    return std::ranges::count(i.parts, column, &OrderedIndex::Part::column) != 0;
  });
}

void encode_space(Writer& w, const Tablespace& s) {
  w.u32(s.id);
  w.bytes32(s.name);
  w.bytes32(s.logfile_group);
  for (const std::uint64_t bytes : {s.extent_bytes, s.grow_bytes, s.max_bytes}) w.u64(bytes);
  codec::count(w, s.files.size());
  for (const DataFile& f : s.files) {
    w.u32(f.id);
    w.bytes32(f.name);
    w.u64(f.bytes);
    w.u64(f.closed);
  }
}

Tablespace decode_space(Reader& r, std::uint32_t next_id) {
  Tablespace s{r.u32(), codec::text(r), codec::text(r), r.u64(), r.u64(), r.u64(), {}};
  if (s.id == 0 || s.id >= next_id || !wrong_name(s.name).empty()) r.fail();
  s.files.resize(codec::count(r, kDataFilesMax + 1, 24));
  DataFileId last = s.id;
  for (DataFile& f : s.files) {
    f = {r.u32(), codec::text(r), r.u64(), r.u64()};
    const bool sized = f.bytes >= kDataFileBytesMin && f.bytes <= kDataFileBytesMax;
    if (f.id <= std::exchange(last, f.id) || f.id >= next_id || !sized || !wrong_file_name(f.name).empty()) r.fail();
  }
  return s;
}

}  // namespace

std::uint64_t Tablespace::open_bytes() const {
  std::uint64_t bytes = 0;
  for (const DataFile& f : files) bytes += f.closed == 0 ? f.bytes : 0;
  return bytes;
}

constinit const DiskObjects::Lists kNoDiskObjects{};

const DiskObjects::Lists& DiskObjects::lists() const { return lists_ ? *lists_ : kNoDiskObjects; }

const Tablespace* DiskObjects::space(TablespaceId id) const {
  const auto found = std::ranges::find(spaces(), id, &Tablespace::id);
  return found == spaces().end() ? nullptr : &*found;
}

const Tablespace* DiskObjects::space(std::string_view name) const { return find_by_name(spaces(), name); }

const LogfileGroup* DiskObjects::group(std::string_view name) const { return find_by_name(groups(), name); }

const DataFile* DiskObjects::file(DataFileId id) const {
  for (const Tablespace& s : spaces()) {
    if (const auto found = std::ranges::find(s.files, id, &DataFile::id); found != s.files.end()) return &*found;
  }
  return nullptr;
}

bool DiskObjects::has_file(std::string_view name) const {
  const auto has_it = [&](const auto& owner) {
    return std::ranges::any_of(owner.files, [&](const auto& f) { return same_file(f.name, name); });
  };
  return std::ranges::any_of(spaces(), has_it) || std::ranges::any_of(groups(), has_it);
}

std::size_t DiskObjects::data_files() const {
  std::size_t n = 0;
  for (const Tablespace& s : spaces()) n += s.files.size();
  return n;
}

bool wants_disk(const Table& t) {
  return std::ranges::any_of(t.columns, [&](const Column& c) { return wanted_on_disk(t, c); });
}

std::vector<std::uint16_t> columns_for_disk(const Table& t) {
  std::vector<std::uint16_t> columns;
  for (std::size_t i = 0; i < t.columns.size(); i++) {
    const auto n = static_cast<std::uint16_t>(i);
    const auto has_it = [n](const UniqueIndex& u) { return std::ranges::count(u.columns, n) != 0; };
    if (wanted_on_disk(t, t.columns[i]) && std::ranges::count(t.primary_key, n) == 0 && !in_ordered_index(t, n) &&
        std::ranges::none_of(t.unique, has_it))
      columns.push_back(n);
  }
  return columns;
}

bool indexes_disk_column(const Table& from, const Table& to) {
  const auto indexed = [&](std::uint16_t n) { return in_ordered_index(to, n); };
  return std::ranges::any_of(from.disk.columns, indexed) || std::ranges::any_of(from.disk.leaving, indexed);
}

bool moves_columns(const Table& from, const Table& to) {
  for (std::size_t i = 0; i < std::min(from.columns.size(), to.columns.size()); i++) {
    const bool was = wanted_on_disk(from, from.columns[i]);
    if (was != wanted_on_disk(to, to.columns[i]) || (was && !same_name(from.tablespace, to.tablespace))) return true;
  }
  return false;
}

Version last_storage_pass(const Catalog& c, const Table& t) {
  Version last = t.disk.pass;
  for (const TableId id : t.hidden()) last = std::max(last, c.table(id)->disk.pass);
  return last;
}

void forget_storage(Table* t) {
  t->on_disk = false;
  t->tablespace.clear();
  t->disk = {};
  for (Column& c : t->columns) c.storage = Storage::as_table;
}

void encode(Writer& w, const DiskObjects& objects) {
  w.u32(objects.next_id());
  codec::count(w, objects.spaces().size());
  for (const Tablespace& s : objects.spaces()) encode_space(w, s);
  codec::count(w, objects.groups().size());
  for (const LogfileGroup& g : objects.groups()) {
    w.bytes32(g.name);
    w.u64(g.buffer_bytes);
    codec::count(w, g.files.size());
    for (const UndoFile& f : g.files) {
      w.bytes32(f.name);
      w.u64(f.bytes);
    }
  }
}

void decode(Reader& r, DiskObjects* objects) {
  DiskObjects::Lists lists;
  lists.next_id = r.u32();
  lists.spaces.resize(codec::count(r, kTablespacesMax + 1, 40));
  TablespaceId last = 0;
  for (Tablespace& s : lists.spaces) {
    s = decode_space(r, lists.next_id);
    if (s.id <= std::exchange(last, s.id)) r.fail();
  }
  lists.groups.resize(codec::count(r, kLogfileGroupsMax, 16));
  for (LogfileGroup& g : lists.groups) {
    g = {codec::text(r), r.u64(), std::vector<UndoFile>(codec::count(r, kUndoFilesMax, 12))};
    for (UndoFile& f : g.files) f = {codec::text(r), r.u64()};
  }
  if (lists.next_id == 0 || lists == DiskObjects::Lists{}) r.fail();  // unused ones are not written
  if (!r.bad()) *objects = DiskObjects(std::move(lists));
}

void encode(Writer& w, const ChangeDiskObjects& x) {
  w.put(x.change);
  w.bytes32(x.name);
  w.bytes32(x.file);
  w.u64(x.bytes);
  w.bytes32(x.logfile_group);
  for (const std::uint64_t bytes : {x.extent_bytes, x.buffer_bytes, x.grow_bytes, x.max_bytes}) w.u64(bytes);
  codec::flag(w, x.if_needed);
}

void decode(Reader& r, ChangeDiskObjects* x) {
  using Change = ChangeDiskObjects::Change;
  x->change = codec::number(r, Change::drop_logfile_group, Change::create_tablespace);
  x->name = codec::text(r);
  x->file = codec::text(r);
  x->bytes = r.u64();
  x->logfile_group = codec::text(r);
  for (std::uint64_t* bytes : {&x->extent_bytes, &x->buffer_bytes, &x->grow_bytes, &x->max_bytes}) *bytes = r.u64();
  x->if_needed = codec::flag(r);
}

}  // namespace ndb::meta
