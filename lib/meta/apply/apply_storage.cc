// Which columns of each table are on disk, and the passes that move them (DiskPlacement).
#include <algorithm>
#include <set>

#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/old_levels.h"

namespace ndb::meta::rules {
namespace {

constexpr std::uint16_t kDataOfSideTable = 2;

// What a definition asks for, for one of its tables.
struct StorageWish {
  std::string tablespace;
  std::vector<std::uint16_t> columns;
};

bool concerns_disk(const Table& t) {
  return t.disk.any() || wants_disk(t) || (t.alteration.target && wants_disk(*t.alteration.target));
}

bool is_diskless(const Catalog& c) {
  const StoredConfig* config = c.config();
  return config != nullptr && std::ranges::any_of(config->nodes, [](const ConfigNode& n) {
           const auto value = n.values.find("Diskless");
           return value != n.values.end() && value->second == "1";
         });
}

// A column leaves the disk before the job that indexes it can end.
StorageWish wish_for_rows(const Table& t) {
  StorageWish wish{t.tablespace, columns_for_disk(t)};
  if (!t.alteration.target || t.alteration.target->id != t.id) return wish;
  for (const OrderedIndex& index : t.alteration.target->ordered) {
    for (const OrderedIndex::Part& part : index.parts) std::erase(wish.columns, part.column);
  }
  return wish;
}

// The long values of a table share one side table.
StorageWish wish_for_parts(const Table& t) {
  if (std::ranges::any_of(t.columns, [&](const Column& c) { return is_long(c.type) && wanted_on_disk(t, c); }))
    return {t.tablespace, {kDataOfSideTable}};
  return t.alteration.target ? wish_for_parts(*t.alteration.target) : StorageWish{};
}

template <class T>
std::vector<T> joined_without(std::vector<T> a, const std::vector<T>& b, const std::vector<T>& unwanted) {
  a.insert(a.end(), b.begin(), b.end());
  std::ranges::sort(a);
  a.erase(std::unique(a.begin(), a.end()), a.end());
  std::erase_if(a, [&](T x) { return std::ranges::count(unwanted, x) != 0; });
  return a;
}

// `old`: the table before this entry. Its rows need no pass for columns that it did not have.
DiskPlacement placement_after(const Table& old, DiskPlacement next, Version index) {
  const DiskPlacement& was = old.disk;
  std::vector<std::uint16_t> known = next.columns;
  std::erase_if(known, [&](std::uint16_t n) { return n >= old.columns.size(); });
  const bool same = known == was.columns && (known.empty() || next.tablespace == was.tablespace);
  next.pass = same ? was.pass : index;
  next.leaving = joined_without(was.leaving, was.columns, next.columns);
  next.leaving_spaces = joined_without(was.leaving_spaces, {was.tablespace}, {0, next.tablespace});
  return next;
}

class ColumnPlacer {
 public:
  ColumnPlacer(Change& change, const Tables::Map& before) : change_(change), before_(before) {}

  void place_family(const Table& t) {
    const StorageWish rows = wish_for_rows(t);
    place(t.id, rows);
    for (const TableId copy : t.copies) place(copy, rows);
    if (t.side != 0) place(t.side, wish_for_parts(t));
    for (const TableId id : t.alteration.tables) {
      const Purpose purpose = change_.c.table(id)->purpose;
      if (purpose != Purpose::next_version && purpose != Purpose::copy) continue;
      place(id, {t.alteration.target->tablespace, columns_for_disk(*t.alteration.target)});
    }
  }

  // The rows of a retired table stay where they are.
  void keep(const Table& t) {
    if (const Tables::Pointer* old = before_.find(t.id)) store(t.id, (*old)->disk);
  }

 private:
  void place(TableId id, const StorageWish& wish) {
    DiskPlacement next;
    if (!wish.columns.empty() && !is_diskless(change_.c)) {
      const Tablespace* named = change_.c.disk.space(wish.tablespace);
      const bool own = named != nullptr && named->name != kDefaultTablespace;
      next.tablespace = own ? named->id : default_tablespace(change_);
      next.columns = wish.columns;
    }
    const Tables::Pointer* old = before_.find(id);
    store(id, old == nullptr ? next : placement_after(**old, next, change_.index));
  }

  void store(TableId id, DiskPlacement placement) {
    if (change_.c.table(id)->disk == placement) return;
    Table t = *change_.c.table(id);
    t.disk = std::move(placement);
    change_.definition(std::move(t));
  }

  Change& change_;
  const Tables::Map& before_;
};

}  // namespace

Failure check_tablespace_of(const Catalog& c, const Table& t) {
  if (t.tablespace.empty() || same_name(t.tablespace, kDefaultTablespace)) return {};
  const Tablespace* space = c.disk.space(t.tablespace);
  if (space == nullptr) return {Error::no_such_disk_object, fmt::format("no such tablespace: \"{}\"", t.tablespace)};
  if (space->open_bytes() != 0) return {};
  return {Error::no_such_disk_object, fmt::format("tablespace \"{}\" has no data file; add one first", space->name)};
}

void place_columns(Change& change, const Tables::Map& before) {
  const Catalog& c = change.c;
  if (c.feature_level < kLevelWithDiskData) return;
  std::set<TableId> families, retired;
  before.differences(c.tables.map(), [&](TableId id, const Tables::Pointer* old, const Tables::Pointer* now) {
    if (now == nullptr || !(concerns_disk(**now) || (old != nullptr && concerns_disk(**old)))) return;
    if ((*now)->purpose == Purpose::retired)
      retired.insert(id);
    else
      families.insert((*now)->owner != 0 ? (*now)->owner : id);
  });
  ColumnPlacer placer(change, before);
  for (const TableId id : families) placer.place_family(*Tables::Pointer(c.tables.at(id)));
  for (const TableId id : retired) placer.keep(*Tables::Pointer(c.tables.at(id)));
}

CommandResult run(Change& change, const StorageSettled& x) {
  const Table* now = change.c.table(x.table);
  if (now == nullptr || x.pass == 0 || now->disk.pass != x.pass) return nothing_to_do("this pass has ended");
  Table t = *now;
  t.disk = {t.disk.tablespace, t.disk.columns, 0, {}, {}};
  change.view();
  change.c.tables.put(std::move(t));
  return done({x.table});
}

}  // namespace ndb::meta::rules
