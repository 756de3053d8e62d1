#include "alteration.h"

#include "definition.h"
#include "descending_key.h"
#include "digest.h"
#include "disk_data.h"
#include "foreign_key_changes.h"
#include "foreign_keys.h"
#include "innodb_options.h"
#include "schema/stored_names.h"
#include "meta/declared.h"
#include "meta/joined_columns.h"
#include "meta/names.h"
#include "meta/widening.h"
#include "meta/word_table.h"
#include "schema/instant.h"
#include "schema/key_order.h"
#include "meta/server_image.h"
#include "server_image.h"
#include "store/row.h"

namespace ndb::mariadb {

void Alteration::find_origins(const TABLE& altered, const Alter_info& statement) {
  const auto fields = items_of(statement.create_list);
  for (const Create_field& field : fields) {
    const int old = field.field == nullptr ? -1 : old_.column(view_of(field.field->field_name));
    if (old >= 0) origins_[std::string(view_of(field.field_name))] = old_.columns[static_cast<std::size_t>(old)].name;
  }
  for (uint key = 0; key < altered.s->keys; key++) {
    for (const KEY_PART_INFO& part : declared_parts(altered, key)) {
      const Field* origin = fields[part.fieldnr - 1U].get().field;
      if (origin == nullptr || !Digest::is_possible(*altered.field[part.fieldnr - 1])) continue;
      const Digest digest(altered, part);
      const std::string name = digest.column().name, old_name = digest.column_for(view_of(origin->field_name)).name;
      if (target_.column(name) >= 0 && old_.column(old_name) >= 0) origins_[name] = old_name;
    }
  }
}

// It stays at its place, so that columns can be added behind it without a rebuild.
void Alteration::keep_hidden_key() {
  if (old_.hidden_key() < 0 || target_.hidden_key() < 0) return;
  // The hidden key of a table from NDB Cluster is a number, for as long as no other column needs the counter.
  if (std::ranges::none_of(target_.columns, &meta::Column::auto_increment))
    target_.columns.back() = old_.columns[old_.primary_key.front()];
  origins_[target_.columns.back().name] = target_.columns.back().name;
  const auto place = static_cast<std::uint16_t>(std::min(as_declared(old_).hidden_key(), target_.hidden_key()));
  std::rotate(target_.columns.begin() + place, target_.columns.end() - 1, target_.columns.end());
  const auto shift = [&](std::uint16_t& column) {
    column = static_cast<std::uint16_t>(column + (column >= place ? 1 : 0));
  };
  for (meta::UniqueIndex& u : target_.unique) std::ranges::for_each(u.columns, shift);
  for (meta::FullTextIndex& i : target_.fulltext) std::ranges::for_each(i.columns, shift);
  for (meta::OrderedIndex& i : target_.ordered) {
    for (meta::OrderedIndex::Part& p : i.parts) shift(p.column);
  }
  target_.primary_key = {place};
}

// Nothing: one of them is dropped.
std::optional<std::vector<std::uint16_t>> Alteration::renumbered(const std::vector<std::uint16_t>& old_columns) const {
  std::vector<std::uint16_t> columns;
  for (const std::string& name : old_.names(old_columns)) {
    const auto stays = std::ranges::find_if(origins_, [&](const auto& origin) { return origin.second == name; });
    const int column = stays == origins_.end() ? -1 : target_.column(stays->first);
    if (column < 0) return std::nullopt;
    columns.push_back(static_cast<std::uint16_t>(column));
  }
  return columns;
}

// Of an old key, under the new names.
bool Alteration::keeps_its_parents(const meta::ForeignKey& key) const {
  std::vector<std::string> names = target_.names(key.columns);
  if (same_name(key.parent, old_.name)) names.insert(names.end(), key.parent_columns.begin(), key.parent_columns.end());
  return key.unchecked || std::ranges::none_of(names, [&](const std::string& name) {
           const auto origin = origins_.find(name);
           if (origin == origins_.end()) return false;
           return compares_otherwise(old_.columns[static_cast<std::size_t>(old_.column(origin->second))],
                                     target_.columns[static_cast<std::size_t>(target_.column(name))]);
         });
}

Failure Alteration::keep_constraints(const Alter_info& statement) {
  target_.foreign = old_.foreign;
  for (const Alter_drop& drop : items_of(statement.drop_list)) {
    if (drop.type != Alter_drop::FOREIGN_KEY) continue;
    if (std::erase_if(target_.foreign,
                      [&](const meta::ForeignKey& k) { return same_name(k.name, text_of(drop.name)); }) != 0)
      continue;
    my_error(ER_CANT_DROP_FIELD_OR_KEY, MYF(0), "FOREIGN KEY", text_of(drop.name));
    return {Error::bad_definition, {}};
  }
  if (Failure f = check_kept_foreign_keys(thd_, old_, target_, origins_)) return f;
  for (meta::ForeignKey& key : target_.foreign) {
    const auto columns = renumbered(key.columns);
    NDB_CHECK(columns.has_value());
    key.columns = *columns;
    for (std::string& parent : key.parent_columns) {
      const auto origin = std::ranges::find_if(origins_, [&](const auto& o) { return same_name(o.second, parent); });
      if (same_name(key.parent, old_.name) && origin != origins_.end()) parent = origin->first;
    }
  }
  for (meta::Check check : old_.checks) {  // those of other front ends
    const auto columns = renumbered(check.columns);
    if (!columns || target_.names(*columns) != old_.names(check.columns))
      return {Error::bad_definition,
              fmt::format("check '{}' uses a column that is dropped or renamed; drop it with ndb-sql", check.name)};
    check.columns = *columns;
    target_.checks.push_back(std::move(check));
  }
  const bool tests_keys = (thd_->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) == 0;
  const auto is_kept = [&](const meta::ForeignKey& key) { return !tests_keys || keeps_its_parents(key); };
  const auto first_retested = std::stable_partition(target_.foreign.begin(), target_.foreign.end(), is_kept);
  kept_keys_ = static_cast<std::size_t>(first_retested - target_.foreign.begin());
  return add_foreign_keys(thd_, statement, &target_);
}

// The exchange takes a key that the copy lacks for the old one of that name.
bool Alteration::redirects_key() const {
  return std::ranges::any_of(std::span(target_.foreign).subspan(kept_keys_), [&](const meta::ForeignKey& key) {
    return std::ranges::any_of(old_.foreign, [&](const meta::ForeignKey& old) {
      if (!same_name(old.name, key.name)) return false;
      return !same_name(old.parent, key.parent) || old.parent_columns != key.parent_columns;
    });
  });
}

bool Alteration::had_ascending_ties(const meta::OrderedIndex& index) const {
  const auto is_same = [&](const meta::OrderedIndex::Part& was, const meta::OrderedIndex::Part& is) {
    return renumbered({was.column}) == std::vector{is.column};
  };
  return std::ranges::any_of(old_.ordered, [&](const meta::OrderedIndex& old) {
    if (schema::is_internal(old) != schema::is_internal(index)) return false;
    return !schema::descending_suffix(old_, old).empty() && std::ranges::equal(old.parts, index.parts, is_same);
  });
}

// An index of another program or an older release stays as it is, so that an instant change need not build it again.
void Alteration::order_ties(const Alter_info& statement) {
  const bool copies = statement.algorithm(thd_) == Alter_info::ALTER_TABLE_ALGORITHM_COPY;
  for (meta::OrderedIndex& index : target_.ordered) {
    if (copies || !had_ascending_ties(index)) follow_descending_key(thd_, target_, &index);
  }
}

Failure Alteration::plan(TABLE& altered, const Alter_info& statement, const HA_CREATE_INFO& options) {
  const Original original{old_, statement};
  auto target = definition_of(thd_, altered, TableName::of(old_), altered.part_info, &original);
  if (!target) return target.failure();
  target_ = std::move(*target);
  take_name(&target_, old_);
  if (altered.part_info == nullptr && statement.partition_flags == 0 &&
      target_.names(target_.primary_key) == old_.names(old_.primary_key)) {
    for (const std::string& name : old_.names(old_.distribution_key))
      target_.distribution_key.push_back(static_cast<std::uint16_t>(target_.column(name)));
  }
  if (target_.comment == old_.comment) {
    target_.balance = old_.balance;
    target_.fully_replicated = old_.fully_replicated;
  }
  constexpr uint kNamesCharset = HA_CREATE_USED_DEFAULT_CHARSET | HA_CREATE_USED_CHARSET;
  if ((options.used_fields & kNamesCharset) == 0) target_.collation = old_.collation;
  target_.on_disk = old_.on_disk;
  target_.tablespace = old_.tablespace;
  take_storage_options(thd_, options, &target_);
  target_.first_number = old_.first_number;
  if ((options.used_fields & HA_CREATE_USED_AUTO) != 0) next_number_ = options.auto_increment_value;
  if (next_number_ > 1 && std::ranges::any_of(target_.columns, &meta::Column::auto_increment))  // for the binary log
    target_.first_number = std::clamp<std::uint64_t>(next_number_, old_.first_number, INT64_MAX);
  warn_of_missing_key(thd_, *altered.s);
  if ((statement.flags & ALTER_OPTIONS) != 0) warn_of_invalid_options(thd_, *altered.s);
  recreates_ = (statement.flags & ALTER_RECREATE) != 0;
  find_origins(altered, statement);
  keep_hidden_key();
  if (Failure f = keep_constraints(statement)) return f;
  if (Failure f = check_keys_on_generated_columns(altered, target_)) return f;
  order_ties(statement);
  schema::keep_stored_names(old_, &target_);
  add_supporting_indexes(&target_, &old_);
  auto image = stored_image(target_, altered, &old_);
  if (!image) return image.failure();
  target_.server_image = std::move(*image);
  return check_definition(target_);
}

Failure Alteration::give_old_rows_a_value(TABLE& altered, meta::Column* c) {
  if (schema::is_digest(*c)) return {Error::not_supported, "only a copy can build a key on such a text"};
  for (Field** f = altered.field; *f != nullptr; f++) {
    if (view_of((*f)->field_name) != c->name) continue;
    const auto value = (*f)->vcol_info == nullptr && !c->auto_increment ? value_for_old_rows(**f, *c) : unsupported("");
    if (!value) return {Error::not_supported, fmt::format("only a copy can fill column '{}'", c->name)};
    meta::Column filled = *c;
    filled.default_value = *value;
    filled.now_by_default = false;
    if (filled.domain == meta::Domain::json) filled.domain = meta::Domain::plain;  // NOT NULL gives them an empty text
    if (Failure failure = schema::set_old_rows(filled, {})) return failure;
    c->old_rows = filled.old_rows;
  }
  return {};
}

Failure Alteration::check_new_keys_are_testable() const {
  const auto catalog = dictionary().catalog();
  const bool tests_keys = (thd_->variables.option_bits & OPTION_NO_FOREIGN_KEY_CHECKS) == 0;
  for (const meta::ForeignKey& key : std::span(target_.foreign).subspan(kept_keys_)) {
    // The cluster would take it for that one, whose rows may have been loaded without checks.
    const auto is_twin = [&](const meta::ForeignKey& former) {
      return same_name(former.parent, key.parent) && renumbered(former.columns) == key.columns;
    };
    if (tests_keys && std::ranges::any_of(old_.foreign, is_twin))
      return {Error::not_supported, fmt::format("only a copy can test foreign key '{}' again", key.name)};
    if (!key.unchecked && is_numbered(target_, key))  // a writer of release 1.3 would compare the texts
      return {Error::not_supported, fmt::format("only a copy can test foreign key '{}'", key.name)};
    const meta::Table* parent = same_name(key.parent, old_.name) ? &target_
                                : catalog                        ? (*catalog)->table(key.parent)
                                                                 : nullptr;
    if (!key.unchecked && parent != nullptr && !referenced_key(*parent, key) &&
        referenced_index(*parent, key) != nullptr && !key.parent_columns.empty())
      return {Error::not_supported, fmt::format("only a copy can test foreign key '{}'", key.name)};
  }
  return {};
}

Failure Alteration::make_change(TABLE& altered, const TableName& name) {
  meta::Table t = target_;
  if (!name.is(TableName::of(old_))) place(&t, name.cluster_database(), name.table);
  std::vector<std::uint16_t> origins;
  for (meta::Column& c : t.columns) {
    const auto origin = origins_.find(c.name);
    origins.push_back(origin == origins_.end() ? meta::kNewColumn
                                               : static_cast<std::uint16_t>(old_.column(origin->second)));
    if (origins.back() == meta::kNewColumn) {
      if (Failure f = give_old_rows_a_value(altered, &c)) return f;
    } else if (is_long(old_.columns[origins.back()].type) && !is_long(c.type)) {
      return {Error::not_supported, fmt::format("only a copy can convert column '{}'", c.name)};
    }
  }
  auto change = schema::change_by_origins(old_, std::move(t), std::move(origins));
  if (!change) return change.failure();
  const auto catalog = dictionary().catalog();
  if (!catalog) return catalog.failure();
  auto kept = recreates_ ? std::nullopt : schema::keeping_places(old_, *change);
  change_ = std::move(kept && kept->table.server_image.size() <= limits::kMetaTextBytesMax ? *kept : *change);
  const meta::Table wide = widened(old_, change_.table, (*catalog)->feature_level);
  cost_ = schema::cost_of(wide, change_);
  if (Failure f = check_fulltext_can_stay(old_, change_.table, cost() == schema::Cost::rebuilds)) return f;
  if (Failure f = check_new_keys_are_testable()) return f;
  if (const meta::ForeignKey* key = schema::untestable_key(wide, change_))
    return {Error::not_supported, fmt::format("only a copy can test foreign key '{}' beside this change", key->name)};
  const meta::Table both = bridge(old_, change_);
  if (cost() == schema::Cost::rebuilds && both.columns.size() > old_.columns.size() && check_definition(both))
    return {Error::not_supported, "a row cannot hold the old and the new columns together"};
  return store::RowShape::make(both).failure();
}

void Alteration::plan_online(TABLE& altered, const TableName& name) {
  if (const Failure failure = make_change(altered, name)) obstacle_ = failure.sentence();
}

}  // namespace ndb::mariadb
