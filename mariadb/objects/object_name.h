// The names of the objects that servers share.
#pragma once
#include "server.h"

#include <map>
#include <set>

namespace ndb::mariadb {

struct ObjectName {
  std::string kind;      // VIEW, TRIGGER, EVENT, ACCOUNT, or the type of a routine
  std::string database;  // of an account: its host
  std::string name;

  static ObjectName of(std::string_view kind, const LEX_CSTRING& database, const LEX_CSTRING& name);
  static ObjectName triggers_of(const std::string& database, const std::string& table);  // all of them, as one
  bool is_account() const { return kind == "ACCOUNT"; }
  bool is_event() const { return kind == "EVENT"; }
  unsigned family() const;
  ObjectName folded() const;  // the same for all spellings that a statement may use
  std::string title() const;
  friend auto operator<=>(const ObjectName&, const ObjectName&) = default;
};

using ObjectNames = std::set<ObjectName>;
using ObjectUses = std::map<ObjectName, ObjectNames>;  // a table counts as a VIEW, with which it shares its names

// The plain words of a statement or a definition. Only those look the same in every character set.
class PlainWords {
 public:
  explicit PlainWords(std::string_view text);
  bool has(std::string_view name) const;
  bool may_have(std::string_view name) const;  // also true if the name is no plain word
  bool has(const ObjectName& object, std::string_view current_database) const;
  std::string_view first() const;

 private:
  std::string text_;
};

}  // namespace ndb::mariadb
