#include "follow/table_event.h"

#include "meta/apply/apply_rules.h"
#include "meta/declared.h"
#include "meta/names.h"
#include "schema/digests.h"
#include "meta/server_image.h"

namespace ndb::follow {

namespace {

constexpr std::pair<const char*, std::uint64_t Link::*> kLinkMembers[] = {
    {" local", &Link::local}, {" agreed", &Link::agreed}, {" emptied", &Link::emptied}, {" settled", &Link::settled}};

// Whether a table of the source has this name, or will have it by all that the feed has told.
bool is_taken_there(const Target& target, const std::string& name) {
  const auto is_it = [&](const std::string& other) { return same_name(other, name); };
  const auto gets_it = [&](const auto& table) { return table.second.newest && is_it(table.second.newest->name); };
  return std::ranges::any_of(target.source.names, is_it) || std::ranges::any_of(target.source_tables, gets_it);
}

// Until its changes have reached the settled one, the source's table is on its way to the definition here.
int settled_place(const feed::Event& e, std::size_t column, const TableState& here) {
  const std::uint64_t identity = e.after.identity.columns[column];
  const int same = here.column(identity), kept = e.newest.column(identity);
  return same >= 0 || kept < 0 ? same : here->column(e.newest->columns[static_cast<std::size_t>(kept)].name);
}

// Where a column of e.after was before the event; -1: it is new.
int place_before(const meta::SchemaEvent& e, std::size_t column) {
  if (e.replaces()) return e.before.column(e.after.identity.columns[column]);
  return column < e.before->columns.size() ? static_cast<int>(column) : -1;
}

// Whether one column takes the name of another, as in a swap. Names then do not tell whether the event has happened.
bool passes_name_on(const meta::SchemaEvent& e) {
  for (std::size_t i = 0; i < e.after->columns.size(); i++) {
    const int holder = e.before->column(e.after->columns[i].name);
    if (holder >= 0 && holder != place_before(e, i)) return true;
  }
  return false;
}

// The two events by which ALTER TABLE replaces a table.
bool puts_copy_in_place(const meta::SchemaEvent& drop, const meta::SchemaEvent& next) {
  if (!drop.before || drop.after || !next.before || !next.after || next.number != drop.number + 1) return false;
  return next.epoch == drop.epoch && is_copy(*next.before.table) && same_name(next.after->name, drop.before->name);
}

bool have_same_order(const meta::Table& a, const meta::Table& b) {
  return a.names(declared_columns(a)) == b.names(declared_columns(b));
}

}  // namespace

// ---- what is known of the table

TableEvent::TableEvent(Target& target, const feed::Event& e)
    : target_(target), e_(e), two_way_(target.options.two_way), echo_(target.is_echo(e)) {
  for (const TableState* state : {&e.before, &e.after}) {  // the event may give the table another identity
    if (!*state || is_linked()) continue;
    for (const auto& [name, member] : kLinkMembers)
      link_.*member = target.number("events", hex(state->identity.table) + name);
  }
  if (is_linked()) here_ = target.histories.of(link_.local);
}

void TableEvent::store(std::uint64_t identity, const Link& link) const {
  for (const auto& [name, member] : kLinkMembers) target_.note("events", hex(identity) + name, link.*member);
}

bool TableEvent::is_claimed(const History& h) const {
  return std::ranges::count(target_.status.of(target_.section("events")), h.identity(), &StatusRow::number) != 0;
}

// Whether an order for this event has been carried out. Events from before the status has begun say nothing.
bool TableEvent::is_repeated(const History& h) const {
  return std::ranges::any_of(h.events, [&](const meta::SchemaEvent* own) { return repeats_event(*own); });
}

bool TableEvent::repeats_event(const meta::SchemaEvent& own) const {
  return own.origin == meta::EventOrigin{target_.source.cluster, e_.number} &&
         own.version > target_.number("events", "version");
}

// The table here, with the source's identities of its columns. If a name passes to another column, they are matched by
// the names from before the first order for this event.
TableState TableEvent::matched_here(const TableState& before, const TableState& after) const {
  auto own = std::ranges::find_if(here_.events, [&](const meta::SchemaEvent* x) { return repeats_event(*x); });
  if (!before || !passes_name_on(e_) || own == here_.events.end() || !(*own)->before)
    return matched(*here_.now.table, {before, after});
  TableState here = matched(*(*own)->before.table, {before, after});
  for (std::uint64_t unmatched = ~std::uint64_t{limits::kColumnsMax}; own != here_.events.end(); ++own) {
    TableState next{(*own)->after.table, {1}};
    for (std::size_t i = 0; i < next->columns.size(); i++) {
      const int old = place_before(**own, i), namesake = after->column(next->columns[i].name);
      const std::uint64_t given = namesake < 0 ? 0 : after.identity.columns[static_cast<std::size_t>(namesake)];
      const bool is_new_there = namesake >= 0 && before.column(given) < 0 && here.column(given) < 0;
      next.identity.columns.push_back(old >= 0       ? here.identity.columns[static_cast<std::size_t>(old)]
                                      : is_new_there ? given
                                                     : unmatched--);
    }
    here = std::move(next);
  }
  return here;
}

bool TableEvent::is_change(const meta::SchemaEvent& e) {
  if (!e.before || !e.after || e.implied) return false;
  return e.rebuilds() || !look_alike(e.before, e.after) || !have_same_order(*e.before.table, *e.after.table) ||
         passes_name_on(e);
}

// The first such event here that the source has not repeated. Null: there is none.
const meta::SchemaEvent* TableEvent::own_event(std::uint64_t after, bool (*is_it)(const meta::SchemaEvent&)) const {
  const auto found = std::ranges::find_if(here_.events, [&](const meta::SchemaEvent* own) {
    return two_way_ && own->number > after && own->origin.cluster != target_.source.cluster && is_it(*own);
  });
  return found == here_.events.end() ? nullptr : *found;
}

// ---- the event

Result<Order> TableEvent::follow(const meta::Table* paired) {
  if (!e_.before || (e_.truncates() && !here_.now && !two_way_)) link_ = {};  // its rows begin here
  Result<Order> order = !e_.after ? drop() : !is_linked() ? meet(paired) : e_.truncates() ? truncate() : alter();
  if (order && !*order && e_.after && here_.now) order = once(target_, imitate());
  if (!order || *order) return order;
  if (here_.now) link_.local = here_.now.identity.table;
  // A table that the source has dropped stays claimed if it is kept, or if no later event here tells of the drop.
  const bool stays = !e_.after && (here_.now || (two_way_ && !echo_ && !is_repeated(here_)));
  if (e_.before && !stays) store(e_.before.identity.table, {});
  if (e_.after) store(e_.after.identity.table, link_);
  if (echo_ && e_.origin.event != 0) target_.note("events", "seen", e_.origin.event);
  return order;
}

// The next step of the change from `before` to e_.after. Columns that neither has are this cluster's own, and stay.
Result<Order> TableEvent::change(TableState before) const {
  TableState after = with_old_rows(e_);
  if (before && !e_.replaces()) {  // columns keep their places, even if they take other identities
    const std::size_t common = std::min(before->columns.size(), after->columns.size());
    std::copy_n(after.identity.columns.begin(), common, before.identity.columns.begin());
  }
  const TableState here = here_.now ? matched_here(before, after) : TableState{};
  if (here) after = merged(here, before, after);
  const meta::Table* holder = target_.catalog->table(after->name);
  if (two_way_ && holder != nullptr && !(here && here->id == holder->id)) {  // the source's table may not keep the name
    meta::Table renamed = *after.table;
    take_name(&renamed, e_.newest ? *e_.newest.table : with_suffix(renamed, "~" + hex(e_.after.identity.table)));
    after.table = meta::Definition(std::move(renamed));
  }
  return order_towards(target_, here, after, before && e_.rebuilds());
}

Result<Order> TableEvent::alter() {
  if (!here_.now || e_.implied || e_.number <= link_.settled) return Order{};
  if (echo_ && e_.origin.event > link_.agreed) {
    link_.agreed = e_.origin.event;
    return Order{};
  }
  if (echo_) return look_alike(e_.before, e_.after) ? Order{} : agree();
  const meta::SchemaEvent* own = own_change();
  if (own == nullptr) return change(e_.before);
  return is_repeated(here_) || !is_change(e_) ? Order{} : settle(e_.before, own->before);
}

// If both clusters truncate a table at the same time, each takes its own truncation for that of the other.
Order TableEvent::truncate() {
  if (echo_) link_.emptied = std::max(link_.emptied, e_.origin.event != 0 ? e_.origin.event : here_.end());
  if (echo_ || !here_.now || is_repeated(here_)) return {};
  if (const meta::SchemaEvent* own = own_truncation()) {
    link_.emptied = own->number;
    return {};
  }
  meta::AlterTable truncation;
  truncation.change = meta::AlterTable::Change::truncate;
  truncation.unchecked = true;
  return alter_order(truncation, *here_.now.table);
}

Result<Order> TableEvent::drop() const {
  const auto& events = target_.events;
  const bool is_replaced = events.size() > 1 && puts_copy_in_place(e_, events[1]);
  if (!here_.now || (target_.options.keeps_dropped && !is_replaced)) return Order{};
  if (own_change() == nullptr) return is_replaced ? exchange(events[1]) : drop_order(*here_.now.table, true);
  return target_.stop_at(
      {here_.now, {}, {}},
      fmt::format("the source has dropped table '{}' while this cluster changed it", here_.now->name));
}

// The copy first gets the indexes that only this cluster has. Its foreign keys follow with the next event.
Order TableEvent::exchange(const feed::Event& naming) const {
  const TableState copy = TableEvent(target_, naming).table();
  if (!copy || !same_name(copy->name, copy_name(*here_.now.table))) return drop_order(*here_.now.table, true);
  const meta::Table own = renumbered(by_names(*here_.now.table), by_names(*copy.table));
  for (const meta::OrderedIndex& index : own.ordered) {
    const auto has_its_name = [&](const meta::OrderedIndex& other) { return same_name(other.name, index.name); };
    if (std::ranges::any_of(e_.before->ordered, has_its_name) || std::ranges::any_of(copy->ordered, has_its_name))
      continue;
    if (!copy->server_rule.empty() || schema::server_knowledge(*copy.table) != "") {  // its image would not fit
      target_.warn(fmt::format("table '{}' loses this cluster's own index '{}'; add it again", own.name, index.name));
      continue;
    }
    meta::AlterTable addition;
    addition.index = index;
    if (Order order = once(target_, alter_order(addition, *copy.table))) return order;
  }
  Order order = drop_order(*here_.now.table, true);
  order.keys.emplace_back("for_copy", "1");
  return order;
}

// Takes the source's order of columns and its identities, unless another source may rely on the present ones.
Order TableEvent::imitate() const {
  if (!target_.yields() || e_.number < link_.settled || own_change() != nullptr) return {};
  TableState here = matched(*here_.now.table, {e_.after, here_.now});
  const bool is_in_order =
      here.identity.columns == e_.after.identity.columns && have_same_order(*here.table, *e_.after.table);
  if (two_way_ && !is_in_order && same_content(here, e_.after)) {
    meta::Table ordered = renumbered(here, e_.after);
    declare_order(declared_columns(*e_.after.table), &ordered);
    return definition_order("redefine", {meta::Definition(std::move(ordered))}, true);
  }
  here.identity.table = e_.after.identity.table;
  const auto is_other_source = [&](const StatusRow& row) {
    return row.number != 0 && row.source != hex(target_.source.cluster) &&
           row.source != hex(target_.catalog->cluster_id);
  };
  if (here.identity == here_.now.identity || std::ranges::any_of(target_.status.positions(), is_other_source))
    return {};
  meta::AlterTable identification;
  identification.change = meta::AlterTable::Change::identify;
  Order order = alter_order(identification, *here.table);
  order.identity = here.identity;
  return order;
}

// ---- a table without a link

Result<Order> TableEvent::meet(const meta::Table* paired) {
  const bool lasts = e_.newest && !e_.emptied_later;
  const bool lacks_rows = e_.existing ? target_.next_event() != 0 : e_.before && !e_.truncates();
  if (paired == nullptr && lacks_rows) {
    if (!e_.existing || !lasts) return Order{};
    const std::string loss =
        fmt::format("table '{}' is left out, because the feed lacks its earlier rows", e_.after->name);
    if (Failure f = target_.lose(loss, "begin again with a backup")) return f;
    return Order{};
  }
  here_ = paired != nullptr ? target_.histories.of(*paired) : counterpart();
  const bool by_name = paired == nullptr && here_.now && here_.now.identity.table != e_.after.identity.table;
  if (by_name && !lasts && !two_way_) {  // its drop or truncation would take this cluster's own rows along
    here_ = {};
    return Order{};
  }
  if (!here_.now && here_.events.empty() && !echo_) return change({});
  link_.local = here_.now || !here_.events.empty() ? here_.identity() : e_.after.identity.table;
  if (!here_.now) return Order{};
  if (!two_way_) {
    const std::vector<std::string> key = e_.after->names(e_.after->primary_key);
    if (std::ranges::equal(here_.now->names(here_.now->primary_key), key, same_name)) return change({});
    return {Error::bad_definition, fmt::format("table '{}' must have the primary key ({}) here, as the source had then",
                                               e_.after->name, fmt::join(key, ", "))};
  }
  link_.agreed = echo_ ? e_.origin.event : 0;
  link_.emptied = e_.existing ? here_.end() : link_.agreed;
  const bool is_copy = paired == nullptr && is_repeated(here_);  // it was created for this event
  if (link_.agreed != 0 || is_copy) return Order{};
  // If it was like the source's before this cluster changed it, those changes are on their way.
  const meta::SchemaEvent* own = own_change();
  const bool is_ahead = own != nullptr && look_alike(own->before, e_.after);
  return is_ahead && (is_new() || !look_alike(here_.now, e_.after)) ? Order{} : agree();
}

// The table here with the same identity, or else with the same name. It may have been dropped since it was created.
History TableEvent::counterpart() const {
  History same = target_.histories.of(e_.after.identity.table);
  if (same.now || (two_way_ && !same.events.empty() && (echo_ || is_repeated(same)))) return same;
  if (History later = target_.histories.of(e_.newest.identity.table); later.now) return later;
  if (History h = is_new() ? twin() : History{}; !h.events.empty()) return h;
  const meta::Table* named = target_.catalog->table(e_.after->name);
  const History h = named != nullptr ? target_.histories.of(*named) : History{};
  const bool is_rival = is_new() && !h.events.empty() && !h.events.front()->before;  // created here, but no twin
  return !h.now || is_claimed(h) || is_rival ? History{} : h;
}

// Two tables that the clusters create at the same time are one if they have the same name and definition. Only their
// creations count, so both directions decide alike, whenever they run.
History TableEvent::twin() const {
  const auto position = target_.source.positions.find(hex(target_.catalog->cluster_id));
  const Epoch applied_there = position != target_.source.positions.end() && e_.newest ? position->second : 0;
  const auto from_source = [&](const meta::SchemaEvent* own) { return own->origin.cluster == target_.source.cluster; };
  for (const meta::SchemaEvent& own : target_.histories.journal()) {
    if (own.before || !own.after || own.after->name != e_.after->name || !look_alike(own.after, e_.after)) continue;
    History h = target_.histories.of(own.after.identity.table);
    const bool drop_is_known = h.end() <= target_.number("events", "seen") || h.events.back()->epoch <= applied_there;
    if ((h.now || !drop_is_known) && !is_claimed(h) && std::ranges::none_of(h.events, from_source)) return h;
  }
  return {};
}

// ---- two definitions

// Nothing says which changes of this cluster the source has, so it needs all of them.
Result<Order> TableEvent::agree() {
  if (!look_alike(here_.now, e_.after)) return settle({}, {});
  link_.agreed = here_.end();
  return Order{};
}

// Both clusters have changed the table since it was `source_base` there and `base` here, or there is no such time.
Result<Order> TableEvent::settle(const TableState& source_base, const TableState& base) {
  const TableState &here = here_.now, newest = aligned(e_.newest, source_base, here, base);
  if (newest && same_content(here, newest)) {
    link_.agreed = here_.end();
    link_.settled = e_.newest_number;
    return Order{};
  }
  TableState wanted;
  if (newest) wanted = target_.yields() ? merged(here, base, newest) : merged(newest, base, here);
  if (newest && !same_name(here->name, newest->name) &&  // one cluster has to rename it
      (wanted->name == here->name ? is_taken_there(target_, here->name)
                                  : target_.catalog->table(wanted->name) != nullptr)) {
    const std::uint64_t identity = std::min(here.identity.table, newest.identity.table);
    wanted.table = meta::Definition(with_suffix(*wanted.table, "_" + hex(identity).substr(12)));
  }
  return target_.stop_at({here, newest, wanted}, fmt::format("both clusters have changed table '{}'", here->name));
}

// ---- the rows

bool TableEvent::is_replaced_here() const {
  if (here_.now || here_.events.empty()) return false;
  const auto& journal = target_.histories.journal();
  const auto next = std::ranges::find(journal, here_.end() + 1, &meta::SchemaEvent::number);
  return next != journal.end() && puts_copy_in_place(*here_.events.back(), *next);
}

Result<Way> TableEvent::way() const {
  if (!here_.now && !two_way_) return dropped_here(target_, e_.after->name);
  if (is_replaced_here())
    return Way{.layout = meta::Definition(columns_of(meta::rules::as_defined(*e_.after.table))), .misses_copy = true};
  if (!here_.now || own_truncation() != nullptr) return Way{};  // the source will lose these rows, too
  if (Failure failure = schema::check_digests(*e_.after.table, *here_.now.table)) return failure;
  const meta::SchemaEvent* own = own_change();
  const TableState& version = own != nullptr ? own->before : here_.now;
  meta::Table layout = columns_of(meta::rules::as_defined(*e_.after.table)), entry = layout;
  for (std::size_t i = 0; i < entry.columns.size(); i++) {
    const int place =
        e_.number < link_.settled ? settled_place(e_, i, version) : version->column(entry.columns[i].name);
    if (place < 0 && !two_way_ && !is_dropped(entry.columns[i]))
      return {Error::no_such_column,
              fmt::format("table '{}' has lost column '{}' here", entry.name, entry.columns[i].name)};
    entry.columns[i].name = place < 0 ? fmt::format("$gone {}", i) : version->columns[std::size_t(place)].name;
  }
  Way way{target_.catalog->table(here_.now->id), meta::Definition(columns_of(*version.table)), {}, version->id};
  if (entry != layout || entry != columns_of(meta::rules::as_defined(*version.table))) {
    way.layout = meta::Definition(layout);
    way.entry.emplace_back(meta::Definition(entry), version.table);
  }
  for (const meta::SchemaEvent* e : here_.events) {
    if (e->replaces()) way.steps.emplace_back(e->after->former ? e->after->former : e->before.table, e->after.table);
  }
  return way;
}

}  // namespace ndb::follow
