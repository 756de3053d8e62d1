// The objects of a server whose texts can name other databases: views, triggers, events, routines, and columns whose
// defaults use a sequence.
#pragma once
#include <string>
#include <vector>

#include "connector/session.h"

namespace ndb::sizing {

struct StoredObject {
  std::string kind;  // "view"
  std::string database, name, text, definer;

  std::string title() const;  // "the view shop.best"
  // Both only search the text, so they also find what stands in a string or a comment.
  bool names_database(const std::string& other) const;
  bool calls(const std::string& function) const;
};

// Of all databases, as far as the account can see them.
std::vector<StoredObject> list_stored_objects(connector::Session& session);

}  // namespace ndb::sizing
