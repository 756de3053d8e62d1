#include "foreign_key_changes.h"

#include "dictionary.h"
#include "errors.h"
#include "meta/joined_columns.h"
#include "meta/names.h"
#include "schema/key_order.h"

namespace ndb::mariadb {
namespace {

using Names = std::vector<std::string>;

const meta::Column* column_named(const meta::Table* t, const std::string& name) {
  const int number = t == nullptr ? -1 : t->column(name);
  return number < 0 ? nullptr : &t->columns[static_cast<std::size_t>(number)];
}

const meta::Table* parent_table(const meta::Catalog& catalog, const meta::Table& child, const meta::ForeignKey& key) {
  return same_name(key.parent, child.name) ? &child : catalog.table(key.parent);
}

bool sets_null(const meta::ForeignKey& key) {
  return key.on_delete == meta::Action::set_null || key.on_update == meta::Action::set_null;
}

// The first index that MariaDB shows and that begins with these columns. Empty: there is none.
std::string index_on(const meta::Table& t, const Names& columns) {
  const auto begins_with_them = [&](const Names& indexed) {
    return std::ranges::mismatch(columns, indexed, same_name).in1 == columns.end();
  };
  for (const meta::UniqueIndex& key : schema::keys_of(t)) {
    if (begins_with_them(t.names(key.columns))) return key.name;
  }
  for (const meta::OrderedIndex& index : t.ordered) {
    Names indexed;
    for (const meta::OrderedIndex::Part& part : index.parts) indexed.push_back(t.columns[part.column].name);
    if (!schema::is_internal(index) && begins_with_them(indexed)) return index.name;
  }
  return {};
}

// One end of a foreign key, in a table that is being altered.
struct KeyEnd {
  THD* thd;
  const meta::Catalog& catalog;
  const meta::Table &old, &target;
  const std::map<std::string, std::string>& origins;
  const meta::Table& child;
  const meta::ForeignKey& key;
  bool is_parent;

  Failure check() const;

