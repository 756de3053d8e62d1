#include "rename_pairs.h"

#include <bit>
#include <map>
#include <ranges>

#include "local_objects.h"
#include "local_tables.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

enum class Occupant : std::uint8_t {
  none,
  movable,
  bound,  // to its database: a view, or a table with triggers
};

Occupant lasting_occupant(THD* thd, const TABLE_LIST& named) {
  handlerton* engine = nullptr;
  if (!find_engine_of(thd, named, &engine)) return Occupant::none;
  const TableName name = name_in(named);
  const bool is_bound = engine == view_pseudo_hton || os::exists(path_of(name.database, name.table, TRG_EXT));
  return is_bound ? Occupant::bound : Occupant::movable;
}

// The names after the pairs that have been tried.
class Occupants {
 public:
  explicit Occupants(THD* thd) : thd_(thd) {}

  Occupant of(const TABLE_LIST& named) const {
    const TableName name = name_in(named);
    for (const auto& [changed, occupant] : changes_ | std::views::reverse) {
      if (name.is(changed)) return occupant;
    }
    return lasting_occupant(thd_, named);
  }

  void move(const TableName& from, const TableName& to, Occupant occupant) {
    changes_.emplace_back(from, Occupant::none);
    changes_.emplace_back(to, occupant);
  }

 private:
  THD* thd_;
  std::vector<std::pair<TableName, Occupant>> changes_;
};

enum RenamedKind : std::uint8_t { kSharedTable = 1, kSharedView = 2, kLocalTable = 4, kLocalOther = 8 };

unsigned kind_of_source(const TableName& name) {
  if (is_local_table(name)) return kLocalTable;
  if (!is_view_file(path_of(name.database, name.table, reg_ext))) return dictionary().find(name) ? kSharedTable : 0;
  return counts_as_shared(name.database) ? kSharedView : kLocalOther;
}

}  // namespace

TableName name_in(const TABLE_LIST& named) {
  return {std::string(view_of(named.db)), std::string(view_of(named.table_name))};
}

// It decides as check_rename_table() does.
std::vector<const TABLE_LIST*> lasting_renames(THD* thd) {
  const auto name_of = [](const TABLE_LIST& named) { return std::pair(view_of(named.db), view_of(named.table_name)); };
  std::map<std::pair<std::string_view, std::string_view>, bool> became_temporary;
  std::vector<const TABLE_LIST*> sources;
  for (const TABLE_LIST* pair = thd->lex->query_tables; pair != nullptr; pair = pair->next_local->next_local) {
    const auto earlier = became_temporary.find(name_of(*pair));
    const bool is_temporary =
        earlier != became_temporary.end() ? earlier->second : thd->find_tmp_table_share(pair) != nullptr;
    became_temporary[name_of(*pair)] = false;
    became_temporary[name_of(*pair->next_local)] = is_temporary;
    if (!is_temporary) sources.push_back(pair);
  }
  return sources;
}

Failure check_renames_one_kind(THD* thd) {
  const std::vector<const TABLE_LIST*> sources = lasting_renames(thd);
  std::size_t names = 0;
  for (const TABLE_LIST* named = thd->lex->query_tables; named != nullptr; named = named->next_local) names++;
  unsigned kinds = names != 2 * sources.size() ? unsigned{kLocalOther} : 0;
  std::vector<TableName> targets;
  for (const TABLE_LIST* source : sources) {
    const TableName name = name_in(*source);
    if (std::ranges::none_of(targets, [&](const TableName& t) { return t.is(name); })) kinds |= kind_of_source(name);
    targets.push_back(name_in(*source->next_local));
  }
  if (std::has_single_bit(kinds) || (kinds & (kSharedTable | kSharedView)) == 0) return {};
  if (kinds == (kSharedTable | kLocalTable) && targets.size() == 2 && targets.back().is(name_in(*sources.front())))
    return {};
  return {Error::illegal_change,
          "RENAME TABLE cannot mix shared tables, shared views, and local or temporary ones; use separate statements"};
}

bool is_bound_to_fail(THD* thd, const TABLE_LIST* rest, const TableName& from, const TableName& to) {
  Occupants names(thd);
  names.move(from, to, Occupant::movable);
  for (const TABLE_LIST* pair = rest; pair != nullptr; pair = pair->next_local->next_local) {
    const TableName source = name_in(*pair), target = name_in(*pair->next_local);
    const Occupant moved = names.of(*pair);
    if (moved == Occupant::none && thd->lex->if_exists()) continue;
    if (moved == Occupant::none || names.of(*pair->next_local) != Occupant::none) return true;
    const bool leaves_database = !same_in_mariadb(source.database, target.database);
    if (leaves_database && (moved == Occupant::bound || check_db_dir_existence(target.database.c_str()))) return true;
    names.move(source, target, moved);
  }
  return false;
}

}  // namespace ndb::mariadb
