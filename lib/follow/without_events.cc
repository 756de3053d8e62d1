#include "follow/without_events.h"

#include <algorithm>

#include "follow/merge.h"
#include "meta/names.h"

namespace ndb::follow {

feed::Event event_of_line(Epoch epoch, meta::Table table, const meta::Table* former) {
  feed::Event e;
  e.epoch = epoch;
  table.since = former != nullptr ? epoch : 0;
  e.newest = e.after = by_names(table);
  if (former != nullptr) e.before = by_names(*former);
  return e;
}

Failure compare_columns(const meta::Table& here, const meta::Table& source, Pair* pair) {
  if (here.primary_key != source.primary_key) {
    return {Error::bad_definition, fmt::format("table '{}' must have the primary key ({}) here, as the source had at "
                                               "this point; later changes of the key follow by themselves",
                                               source.name, fmt::join(source.names(source.primary_key), ", "))};
  }
  if (pair->columns != 0) return {};
  for (std::size_t i = 0; i < source.columns.size(); i++) {
    const meta::Column& c = source.columns[i];
    if (const int place = here.column(c.name); place >= 0 && static_cast<std::size_t>(place) != i) {
      return {Error::bad_definition,
              fmt::format("the columns of table '{}' have another order here than in the source: {}", source.name,
                          "give them the same names in each place")};
    }
    if (pair->columns == i && i < here.columns.size() &&
        (same_name(here.columns[i].name, c.name) || here.columns[i].type == c.type))
      pair->columns++;
  }
  return {};
}

namespace {

// The constraints here that the source lacks, and that could refuse its rows.
void list_obstacles(const meta::SchemaEvent& e, const meta::Table& here, bool two_way, meta::Table* before) {
  const meta::Table &old = e.before ? *e.before.table : *e.after.table, &now = *e.after.table;
  const auto same_columns = [&](const auto& own, const auto& other) {
    return std::ranges::equal(own.columns, other.columns, [&](std::uint16_t a, std::uint16_t b) {
      return a < old.columns.size() && old.columns[a].name == now.columns[b].name;
    });
  };
  const auto lacking = [](auto own, const auto& others, bool wanted, auto same) {
    std::erase_if(own, [&](auto& x) { return !wanted || std::ranges::any_of(others, std::bind_front(same, x)); });
    return own;
  };
  before->unique = lacking(here.unique, now.unique, e.before || !two_way, [&](auto& a, auto& b) {
    return same_name(a.name, b.name) && a.prefixes == b.prefixes && same_columns(a, b);
  });
  before->foreign = lacking(here.foreign, now.foreign, bool(e.before),
                            [&](auto& a, auto& b) { return a.parent == b.parent && same_columns(a, b); });
  before->checks = lacking(here.checks, now.checks, bool(e.before),
                           [](auto& a, auto& b) { return same_name(a.name, b.name) && a.expression == b.expression; });
}

}  // namespace

meta::SchemaEvent change_towards(const meta::SchemaEvent& e, const meta::Table& here, const Pair& pair, bool exact,
                                 Target& target) {
  const bool two_way = target.options.two_way;
  const TableState& old = e.before ? e.before : e.after;
  meta::Table before = *old.table, after = *e.after.table;
  before.columns.resize(std::min({before.columns.size(), here.columns.size(), std::size_t{pair.columns}}));
  const bool renames = !two_way || here.revision == 0 || here.revision != after.revision;
  for (std::size_t i = 0; i < before.columns.size(); i++) {
    meta::Column& c = before.columns[i];
    const meta::Column& own = here.columns[i];
    if (!renames && !same_name(c.name, own.name) && !c.name.starts_with(meta::kDropped))
      target.warn(fmt::format("the source's column '{}' of table '{}' goes into '{}'", c.name, after.name, own.name));
    const std::string name = renames ? own.name : c.name;
    const bool follows = !two_way || e.before || (c.auto_increment && here.side == 0);
    if (follows && same_type(c, own) && c.nullable == own.nullable) c = own;
    c.name = name;
  }
  before.ordered.clear();
  list_obstacles(e, here, two_way, &before);
  if (!exact) {
    after.unique.clear();
    after.foreign.clear();
    after.checks.clear();
  }
  std::erase_if(after.ordered, [&](const meta::OrderedIndex& i) {
    const auto named = [&](const auto& other) { return same_name(other.name, i.name); };
    return two_way && (std::ranges::any_of(here.unique, named) || std::ranges::any_of(here.ordered, named));
  });
  take_name(&before, two_way ? after : here);
  if (two_way && !is_called(here, after.name))
    target.warn(fmt::format("the rows of the source's table '{}' go into '{}'", after.name, here.name));
  if (!two_way) {
    const auto take = [&](auto... members) { ((before.*members = here.*members), ...); };
    using T = meta::Table;
    take(&T::comment, &T::first_number, &T::collation, &T::on_disk, &T::tablespace);
  }
  meta::SchemaEvent change = e;
  change.before = {meta::Definition(before), old.identity};
  change.before.identity.columns.resize(before.columns.size());
  change.after.table = meta::Definition(std::move(after));
  return change;
}

const meta::Table* version_at(const meta::Table& here, std::uint32_t revision) {
  const meta::Table* then = &here;
  while (then->former && then->former->revision >= revision) then = then->former.get();
  return revision != 0 && here.revision >= revision ? then : nullptr;
}

bool is_set_aside(const std::string& table) {
  return table.starts_with("ndb_replaced_") || table.starts_with("ndb_retired_");
}

}  // namespace ndb::follow
