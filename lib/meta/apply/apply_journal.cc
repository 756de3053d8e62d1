// Turns what an entry has done to definitions into events of the journal, and keeps the identities. A table
// that takes the place of another also takes its note about triggers.
#include <set>

#include "base/hash.h"
#include "base/text.h"
#include "meta/apply/apply_rules.h"
#include "meta/old_levels.h"

namespace ndb::meta::rules {
namespace {

bool is_of_user(const Tables::Pointer* t) { return t != nullptr && (*t)->owner == 0; }

// Readers need the version before a rebuild. They need earlier ones only for the epochs before the journal.
Definition for_event(Table t, bool all_versions) {
  if (t.former && !all_versions) {
    Table former = *t.former;
    former.former = {};
    t.former = Definition(std::move(former));
  }
  return Definition(std::move(t));
}

bool same_for_readers(const Table& a, const Table& b) {
  return a.id == b.id && a.side == b.side && a.revision == b.revision && as_defined(a) == as_defined(b);
}

class EventRecorder {
 public:
  EventRecorder(Change& change, const Command& command)
      : c_(change.c), index_(change.index), command_(command), provenance_(command.provenance) {}

  void compare(const Tables::Map& before) {
    std::vector<std::pair<const Table*, const Table*>> changes;
    std::vector<const Table*> fresh;
    before.differences(c_.tables.map(), [&](TableId, const Tables::Pointer* old, const Tables::Pointer* now) {
      if (is_of_user(old)) changes.emplace_back(old->get(), is_of_user(now) ? now->get() : nullptr);
      if (!is_of_user(old) && is_of_user(now)) fresh.push_back(now->get());
    });
    for (const Table* t : fresh) {  // a rebuilt or truncated table takes the place of one that is gone
      const auto old = std::ranges::find_if(changes, [&](auto x) {
        return !x.second && (x.first->name == t->name || (t->former && t->former->id == x.first->id));
      });
      old != changes.end() ? void(old->second = t) : void(changes.emplace_back(nullptr, t));
    }
    std::vector<SchemaEvent> events;
    for (const auto& [old, now] : changes) {
      const TableId successor = now != nullptr ? now->id : 0;
      if (old != nullptr && old->id != successor) c_.triggered.hand_over(old->id, successor);
      if (old != nullptr && ends_step() && c_.journal.pending.contains(old->id))
        provenance_ = c_.journal.pending.at(old->id);
    }
    for (const auto& [old, now] : changes) {
      if (old == nullptr || now == nullptr || identifies() || !same_for_readers(*old, *now))
        events.push_back(event_of(old, now));
    }
    for (SchemaEvent& e : events) e.implied = events.size() > 1 && changes_only_foreign_keys(e);
    std::ranges::stable_sort(events, {}, &SchemaEvent::implied);
    for (SchemaEvent& e : events) {
      if (!identifies() || e.before.identity != e.after.identity) record(std::move(e));
    }
  }

  void compare(const Databases& before) {
    if (before == c_.databases) return;
    for (const Database& d : before.all()) {
      if (c_.databases.find(d.name) == nullptr)
        record({.database_before = Database{d.name, d.collation, false, d.details}});
    }
    for (const Database& d : c_.databases.all()) {
      const Database* old = before.find(d.name);
      if (old == nullptr || !same_options(*old, d))
        record({.database_before = old != nullptr ? std::optional(*old) : std::nullopt, .database_after = d});
    }
  }

  void record(SchemaEvent e) {
    e.number = c_.journal.next;
    e.version = index_;
    e.epoch = c_.durable_epoch + 1;
    e.origin = provenance_.origin;
    e.held = e.after && c_.sql_servers.holds_table(e.after->id);
    // One seal repeats two events of the source: the drop of a table, and the new name of its copy.
    const bool names_copy = ends_step() && e.before && e.after && is_copy(*e.before.table) && !is_copy(*e.after.table);
    if (names_copy && e.origin.event != 0) e.origin.event++;
    c_.journal.append(e);
  }

  void record_release(const Table& t) {
    SchemaEvent e = event_of(&t, &t);
    e.implied = true;
    record(std::move(e));
  }

