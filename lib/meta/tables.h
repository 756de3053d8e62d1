// The tables of a catalog, by id and by name, and which node groups they use. Copies share what they have in
// common: a change costs a table or two, whatever the number of tables (up to limits::kTablesMax).
#pragma once
#include <map>
#include <memory>
#include <set>
#include <string_view>
#include <vector>

#include "meta/shared_map.h"
#include "meta/table.h"

namespace ndb::meta {

class Tables {
 public:
  using Pointer = std::shared_ptr<const Table>;
  using Map = SharedMap<Pointer>;

  // What decides whether a reorganisation concerns a table. Thousands of outlines are much quicker to look through than
  // their tables, which are in no cache.
  struct Outline {
    std::shared_ptr<const std::vector<GroupId>> groups;  // of its fragments; neighbours share equal ones
    Purpose purpose;
    Balance balance;
    bool moving, fully_replicated;
  };

  Tables() = default;
  explicit Tables(std::vector<Table> ascending);  // by id; costs about a microsecond a table

  std::size_t size() const { return by_id_.size(); }
  bool empty() const { return by_id_.empty(); }
  Map::Iterator begin() const { return by_id_.begin(); }  // ascending by id
  Map::Iterator end() const { return by_id_.end(); }
  const Pointer* pointer(TableId id) const { return by_id_.find(id); }
  const Pointer& at(TableId id) const {  // REQUIRES: it is there
    const Pointer* p = by_id_.find(id);
    NDB_CHECK(p != nullptr);
    return *p;
  }
  const Table* find(TableId id) const {
    const Pointer* p = by_id_.find(id);
    return p == nullptr ? nullptr : p->get();
  }
  const Table* find(std::string_view name) const;  // by is_called() of meta/names.h
  void put(Table t);                               // under its id; shares equal bucket maps with the tables here
  void put(Pointer t);
  void erase(TableId id);

  struct Use {  // of a node group, in fragments
    std::int64_t fragments = 0;
    std::int64_t counting = 0;  // without the new ones of a reorganisation before its commit point
    std::int64_t copies = 0;    // of those, the ones of copies of fully replicated tables
  };
  Use use(GroupId group) const;
  bool on(GroupId group, bool counting = false) const {
    return (counting ? use(group).counting : use(group).fragments) != 0;
  }
  // Those with ordered indexes that are being built or converted.
  const std::set<TableId>& with_new_indexes() const { return with_new_indexes_; }
  // Those with a foreign key whose parent does not exist, also in the target of an alteration.
  const std::set<TableId>& without_parents() const { return without_parents_; }
  // Those whose rows are moving between memory and disk.
  const std::set<TableId>& with_storage_passes() const { return with_storage_passes_; }
  std::size_t text_bytes() const { return text_bytes_; }  // of their columns and checks, about
  // The number of tables that the two do not share.
  std::size_t differences(const Tables& other) const;
  const Map& map() const { return by_id_; }
  const SharedMap<Outline>& outlines() const { return outlines_; }  // by id

 private:
  static constexpr std::uint64_t kTableUnits = 64;  // of work: making and storing a changed table
  void count(const Table& t, bool more);
  void share_maps(Table* t);
  void forget_name(const Table& t);
  Outline outline_of(const Table& t);

  Map by_id_;
  SharedMap<std::vector<TableId>> by_name_;  // under some bits of the name's hash
  SharedMap<Outline> outlines_;
  std::shared_ptr<const std::vector<GroupId>> last_groups_;  // of the outline that was made last
  std::map<GroupId, Use> uses_;
  std::set<TableId> with_new_indexes_, without_parents_, with_storage_passes_;
  std::size_t text_bytes_ = 0;
  std::vector<BucketMap> maps_;  // of the last tables, each once
};

}  // namespace ndb::meta
