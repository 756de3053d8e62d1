// The names of the tables that have shared triggers, as the rows of mysql.ndb_triggered. Every writer may read them, so
// a server whose certificate does not reach the triggers themselves knows which writes it has to refuse. The table
// exists only in a cluster with certificates.
#pragma once
#include "objects/store.h"

namespace ndb::objects {

class TriggerMarks {
 public:
  explicit TriggerMarks(Member& member) : member_(member) {}

  // A mark comes before its first trigger, and goes after its last one.
  Failure add(const ObjectStore::Entries& objects, const meta::Catalog& catalog);
  Failure remove_unused(const ObjectNames& tables, const ObjectStore::Entries& objects, const meta::Catalog& catalog);

  Failure refresh(const meta::Catalog& catalog) { return store_.refresh(catalog).failure(); }
  ObjectNames marked(const meta::Catalog& catalog);  // also under the names that they have taken since

 private:
  Member& member_;
  ObjectStore store_{ObjectStore::Of::marks, member_};
  std::map<ObjectName, TableId> tables_;
};

}  // namespace ndb::objects
