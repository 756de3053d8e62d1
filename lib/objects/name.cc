#include "objects/name.h"

#include <algorithm>

#include "base/text.h"
#include "compat/object_state.h"
#include "meta/names.h"

namespace ndb::objects {
namespace {

bool divides_words(unsigned char c) { return c >= 0x80 || (std::isalnum(c) == 0 && c != '_'); }

}  // namespace

ObjectName ObjectName::triggers_of(const std::string& database, const std::string& table) {
  return {"TRIGGERS", lowered(database), lowered(table)};
}

unsigned ObjectName::family() const {
  if (is_account()) return kAccounts;
  if (is_event()) return kEvents;
  if (kind == "VIEW") return kViews;
  return kind.starts_with("TRIGGER") ? kTriggers : kRoutines;
}

ObjectName ObjectName::folded() const { return {kind, lowered(database), is_account() ? name : lowered(name)}; }

std::string ObjectName::title() const {
  if (is_account()) return fmt::format("account '{}'@'{}'", name, database);
  return fmt::format("{} '{}.{}'", kind == "TRIGGERS" ? "the triggers of" : lowered(kind), database, name);
}

std::string ObjectName::table_in_cluster() const {
  return meta::full_name(database == meta::kDefaultDatabase ? "" : database, name);
}

ObjectNames of_family(const ObjectNames& names, unsigned family) {
  ObjectNames own;
  for (const ObjectName& name : names) {
    if (name.family() == family) own.insert(own.end(), name);
  }
  return own;
}

std::string table_in_trigger(Bytes state) {
  Reader r(state);
  return compat::take_row(r)["table"];
}

ObjectName subject_of(const ObjectName& name, Bytes state) {
  return name.family() == kTriggers ? ObjectName::triggers_of(name.database, table_in_trigger(state)) : name;
}

PlainWords::PlainWords(std::string_view text) : text_(lowered(fmt::format(" {} ", text))) {
  std::ranges::replace_if(text_, divides_words, ' ');
}

bool PlainWords::has(std::string_view name) const { return text_.find(PlainWords(name).text_) != std::string::npos; }

bool PlainWords::has(const ObjectName& object, std::string_view current_database) const {
  return has(object.name) && (same_name(current_database, object.database) || has(object.database));
}

std::string_view PlainWords::first() const {
  const std::string_view words = trim(text_);
  return words.substr(0, words.find(' '));
}

}  // namespace ndb::objects
