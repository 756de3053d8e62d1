#include "follow/without_events.h"

#include "meta/declared.h"
#include "meta/names.h"
#include "meta/widening.h"

namespace ndb::follow {

namespace {

// Release 1.0.1 gave such names to tables that it was about to drop.
bool is_set_aside(const std::string& table) {
  return table.starts_with("ndb_replaced_") || table.starts_with("ndb_retired_");
}

bool have_same_name(const meta::Column& a, const meta::Column& b) { return same_name(a.name, b.name); }

// Whether the first columns of `t` are like those of `other`, and the keys are the same.
bool begins_like(const meta::Table& t, const meta::Table& other,
                 bool (*like)(const meta::Column&, const meta::Column&)) {
  return t.columns.size() >= other.columns.size() && t.primary_key == other.primary_key &&
         std::equal(other.columns.begin(), other.columns.end(), t.columns.begin(), like);
}

// Two clusters that write to each other may have been given one table by hand, with different orders of its columns.
bool has_other_order(const meta::Table& here, const meta::Table& source) {
  const auto is_here = [&](const meta::Column& c) { return here.column(c.name) >= 0; };
  return source.revision <= 1 && std::ranges::all_of(source.columns, is_here) &&
         here.names(here.primary_key) == source.names(source.primary_key) && !begins_like(here, source, have_same_name);
}

// Whether the table here can follow that of the source. If nobody has compared the two yet, this sets pair->columns.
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

// Removes the constraints that the source lacks, because they could refuse its rows.
template <class Constraint, class Same>
void keep_common(Target& target, const std::string& table, std::vector<Constraint>* own,
                 const std::vector<Constraint>& others, Same same) {
  std::erase_if(*own, [&](const Constraint& x) {
    if (std::ranges::any_of(others, std::bind_front(same, x))) return false;
    target.warn(fmt::format("table '{}' loses '{}', which the source lacks", table, x.name));
    return true;
  });
}

void warn_of_events(Target& target, const std::string& table) {
  if (target.source.has_events) return;
  target.warn(fmt::format(
      "table '{}' now differs from the source; only 'ndb-changes --definitions' brings every change of a definition",
      table));
}

}  // namespace

feed::Event event_of_line(Epoch epoch, meta::Table table, const meta::Table* former) {
  feed::Event e;
  e.epoch = epoch;
  table.since = former != nullptr ? epoch : 0;
  e.newest = e.after = by_names(table);
  if (former != nullptr) e.before = by_names(*former);
  return e;
}

Order prepare_rename(const TableState& here, const TableState& wanted) {
  const std::vector<schema::Rename> renames = renames_towards(here, wanted);
  meta::Table t = *here.table;
  const auto is_in_the_way = [&](const meta::Check& k) {
    return std::ranges::count(k.columns, renames.front().column) != 0;
  };
  if (renames.empty() || std::erase_if(t.checks, is_in_the_way) == 0) return {};
  return definition_order("redefine", {meta::Definition(t)}, false);
}

Order revision_order(const meta::Table& t, std::uint32_t revision) {
  meta::AlterTable change;
  change.change = meta::AlterTable::Change::revise;
  change.revision = revision;
  return alter_order(change, t);
}

// ---- pairs

TableId Guesser::paired_id(const feed::Event& e) const {
  if (pairs_.all().contains(e.after->id)) return e.after->id;
  return e.rebuilds() && pairs_.all().contains(e.before->id) ? e.before->id : 0;
}

bool Guesser::is_alive(TableId source) const {
  const auto has_it = [&](const auto& table) { return table.second.after->id == source; };
  const auto is_rebuilt = [&](const feed::Event& e) { return e.rebuilds() && e.before->id == source; };
  return std::ranges::any_of(target_.source_tables, has_it) || std::ranges::any_of(target_.events, is_rebuilt);
}

void Guesser::record(TableId old_id, const meta::Table& source, Pair pair) {
  target_.status.follow_rename(hex(target_.source.cluster), std::exchange(pair.name, source.name), source.name);
  if (old_id != source.id) pairs_.erase(old_id);
  pairs_.put(source.id, pair);
}

// ---- lines

// A line does not say which name its table had before.
void Guesser::hear(const feed::Event& e) {
  std::erase_if(target_.source_tables, [&](const auto& table) {
    const TableId id = table.second.after->id;
    return (e.before && e.before->id == id) || (e.after && e.after->id == id);
  });
}

Result<Order> Guesser::follow(const feed::Event& e) {
  if (!e.after) return drop(*e.before.table);
  const meta::Table& source = *e.after.table;
  const TableId id = paired_id(e);
  if (id == 0) return meet(e);
  Pair pair = pairs_.all().at(id);
  const meta::Table *here = pairs_.table_of(id), *former = id != source.id ? e.before.table.get() : nullptr;
  if (target_.options.two_way && pair.columns == 0 && here != nullptr && has_other_order(*here, source)) {
    target_.warn(fmt::format("the columns of table '{}' have another order here, and match by name", source.name));
    record(id, source, {pair.name, here->id});
    return Order{};
  }
  Result<Order> order = here != nullptr ? alter(*here, source, &former, &pair) : Order{};
  if (!order) return order;
  if (*order && former != nullptr) {
    pairs_.put(id, pair);
    return order;
  }
  if (!*order) pair.columns = std::max<std::uint64_t>(id != source.id ? 0 : pair.columns, source.columns.size());
  record(id, source, pair);
  if (*order || here == nullptr) return order;
  if (!target_.options.two_way && !look_alike(by_names(*here), e.after)) warn_of_events(target_, here->name);
  // The revision says that the table has all of the source's definition.
  const std::uint32_t revision = std::max(source.revision, 1u);
  return target_.options.two_way && here->revision < revision ? once(target_, revision_order(*here, revision))
                                                              : Order{};
}

// A table without a pair is that which has its name here, unless that one follows another table.
Result<Order> Guesser::meet(const feed::Event& e) {
  meta::Table source = *e.after.table;
  if (target_.options.two_way && is_set_aside(source.name)) return Order{};
  const meta::Table* holder = target_.catalog->table(source.name);
  const TableId claim = holder != nullptr ? pairs_.claim_on(*holder) : 0;
  if (claim > source.id && (e.existing || target_.source.has_events)) return Order{};  // that is its successor
  if (holder == nullptr || is_alive(claim)) {
    source.foreign.clear();
    return order_towards(target_, {}, {meta::Definition(source)}, false);
  }
  if (claim != 0 && !target_.options.two_way) return drop_order(*holder, true);
  if (claim != 0) {
    target_.warn(
        fmt::format("the source has truncated or replaced table '{}'; unless you have, do so here, too", holder->name));
  }
  const auto namesake = static_cast<TableId>(target_.status.number(hex(target_.source.cluster), source.name));
  pairs_.erase(claim);
  if (!is_alive(namesake) && pairs_.table_of(namesake) == holder) pairs_.erase(namesake);
  pairs_.put(source.id, {source.name, holder->id});
  return follow(e);
}

// A dropped table stays, unless release 1.0.1 has set it aside.
Order Guesser::drop(const meta::Table& source) {
  const meta::Table* here = pairs_.table_of(source.id);
  if (here != nullptr && is_set_aside(source.name)) return drop_order(*here, true);
  if (here != nullptr && !target_.options.keeps_dropped) warn_of_events(target_, here->name);
  if (here == nullptr) pairs_.erase(source.id);
  return {};
}

// The table itself has to show what has happened to it. If it has followed the rebuild, this clears *former.
Result<Order> Guesser::alter(const meta::Table& here, const meta::Table& source, const meta::Table** former,
                             Pair* pair) {
  const auto has_caught_up = [&] {
    pair->columns = std::min(here.columns.size(), source.columns.size());
    *former = nullptr;
  };
  if (target_.options.two_way && source.revision != 0 && source.revision <= here.revision) {
    const meta::Table* version = &here;
    while (version->former && version->former->revision >= source.revision) version = version->former.get();
    pair->local = version->id;
    if (Failure f = compare_columns(*version, source, pair)) return f;
    if (source.revision < here.revision) return Order{};
    has_caught_up();
  }
  meta::Table old = *former != nullptr ? **former : source;
  if (pair->columns != 0) old.columns.resize(std::min<std::size_t>(old.columns.size(), pair->columns));
  const bool named = begins_like(here, old, have_same_name), typed = begins_like(here, old, meta::same_type);
  if (here.id != pair->local && pair->columns != 0 && !(named && typed)) {  // it has been rebuilt here
    if (*former != nullptr &&
        (begins_like(here, source, have_same_name) || begins_like(here, source, meta::same_type) ||
         begins_like(source, here, meta::same_type))) {
      has_caught_up();
    } else if (!named && !(typed && here.former && here.former->columns.size() == here.columns.size())) {
      const bool outdated =
          *former == nullptr && source.columns.size() <= pair->columns && has_version(&here, pair->local);
      if (outdated) return Order{};
      return {Error::bad_definition,
              fmt::format("table '{}' was altered here; it must begin with the source's columns and have its key",
                          here.name)};
    }
  }
  pair->local = here.id;
  if (Failure f = compare_columns(here, *former != nullptr ? **former : source, pair)) return f;
  return change(here, source, *former, pair->columns);
}

// The next step that brings the table as near to the source's as is safe. It adds no constraint, which the rows might
// not obey yet. `columns`: so many of the first ones are the source's.
Result<Order> Guesser::change(const meta::Table& here, meta::Table source, const meta::Table* former,
                              std::size_t columns) {
  const bool two_way = target_.options.two_way;
  // What this cluster has and `base` lacks is its own. What the source has and `base` lacks is new.
  TableState base = by_names(former != nullptr ? *former : source), after = by_names(source);
  meta::Table old = *base.table;
  old.columns.resize(std::min({old.columns.size(), here.columns.size(), columns}));
  base.identity.columns.resize(old.columns.size());
  for (std::size_t i = 0; i < old.columns.size(); i++) {
    const meta::Column& own = here.columns[i];
    meta::Column& c = old.columns[i];
    if (two_way && here.revision != 0 && here.revision == source.revision && former == nullptr) {  // it renames nothing
      if (!have_same_name(c, own) && !c.name.starts_with(meta::kDropped)) {
        const std::string loss =
            fmt::format("the source's column '{}' of table '{}' goes into '{}'", c.name, source.name, own.name);
        if (Failure f = target_.lose(loss, "make the definitions equal and add --definitions to ndb-changes")) return f;
      }
      source.columns[i].name = own.name;
    }
    const bool follows = !two_way || former != nullptr || (c.auto_increment && here.side == 0);
    if (follows && same_type(c, own) && c.nullable == own.nullable) c = own;
    if (is_widening(own, c) && c.nullable == own.nullable) c = own;  // the source's rows need the room
    c.name = own.name;
  }
  if (two_way && !is_called(here, source.name))
    target_.warn(fmt::format("the rows of the source's table '{}' go into '{}'", source.name, here.name));
  take_name(&old, two_way ? source : here);
  if (!two_way) {
    std::tie(old.comment, old.first_number, old.collation, old.on_disk, old.tablespace) =
        std::tie(here.comment, here.first_number, here.collation, here.on_disk, here.tablespace);
  }
  const bool has_layout = !is_stored_as_declared(source) || !is_stored_as_declared(here);
  if (!two_way && has_layout) old.server_image = here.server_image;  // it has the order of the columns
  old.ordered.clear();
  std::erase_if(source.ordered, [&](const meta::OrderedIndex& i) {
    const auto named = [&](const auto& other) { return same_name(other.name, i.name); };
    return two_way && (std::ranges::any_of(here.unique, named) || std::ranges::any_of(here.ordered, named));
  });
  base.table = meta::Definition(old);
  after.table = meta::Definition(source);
  const TableState own = matched(here, {base, after});
  TableState goal = merged(own, base, after);
  meta::Table wanted = *goal.table;
  const meta::Table ours = renumbered(own, goal), theirs = renumbered(after, goal);
  std::tie(wanted.unique, wanted.foreign, wanted.checks) = std::tie(ours.unique, ours.foreign, ours.checks);
  const auto same_key = [](const auto& a, const auto& b) { return a.parent == b.parent && a.columns == b.columns; };
  if (former != nullptr || !two_way) keep_common(target_, here.name, &wanted.unique, theirs.unique, std::equal_to());
  if (former != nullptr) keep_common(target_, here.name, &wanted.foreign, theirs.foreign, same_key);
  if (former != nullptr) keep_common(target_, here.name, &wanted.checks, theirs.checks, std::equal_to());
  wanted.revision = here.revision != 0 ? source.revision : 0;
  goal.table = meta::Definition(std::move(wanted));
  if (Order order = prepare_rename(own, goal)) return order;
  return order_towards(target_, own, goal, former != nullptr);
}

Result<Way> Guesser::way(const meta::Table& source) const {
  const auto pair = pairs_.all().find(source.id);
  if (pair == pairs_.all().end()) return Way{};
  const meta::Table* here = pairs_.table_of(source.id);
  if (here == nullptr) return dropped_here(target_, source.name);
  Way way{here};
  const meta::Table* version = here;
  for (meta::Definition t(*here); t->former; t = t->former) {
    way.steps.emplace(way.steps.begin(), t->former, t);
    if (t->former->id == pair->second.local) version = t->former.get();
  }
  meta::Table layout = columns_of(*version);
  if (pair->second.columns != 0) {  // they match by place, and a row may lack those that were added last
    for (; layout.added > 0 && layout.columns.size() > source.columns.size(); layout.added--) layout.columns.pop_back();
    for (std::size_t i = 0; i < layout.columns.size(); i++)
      layout.columns[i].name = i < source.columns.size() ? source.columns[i].name : fmt::format("$own {}", i);
  }
  way.layout = meta::Definition(std::move(layout));
  way.version = version->id;
  return way;
}

// ---- with events

bool Guesser::knows(const feed::Event& e) const {
  if (!e.after) return false;
  const meta::Table* holder = e.existing && target_.next_event() == 0 ? target_.catalog->table(e.after->name) : nullptr;
  return paired_id(e) != 0 || (holder != nullptr && pairs_.claim_on(*holder) != 0);
}

// The lines may have brought the table less far than the events begin, or further. When two clusters write to each
// other, this cluster's journal tells more, unless the tables differ by changes from before it.
Result<Order> Guesser::hand_over(const feed::Event& e, TableEvent& event) {
  if (!target_.options.two_way || paired_id(e) == 0) {
    if (Result<Order> order = follow(e); !order || *order || paired_id(e) == 0) return order;
  }
  const meta::Table* here = pairs_.table_of(paired_id(e));
  if (here == nullptr) return follow(e);
  Result<Order> order = event.follow(here);
  if (order && !*order) note(e, event.table());
  if (!target_.conflict || e.after->revision == 0 || e.after->revision == here->revision) return order;
  target_.conflict.reset();
  return follow(e);
}

void Guesser::note(const feed::Event& e, const TableState& here) {
  const TableState& old = e.before ? e.before : e.after;
  if (e.after && here) return record(old->id, *e.after.table, {old->name, here->id, e.after->columns.size()});
  if (!here) pairs_.erase(old->id);
}

}  // namespace ndb::follow
