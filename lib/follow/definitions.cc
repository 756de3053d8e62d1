// The order of events, and those of databases, disk objects and dropped tables. definitions_tables.cc has the others.
#include "follow/definitions.h"

#include <algorithm>

#include "follow/without_events.h"
#include "text/table.h"

namespace ndb::follow {

namespace {
std::string text_of(const Order& order) { return text::write_request(order.command, order.keys, order.bulk); }
std::string as_chosen(const std::string& table) { return Status::stored_name(lowered(table)); }
}  // namespace

Failure Definitions::take(feed::Event e, bool applied) {
  const bool past = applied || e.existing || (exact_ && e.number < target_.next_event());
  if (Failure f = past ? Failure{} : open()) return f;
  for (TableState* state : {&e.before, &e.after}) {
    if (target_.options.two_way || !*state || (*state)->revision == 0) continue;
    meta::Table t = *state->table;
    t.revision = 0;
    state->table = meta::Definition(std::move(t));
  }
  const auto forget = [&](TableId id) {
    if (const auto old = tables_.extract(id)) names_.erase(old.mapped().after->name);
  };
  if (e.before) forget(e.before->id);
  if (e.after) {
    forget(e.after->id);
    if (names_.contains(e.after->name)) forget(names_.at(e.after->name));
    names_[e.after->name] = e.after->id;
    tables_[e.after->id] = e;
  }
  last_event_ = e.number;
  if (past && !opened_ && e.database_before)
    std::erase_if(others_,
                  [&](auto& x) { return x.database_after && x.database_after->name == e.database_before->name; });
  if (past && !opened_ && (e.database_after || (e.storage && e.existing))) others_.push_back(e);
  if (!past) queue_.push_back(std::move(e));
  return {};
}

Failure Definitions::open() {
  if (std::exchange(opened_, true)) return {};
  for (const feed::Event& e : others_) queue_.push_back(e);
  std::set<std::string> present;
  for (const auto& [id, e] : tables_) {
    queue_.emplace_back(e).before = {};
    present.insert(as_chosen(e.after->name));
  }
  for (feed::Event& e : queue_) {
    e.existing = true;
    e.implied = false;
    e.number = last_event_;
    e.origin = {};
  }
  if (exact_) queue_.emplace_back().number = last_event_;  // all of them have been met then
  if (!exact_) target_.set_next_event(0);
  return choose(present);
}

// The position holds for the tables that were chosen before. Others lack their earlier changes.
Failure Definitions::choose(const std::set<std::string>& tables) {
  const std::set<std::string> before = target_.status.chosen(hex(target_.source));
  std::set<std::string> now;
  for (const std::string& name : chosen_) now.insert(as_chosen(name));
  if (continues_ && !before.empty() && (chosen_.empty() || !std::ranges::includes(before, exact_ ? tables : now))) {
    return {Error::feed_gap,
            fmt::format("this cluster has followed only table {}; to add others, begin again with a backup",
                        fmt::join(before, ", "))};
  }
  if (exact_ && !now.empty()) now.insert(tables.begin(), tables.end());
  target_.status.choose(hex(target_.source), now);
  return {};
}

// After the first definitions, it is known which tables the source still has.
void Definitions::tidy() {
  for (const auto& [id, pair] : std::map(pairs_.all())) {
    if (is_alive(id)) continue;
    const meta::Table* here = pairs_.history(pair.local).table;
    if (here == nullptr) pairs_.erase(id);
    if (here == nullptr || !is_set_aside(here->name)) continue;
    meta::Table gone = *here;
    gone.id = id;
    queue_.emplace_back().before = by_names(gone);
  }
}

bool Definitions::is_alive(TableId source) const {
  return tables_.contains(source) ||
         std::ranges::any_of(queue_, [&](const feed::Event& e) { return e.before && e.before->id == source; });
}

bool Definitions::is_echo(const feed::Event& e) const {
  return target_.options.two_way && e.origin.cluster == target_.catalog->cluster_id;
}

const TableState* Definitions::source_table(std::string_view name) const {
  const auto found = names_.find(name);
  return found == names_.end() ? nullptr : &tables_.at(found->second).after;
}

Result<Order> Definitions::next() {
  constexpr std::size_t kUnsavedMax = 4096;  // rows of one transaction
  while (!queue_.empty() && target_.status.unsaved() < kUnsavedMax) {
    const feed::Event& e = queue_.front();
    Result<Order> order = follow(e);
    if (!order) return order;
    if (*order && done_.contains(text_of(*order)))
      return {Error::bad_definition, fmt::format("'{}' has no effect here: {:.300}", order->command, order->bulk)};
    if (*order) return order;
    if (exact_ && !e.existing) target_.set_next_event(std::max(target_.next_event(), e.number + 1));
    queue_.pop_front();
    done_.clear();
    redefined_ = false;
    if (queue_.empty() && !std::exchange(tidied_, true)) tidy();
  }
  return Order{};
}

Order Definitions::with_provenance(Order order) const {
  const meta::Provenance from{{target_.source, queue_.front().number}, exact_ ? order.identity : meta::TableIdentity{}};
  if (!target_.has_identities()) return order;
  for (auto& key : text::write_provenance(from)) order.keys.push_back(std::move(key));
  return order;
}

void Definitions::carried_out(const Order& order, const Failure& refusal) {
  done_.insert(text_of(order));
  redefined_ = redefined_ || order.last;
  if (refusal && queue_.front().after && !target_.has_identities()) {
    revises_ = false;  // its feature level is too low
  } else if (refusal) {
    target_.warn(fmt::format("this cluster does not follow '{}': {}", order.command.substr(4), refusal.sentence()));
  }
}

Failure Definitions::explain(const Failure& refusal) const {
  const feed::Event& e = queue_.front();
  const bool of_rows = refusal.error == Error::unique_violation || refusal.error == Error::check_violation ||
                       refusal.error == Error::no_parent_row || refusal.error == Error::bad_row_image;
  if (!e.before && !e.after) return refusal;
  return {refusal.error,
          fmt::format("the target's table '{}': {}{}", (e.after ? e.after : e.before)->name, refusal.sentence(),
                      of_rows ? "; UPDATE or DELETE that row here, and repeat" : "")};
}

Order Definitions::once(Order order) const {
  order.optional = true;
  return done_.contains(text_of(order)) ? Order{} : order;
}

Result<Order> Definitions::follow(const feed::Event& e) {
  if (e.before && !e.after) return drop(e);
  if (e.after && !e.implied) {
    const TableId id = e.before && pairs_.find(e.after->id) == nullptr ? e.before->id : e.after->id;
    const Pair* pair = pairs_.find(id);
    const Pair* fresh = pairs_.find(e.after->id);
    if (pair == nullptr || (fresh != nullptr && fresh->creating != 0)) return meet(e);
    return alter(e, id);
  }
  if (is_echo(e)) return Order{};
  if (e.database_before || e.database_after) return follow_database(e);
  if (!e.storage || (e.existing && target_.next_event() != 0)) return Order{};
  using Verb = meta::ChangeDiskObjects::Change;
  meta::ChangeDiskObjects x = *e.storage;
  x.if_needed = true;
  const bool drops =
      x.change == Verb::drop_datafile || x.change == Verb::drop_tablespace || x.change == Verb::drop_logfile_group;
  if (drops && target_.options.keeps_dropped) return Order{};
  return once({"ndb change disk objects", text::write_disk_change(x)});
}

Order Definitions::follow_database(const feed::Event& e) {
  const meta::Database& d = e.database_after ? *e.database_after : *e.database_before;
  const meta::Database* here = target_.catalog->databases.find(d.name);
  if (!e.database_after) {
    if (here == nullptr || !exact_ || target_.options.keeps_dropped) return {};
    if (tables_in(*target_.catalog, d.name).empty()) return database_order("drop", d);
    target_.warn(fmt::format("database '{}' stays, because it has tables here", d.name));
    return {};
  }
  if (here == nullptr) return e.database_before && target_.options.two_way ? Order{} : database_order("create", d);
  // One without a collation may have been made for a table that came first. If both have changed it, one yields.
  const bool unchanged = e.database_before && e.database_before->collation == here->collation;
  const bool takes = exact_ ? !e.existing && (unchanged || target_.yields())
                            : here->collation == meta::Collation::none || (!e.existing && !target_.options.two_way);
  return takes && here->collation != d.collation ? database_order("alter", d) : Order{};
}

Result<Order> Definitions::drop(const feed::Event& e) {
  const Pair* pair = pairs_.find(e.before->id);
  const History h = pair == nullptr ? History{} : pairs_.history(pair->local);
  if (h.table == nullptr) return pairs_.erase(e.before->id), Order{};
  if (!is_set_aside(e.before->name) && (!exact_ || target_.options.keeps_dropped)) {
    if (!exact_ && !target_.options.keeps_dropped) warn_of_events(h.table->name);
    return Order{};
  }
  if (h.own_change(pair->agreed) != nullptr) {
    return conflict({h.present(), {}, {}},
                    fmt::format("the source has dropped table '{}' while this cluster changed it", h.table->name));
  }
  return drop_here(*h.table);
}

// The foreign keys of other tables wait for another parent if they do so in the source, too.
Order Definitions::drop_here(const meta::Table& t) {
  const bool unchecked = exact_ && target_.has_identities();
  for (const std::string& name : t.children) {
    if (unchecked || name == t.name) continue;
    meta::Table child = *target_.catalog->table(name);
    std::erase_if(child.foreign, [&](const meta::ForeignKey& key) {
      if (key.parent == t.name)
        target_.warn(fmt::format("table '{}' loses '{}', whose parent the source has replaced", name, key.name));
      return key.parent == t.name;
    });
    return definition_order("redefine", {meta::Definition(child)}, target_.has_identities());
  }
  return drop_order(t, unchecked);
}

void Definitions::warn_of_events(const std::string& table) {
  if (std::exchange(warned_, true)) return;
  target_.notes.push_back(fmt::format(
      "table '{}' now differs from the source; only 'ndb-changes --definitions' brings every change of a definition",
      table));
}

void Definitions::choose_too(const std::string& old_name, const std::string& name) {
  std::set<std::string> chosen =
      old_name == name ? std::set<std::string>() : target_.status.chosen(hex(target_.source));
  if (chosen.contains(as_chosen(old_name)) && chosen.insert(as_chosen(name)).second)
    target_.status.choose(hex(target_.source), chosen);
}

Failure Definitions::conflict(Conflict c, const std::string& why) {
  conflict_ = std::move(c);
  return {Error::definition_conflict, why};
}

}  // namespace ndb::follow
