#include "foreign_key_changes.h"
#include "foreign_keys.h"
#include "ha_ndb.h"
#include "key_columns.h"
#include "meta/names.h"
#include "meta/joined_columns.h"
#include "parent_names.h"
#include "statement.h"

#include <sql_show.h>

#include <charconv>

namespace ndb::mariadb {
namespace {

// With the parent's columns as the parent spells them.
meta::ForeignKey as_shown(const meta::Catalog& catalog, meta::ForeignKey key) {
  const meta::Table* parent = catalog.table(key.parent);
  for (std::string& name : key.parent_columns) {
    const int column = parent != nullptr ? parent->column(name) : -1;
    if (column >= 0) name = parent->columns[static_cast<std::size_t>(column)].name;
  }
  return key;
}

constexpr enum_fk_option kOptions[] = {FK_OPTION_NO_ACTION, FK_OPTION_RESTRICT, FK_OPTION_CASCADE, FK_OPTION_SET_NULL};

std::optional<meta::Action> action_of(enum_fk_option option) {
  const auto* found =
      std::find(std::begin(kOptions), std::end(kOptions), option == FK_OPTION_UNDEF ? FK_OPTION_RESTRICT : option);
  if (found == std::end(kOptions)) return std::nullopt;
  return static_cast<meta::Action>(found - kOptions);
}

// InnoDB fills no gaps among these numbers, and the names decide the order of the keys' actions.
std::uint64_t last_generated_number(const meta::Table& t) {
  const std::string prefix = fmt::format("{}_ibfk_", own_name(t));
  std::uint32_t last = 0;
  for (const meta::ForeignKey& key : t.foreign) {
    if (!key.name.starts_with(prefix)) continue;
    const char* end = key.name.data() + key.name.size();
    std::uint32_t number = 0;
    if (std::from_chars(key.name.data() + prefix.size(), end, number).ptr == end) last = std::max(last, number);
  }
  return last;
}

std::string unused_constraint_name(const meta::Table& t, std::uint64_t last_number) {
  for (std::uint64_t n = last_number + 1;; n++) {
    std::string name = fmt::format("{}_ibfk_{}", own_name(t), n);
    if (std::ranges::none_of(t.foreign, [&](const meta::ForeignKey& k) { return same_name(k.name, name); }))
      return name;
  }
}

// InnoDB would refuse the name, so a dump of this database would not load there.
void warn_if_name_is_taken(THD* thd, const meta::Table& t, const std::string& name) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return;
  const auto has_it = [&](const meta::ForeignKey& key) { return same_name(key.name, name); };
  for (const auto& [id, other] : (*catalog)->tables) {
    if (other->owner != 0 || other->database != t.database || other->name == t.name) continue;
    if (std::ranges::any_of(other->foreign, has_it))
      return warn_as_unportable(thd, fmt::format("another table of this database has a foreign key named '{}'", name));
  }
}

Failure check_joined_types(THD* thd, const meta::Table& child, const meta::ForeignKey& key, const meta::Table& parent,
                           bool is_new) {
  for (std::size_t i = 0; i < std::min(key.columns.size(), key.parent_columns.size()); i++) {
    const int referenced = parent.column(key.parent_columns[i]);
    if (referenced < 0) continue;
    const meta::Column& own = child.columns[key.columns[i]];
    const meta::Column& other = parent.columns[static_cast<std::size_t>(referenced)];
    if (own.members.empty() != other.members.empty()) warn_of_key_by_text(thd, key);  // InnoDB refuses such a key
    if (!is_new && members_conflict(own, other) && !is_numbered(child, key)) return key_would_compare_texts(key);
    if (!is_new && (thd->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) != 0) continue;  // InnoDB accepts any
    if (is_integer(own.type) && is_integer(other.type) && own.type != other.type)
      warn_as_unportable(thd, fmt::format("foreign key '{}' joins integers of different types", key.name));
  }
  return {};
}

// InnoDB takes such a key, but refuses each update that would run its action.
void warn_if_it_updates_its_table(THD* thd, const meta::Table& t, const meta::ForeignKey& key) {
  const bool acts = key.on_update == meta::Action::cascade || key.on_update == meta::Action::set_null;
  if (acts && same_name(key.parent, t.name))
    warn_as_unportable(thd, fmt::format("foreign key '{}' passes updates on to its own table", key.name));
}

FOREIGN_KEY_INFO* describe(THD* thd, const meta::Catalog& catalog, const meta::Table& child,
                           const meta::ForeignKey& key) {
  const auto text = [&](const std::string& s) { return thd->make_clex_string(s.data(), s.size()); };
  auto* info = new (thd->alloc(sizeof(FOREIGN_KEY_INFO))) FOREIGN_KEY_INFO();
  const TableName own = TableName::of(child), parent = parent_of(catalog, child, key);
  info->foreign_id = text(key.name);
  info->foreign_db = text(own.database);
  info->foreign_table = text(own.table);
  info->referenced_db = text(parent.database);
  info->referenced_table = text(parent.table);
  info->delete_method = kOptions[static_cast<int>(key.on_delete)];
  info->update_method = kOptions[static_cast<int>(key.on_update)];
  const meta::Table* referred = catalog.table(key.parent);
  info->referenced_key_name = referred != nullptr ? text("PRIMARY") : nullptr;
  const meta::ForeignKey shown = as_shown(catalog, key);
  const auto plan = notes_of(thd).alter_plan;
  const uint parts = plan != nullptr && plan->hides_key_columns ? 0 : static_cast<uint>(key.columns.size());
  for (uint i = 0; i < parts; i++) {
    const meta::Column& column = child.columns[key.columns[i]];
    info->foreign_fields.push_back(text(column.name), thd->mem_root);
    if (column.nullable) info->set_nullable(thd, false, i, parts);
    if (i >= key.parent_columns.size()) continue;
    info->referenced_fields.push_back(text(shown.parent_columns[i]), thd->mem_root);
    const int other = referred == nullptr ? -1 : referred->column(key.parent_columns[i]);
    if (other >= 0 && referred->columns[static_cast<std::size_t>(other)].nullable)
      info->set_nullable(thd, true, i, parts);
  }
  const meta::OrderedIndex* index = key.to_index && referred != nullptr ? referenced_index(*referred, key) : nullptr;
  if (index != nullptr) info->referenced_key_name = text(index->name.substr(0, index->name.rfind("$order")));
  for (std::size_t i = 0; referred != nullptr && i < referred->unique.size(); i++) {
    if (referenced_key(*referred, key) == referred->unique[i].table)
      info->referenced_key_name = text(referred->unique[i].name);
  }
  return info;
}

// `clause` has all its names in backticks. The session may want other quotes, or none.
std::string with_quotes_of_session(THD* thd, std::string_view clause) {
  String text;
  text.set_charset(system_charset_info);
  for (std::size_t at = 0; at < clause.size(); at++) {
    if (clause[at] != '`') {
      text.append(clause[at]);
      continue;
    }
    std::string name;
    for (at++; at < clause.size() && (clause[at] != '`' || clause.substr(at).starts_with("``")); at++) {
      name += clause[at];
      if (clause[at] == '`') at++;
    }
    append_identifier(thd, &text, name.data(), name.size());
  }
  return {text.ptr(), text.length()};
}

// Calls `each` with the foreign keys that refer to the table.
template <class Each>
void for_references(const meta::Catalog& catalog, const meta::Table& parent, const Each& each) {
  for (const std::string& name : parent.children) {
    const meta::Table* child = catalog.table(name);
    for (std::size_t i = 0; child != nullptr && i < child->foreign.size(); i++) {
      if (same_name(child->foreign[i].parent, parent.name)) each(*child, child->foreign[i]);
    }
  }
}

}  // namespace