  // A job or a seal changes its table with a later entry.
  void keep_pending() {
    const auto changes_later = [&](const Table* t) {
      return t != nullptr && (t->alteration.target || c_.seals.contains(t->id));
    };
    std::erase_if(c_.journal.pending, [&](const auto& p) { return !changes_later(c_.table(p.first)); });
    const Table* t = nullptr;
    if (const auto* x = std::get_if<RedefineTable>(&command_.body)) t = c_.table(x->table.name);
    if (const auto* x = std::get_if<ChangeTable>(&command_.body)) t = c_.table(x->table);
    if (const auto* x = std::get_if<SealTable>(&command_.body)) t = c_.table(x->name);
    if (changes_later(t) && provenance_ != Provenance{}) c_.journal.pending[t->id] = provenance_;
  }

 private:
  bool ends_step() const {
    return std::holds_alternative<EndSeal>(command_.body) || std::holds_alternative<AdvanceAlteration>(command_.body);
  }
  bool identifies() const {
    const auto* x = std::get_if<AlterTable>(&command_.body);
    return x != nullptr && x->change == AlterTable::Change::identify;
  }
  static bool changes_only_foreign_keys(const SchemaEvent& e) {
    if (!e.before || !e.after) return false;
    Table old = *e.before.table;
    old.foreign = e.after->foreign;
    return same_for_readers(old, *e.after.table);
  }

  SchemaEvent event_of(const Table* old, const Table* now) {
    SchemaEvent e;
    if (old != nullptr) {
      e.before = {for_event(*old, c_.journal.identities.find(old->id) == nullptr), c_.journal.identity_of(*old)};
      c_.journal.identities.erase(old->id);
    }
    if (now == nullptr) return e;
    e.after = {for_event(*now, false), identity_after(e.before, *now)};
    c_.journal.identify(now->id, e.after.identity);
    return e;
  }

  // Columns keep their places, except in a rebuild, where the former version has them under their new names.
  TableIdentity identity_after(const TableState& before, const Table& t) const {
    const TableIdentity& given = provenance_.identity;
    const bool takes_all = !before || identifies();
    TableIdentity identity{before ? before.identity.table : drawn("") | 1};
    if (takes_all && given.table != 0 && is_free(given.table, t.id)) identity.table = given.table;
    std::set<std::uint64_t> taken;
    if (!takes_all) taken.insert(before.identity.columns.begin(), before.identity.columns.end());
    for (std::size_t i = 0; i < t.columns.size(); i++) {
      const std::string name = lowered(t.columns[i].name);
      int old = -1;
      if (before) old = before->id == t.id ? int(i) : t.former ? t.former->column(name) : before->column(name);
      if (before && old >= std::ssize(before->columns)) old = -1;
      std::uint64_t id = old >= 0 ? before.identity.columns[static_cast<std::size_t>(old)] : block_hash(name);
      if (takes_all || old < 0) {
        id = i < given.columns.size() ? given.columns[i] : takes_all ? id : drawn(name);
        if (!taken.insert(id).second) id = drawn(name);
      }
      identity.columns.push_back(id);
    }
    return identity;
  }

  std::uint64_t drawn(const std::string& name) const {
    return block_hash(fmt::format("{} {} {}", c_.cluster_id, index_, name));
  }
  bool is_free(std::uint64_t identity, TableId asker) const {
    for (const auto& [id, outline] : c_.tables.outlines()) {
      if (id == asker || outline.purpose != Purpose::user) continue;
      const auto* stored = c_.journal.identities.find(id);
      const std::uint64_t other = stored != nullptr ? load<std::uint64_t>((*stored)->data() + sizeof id)
                                                    : identity_by_names(*c_.table(id)).table;
      if (other == identity) return false;
    }
    return true;
  }

  Catalog& c_;
  const Version index_;
  const Command& command_;
  Provenance provenance_;
};

}  // namespace

void record_events(Change& change, const Command& command, const Tables::Map& tables, const Databases& databases) {
  if (change.c.feature_level < kLevelWithJournal) return;
  EventRecorder recorder(change, command);
  recorder.compare(tables);
  recorder.compare(databases);
  if (const auto* x = std::get_if<ChangeDiskObjects>(&command.body)) recorder.record({.storage = *x});
  recorder.keep_pending();
}

void record_release(Change& change, const Table& t) {
  const Command none;
  EventRecorder(change, none).record_release(t);
  change.view();  // readers look for events only in a new view
}

}  // namespace ndb::meta::rules
