#include "log_server.h"

#include "feed/apply_order.h"

namespace ndb::simtest {

Time LogServer::act(Time now, client::ClientMachine& m) {
  now_ = now;
  machine_ = &m;
  if (m.catalog()) {
    write_log();
    if (now >= session_.next) serve_session();
  }
  return now + client::FeedReader::kPoll;
}

// A log that has lost all its groups begins anew, with an incident.
void LogServer::lost() {
  log_.reset();
  reader_.reset();
  gate_ = {};
  session_ = {};
  for (std::uint64_t n = prng_.below(12); n > 0 && groups_.size() > 1; n--) groups_.pop_back();
}

// ---- the log

void LogServer::write_log() {
  if (!log_) {
    const auto with_gate = [this](const auto& work) { work(gate_); };
    const auto catalog = machine_->catalog();
    log_.emplace(binlog::Host{catalog->cluster_id, *this, *this, dialect_, space_, parts_, with_gate}, catalog->tables);
  }
  const Failure failure = log_->step(now_);
  if (!failure) return;
  if (failure.error != Error::os_failed) run_.world.fail("a server gives up: " + failure.sentence());
  (void)log_->save_bookmark();
  log_.reset();
}

client::FeedReader& LogServer::open_feed(const client::FeedOptions& options) {
  if (reader_) reader_->close(*machine_);
  client::FeedOptions chosen = options;
  if (flaw_ == LogFlaw::never_goes_back && log_) chosen.after = std::max(chosen.after, log_->epoch());
  return reader_.emplace(chosen);
}

Result<const feed::Batch*> LogServer::next_slice() {
  client::FeedReader& reader = reader_.value();
  const feed::Batch* slice = reader.step(now_, *machine_);
  if (reader.failure()) return reader.failure();
  return slice;
}

binlog::Sequence LogServer::last_sequence() const {
  if (flaw_ == LogFlaw::forgets_last_group && groups_.size() > 1) return groups_[groups_.size() - 2].sequence;
  return position();
}

Failure LogServer::append(LoggedGroup group) {
  if (!run_.quiet && prng_.chance(group.rows.empty() ? 0.15 : 0.03)) return {Error::os_failed, "the disk is full"};
  std::string text = fmt::format("log gets {}.{}: {}", group.sequence / binlog::kPlaces,
                                 group.sequence % binlog::kPlaces, group.statement);
  for (const LoggedGroup::Row& row : group.rows)
    text += fmt::format(" {}:{}>{}", row.id, row.before.value_or(0), row.after.value_or(0));
  run_.world.remark(std::move(text));
  groups_.push_back(std::move(group));
  return {};
}

Failure LogServer::write(const binlog::Group& group, const binlog::Statement& statement) {
  return append({group.sequence, statement.text});
}

Failure LogServer::write_incident(const binlog::Group&, const std::string& reason) {
  run_.world.fail("the log has an incident: " + reason);
  return {};
}

Failure LogServer::add_rows(const binlog::Group&, const meta::Tables::Pointer& table, feed::NetChanges& changes) {
  const store::RowShape& shape = changes.front()->table->shape;
  return feed::apply_in_order(changes, &space_, [&](Bytes before, Bytes after) {
    LoggedGroup::Row row{table->name, schema::quoted_name(table->columns.at(1).name)};
    row.id = shape.get(after.empty() ? before : after, 0).i;
    if (!before.empty()) row.before = shape.get(before, 1).i;
    if (!after.empty()) row.after = shape.get(after, 1).i;
    uncommitted_.push_back(std::move(row));
    return Failure{};
  });
}

Failure LogServer::commit(const binlog::Group& group) {
  if (uncommitted_.empty()) return {};
  return append({group.sequence, {}, std::exchange(uncommitted_, {})});
}

binlog::Bookmark LogServer::read_bookmark() {
  if (flaw_ == LogFlaw::trusts_stale_bookmark) bookmark_.sequence = position();
  return bookmark_;
}

Failure LogServer::write_bookmark(const binlog::Bookmark& bookmark) {
  bookmark_ = bookmark;
  return {};
}

// ---- the session

// Its thread runs late, so that the log would overtake it.
void LogServer::serve_session() {
  session_.next = now_ + static_cast<Time>(prng_.below(prng_.chance(0.2) ? 300 : 10)) * kMillisecond;
  switch (session_.stage) {
    case Session::Stage::idle:
      return begin_session();
    case Session::Stage::asking:
      if (!gate_.has_answered(session_.ticket) && flaw_ != LogFlaw::answers_at_once) return;
      sights_.push_back({position(), session_.sight.epoch});
      return end_session();
    case Session::Stage::opening:
      return open_snapshot();
    case Session::Stage::holding:
      return begin_reading();
    case Session::Stage::reading:
      return read_rows();
  }
}

void LogServer::begin_session() {
  if (!run_.quiet && prng_.chance(0.5)) {
    session_.sight.epoch = last_commit_;
    session_.ticket = gate_.ask();
    session_.stage = Session::Stage::asking;
  } else {
    session_.ticket = gate_.hold();
    session_.snapshot = machine_->snapshots().open();
    session_.stage = Session::Stage::opening;
  }
}

void LogServer::open_snapshot() {
  if (machine_->snapshots().opening(session_.snapshot)) return;
  if (machine_->snapshots().failure(session_.snapshot)) {
    gate_.release(session_.ticket);
    return end_session();
  }
  session_.sight.epoch = machine_->snapshots().epoch(session_.snapshot);
  gate_.allow(session_.ticket, session_.sight.epoch + (flaw_ == LogFlaw::ignores_holds ? 1000 : 0));
  session_.stage = Session::Stage::holding;
}

void LogServer::begin_reading() {
  if (gate_.reached() < session_.sight.epoch) return;
  session_.sight.position = position();
  gate_.release(session_.ticket);
  const meta::Table* t = gate_.tables().find("t");
  if (t == nullptr || machine_->catalog()->table(t->id) == nullptr) return end_session();
  client::ScanOptions options;
  options.snapshot = machine_->snapshots().number(session_.snapshot);
  session_.scan = machine_->scans().open(t->id, options);
  session_.shape = *store::RowShape::make(*t);
  session_.sight.rows.emplace();
  session_.stage = Session::Stage::reading;
}

void LogServer::read_rows() {
  auto& scans = machine_->scans();
  Bytes batch;
  for (std::uint32_t n = 0; scans.batch(session_.scan, &batch, &n); scans.drop(session_.scan)) {
    for (Reader r(batch); r.left() > 0;) {
      const Bytes image = r.bytes32();
      session_.sight.rows.value()[session_.shape.get(image, 0).i] = session_.shape.get(image, 1).i;
    }
  }
  if (scans.state(session_.scan) == client::ScanState::running) return;
  if (scans.state(session_.scan) == client::ScanState::finished) sights_.push_back(session_.sight);
  scans.close(session_.scan);
  end_session();
}

void LogServer::end_session() {
  if (session_.snapshot != 0) machine_->snapshots().close(session_.snapshot);
  session_ = {};
  session_.next = now_ + static_cast<Time>(prng_.below(400)) * kMillisecond;
}

}  // namespace ndb::simtest