std::string constraint_text(const meta::Catalog& catalog, const meta::Table& child, const meta::ForeignKey& key) {
  const TableName parent = parent_of(catalog, child, key);
  const std::string database =
      parent.database == TableName::of(child).database ? "" : quoted_name(parent.database) + ".";
  return schema::foreign_key_clause(child, as_shown(catalog, key), database + quoted_name(parent.table));
}

Failure add_foreign_keys(THD* thd, const Alter_info& statement, meta::Table* t) {
  const auto old = dictionary().find(TableName::of(*t));  // with the keys that the statement drops
  const std::uint64_t last_number = old ? last_generated_number((*old)->table.definition()) : 0;
  for (const Key& key : items_of(statement.key_list)) {
    if (key.type != Key::FOREIGN_KEY || key.old) continue;
    const auto& given = static_cast<const Foreign_key&>(key);
    const auto on_delete = action_of(given.delete_opt), on_update = action_of(given.update_opt);
    if (!on_delete || !on_update) return unsupported("foreign keys with SET DEFAULT");
    const TableName parent{
        given.ref_db.str != nullptr ? std::string(view_of(given.ref_db)) : TableName::of(*t).database,
        std::string(view_of(given.ref_table))};
    meta::ForeignKey made;
    made.name = given.constraint_name.length != 0 ? std::string(view_of(given.constraint_name))
                                                  : unused_constraint_name(*t, last_number);
    const std::size_t characters = system_charset_info->numchars(made.name.data(), made.name.data() + made.name.size());
    if (characters > NAME_CHAR_LEN)
      warn_as_unportable(thd,
                         fmt::format("the name of foreign key '{}' is too long for a dump; give it one", made.name));
    made.on_delete = *on_delete;
    made.on_update = *on_update;
    made.unchecked = (thd->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) != 0;
    for (const Key_part_spec& part : items_of(given.columns)) {
      const int column = t->column(view_of(part.field_name));
      if (column < 0) return unsupported("foreign keys on virtual columns");
      made.columns.push_back(static_cast<std::uint16_t>(column));
    }
    for (const Key_part_spec& part : items_of(given.ref_columns))
      made.parent_columns.emplace_back(view_of(part.field_name));
    if (Failure f = resolve_parent(thd, *t, parent, &made)) return f;
    if (given.constraint_name.length != 0) warn_if_name_is_taken(thd, *t, made.name);
    if (const auto known = dictionary().find(parent)) {
      if (Failure f = check_joined_types(thd, *t, made, (*known)->table.definition(), true)) return f;
    }
    warn_if_it_updates_its_table(thd, *t, made);
    warn_of_rival_keys(thd, *t, made);
    if (old && made.unchecked) {
      if (Failure f = check_untested_foreign_key(*t, made)) return f;
    }
    t->foreign.push_back(std::move(made));
  }
  return {};
}

