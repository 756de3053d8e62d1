#include "binlog/cluster_log.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "base/text.h"
#include "meta/names.h"

namespace ndb::binlog {
namespace {

constexpr Time kLogInterval = 100 * kMillisecond, kBookmarkInterval = 5 * kSecond;

Sequence last_place_in(Epoch epoch) { return epoch * kPlaces + kPlaces - 1; }
Epoch last_whole_epoch(Sequence sequence) { return (sequence + 1) / kPlaces - 1; }

bool has_logged_table(const meta::Tables& tables) {
  for (const auto& [id, table] : tables) {
    if (is_logged(*table)) return true;
  }
  return false;
}

bool has_change_in(Epoch epoch, feed::NetChanges& changes) {
  return changes.front() != nullptr && changes.front()->epoch == epoch;
}

bool is_interim_state(const meta::TableState& t) { return t && is_interim(*t.table); }

}  // namespace

// ---- where it begins

// A new log of an old cluster begins with an incident. MariaDB would let a replica with an earlier GTID follow it.
ClusterLog::ClusterLog(Host host, const meta::Tables& present_tables) : host_(std::move(host)) {
  const Bookmark bookmark = host_.output.read_bookmark();
  const Sequence sequence = host_.output.last_sequence();
  if (sequence != 0) epoch_ = last_whole_epoch(sequence);
  if (bookmark.cluster == host_.cluster && bookmark.sequence == sequence) epoch_ = std::max(epoch_, bookmark.epoch);
  if (epoch_ != 0) {
    open_feed(epoch_);
  } else if (bookmark.cluster != 0 || has_logged_table(present_tables)) {
    skip_to_present("the log begins here; seed replicas from a dump");
  } else {
    skip_to_present({});
  }
}

void ClusterLog::open_feed(Epoch after) {
  batch_.reset();
  copies_.clear();
  interim_.clear();
  schema_ = {};
  reader_ =
      &host_.input.open_feed({.after = after, .interval = kLogInterval, .definitions = true, .spill = &host_.space});
}

void ClusterLog::skip_to_present(std::string incident) {
  stage_ = Stage::beginning;
  incident_ = std::move(incident);
  reader_ = &host_.input.open_feed({.patience = 0, .spill = &host_.space});
}

Failure ClusterLog::begin() {
  const Epoch present = reader_->head();
  if (present == 0) return host_.input.next_slice().failure();
  if (!incident_.empty()) {
    if (!enter(present)) return {};  // the position of a waiting snapshot precedes the incident
    if (Failure failure = write_incident(present, incident_)) return failure;
  }
  epoch_ = present;
  stage_ = Stage::opening;
  open_feed(epoch_);
  return save_bookmark();
}

bool ClusterLog::goes_back_for_copies(const feed::Batch& first) {
  std::set<Epoch> starts;
  for (const feed::Event& e : first.events) {
    if (!e.existing) continue;
    follow(e);  // a table precedes its copy
    if (e.created == 0 || !is_interim_state(e.after)) continue;
    if (needs_rows_of(*e.after.table)) starts.insert(e.created - 1);
  }
  if (starts.empty()) return false;
  NDB_PROBE("binlog.goes_back_for_copy");
  starts.insert(epoch_);
  open_feed(starts.extract(starts.begin()).value());
  later_starts_ = std::move(starts);
  return true;
}

// The missing rows of a copy matter only if it replaces its table.
void ClusterLog::pass_gap(const Failure& gap) {
  if (later_starts_.empty()) return skip_to_present(gap.sentence());
  open_feed(later_starts_.extract(later_starts_.begin()).value());
}

Failure ClusterLog::save_bookmark() {
  if (epoch_ == 0) return {};
  return host_.output.write_bookmark({host_.cluster, host_.output.last_sequence(), epoch_});
}

// ---- sessions

void ClusterLog::serve_sessions() {
  host_.with_gate([this](Gate& gate) {
    if (question_.ticket != 0 && question_.epoch == 0) question_.epoch = reader_->head();
    if (question_.epoch != 0 && epoch_ >= question_.epoch) gate.answer(std::exchange(question_, {}).ticket);
    if (question_.ticket == 0 && gate.open_question() != 0) {
      question_.ticket = gate.open_question();
      reader_->find_head();
    }
    if (reader_->head() != 0 && gate.awaited() > reader_->durable()) reader_->find_head();
  });
}

void ClusterLog::reach(Epoch epoch) {
  NDB_CHECK(epoch >= epoch_);
  epoch_ = epoch;
  later_starts_.clear();
  host_.with_gate([&](Gate& gate) { gate.reach(epoch, schema_.tables); });
}

bool ClusterLog::enter(Epoch epoch) {
  host_.with_gate([&](Gate& gate) {
    gate.reach(epoch - 1, schema_.tables);
    held_before_ = gate.is_open_for(epoch) ? 0 : epoch;
  });
  return held_before_ == 0;
}

Failure ClusterLog::step(Time now) {
  if (stage_ == Stage::beginning) return begin();
  serve_sessions();
  if (!batch_) {
    if (Failure failure = read_batch()) return failure;
    if (!batch_) return {};
  }
  while (const std::optional<Epoch> epoch = batch_->first_epoch()) {
    if (host_.space.failure()) return host_.space.failure();
    if (!enter(*epoch)) return {};
    if (Failure failure = write_epoch(*epoch)) return failure;
    reach(*epoch);
    bookmark_due_ = now + kBookmarkInterval;
  }
  if (host_.space.failure()) return host_.space.failure();
  if (reader_->position() >= epoch_) reach(reader_->position());
  time_ms_ = batch_->time_ms;
  batch_.reset();
  if (now < bookmark_due_) return {};
  bookmark_due_ = now + kBookmarkInterval;
  return save_bookmark();
}

// ---- reading

Failure ClusterLog::read_batch() {
  Result<const feed::Batch*> slice = host_.input.next_slice();
  if (slice.error() == Error::feed_gap) {
    pass_gap(slice.failure());
    return {};
  }
  if (!slice || *slice == nullptr) return slice.failure();
  if (std::exchange(stage_, Stage::following) == Stage::opening) {
    if (goes_back_for_copies(**slice)) return {};
  }
  batch_.emplace(&host_.space).time_ms = (*slice)->time_ms;
  for (const feed::Event& e : (*slice)->events) collect(e);
  while (true) {
    for (const feed::Change& change : (*slice)->changes) collect(change);
    if (!reader_->has_more_slices()) return {};
    slice = host_.input.next_slice();
    if (!slice) return slice.failure();
    NDB_CHECK(*slice != nullptr);
  }
}

void ClusterLog::collect(const feed::Event& e) {
  if (e.before) interim_.erase(e.before->id);
  if (is_interim_state(e.after)) {
    interim_.insert(e.after->id);
    if (!e.existing && !e.before) copies_.begin(*e.after.table);
  }
  if (!e.existing && e.epoch > epoch_) return batch_->events.push_back(e);
  follow(e);
  if (e.before && !interim_.contains(e.before->id)) copies_.discard(*e.before.table);
}

void ClusterLog::collect(const feed::Change& change) {
  const meta::Table& t = *change.table->definition;
  const bool has_parts = t.purpose == meta::Purpose::side;
  if (has_parts && change.operation == feed::Operation::drop) host_.parts.abandon(t.id);
  if (change.operation >= feed::Operation::define) return;
  if (interim_.contains(has_parts ? t.owner : t.id)) return copies_.add(change);
  if (change.epoch <= epoch_) return;
  if (has_parts) {
    host_.parts.add(change);
  } else if (is_logged(t)) {
    batch_->rows.add(change, change.epoch);
  } else if (t.owner == 0 && host_.input.holds_objects(t)) {
    batch_->objects.add(change, change.epoch);
  }
}

std::optional<Epoch> ClusterLog::Changes::first_epoch() {
  std::optional<Epoch> first;
  if (!events.empty()) first = events.front().epoch;
  for (const feed::NetChange* change : {objects.front(), rows.front()}) {
    if (change != nullptr) first = std::min(change->epoch, first.value_or(change->epoch));
  }
  return first;
}

bool ClusterLog::needs_rows_of(const meta::Table& interim) const {
  const meta::Table* source = schema_.tables.find(meta::without_copy_suffix(interim.name));
  return source == nullptr || !is_repeatable(*source, interim);
}

void ClusterLog::follow(const feed::Event& e) {
  if (e.database_before) schema_.databases.erase(e.database_before->name);
  if (e.database_after) schema_.databases.put(*e.database_after);
  if (e.before) schema_.tables.erase(e.before->id);
  if (!e.after) return;
  if (is_logged(*e.after.table)) schema_.tables.put(meta::Tables::Pointer(e.after.table));
  // ndb-apply drops the table and renames the copy in two entries.
  if (!is_interim(*e.after.table) || e.origin.cluster != 0) return;
  if (!needs_rows_of(*e.after.table)) copies_.discard(*e.after.table);
}

// ---- writing

Failure ClusterLog::write_epoch(Epoch epoch) {
  NDB_CHECK(epoch > epoch_);
  next_sequence_ = epoch * kPlaces;
  Failure failure = write_definitions(epoch);
  if (!failure) failure = write_objects(epoch);
  if (!failure) failure = write_rows(epoch);
  if (host_.space.failure()) return host_.space.failure();
  if (failure.error != Error::feed_gap) return failure;
  for (feed::NetChanges* rest : {&batch_->objects, &batch_->rows}) {
    while (has_change_in(epoch, *rest)) rest->pop();
  }
  return write_incident(epoch, failure.sentence());
}

// The schema follows all events, since a failure may only be an incident.
Failure ClusterLog::write_definitions(Epoch epoch) {
  std::deque<feed::Event>& events = batch_->events;
  Failure failure;
  while (!events.empty() && events.front().epoch == epoch) {
    const auto end = std::ranges::upper_bound(events, events.front().version, {}, &feed::Event::version);
    const std::vector<feed::Event> together(events.begin(), end);
    events.erase(events.begin(), end);
    const meta::Tables before = schema_.tables;
    for (const feed::Event& e : together) follow(e);
    if (!failure) {
      const Result<Entry> entry = translate_entry(together, before, schema_.tables, host_.dialect);
      failure = entry ? write_entry(*entry) : entry.failure();
    }
    for (const feed::Event& e : together) {
      if (is_interim_state(e.before) && !is_interim_state(e.after)) copies_.discard(*e.before.table);
    }
  }
  return failure;
}

// No table is emptied unless its new rows are at hand.
Failure ClusterLog::write_entry(const Entry& entry) {
  std::vector<std::unique_ptr<feed::NetChanges>> rows;
  if (!has(next_sequence_ + entry.statements.size())) {
    for (const meta::Tables::Pointer& table : entry.filled) {
      if (rows.emplace_back(copies_.take(*table)) == nullptr)
        return {Error::feed_gap, fmt::format("the log lacks the rows that were copied into table '{}'", table->name)};
    }
  }
  if (Failure failure = write(entry.statements)) return failure;
  if (entry.filled.empty()) return {};
  const Result<Group> group = next_group();
  if (!group || rows.empty()) return group.failure();
  for (std::size_t n = 0; n < rows.size(); n++) {
    if (rows[n]->front() == nullptr) continue;
    if (Failure failure = host_.output.add_rows(*group, entry.filled[n], *rows[n])) return failure;
  }
  if (host_.space.failure()) return host_.space.failure();
  return host_.output.commit(*group);
}

Failure ClusterLog::write_objects(Epoch epoch) {
  ObjectChanges objects;
  for (feed::NetChanges& rows = batch_->objects; has_change_in(epoch, rows); rows.pop()) {
    if (Failure failure = host_.input.add_object(*rows.front(), &objects)) return failure;
  }
  if (host_.space.failure()) return host_.space.failure();
  return write(statements_for(std::move(objects), schema_, host_.dialect));
}

Failure ClusterLog::write_rows(Epoch epoch) {
  const Group group{last_place_in(epoch), batch_->time_ms};
  NDB_CHECK(!has(group.sequence));
  while (has_change_in(epoch, batch_->rows)) {
    const meta::Tables::Pointer table = batch_->rows.front()->table->definition;
    if (Failure failure = host_.output.add_rows(group, table, batch_->rows)) return failure;
  }
  if (host_.space.failure()) return host_.space.failure();
  return host_.output.commit(group);
}

Result<Group> ClusterLog::next_group() {
  if (next_sequence_ % kPlaces == kPlaces - 1)
    return Failure{Error::feed_gap, "one epoch has more than 65,535 changes of definitions"};
  return Group{next_sequence_++, batch_->time_ms};
}

Failure ClusterLog::write(const Statements& statements) {
  for (const Statement& statement : statements) {
    const Result<Group> group = next_group();
    if (!group) return group.failure();
    if (has(group->sequence)) {
      NDB_PROBE("binlog.resumes_within_epoch");
    } else if (Failure failure = host_.output.write(*group, statement)) {
      return failure;
    }
  }
  return {};
}

// It has a GTID, so a replica that has these changes from another server passes it.
Failure ClusterLog::write_incident(Epoch epoch, const std::string& reason) {
  if (has(last_place_in(epoch))) return {};
  return host_.output.write_incident({last_place_in(epoch), batch_ ? batch_->time_ms : 0}, reason);
}

}  // namespace ndb::binlog
