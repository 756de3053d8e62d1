#include "cluster_log.h"

#include "bookmark.h"
#include "client/feed_reader.h"
#include "log_gate.h"
#include "logged_definitions.h"
#include "logged_objects.h"

namespace ndb::mariadb {
namespace {

constexpr Time kLogInterval = 100 * kMillisecond, kBookmarkInterval = 5 * kSecond, kBeginPatience = 2 * kSecond;

bool has_logged_table(const meta::Catalog& catalog) {
  for (const auto& [id, table] : catalog.tables) {
    if (is_logged(*table)) return true;
  }
  return false;
}

}  // namespace

ClusterLog::ClusterLog(THD* thd, client::Cluster& cluster)
    : thd_(thd), cluster_(cluster), log_(thd, cluster.catalog()->cluster_id) {}

// A new log of an old cluster begins with an incident. MariaDB would let a replica with an earlier GTID follow it.
Failure ClusterLog::open() {
  const Bookmark bookmark = Bookmark::read();
  const std::uint64_t sequence = log_.last_sequence();
  if (sequence != 0) epoch_ = LogFile::last_whole_epoch(sequence);
  if (bookmark.cluster == cluster_.catalog()->cluster_id && bookmark.sequence == sequence)
    epoch_ = std::max(epoch_, bookmark.epoch);
  if (epoch_ == 0) {
    if (log_.has_other_domains())
      sql_print_warning("NDB: the binary log has older GTIDs, which other servers lack; RESET MASTER removes them");
    const bool lacks_changes = bookmark.cluster != 0 || has_logged_table(*cluster_.catalog());
    if (Failure failure = skip_to_present(lacks_changes ? "the log begins here; seed replicas from a dump" : ""))
      return failure;
  }
  feed_ = cluster_.feed({.after = epoch_, .interval = kLogInterval, .definitions = true, .spill = &space_});
  return {};
}

void ClusterLog::close() {
  log_.roll_back();
  (void)log_.keep_position();  // or the log continues with an incident
  if (epoch_ != 0) (void)save_bookmark();
}

Failure ClusterLog::skip_to_present(const std::string& incident) {
  client::Feed present = cluster_.feed({.patience = kBeginPatience});
  if (Failure failure = present.reader().failure()) return failure;
  const Epoch epoch = present.reader().position();
  if (!incident.empty()) {
    log_gate().reach(epoch - 1, tables_);  // the position of a waiting snapshot precedes the incident
    if (!log_gate().enter(epoch)) return {Error::cancelled, {}};
    log_.begin_epoch(epoch, static_cast<std::uint64_t>(os::unix_now_ns() / kMillisecond));
    if (Failure failure = write_incident(incident)) return failure;
  }
  epoch_ = epoch;
  return save_bookmark();
}

Failure ClusterLog::save_bookmark() const {
  return Bookmark{cluster_.catalog()->cluster_id, log_.last_sequence(), epoch_}.write();
}

std::string ClusterLog::why_it_waits() { return feed_.reader().trouble(); }

void ClusterLog::reach(Epoch epoch) {
  epoch_ = epoch;
  log_gate().reach(epoch, tables_);
}

Failure ClusterLog::step() {
  client::FeedReader& reader = feed_.reader();
  if (reader.head() != 0 && log_gate().awaited() > reader.durable()) reader.find_head();
  const Result<const feed::Batch*> first = feed_.next(LogGate::kBeat);
  if (Failure failure = log_.keep_position()) return failure;
  if (first.error() == Error::feed_gap) {
    if (Failure failure = skip_to_present(first.failure().sentence())) return failure;
  }
  if (!first || *first == nullptr) return first.failure();
  Changes changes(&space_);
  if (Failure failure = collect(*first, &changes)) return failure;
  while (const std::optional<Epoch> epoch = changes.first_epoch()) {
    if (Failure failure = write_epoch(*epoch, changes)) return failure;
    bookmark_due_ = cluster_.now() + kBookmarkInterval;
  }
  if (space_.failure()) return space_.failure();
  values_.end_batch();
  reach(reader.position());
  time_ms_ = changes.time_ms;
  if (cluster_.now() < bookmark_due_) return {};
  bookmark_due_ = cluster_.now() + kBookmarkInterval;
  return save_bookmark();
}

Failure ClusterLog::collect(const feed::Batch* slice, Changes* changes) {
  changes->time_ms = slice->time_ms;
  for (const feed::Event& e : slice->events) e.existing ? follow(e) : changes->events.push_back(e);
  while (!log_gate().is_closed()) {
    values_.add(*slice);
    for (const feed::Change& change : slice->changes) {
      if (change.operation >= feed::Operation::define) continue;
      if (is_logged(*change.table->definition)) {
        changes->rows.add(change, change.epoch);
      } else if (change.table->definition->owner == 0 && holds_objects(*change.table->definition)) {
        changes->objects.add(change, change.epoch);
      }
    }
    if (!feed_.reader().has_more_slices()) return {};
    const Result<const feed::Batch*> next = feed_.next();
    if (!next) return next.failure();
    slice = *next;
  }
  return {Error::cancelled, {}};
}

std::optional<Epoch> ClusterLog::Changes::first_epoch() {
  std::optional<Epoch> first;
  if (!events.empty()) first = events.front().epoch;
  for (const feed::NetChange* change : {objects.front(), rows.front()}) {
    if (change != nullptr) first = std::min(change->epoch, first.value_or(change->epoch));
  }
  return first;
}

void ClusterLog::follow(const feed::Event& e) {
  if (e.before) {
    tables_.erase(e.before->id);
    rows_.forget(e.before->id);
  }
  if (e.after && is_logged(*e.after.table)) tables_.put(meta::Tables::Pointer(e.after.table));
}

Failure ClusterLog::write_epoch(Epoch epoch, Changes& changes) {
  if (space_.failure()) return space_.failure();
  reach(epoch - 1);
  if (!log_gate().enter(epoch)) return {Error::cancelled, {}};
  const auto later = std::ranges::upper_bound(changes.events, epoch, {}, &feed::Event::epoch);
  const std::span<const feed::Event> events(changes.events.begin(), later);
  log_.begin_epoch(epoch, changes.time_ms);
  Failure failure = write_changes(epoch, events, changes);
  changes.events.erase(changes.events.begin(), later);
  if (space_.failure()) return space_.failure();
  if (!failure) return log_.commit();
  if (failure.error != Error::feed_gap) return failure;
  for (feed::NetChanges* rest : {&changes.objects, &changes.rows}) {
    while (rest->front() != nullptr && rest->front()->epoch == epoch) rest->pop();
  }
  return write_incident(failure.sentence());
}

Failure ClusterLog::write_changes(Epoch epoch, std::span<const feed::Event> events, Changes& changes) {
  Failure of_definitions;
  for (auto entry = events.begin(); entry != events.end();) {
    const auto end = std::ranges::upper_bound(events, entry->version, {}, &feed::Event::version);
    const meta::Tables before = tables_;
    for (const feed::Event& e : std::span(entry, end)) follow(e);  // also after a failure, which may be an incident
    if (!of_definitions)
      of_definitions = write(statements_for_entry(thd_, {entry, end}, {before, tables_, *cluster_.catalog()}));
    entry = end;
  }
  if (of_definitions) return of_definitions;
  if (Failure failure = write(statements_for_objects(changes.objects, epoch, values_))) return failure;
  while (changes.rows.front() != nullptr && changes.rows.front()->epoch == epoch) {
    if (Failure failure = rows_.write_table(changes.rows)) return failure;
  }
  return {};
}

Failure ClusterLog::write(const Result<LoggedStatements>& statements) {
  if (!statements) return statements.failure();
  if (space_.failure()) return space_.failure();
  for (const LoggedStatement& statement : *statements) {
    if (Failure failure = log_.write(statement)) return failure;
  }
  return {};
}

Failure ClusterLog::write_incident(const std::string& reason) {
  if (std::exchange(last_incident_, reason) != reason)
    sql_print_warning("NDB: the binary log gets an incident, at which replicas stop: %s", reason.c_str());
  return log_.write_incident(reason);
}

}  // namespace ndb::mariadb