Failure check_types_of_waiting_children(THD* thd, const meta::Table& parent) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  for (const TableId id : (*catalog)->tables.without_parents()) {
    const meta::Table& child = *(*catalog)->table(id);
    for (const meta::ForeignKey& key : child.foreign) {
      if (!same_name(key.parent, parent.name)) continue;
      if (Failure f = check_joined_types(thd, child, key, parent, false)) return f;
    }
  }
  return {};
}

std::string violated_constraint(const meta::Table& t, const Failure& failure) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return failure.sentence();
  const auto text_of_key = [&](const meta::Table& child, const meta::ForeignKey& key) {
    const TableName name = TableName::of(child);
    return quoted_name(name.database) + "." + quoted_name(name.table) + ", " + constraint_text(**catalog, child, key);
  };
  // A cascade may have led to any descendant.
  std::vector<const meta::Table*> family{&t};
  for (std::size_t next = 0; next < family.size(); next++) {
    const meta::Table& member = *family[next];
    for (const meta::ForeignKey& key : member.foreign) {
      const bool names_key = failure.text.starts_with(fmt::format("foreign key '{}'", key.name));
      const bool names_table = failure.text.find(fmt::format(" of table '{}'", member.name)) != std::string::npos;
      if (names_key && names_table) return text_of_key(member, key);
    }
    for (const std::string& name : member.children) {
      const meta::Table* child = (*catalog)->table(name);
      if (child != nullptr && std::ranges::count(family, child) == 0) family.push_back(child);
    }
  }
  const bool is_only_key = failure.error != Error::row_referenced && t.foreign.size() == 1;
  return is_only_key ? text_of_key(t, t.foreign.front()) : failure.sentence();
}

bool ha_ndb::get_foreign_dup_key(char* table_name, uint table_bytes, char* key_name, uint key_bytes) {
  const RefusalReport& refusal = writer().last_refusal();
  if (refusal.child_key().empty()) return false;
  strmake(table_name, refusal.child_table().c_str(), table_bytes - 1);
  strmake(key_name, refusal.child_key().c_str(), key_bytes - 1);
  return true;
}

char* ha_ndb::get_foreign_key_create_info() {
  const auto catalog = dictionary().catalog();
  std::vector<meta::ForeignKey> keys;
  if (catalog && binding_ != nullptr) keys = definition().foreign;
  std::ranges::sort(keys, {}, &meta::ForeignKey::name);
  std::string text;
  for (const meta::ForeignKey& key : keys) text += ",\n  " + constraint_text(**catalog, definition(), key);
  text = with_quotes_of_session(ha_thd(), text);
  return my_strdup(PSI_NOT_INSTRUMENTED, text.c_str(), MYF(0));
}

int ha_ndb::get_foreign_key_list(THD* thd, List<FOREIGN_KEY_INFO>* list) {
  const auto catalog = dictionary().catalog();
  for (std::size_t i = 0; catalog && i < definition().foreign.size(); i++)
    list->push_back(describe(thd, **catalog, definition(), definition().foreign[i]), thd->mem_root);
  return 0;
}

int ha_ndb::get_parent_foreign_key_list(THD* thd, List<FOREIGN_KEY_INFO>* list) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return 0;
  for_references(**catalog, definition(), [&](const meta::Table& child, const meta::ForeignKey& key) {
    list->push_back(describe(thd, **catalog, child, key), thd->mem_root);
  });
  return 0;
}

bool ha_ndb::referenced_by_foreign_key() const noexcept {
  return binding_ != nullptr && !definition().children.empty();
}

}  // namespace ndb::mariadb
