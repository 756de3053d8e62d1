#include "replay/table_names.h"

#include "base/text.h"
#include "meta/names.h"

namespace ndb::restore {

std::string Destination::full_name() const { return meta::full_name(database, own_name); }

void divide_new_name(const meta::Databases& here, const meta::Databases& in_backup, Destination* to) {
  const std::string name = to->own_name;
  const meta::Database* known = here.in_front_of(name);
  if (known == nullptr) known = in_backup.in_front_of(name);
  const std::size_t dot = known != nullptr ? known->name.size() : name.find('.');
  const bool divides = known != nullptr || (!to->database.empty() && dot != 0 && dot < name.size() - 1);
  if (!to->renamed || !divides) return;
  *to = {name.substr(0, dot), name.substr(dot + 1)};
  if (same_name(to->database, meta::kDefaultDatabase)) to->database.clear();
}

Failure name_in_cluster(const meta::Catalog& c, const Destination& to, meta::Table* t) {
  const meta::Database* database = c.databases.find(to.database);
  place(t, database != nullptr ? database->name : to.database, to.own_name);
  if (to.database.empty()) return {};
  const meta::Table* same = c.table(t->name);
  if (same != nullptr && same->database != t->database) {
    return {Error::table_exists, fmt::format("table '{}' exists, but not in database '{}'; rename it, or use --rename",
                                             same->name, to.database)};
  }
  const meta::Table* namesake = to.short_name.empty() ? nullptr : c.table(to.short_name);
  if (same == nullptr && namesake != nullptr && (namesake->database.empty() || to.renamed)) same = namesake;
  if (same != nullptr) {
    take_name(t, *same);
  } else if (namesake == nullptr && meta::wrong_name(to.short_name).empty() && !same_name(to.short_name, t->name)) {
    t->name = to.short_name;
    t->local_name = to.own_name;
  }
  return {};
}

}  // namespace ndb::restore
