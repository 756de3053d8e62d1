#include "rename_pairs.h"

#include <map>

namespace ndb::mariadb {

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

}  // namespace ndb::mariadb