 private:
  const meta::Column* successor(const std::string& old_name) const;  // null: it is dropped
  const meta::Column* counterpart(std::size_t place) const;          // null: there is none
  const meta::Column* counterpart_before(std::size_t place) const;   // the same, as it is now
  bool innodb_would_copy() const;
  Failure refuse_column(uint in_child, uint in_parent, const std::string& name) const;
  Failure check_column(std::size_t place, const std::string& name) const;
};

const meta::Column* KeyEnd::successor(const std::string& old_name) const {
  for (const auto& [name, origin] : origins) {
    if (same_name(origin, old_name)) return column_named(&target, name);
  }
  return nullptr;
}

const meta::Column* KeyEnd::counterpart_before(std::size_t place) const {
  if (place >= key.parent_columns.size()) return nullptr;
  if (is_parent) return &child.columns[key.columns[place]];
  return column_named(parent_table(catalog, child, key), key.parent_columns[place]);
}

const meta::Column* KeyEnd::counterpart(std::size_t place) const {
  const meta::Column* column = counterpart_before(place);
  return column != nullptr && same_name(key.parent, child.name) ? successor(column->name) : column;
}

bool KeyEnd::innodb_would_copy() const {
  if (thd->lex->alter_info.algorithm(thd) == Alter_info::ALTER_TABLE_ALGORITHM_COPY) return true;
  return old.hidden_key() < 0 && target.hidden_key() >= 0;
}

Failure KeyEnd::refuse_column(uint in_child, uint in_parent, const std::string& name) const {
  if (!is_parent) return server_error(in_child, name.c_str(), key.name.c_str());
  return server_error(in_parent, name.c_str(), key.name.c_str(), full_name(child).c_str());
}

Failure KeyEnd::check_column(std::size_t place, const std::string& name) const {
  const meta::Column* column = successor(name);
  if (column == nullptr) return refuse_column(ER_FK_COLUMN_CANNOT_DROP, ER_FK_COLUMN_CANNOT_DROP_CHILD, name);
  if (!is_parent && sets_null(key) && !column->nullable)
    return server_error(ER_FK_COLUMN_NOT_NULL, name.c_str(), key.name.c_str());
  const meta::Column* other = counterpart(place);
  if (other == nullptr) return {};
  const meta::Column& before = *column_named(&old, name);
  const bool is_by_number = is_numbered(child, key);
  bool loses_parents = !comparable(*column, *other, catalog.feature_level);
  if (is_by_number && members_conflict(before, *column)) loses_parents = true;
  if (is_by_number && column->members.empty() && members_conflict(before, *other)) loses_parents = true;
  if (is_parent && &child != &old && compares_otherwise(before, *column)) loses_parents = true;  // no copy tests these
  if (loses_parents) return refuse_column(ER_FK_COLUMN_CANNOT_CHANGE, ER_FK_COLUMN_CANNOT_CHANGE_CHILD, name);
  if (is_by_number || !members_conflict(*column, *other)) return {};
  const meta::Column* other_before = counterpart_before(place);
  if (other_before == nullptr || !members_conflict(before, *other_before)) return key_would_compare_texts(key);
  warn_of_key_by_text(thd, key);
  return {};
}

Failure KeyEnd::check() const {
  const Names names = is_parent ? key.parent_columns : old.names(key.columns);
  Names kept;
  for (const std::string& name : names) {
    if (const meta::Column* column = successor(name)) kept.push_back(column->name);
  }
  const bool loses_column = kept.size() < names.size();
  const std::string index = index_on(old, names);
  const bool loses_index = !index.empty() && (loses_column || index_on(target, kept).empty());
  if (loses_index && (thd->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) == 0) {
    if (!is_parent && !loses_column) {  // the cluster keeps an index of its own
      warn_as_unportable(thd, fmt::format("the statement drops the index of foreign key '{}'", key.name));
    } else if (!innodb_would_copy()) {
      return server_error(ER_DROP_INDEX_FK, index.c_str());
    }
  }
  for (std::size_t i = 0; i < names.size(); i++) {
    if (Failure failure = check_column(i, names[i])) return failure;
  }
  return {};
}

// A key whose parent does not exist yet compares texts, so that equal members stay free to change.
bool joins_different_members(const meta::Table& t, const meta::ForeignKey& key) {
  const auto catalog = dictionary().catalog();
  const meta::Table* parent = catalog ? parent_table(**catalog, t, key) : nullptr;
  for (std::size_t i = 0; i < std::min(key.columns.size(), key.parent_columns.size()); i++) {
    const meta::Column& own = t.columns[key.columns[i]];
    if (own.members.empty()) continue;
    const meta::Column* other = column_named(parent, key.parent_columns[i]);
    if (other != nullptr && members_conflict(own, *other)) return true;
  }
  return false;
}

// One statement may drop a key and add it under another name.
const meta::ForeignKey* former_key(const meta::Table& original, const meta::Table& t, const meta::ForeignKey& key) {
  for (const meta::ForeignKey& former : original.foreign) {
    if (former.parent != key.parent) continue;
    if (former.name == key.name || original.names(former.columns) == t.names(key.columns)) return &former;
  }
  return nullptr;
}

// InnoDB appends an index that it builds in place, and tests it last until it rebuilds the table.
void warn_of_early_unique_key(THD* thd, const meta::Table& old, const meta::Table& target) {
  const Alter_info& statement = thd->lex->alter_info;
  if ((statement.flags & ALTER_ADD_INDEX) == 0) return;
  if (statement.algorithm(thd) == Alter_info::ALTER_TABLE_ALGORITHM_COPY) return;
  const auto is_old = [&](const meta::UniqueIndex& key) {
    return std::ranges::any_of(old.unique,
                               [&](const auto& was) { return old.names(was.columns) == target.names(key.columns); });
  };
  const auto has_plain_index = [&](const meta::ForeignKey& key) {
    const std::string index = index_on(old, old.names(key.columns));
    return std::ranges::count(schema::keys_of(old), index, &meta::UniqueIndex::name) == 0;
  };
  const auto added = std::ranges::find_if_not(target.unique, is_old);
  if (added == target.unique.end()) return;
  if (std::none_of(added, target.unique.end(), is_old) && std::ranges::none_of(target.foreign, has_plain_index)) return;
  warn(thd,
       fmt::format("an upsert tests unique key '{}' before an older unique or foreign key; InnoDB may test it last",
                   added->name));
}

}  // namespace

bool compares_otherwise(const meta::Column& before, const meta::Column& after) {
  if (before.collation != after.collation) return true;
  const bool loses_blanks = before.type == meta::Type::varchar && after.type == meta::Type::character;
  return loses_blanks && std::string_view(name_of(after.collation)).find("nopad") != std::string_view::npos;
}

Failure check_kept_foreign_keys(THD* thd, const meta::Table& old, const meta::Table& target,
                                const std::map<std::string, std::string>& origins) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  for (const std::string& name : old.children) {
    const meta::Table* child = name == old.name ? &old : (*catalog)->table(name);
    if (child == nullptr) continue;
    for (const meta::ForeignKey& key : child == &old ? target.foreign : child->foreign) {
      if (!same_name(key.parent, old.name)) continue;
      if (Failure failure = KeyEnd{thd, **catalog, old, target, origins, *child, key, true}.check()) return failure;
    }
  }
  for (const meta::ForeignKey& key : target.foreign) {
    if (Failure failure = KeyEnd{thd, **catalog, old, target, origins, old, key, false}.check()) return failure;
  }
  warn_of_early_unique_key(thd, old, target);
  return {};
}

