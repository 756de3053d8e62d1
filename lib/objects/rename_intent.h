// A RENAME TABLE of tables and shared views has one commit point, although views are rows and tables are not.
//
//   store the intent     a row beside the objects, under a claim of the same name
//   ================     the catalog renames the tables
//   store the views
//   settle the intent    the statement does; if its claim ends before that, any server does
#pragma once
#include "objects/store.h"

namespace ndb::objects {

inline constexpr std::string_view kRenameKind = "RENAME";  // of its row. That has no database, so no server installs it

using RenamePairs = std::vector<std::pair<ObjectName, ObjectName>>;  // in their order; a table counts as a VIEW

// Nothing: the pairs do not rename both a table and a view.
std::optional<std::string> intent_of(const RenamePairs& pairs, const ObjectStore::Entries& objects,
                                     const meta::Catalog& catalog);

// What has yet to be stored of the views; it is empty unless only the tables are renamed. Nothing: the intent is
// malformed, or has come from another cluster.
std::optional<ObjectStore::Entries> rest_of(Bytes intent, const ObjectStore::Entries& objects,
                                            const meta::Catalog& catalog);

}  // namespace ndb::objects
