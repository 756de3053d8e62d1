#include "alteration.h"

#include "client/side_table.h"
#include "connections.h"
#include "definition.h"
#include "disk_data.h"
#include "foreign_keys.h"
#include "key_names.h"
#include "meta/names.h"
#include "meta/rebuild.h"
#include "server_image.h"
#include "sql/alter.h"

namespace ndb::mariadb {

void Alteration::find_origins(const Alter_info& statement) {
  for (const Create_field& field : items_of(statement.create_list)) {
    const int old = field.field == nullptr ? -1 : old_.column(view_of(field.field->field_name));
    if (old >= 0) origins_[std::string(view_of(field.field_name))] = old_.columns[static_cast<std::size_t>(old)].name;
  }
}

// It stays at its place, so that columns can be added behind it without a rebuild.
void Alteration::keep_hidden_key() {
  if (old_.hidden_key() < 0 || target_.hidden_key() < 0) return;
  // The hidden key of a table from NDB Cluster is a number, for as long as no other column needs the counter.
  if (std::ranges::none_of(target_.columns, &meta::Column::auto_increment))
    target_.columns.back() = old_.columns[old_.primary_key.front()];
  origins_[target_.columns.back().name] = target_.columns.back().name;
  const auto place = static_cast<std::uint16_t>(std::min(old_.hidden_key(), target_.hidden_key()));
  std::rotate(target_.columns.begin() + place, target_.columns.end() - 1, target_.columns.end());
  const auto shift = [&](std::uint16_t& column) {
    column = static_cast<std::uint16_t>(column + (column >= place ? 1 : 0));
  };
  for (meta::UniqueIndex& u : target_.unique) std::ranges::for_each(u.columns, shift);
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

Failure Alteration::keep_constraints(const Alter_info& statement) {
  target_.foreign = old_.foreign;
  for (const Alter_drop& drop : items_of(statement.drop_list)) {
    if (drop.type != Alter_drop::FOREIGN_KEY) continue;
    if (std::erase_if(target_.foreign, [&](const meta::ForeignKey& k) { return same_name(k.name, drop.name); }) != 0)
      continue;
    my_error(ER_CANT_DROP_FIELD_OR_KEY, MYF(0), "FOREIGN KEY", drop.name);
    return {Error::bad_definition, {}};
  }
  for (meta::ForeignKey& key : target_.foreign) {
    const auto columns = renumbered(key.columns);
    if (!columns)
      return {Error::bad_definition, fmt::format("foreign key '{}' needs a column that is dropped", key.name)};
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
  kept_keys_ = target_.foreign.size();
  return add_foreign_keys(thd_, statement, &target_);
}

Failure Alteration::make_first_step(TABLE& altered) {
  first_ = target_;
  for (std::size_t i = 0; i < first_.columns.size(); i++) {
    meta::Column& c = first_.columns[i];
    if (const auto origin = origins_.find(c.name); origin != origins_.end()) {
      c.name = origin->second;
      continue;
    }
    for (Field** f = altered.field; *f != nullptr && !c.auto_increment; f++) {
      if (view_of((*f)->field_name) != c.name) continue;
      if ((*f)->vcol_info != nullptr) return unsupported("adding a stored generated column");
      const auto value = value_for_old_rows(**f, c);
      if (!value) return value.failure();
      c.default_value = *value;
      c.now_by_default = false;
    }
    if (!c.hidden && old_.column(c.name) >= 0) c.name = fmt::format("ndb$new{}", i);
  }
  for (meta::ForeignKey& key : first_.foreign) {
    for (std::string& parent : key.parent_columns) {
      const int column = same_name(key.parent, old_.name) ? target_.column(parent) : -1;
      if (column >= 0) parent = first_.columns[static_cast<std::size_t>(column)].name;
    }
  }
  return {};
}

// The cluster tests a new foreign key only against the columns and keys that the table has already.
void Alteration::postpone_new_keys() {
  const auto added = std::span(target_.foreign).subspan(kept_keys_);
  const auto is_own = [&](const meta::ForeignKey& key) { return same_name(key.parent, old_.name); };
  if (!is_reversible() || (!needs_rebuild(old_, first_) && std::ranges::none_of(added, is_own))) return;
  postponed_keys_.assign(added.begin(), added.end());
  first_.foreign.resize(kept_keys_);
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
  find_origins(statement);
  keep_hidden_key();
  if (Failure f = keep_constraints(statement)) return f;
  keep_stored_names(old_, &target_);
  add_supporting_indexes(&target_, &old_);
  if (Failure f = make_first_step(altered)) return f;
  postpone_new_keys();
  auto image = stored_image(target_, altered.s, &old_);
  if (!image) return image.failure();
  first_.server_image = target_.server_image = std::move(*image);
  return check_definition(target_);
}

// Then nothing can fail once the columns are there.
bool Alteration::only_appends() const {
  meta::Table kept = first_;
  if (kept.columns.size() < old_.columns.size()) return false;
  kept.columns.resize(old_.columns.size());
  const auto same_unique = [](const meta::UniqueIndex& a, const meta::UniqueIndex& b) {
    return a.name == b.name && a.columns == b.columns && a.prefixes == b.prefixes;
  };
  const auto added = std::span(first_.columns).subspan(old_.columns.size());
  return !needs_rebuild(old_, kept) && std::ranges::equal(kept.unique, old_.unique, same_unique) &&
         kept.foreign == old_.foreign && kept.fully_replicated == old_.fully_replicated &&
         std::ranges::none_of(added, &meta::Column::auto_increment);
}

bool Alteration::rebuilds() const { return !only_appends() && needs_rebuild(old_, first_); }

bool Alteration::is_instant() const {
  const auto exists = [&](const meta::OrderedIndex& i) {
    return std::ranges::any_of(old_.ordered,
                               [&](const meta::OrderedIndex& o) { return o.name == i.name && o.parts == i.parts; });
  };
  return only_appends() && postponed_keys_.empty() && std::ranges::all_of(first_.ordered, exists) &&
         !moves_columns(old_, first_);
}

bool Alteration::is_reversible() const {
  const auto is_text = [](const meta::Column& c) {
    return c.type == meta::Type::character || c.type == meta::Type::varchar || c.type == meta::Type::text;
  };
  return std::ranges::all_of(old_.columns, [&](const meta::Column& was) {
    const auto origin = origins_.find(was.name);
    if (origin == origins_.end() || origin->second != was.name) return false;
    const meta::Column& is = target_.columns[static_cast<std::size_t>(target_.column(was.name))];
    return same_type(was, is) || (is_integer(was.type) && is_integer(is.type)) || (is_text(was) && is_text(is));
  });
}

Result<meta::Table> Alteration::present() const {
  const auto catalog = dictionary().catalog();
  const meta::Table* t = catalog ? (*catalog)->table(old_.name) : nullptr;
  if (t == nullptr) return catalog ? Failure{Error::no_such_table, {}} : catalog.failure();
  return *t;
}

Failure Alteration::append_columns(SchemaClient& schema) {
  for (std::size_t i = old_.columns.size(); i < first_.columns.size(); i++) {
    meta::AlterTable change;
    change.change = meta::AlterTable::Change::add_column;
    change.table = old_.name;
    change.column = first_.columns[i];
    if (Failure f = sql::set_old_rows(change.column, {})) return f;
    if (Failure f = schema.alter(change, old_)) return f;
  }
  return {};
}

// A column whose new name is still taken waits; in a circle, one of them steps aside.
Failure Alteration::rename_columns(SchemaClient& schema) {
  std::vector<std::string> names;
  for (const meta::Column& c : first_.columns) names.push_back(c.name);
  for (std::size_t i = 0; i < names.size(); i++) {
    const std::string& wanted = target_.columns[i].name;
    const auto rename = [&](std::size_t column, const std::string& to) {
      meta::AlterTable change;
      change.change = meta::AlterTable::Change::rename_column;
      change.table = old_.name;
      change.name = std::exchange(names[column], to);
      change.new_name = to;
      return schema.alter(change, old_);
    };
    if (names[i] == wanted) continue;
    for (std::size_t other = i + 1; other < names.size(); other++) {
      if (Failure f = same_name(names[other], wanted) ? rename(other, fmt::format("ndb$old{}", other)) : Failure{})
        return f;
    }
    if (Failure f = rename(i, wanted)) return f;
  }
  return {};
}

Failure Alteration::set_counter() {
  const auto numbered = std::ranges::find_if(target_.columns, &meta::Column::auto_increment);
  if (numbered == target_.columns.end()) return {};
  const auto cluster = connections().get();
  const auto table = cluster ? (*cluster)->known_table(old_.name) : cluster.failure();
  if (!table) return table.failure();
  client::SideTable side(**cluster, *table);
  const auto column = static_cast<std::uint16_t>(numbered - target_.columns.begin());
  const int before = old_.column(first_.columns[column].name);
  const bool is_new = before < 0 || !old_.columns[static_cast<std::size_t>(before)].auto_increment;
  if (Failure f = is_new ? side.recount(column) : Failure{}) return f;
  if (is_new || next_number_ != 0) side.give_up_numbers();
  return next_number_ != 0 ? side.raise_counter(next_number_) : Failure{};
}

Failure Alteration::finish(SchemaClient& schema) {
  const auto now = present();
  if (!now) return now.failure();
  const auto same = [](meta::Column a, const meta::Column& b) {
    a.old_rows.reset();
    return a == b;
  };
  if (postponed_keys_.empty() && std::ranges::equal(now->columns, target_.columns, same)) return {};
  target_.foreign = now->foreign;
  target_.foreign.insert(target_.foreign.end(), postponed_keys_.begin(), postponed_keys_.end());
  return schema.redefine(target_, *now);
}

Failure Alteration::carry_out() {
  SchemaClient schema(thd_);
  const bool appends = only_appends() && first_.columns.size() > old_.columns.size();
  if (Failure f = appends ? append_columns(schema) : Failure{}) return f;
  const Result<meta::Table> now = appends ? present() : old_;
  if (Failure f = now ? schema.redefine(first_, *now) : now.failure()) return f;
  if (Failure f = rename_columns(schema)) return f;
  const Failure failure = finish(schema);
  if (failure && !postponed_keys_.empty()) undo();
  return failure ? failure : set_counter();
}

// Before a rename, servers may write without MariaDB's own definition, so an earlier rebuild does not do.
Failure Alteration::lock_out_old_writers() {
  const auto now = present();
  if (!now) return now.failure();
  if (now->id != old_.id &&
      std::ranges::equal(first_.columns, target_.columns, {}, &meta::Column::name, &meta::Column::name))
    return {};
  meta::Table next = *now;
  next.revision = meta::kNextRevision;
  return SchemaClient(thd_).redefine(next, *now);
}

// KILL must not cancel this job, too.
void Alteration::undo() {
  thd_->reset_kill_query();
  const auto now = present();
  const bool unchanged = now && now->server_image == target_.server_image;
  const Failure failure = unchanged ? SchemaClient(thd_).redefine(old_, *now)
                          : now     ? Failure{Error::version_moved, "another server has altered it meanwhile"}
                                    : now.failure();
  if (!failure) return;
  push_warning(thd_, Sql_condition::WARN_LEVEL_WARN, ER_WARNING_NOT_COMPLETE_ROLLBACK,
               ("NDB could not give the table its old definition again: " + failure.sentence()).c_str());
}

}  // namespace ndb::mariadb