Failure check_untested_foreign_key(const meta::Table& t, const meta::ForeignKey& key) {
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  if (std::ranges::any_of(t.foreign, [&](const meta::ForeignKey& other) { return same_name(other.name, key.name); }))
    return server_error(ER_DUP_CONSTRAINT_NAME, "FOREIGN KEY", key.name.c_str());
  const meta::Table* parent = parent_table(**catalog, t, key);
  if (parent != nullptr && !referenced_key(*parent, key) && referenced_index(*parent, key) == nullptr)
    return server_error(ER_FK_NO_INDEX_PARENT, key.name.c_str(), std::string(own_name(*parent)).c_str());
  for (std::size_t i = 0; i < std::min(key.columns.size(), key.parent_columns.size()); i++) {
    const meta::Column& own = t.columns[key.columns[i]];
    const meta::Column* other = column_named(parent, key.parent_columns[i]);
    const bool has_other_type = other != nullptr && !comparable(own, *other, (*catalog)->feature_level);
    if (has_other_type || (sets_null(key) && !own.nullable))
      return server_error(ER_FK_INCORRECT_OPTION, std::string(own_name(t)).c_str(), key.name.c_str());
  }
  return {};
}

bool is_ill_formed_key(const Failure& failure) {
  return failure.error == Error::bad_definition && failure.text.starts_with("foreign key ");
}

std::string with_innodb_errno(const Failure& failure) {
  if (failure.error != Error::bad_definition) return failure.sentence();
  if (is_ill_formed_key(failure))
    return failure.text + " (errno: 150 \"Foreign key constraint is incorrectly formed\")";
  if (failure.text.starts_with("two constraints "))
    return failure.text + " (errno: 121 \"Duplicate key on write or update\")";
  return failure.sentence();
}

void choose_numbered_keys(meta::Table* t, const meta::Table* original) {
  for (const meta::ForeignKey& key : t->foreign) {
    const meta::ForeignKey* former = original == nullptr ? nullptr : former_key(*original, *t, key);
    const bool is_by_number = former == nullptr ? joins_different_members(*t, key) : is_numbered(*original, *former);
    if (is_by_number) make_numbered(t, key);
  }
}

// InnoDB passes the secondary indexes in the order in which it has built them, which no definition shows.
void warn_of_rival_keys(THD* thd, const meta::Table& t, const meta::ForeignKey& key) {
  const auto catalog = dictionary().catalog();
  const meta::Table* parent = catalog ? parent_table(**catalog, t, key) : nullptr;
  if (parent == nullptr) return;
  const std::string index = index_on(*parent, key.parent_columns);
  if (index == schema::kPrimaryKey) return;
  std::vector<meta::ForeignKey> others = t.foreign;
  for (const std::string& name : parent->children) {
    if (const meta::Table* child = (*catalog)->table(name))
      others.insert(others.end(), child->foreign.begin(), child->foreign.end());
  }
  for (const meta::ForeignKey& other : others) {
    if (!same_name(other.parent, key.parent)) continue;
    if (std::max({key.on_delete, key.on_update, other.on_delete, other.on_update}) <= meta::Action::restrict) continue;
    const std::string other_index = index_on(*parent, other.parent_columns);
    if (other_index == index || other_index == schema::kPrimaryKey) continue;
    return warn(thd, fmt::format("foreign keys '{}' and '{}' act in the order of their parent's indexes; InnoDB's "
                                 "order may differ after ALTER TABLE has added one of those",
                                 other.name, key.name));
  }
}

Failure key_would_compare_texts(const meta::ForeignKey& key) {
  return {Error::not_supported,
          fmt::format("foreign key '{}' would join different members by their texts, not their numbers; drop the key, "
                      "and add it again after this statement",
                      key.name)};
}

void warn_of_key_by_text(THD* thd, const meta::ForeignKey& key) {
  warn(thd, fmt::format("foreign key '{}' joins different members by their texts, not their numbers", key.name));
}

}  // namespace ndb::mariadb
