// A view, trigger, routine or event as SQL servers share it (mariadb/objects), and how it gets another place. Pure.
#pragma once
#include "replay/qualifiers.h"

namespace ndb::restore {

struct SqlObject {
  std::string kind, database, name;
  std::string state{};
  std::uint64_t written_s = 0;
  bool may_have_lost_table = false;  // a trigger's; the table of that name may be another one

  bool is_trigger() const { return kind == "TRIGGER"; }
  std::string title() const;    // "view 'shop.sales'"
  std::string table() const;    // of a trigger
  std::string definer() const;  // "user@host"

  Failure rename_databases(const Renaming& renaming);  // its own, and those in its SQL
  Failure move_trigger(const std::string& new_database, const std::string& new_table);
  bool disable_event();  // false: it is no enabled event
};

}  // namespace ndb::restore
