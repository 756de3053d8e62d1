#include "follow/definitions.h"

#include "follow/table_event.h"
#include "text/table.h"

namespace ndb::follow {

Failure Definitions::take(feed::Event e) {
  const bool past = e.epoch <= target_.position.number ||
                    (e.existing ? !opened_ : target_.source.has_events && e.number < target_.next_event());
  const bool keeps_earlier_rows = e.existing && !opened_ && e.newest && !e.emptied_later;
  if (keeps_earlier_rows && target_.source.has_events && target_.begins_late()) {
    if (Failure f = target_.lose_earlier_rows("table '" + e.after->name + "'")) return f;
  }
  if (Failure f = past ? Failure{} : open()) return f;
  if (target_.source.has_events && e.before) target_.source_tables.erase(e.before->name);
  if (!target_.source.has_events) guesser_.hear(e);
  if (e.after) target_.source_tables[e.after->name] = e;
  if (past && e.database_before) databases_.erase(e.database_before->name);
  if (past && e.database_after) databases_[e.database_after->name] = e;
  last_number_ = e.number;
  if (!past || (e.storage && e.existing)) target_.events.push_back(std::move(e));
  return {};
}

// Whatever the source has at the position becomes an event `existing`.
Failure Definitions::open() {
  if (std::exchange(opened_, true)) return {};
  if (!target_.source.has_events) target_.forget_events();
  if (target_.source.has_events && target_.number("events", "version") == 0)
    target_.note("events", "version", target_.catalog->version);
  std::vector<std::string> tables;
  for (const auto& [name, e] : databases_) target_.events.push_back(e);
  for (const auto& [name, e] : target_.source_tables) {
    target_.events.emplace_back(e).before = {};
    if (target_.source.has_events) tables.push_back(name);
  }
  for (feed::Event& e : target_.events) {
    e.existing = true;
    e.number = last_number_;
    e.origin = {};
  }
  target_.events.emplace_back().number = last_number_;  // all of them have been met then
  return target_.status.follow_chosen(hex(target_.source.cluster), target_.source.chosen, tables);
}

Result<Way> Definitions::way(const feed::Event& last) const {
  const TableEvent event(target_, last);
  return event.is_linked() ? event.way() : guesser_.way(*last.after.table);
}

Result<Order> Definitions::next() {
  constexpr std::size_t kUnsavedMax = 4096;  // rows of one transaction
  for (; !target_.events.empty() && target_.status.unsaved() < kUnsavedMax; target_.events.pop_front()) {
    const feed::Event& e = target_.events.front();
    Result<Order> order = follow(e);
    if (order && *order && target_.done.contains(order->text()))
      return {Error::bad_definition, fmt::format("'{}' has no effect here: {:.300}", order->command, order->bulk)};
    if (!order || *order) return order;
    if (target_.source.has_events && !e.existing)
      target_.note("events", "next", std::max(target_.next_event(), e.number + 1));
    target_.done.clear();
  }
  return Order{};
}

text::Keys Definitions::provenance(const Order& order) const {
  meta::Provenance from{{target_.source.cluster}};
  if (target_.source.has_events) from.identity = order.identity;
  if (target_.source.has_events && !order.optional) from.origin.event = target_.events.front().number;
  return text::write_provenance(from);
}

void Definitions::carried_out(const Order& order, const Failure& refusal) {
  target_.done.insert(order.text());
  if (refusal)
    target_.warn(fmt::format("this cluster does not follow '{}': {}", order.command.substr(4), refusal.sentence()));
}

Failure Definitions::explain(const Failure& refusal) const {
  const feed::Event& e = target_.events.front();
  const bool of_rows = refusal.error == Error::unique_violation || refusal.error == Error::check_violation ||
                       refusal.error == Error::no_parent_row || refusal.error == Error::bad_row_image ||
                       refusal.error == Error::value_out_of_range;
  if (!e.before && !e.after) return refusal;
  return {refusal.error,
          fmt::format("the target's table '{}': {}{}", (e.after ? e.after : e.before)->name, refusal.sentence(),
                      of_rows ? "; UPDATE or DELETE that row here, and repeat" : "")};
}

Result<Order> Definitions::follow(const feed::Event& e) {
  if (e.before || e.after) return target_.source.has_events ? follow_table(e) : guesser_.follow(e);
  if (e.existing && target_.next_event() != 0) return Order{};  // an earlier run has met it
  if (target_.is_echo(e) && (!e.database_after || target_.yields())) return Order{};
  if (e.database_before || e.database_after) return follow_database(e);
  if (!e.storage) return Order{};
  using enum meta::ChangeDiskObjects::Change;
  meta::ChangeDiskObjects x = *e.storage;
  x.if_needed = true;
  const bool drops = x.change == drop_datafile || x.change == drop_tablespace || x.change == drop_logfile_group;
  if (drops && target_.options.keeps_dropped) return Order{};
  return once(target_, {{"ndb change disk objects", text::write_disk_change(x)}});
}

Result<Order> Definitions::follow_table(const feed::Event& e) {
  TableEvent event(target_, e);
  if (event.is_linked() && e.existing) return Order{};
  if (!event.is_linked() && guesser_.knows(e)) return guesser_.hand_over(e, event);
  Result<Order> order = event.follow(nullptr);
  if (order && !*order) guesser_.note(e, event.table());
  return order;
}

Order Definitions::follow_database(const feed::Event& e) {
  const meta::Database& d = e.database_after ? *e.database_after : *e.database_before;
  const meta::Database* here = target_.catalog->databases.find(d.name);
  if (!e.database_after) {
    if (here == nullptr || target_.options.keeps_dropped) return {};
    if (tables_in(*target_.catalog, d.name).empty()) return database_order("drop", d);
    target_.warn(fmt::format("database '{}' stays, because it has tables here", d.name));
    return {};
  }
  const bool echo = target_.is_echo(e);
  if (here == nullptr)
    return target_.options.two_way && (e.database_before || echo) ? Order{} : database_order("create", d);
  // If both clusters have changed it, one yields. It is no change of this cluster if it was made for a table. An echo
  // counts if this cluster has meanwhile taken a change that the source made before it yielded.
  const auto& journal = target_.histories.journal();
  const auto last = std::find_if(journal.rbegin(), journal.rend(), [&](const meta::SchemaEvent& own) {
    return own.database_after && own.database_after->name == here->name;
  });
  const bool unchanged = (!echo && e.database_before && same_options(*e.database_before, *here)) ||
                         (last != journal.rend() && last->origin.cluster == target_.source.cluster);
  const bool takes = !e.existing && (unchanged || target_.yields());
  return takes && !same_options(*here, d) ? database_order("alter", d) : Order{};
}

}  // namespace ndb::follow
