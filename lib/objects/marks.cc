#include "objects/marks.h"

#include "meta/names.h"
#include "meta/sql_servers.h"

namespace ndb::objects {
namespace {

ObjectNames tables_with_triggers(const ObjectStore::Entries& objects) {
  ObjectNames tables;
  for (const auto& [name, entry] : objects) {
    if (name.family() == kTriggers && entry.state) tables.insert(subject_of(name, *entry.state));
  }
  return tables;
}

}  // namespace

Failure TriggerMarks::add(const ObjectStore::Entries& objects, const meta::Catalog& catalog) {
  if (!member_.has_certificate()) return {};
  const ObjectNames tables = tables_with_triggers(objects);
  if (tables.empty()) return {};
  if (Failure failure = refresh(catalog)) return failure;
  ObjectStore::Entries missing;
  for (const ObjectName& table : tables) {
    if (!store_.state_of(table)) missing[table].state = "";
  }
  return missing.empty() ? Failure{} : ObjectStore::write({{&store_, missing}}, false);
}

Failure TriggerMarks::remove_unused(const ObjectNames& tables, const ObjectStore::Entries& objects,
                                    const meta::Catalog& catalog) {
  if (tables.empty() || !store_.exists(catalog)) return {};
  const ObjectNames used = tables_with_triggers(objects);
  ObjectStore::Entries unused;
  for (const ObjectName& table : tables) {
    if (!used.contains(table)) unused.try_emplace(table);
  }
  return unused.empty() ? Failure{} : ObjectStore::write({{&store_, unused}}, false);
}

ObjectNames TriggerMarks::marked(const meta::Catalog& catalog) {
  std::erase_if(tables_, [&](const auto& known) { return !store_.state_of(known.first); });
  ObjectNames names;
  for (const auto& [mark, entry] : store_.entries()) {
    if (!entry.state) continue;
    names.insert(mark);
    const meta::Table* t = catalog.table(tables_[mark]);
    if (t == nullptr) t = catalog.table(mark.table_in_cluster());
    if (t == nullptr) continue;
    tables_[mark] = t->id;
    const std::string database = t->database.empty() ? std::string(meta::kDefaultDatabase) : t->database;
    names.insert(ObjectName::triggers_of(database, std::string(own_name(*t))));
  }
  return names;
}

}  // namespace ndb::objects
