// The events of tables that are new to the applier, or change.
#include <algorithm>

#include "base/hash.h"
#include "follow/definitions.h"
#include "follow/without_events.h"
#include "meta/apply_rules.h"

namespace ndb::follow {

namespace {

std::uint64_t hash_of(const meta::TableIdentity& identity) {
  Writer w;
  encode(w, identity);
  return block_hash(w.view());
}

meta::Table with_suffix(meta::Table t, const std::string& suffix) {
  place(&t, t.database, fmt::format("{:.40}{}", own_name(t), suffix));
  return t;
}

// The event here that has repeated this one of the source. Null: none.
const meta::SchemaEvent* repetition(const Target& target, const feed::Event& e,
                                    bool (*is_it)(const meta::SchemaEvent&)) {
  if (target.journal == nullptr || e.number == 0) return nullptr;
  const auto found = std::ranges::find_if(*target.journal, [&](const meta::SchemaEvent& own) {
    return own.origin == meta::EventOrigin{target.source, e.number} && own.version <= target.catalog->version &&
           is_it(own) && (own.before || own.after.identity.table == e.after.identity.table);
  });
  return found == target.journal->end() ? nullptr : &*found;
}

// The last event here after which the table was defined like this.
std::uint64_t agreement(const History& h, const meta::Table& source) {
  for (auto e = h.events.rbegin(); e != h.events.rend(); ++e) {
    if (same_content(by_names(*(*e)->after.table), by_names(source))) return (*e)->number;
    if ((*e)->before && same_content(by_names(*(*e)->before.table), by_names(source))) return (*e)->number - 1;
  }
  return h.end();
}

TableState agreed_state(const History& h, const Pair& pair) {
  const meta::SchemaEvent* own = h.own_change(pair.agreed);
  return own != nullptr ? own->before : h.present();
}

// False also while the source lacks changes that this cluster has made before its journal began.
bool journal_tells(const Target& target, const History& h, const meta::Table& source) {
  const meta::Table* oldest = h.events.empty() ? h.table : h.events.front()->before.table.get();
  return target.journal != nullptr &&
         (oldest == nullptr || source.revision == 0 || source.revision >= oldest->revision);
}

Failure being_altered(const meta::Table& t) {
  return {Error::schema_busy, fmt::format("table '{}' is being altered", t.name)};
}

Failure was_altered(const meta::Table& here, const meta::Table& source) {
  std::vector<std::string> names;
  for (const meta::Column& c : source.columns) names.push_back(c.name);
  return {Error::bad_definition,
          fmt::format("table '{}' was altered here; it must begin with the columns ({}) and have the source's key",
                      here.name, fmt::join(names, ", "))};
}

}  // namespace

// ---- a table that has no counterpart yet

Result<Order> Definitions::meet(const feed::Event& e) {
  const TableId id = e.after->id;
  const bool two_way = target_.options.two_way;
  if (two_way && is_set_aside(e.after->name)) return Order{};
  const auto adopt = [&](TableId local) { return pairs_.put(id, {e.after->name, local}), alter(e, id); };
  if (const Pair* pair = pairs_.find(id)) {  // it was about to be created
    const meta::SchemaEvent* made = repetition(target_, e, [](auto& own) { return !own.before && own.after; });
    const meta::Table* t = made != nullptr ? made->after.table.get() : target_.catalog->table(pair->name);
    if (made != nullptr || (t != nullptr && target_.journal == nullptr)) {
      pairs_.put(id, {e.after->name, t->id, made != nullptr || redefined_ ? t->columns.size() : 0, 0,
                      redefined_ && exact_ && target_.has_identities() ? hash_of(e.after.identity) : 0});
      return alter(e, id);
    }
  }
  for (std::size_t i = 0; target_.journal != nullptr && i < target_.journal->size(); i++) {
    const TableState& own = (*target_.journal)[i].before ? (*target_.journal)[i].before : (*target_.journal)[i].after;
    if (!own || own.identity.table != e.after.identity.table) continue;
    const meta::Table* t = pairs_.history(own->id).table;
    if (t != nullptr ? pairs_.claim_on(*t) == 0 : is_echo(e)) return adopt(own->id);
  }
  // The rows of such a table will not last, so they must not reach one that this cluster has made.
  const bool passing = exact_ && (!e.newest || e.emptied_later) && !(e.existing && continues_);
  const meta::Table* holder = target_.catalog->table(e.after->name);
  if (holder == nullptr) {
    const bool unwanted = is_echo(e) || (e.existing && !e.newest && target_.next_event() != 0);
    return unwanted ? Order{} : create(e, *e.after.table);
  }
  const TableId claim = pairs_.claim_on(*holder);
  if (claim == 0) {
    const auto renames = [](const meta::SchemaEvent* own) {
      return own->before && own->before->name != own->after->name;
    };
    const bool unrelated = exact_ && two_way && !e.existing && !is_echo(e) &&
                           (std::ranges::any_of(pairs_.history(holder->id).events, renames) ||
                            (e.newest && e.newest->name != e.after->name));
    return passing ? Order{} : unrelated ? create(e, *e.after.table) : adopt(holder->id);
  }
  if (claim > id && (exact_ || e.existing)) return Order{};  // an earlier feed has brought its successor
  if (is_alive(claim)) return e.newest ? create(e, *e.after.table) : Order{};
  if (exact_ && target_.options.keeps_dropped) return create(e, *e.after.table);
  if (exact_ || !two_way) return drop_here(*holder);
  target_.warn(
      fmt::format("the source has truncated or replaced table '{}'; unless you have, do so here, too", holder->name));
  pairs_.erase(claim);
  return adopt(holder->id);
}

Result<Order> Definitions::create(const feed::Event& e, meta::Table t) {
  if (Result<Order> order = make_room(e, 0, &t); !order || *order) return order;
  for (auto i = pairs_.all().begin(); i != pairs_.all().end();) {
    const auto& [id, pair] = *i++;
    if (same_name(pair.name, t.name) && !is_alive(id) && pairs_.history(pair.local).table == nullptr) pairs_.erase(id);
  }
  pairs_.put(e.after->id, {.name = t.name, .creating = 1});
  if (!exact_) t.foreign.clear();
  Order order = definition_order("create", {meta::Definition(t), e.after.identity}, target_.has_identities());
  order.last = true;
  return order;
}

// Provides the database, the name and the tablespace of a table that is to be defined like this.
Result<Order> Definitions::make_room(const feed::Event& e, TableId self, meta::Table* t) {
  const meta::Catalog& c = *target_.catalog;
  if (const meta::Tablespace* space = c.disk.space(t->tablespace); space == nullptr || space->open_bytes() == 0)
    t->tablespace = t->tablespace == meta::kDefaultTablespace ? t->tablespace : "";
  const auto holder = [&] {
    return c.table(t->name) != nullptr && c.table(t->name)->id != self ? c.table(t->name) : nullptr;
  };
  const meta::Table* other = holder();
  if (other != nullptr && target_.options.two_way && e.newest) take_name(t, *e.newest.table);
  if (!t->database.empty() && c.databases.find(t->database) == nullptr) return database_order("create", {t->database});
  if (holder() == nullptr) return Order{};
  other = holder();
  const TableId claim = pairs_.claim_on(*other);
  const bool dead = claim != 0 && !is_alive(claim);
  if (dead && !exact_ && !target_.options.keeps_dropped) return drop_here(*other);
  if (dead || !target_.options.two_way) return rename_order(*other, with_suffix(*other, fmt::format("~{}", other->id)));
  const meta::Table moved = with_suffix(*other, fmt::format("_{}_{}", hex(c.cluster_id).substr(12), other->id));
  return conflict({by_names(*other), {}, by_names(moved)},
                  fmt::format("the two clusters have given the name '{}' to different tables", t->name));
}

// ---- a table that has one

Result<Order> Definitions::alter(const feed::Event& told, TableId id) {
  feed::Event e = told;
  if (e.before && e.before->id != id) e.before = {};  // that was followed earlier
  Pair pair = *pairs_.find(id);
  if (pair.name.empty()) pair.name = e.after->name;
  const History h = pairs_.history(pair);
  if (h.table == nullptr && e.truncates() && !target_.options.two_way) return pairs_.erase(id), meet(e);
  Result<Order> order = Order{};
  if (h.table != nullptr && e.truncates()) order = truncate(e, h, &pair);
  if (h.table != nullptr && !e.truncates())
    order = journal_tells(target_, h, *e.after.table) ? agree(e, h, &pair) : infer(e, h, &pair);
  if (!order) return order;
  if (*order && e.before) return pairs_.put(id, pair), order;
  if (!*order) {
    choose_too(std::exchange(pair.name, e.after->name), e.after->name);
    pair.columns = std::max<std::uint64_t>(id != e.after->id ? 0 : pair.columns, e.after->columns.size());
    if (h.table != nullptr) order = finish(told, h, &pair);
  }
  if (id != e.after->id) pairs_.erase(id);
  pairs_.put(e.after->id, pair);
  return order;
}

// If both clusters truncate a table at the same time, each takes its own truncation for that of the other.
Order Definitions::truncate(const feed::Event& e, const History& h, Pair* pair) {
  bool done = redefined_ || is_echo(e) || (h.table->id != pair->local && h.steps(TableId(pair->local)).empty());
  if (target_.journal != nullptr) {
    const meta::SchemaEvent* own = h.own_truncation(pair->emptied);
    done = is_echo(e) || repetition(target_, e, [](auto& x) { return x.truncates(); }) != nullptr;
    if (is_echo(e)) pair->emptied = std::max(pair->emptied, e.origin.event != 0 ? e.origin.event : h.end());
    if (!done && own != nullptr) return pair->emptied = own->number, redefined_ = true, Order{};
    done = done || redefined_;
  }
  if (done && target_.journal == nullptr) pair->local = h.table->id;
  meta::AlterTable change;
  change.change = meta::AlterTable::Change::truncate;
  change.unchecked = target_.has_identities();
  return done ? Order{} : alter_order(change, *h.table);
}

// With this cluster's journal.
Result<Order> Definitions::agree(feed::Event& e, const History& h, Pair* pair) {
  const bool numbered = is_echo(e) && e.origin.event != 0;
  const bool first = pair->columns == 0 || (e.existing && target_.next_event() == 0);
  if (first || is_echo(e))
    pair->agreed = std::max(pair->agreed, numbered ? e.origin.event : agreement(h, *e.after.table));
  if (first) pair->emptied = numbered ? e.origin.event : h.end();
  const TableState base = agreed_state(h, *pair);
  if (is_echo(e) || redefined_ || (pair->settled != 0 && e.number <= pair->settled)) return Order{};
  if (first && !same_content(by_names(*base.table), by_names(*e.after.table))) return settle(e, h, {}, pair);
  if (first) return begins_with_names(*base.table, *e.after.table) ? Order{} : settle(e, h, {}, pair);
  if (!e.before) return Order{};
  const meta::Table &before = *e.before.table, &after = *e.after.table;
  const bool harmless = !e.rebuilds() && same_content(by_names(before), by_names(after));
  const bool concurrent = pair->settled != 0 || h.own_change(pair->agreed) != nullptr;
  if (harmless && (concurrent || meta::rules::as_defined(before) == meta::rules::as_defined(after))) return Order{};
  if (h.table->alteration.target) return being_altered(*h.table);
  if (concurrent) return settle(e, h, base, pair);
  if (e.rebuilds() && repetition(target_, e, [](auto& own) { return own.rebuilds(); }) != nullptr) return Order{};
  return change(e, e, *h.table, *pair);
}

// The two clusters have changed a table at the same time, or have no common `base`. That is harmless if the results are
// the same.
Result<Order> Definitions::settle(const feed::Event& e, const History& h, const TableState& base, Pair* pair) {
  const TableState here = h.present(), source_base = base ? e.before : TableState{};
  const TableState newest = aligned(e.newest, source_base, here, base);
  const TableState after = aligned(e.after, source_base, here, base);
  const bool at_once = same_content(here, after);
  if (at_once || (newest && same_content(here, newest))) {
    const TableState& source = at_once ? after : newest;
    if (target_.yields() && source.identity.columns != here.identity.columns)
      return definition_order("redefine", merged(here, here, source), true);
    pair->agreed = h.end();
    pair->settled = std::max<std::uint64_t>(at_once ? e.number : e.newest_number, 1);
    return Order{};
  }
  TableState wanted;
  if (newest) wanted = target_.yields() ? merged(here, base, newest) : merged(newest, base, here);
  if (newest && here->name != newest->name) {  // one cluster has to rename it, and may have another table of that name
    const meta::Table* holder = target_.catalog->table(wanted->name);
    const bool taken_there = std::ranges::any_of(tables_, [&](const auto& other) {
      const TableState& t = other.second.newest;
      return t && t->id != newest->id && same_name(t->name, wanted->name);
    });
    if (taken_there || (holder != nullptr && holder->id != here->id)) {
      const std::string suffix = "_" + hex(std::min(here.identity.table, newest.identity.table)).substr(12);
      wanted.table = meta::Definition(with_suffix(*wanted.table, suffix));
    }
  }
  return conflict({here, newest, wanted}, fmt::format("both clusters have changed table '{}'", here->name));
}

// Without a journal, the table itself has to show what has happened to it. If its rebuild has, this clears e.before.
Result<Order> Definitions::infer(feed::Event& e, const History& h, Pair* pair) {
  const meta::Table &here = *h.table, &after = *e.after.table;
  const bool first = pair->columns == 0 || (e.existing && target_.next_event() == 0);
  if (redefined_) return pair->local = here.id, Order{};
  if (exact_ && !first && !e.before) return Order{};
  const auto has_caught_up = [&] {
    pair->columns = std::min(here.columns.size(), after.columns.size()), e.before = {};
  };
  const bool by_revision = target_.options.two_way && (!exact_ || first || is_echo(e));
  if (const meta::Table* version = by_revision ? version_at(here, after.revision) : nullptr) {
    pair->local = version->id;
    if (Failure f = compare_columns(*version, after, pair)) return f;
    if ((exact_ && !first) || here.revision != after.revision) return Order{};
    has_caught_up();
  }
  if (is_echo(e)) return Order{};
  if (here.alteration.target) return being_altered(here);
  meta::Table old = e.before ? *e.before.table : after;
  if (pair->columns != 0) old.columns.resize(std::min<std::size_t>(old.columns.size(), pair->columns));
  const bool named = begins_with_names(here, old), typed = begins_with_types(here, old);
  if (here.id != pair->local && pair->columns != 0 && !(named && typed)) {
    if (e.rebuilds() && (begins_with_types(here, after) || begins_with_types(after, here))) {
      has_caught_up();
    } else if (!named && !(typed && here.former && here.former->columns.size() == here.columns.size())) {
      if (!e.before && after.columns.size() <= pair->columns && !h.steps(TableId(pair->local)).empty()) return Order{};
      return was_altered(here, old);
    }
  }
  pair->local = here.id;
  if (exact_ && !first) return e.before ? change(e, e, here, *pair) : Order{};
  if (Failure f = compare_columns(here, e.before ? *e.before.table : after, pair)) return f;
  return change(change_towards(e, here, *pair, exact_, target_), e, here, *pair);
}

// The next step of a change. The table begins with the columns of e.before; others are its own, and stay.
Result<Order> Definitions::change(meta::SchemaEvent e, const feed::Event& told, const meta::Table& table,
                                  const Pair& pair) {
  const bool rebuilds = told.rebuilds();
  std::vector<std::uint64_t> ids = e.before.identity.columns, &later = e.after.identity.columns;
  if (!rebuilds) std::copy_n(ids.begin(), std::min(ids.size(), later.size()), later.begin());
  for (std::size_t i = ids.size(); i < table.columns.size(); i++) {
    const bool known = !rebuilds && i < std::min<std::size_t>(later.size(), pair.columns);
    const auto place = known ? i : static_cast<std::size_t>(e.after->column(table.columns[i].name));
    ids.push_back(place < later.size() && std::ranges::count(ids, later[place]) == 0 ? later[place] : i);
  }
  ids.resize(table.columns.size());
  const TableState here = with_identities(table, std::move(ids)), result = merged(here, e.before, e.after);
  meta::Table wanted = *result.table;
  if (Result<Order> order = make_room(told, table.id, &wanted); !order || *order) return order;
  if (table.local_name.empty() && wanted.local_name.empty() ? !same_place(table, wanted)
                                                            : !is_called(table, wanted.name))
    return rename_order(table, wanted);
  take_name(&wanted, table);
  // Without events, the revision says that the table has all of the source's definition.
  wanted.revision = table.revision == 0 ? 0 : e.after->revision;
  const std::uint32_t revision = exact_ ? wanted.revision : table.revision;
  if (Order order = column_order(here, result, rebuilds, revision)) return order;
  if (meta::rules::as_defined(wanted) == meta::rules::as_defined(*merged(here, here, here).table)) return Order{};
  const auto warn = [&](const auto& own, const auto& kept) {
    for (const auto& x : own) {
      if (!exact_ && std::ranges::none_of(kept, [&](const auto& y) { return x.name == y.name; }))
        target_.warn(fmt::format("table '{}' loses '{}', which the source lacks", table.name, x.name));
    }
  };
  warn(table.foreign, wanted.foreign), warn(table.checks, wanted.checks), warn(table.unique, wanted.unique);
  Order order = definition_order("redefine", {meta::Definition(wanted), result.identity}, target_.has_identities());
  order.last = true;
  return order;
}

// The table has followed the event. It may still lack the source's revision or identities.
Order Definitions::finish(const feed::Event& e, const History& h, Pair* pair) {
  const meta::Table &here = *h.table, &after = *e.after.table;
  const bool two_way = target_.options.two_way;
  if (journal_tells(target_, h, after)) {
    const TableState agreed = agreed_state(h, *pair);
    pair->local = agreed->id;
    if (std::max<std::uint64_t>(e.number, 1) >= pair->settled && begins_with_names(*agreed.table, after) &&
        begins_with_types(*agreed.table, after))
      pair->settled = 0;
  }
  if (!exact_ && !two_way && !same_content(by_names(here), e.after)) warn_of_events(here.name);
  if (two_way && here.has_long_values())
    target_.warn(fmt::format("table '{}' has long values; write to it in one cluster only", here.name));
  if (here.alteration.target) return {};
  const std::uint32_t revision = std::max(after.revision, 1u);
  if (Order order = two_way && revises_ && here.revision < revision ? once(revision_order(here, revision)) : Order{})
    return order;
  const std::uint64_t identity = hash_of(e.after.identity);
  // A statement that resolves a conflict draws an identity of its own for each column that it adds.
  if (!h.events.empty() && h.own_change(pair->agreed) == nullptr && here.columns.size() == after.columns.size() &&
      h.present().identity.columns != e.after.identity.columns)
    pair->identity = 0;
  if (!exact_ || is_echo(e) || !target_.has_identities() || !target_.yields() || pair->identity == identity ||
      pair->settled != 0 || pair->local != here.id || !begins_with_names(here, after))
    return {};
  meta::AlterTable change;
  change.change = meta::AlterTable::Change::identify;
  Order order = once(alter_order(change, here));
  order.identity = e.after.identity;
  const bool came_with_change = !done_.empty() && e.before && pair->identity == hash_of(e.before.identity) &&
                                e.before.identity.table == e.after.identity.table;
  if (order && !came_with_change) return order;
  pair->identity = identity;
  return {};
}

}  // namespace ndb::follow
