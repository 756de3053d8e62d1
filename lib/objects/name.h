// The names of the objects that servers share.
#pragma once
#include <map>
#include <set>
#include <string>

#include "base/bytes.h"
#include "objects/family.h"

namespace ndb::objects {

struct ObjectName {
  std::string kind;      // VIEW, TRIGGER, EVENT, ACCOUNT, or the type of a routine
  std::string database;  // of an account: its host
  std::string name;

  static ObjectName triggers_of(const std::string& database, const std::string& table);  // all of them, as one
  bool is_account() const { return kind == "ACCOUNT"; }
  bool is_event() const { return kind == "EVENT"; }
  unsigned family() const;
  ObjectName folded() const;  // the same for all spellings that a statement may use
  std::string title() const;
  std::string table_in_cluster() const;  // as in meta::Table::name, if this names a table
  friend auto operator<=>(const ObjectName&, const ObjectName&) = default;
};

using ObjectNames = std::set<ObjectName>;
using ObjectUses = std::map<ObjectName, ObjectNames>;

template <class T>
ObjectNames names_of(const std::map<ObjectName, T>& objects) {
  ObjectNames names;
  for (const auto& object : objects) names.insert(names.end(), object.first);
  return names;
}

ObjectNames of_family(const ObjectNames& names, unsigned family);
std::string table_in_trigger(Bytes state);
// What a statement uses: of a trigger, the triggers of its table; else the object itself.
ObjectName subject_of(const ObjectName& name, Bytes state);

// The plain words of a statement or a definition. Only those look the same in every character set.
class PlainWords {
 public:
  explicit PlainWords(std::string_view text);
  bool has(std::string_view name) const;
  bool has(const ObjectName& object, std::string_view current_database) const;
  std::string_view first() const;

 private:
  std::string text_;
};

}  // namespace ndb::objects
