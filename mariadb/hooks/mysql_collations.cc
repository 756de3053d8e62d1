#include "mysql_collations.h"

#include "meta/collation.h"
#include "meta/features.h"

namespace ndb::mariadb {
namespace {

constexpr std::array<const char*, 4> kMysqlCollations{"utf8mb4_0900_ai_ci", "utf8mb4_0900_as_ci", "utf8mb4_0900_as_cs",
                                                      "utf8mb4_0900_bin"};
constexpr std::size_t kFirstAliasSlot = MY_ALL_CHARSETS_SIZE - kMysqlCollations.size();

// MariaDB looks a name up in its list, and then takes the collation with the number of that entry.
std::array<charset_info_st, kMysqlCollations.size()> collation_aliases{};

meta::FoundCollation nearest_collation(const char* name) { return *meta::collation_named(name); }

const CHARSET_INFO* target_of_alias(const char* name) {
  return get_charset_by_name(name_of(nearest_collation(name).collation), MYF(0));
}

}  // namespace

void add_mysql_collations() {
  for (std::size_t i = 0; i < kMysqlCollations.size(); i++) {
    const char* name = kMysqlCollations.at(i);
    const CHARSET_INFO* target = target_of_alias(name);
    if (target == nullptr || get_collation_number(name, MYF(0)) != 0 || all_charsets[kFirstAliasSlot + i] != nullptr)
      continue;
    charset_info_st& alias = collation_aliases.at(i) = *target;
    alias.coll_name = {name, std::strlen(name)};
    alias.state = 0;  // no list shows it
    all_charsets[kFirstAliasSlot + i] = &alias;
  }
}

void remove_mysql_collations() {
  for (std::size_t i = 0; i < kMysqlCollations.size(); i++) {
    if (all_charsets[kFirstAliasSlot + i] == &collation_aliases.at(i)) all_charsets[kFirstAliasSlot + i] = nullptr;
  }
}

void note_replaced_collation(THD* thd) {
  if (thd->is_error() || !has_trait(*thd->lex, kNamesCollation)) return;
  const std::string_view query(thd->query(), thd->query_length());
  for (const charset_info_st& alias : collation_aliases) {
    const char* name = alias.coll_name.str;
    if (name == nullptr) continue;  // the server has the collation itself
    if (query.find(name) != query.npos) warn(thd, nearest_collation(name).warning);
  }
}

}  // namespace ndb::mariadb
