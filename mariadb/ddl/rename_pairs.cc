#include "rename_pairs.h"

#include <map>
#include <ranges>

#include "local_objects.h"
#include "os/files.h"

namespace ndb::mariadb {
namespace {

enum class Occupant : std::uint8_t {
  none,
  movable,
  bound,  // to its database: a view, or a table with triggers
};

// The lasting names, or the temporary ones, after the pairs that have been tried.
class Occupants {
 public:
  explicit Occupants(std::function<Occupant(const TABLE_LIST&)> look_up) : look_up_(std::move(look_up)) {}

  Occupant of(const TABLE_LIST& named) const {
    const TableName name = name_in(named);
    for (const auto& [changed, occupant] : changes_ | std::views::reverse) {
      if (name.is(changed)) return occupant;
    }
    return look_up_(named);
  }

  void move(const TableName& from, const TableName& to, Occupant occupant) {
    changes_.emplace_back(from, Occupant::none);
    changes_.emplace_back(to, occupant);
  }

 private:
  std::function<Occupant(const TABLE_LIST&)> look_up_;
  std::vector<std::pair<TableName, Occupant>> changes_;
};

Occupant lasting_occupant(THD* thd, const TABLE_LIST& named) {
  handlerton* engine = nullptr;
  if (!ha_table_exists(thd, &named.db, &named.table_name, nullptr, nullptr, &engine)) return Occupant::none;
  const TableName name = name_in(named);
  const bool is_bound = engine == view_pseudo_hton || os::exists(path_of(name.database, name.table, TRG_EXT));
  return is_bound ? Occupant::bound : Occupant::movable;
}

}  // namespace

TableName name_in(const TABLE_LIST& named) {
  return {std::string(view_of(named.db)), std::string(view_of(named.table_name))};
}

// It decides as check_rename_table() does, which leaves its result in the list.
std::vector<const TABLE_LIST*> lasting_renames(THD* thd, bool has_run) {
  const auto name_of = [](const TABLE_LIST& named) { return std::pair(view_of(named.db), view_of(named.table_name)); };
  std::map<std::pair<std::string_view, std::string_view>, bool> became_temporary;
  std::vector<const TABLE_LIST*> sources;
  for (const TABLE_LIST* pair = thd->lex->query_tables; pair != nullptr; pair = pair->next_local->next_local) {
    bool is_temporary = pair->table != nullptr;
    if (!has_run) {
      const auto earlier = became_temporary.find(name_of(*pair));
      is_temporary = earlier != became_temporary.end() ? earlier->second : thd->find_tmp_table_share(pair) != nullptr;
    }
    became_temporary[name_of(*pair)] = false;
    became_temporary[name_of(*pair->next_local)] = is_temporary;
    if (!is_temporary) sources.push_back(pair);
  }
  return sources;
}

bool is_bound_to_fail(THD* thd, const TABLE_LIST* rest, const TableName& from, const TableName& to) {
  Occupants lasting([thd](const TABLE_LIST& named) { return lasting_occupant(thd, named); });
  Occupants temporary([thd](const TABLE_LIST& named) {
    return thd->find_tmp_table_share(&named) != nullptr ? Occupant::movable : Occupant::none;
  });
  lasting.move(from, to, Occupant::movable);
  for (const TABLE_LIST* pair = rest; pair != nullptr; pair = pair->next_local->next_local) {
    const bool is_temporary = pair->table != nullptr;
    Occupants& names = is_temporary ? temporary : lasting;
    const TableName source = name_in(*pair), target = name_in(*pair->next_local);
    const Occupant moved = names.of(*pair);
    if (moved == Occupant::none && thd->lex->if_exists()) continue;
    if (moved == Occupant::none || names.of(*pair->next_local) != Occupant::none) return true;
    const bool leaves_database = !is_temporary && !same_in_mariadb(source.database, target.database);
    if (leaves_database && (moved == Occupant::bound || check_db_dir_existence(target.database.c_str()))) return true;
    names.move(source, target, moved);
  }
  return false;
}

}  // namespace ndb::mariadb
