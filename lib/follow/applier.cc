#include "follow/applier.h"

#include <algorithm>

namespace ndb::follow {

namespace {
constexpr Time kLookAgain = 20 * kMillisecond, kCatalogPatience = 500 * kMillisecond, kOvertakenPatience = 3 * kSecond;
}  // namespace

Applier::Applier(Options options, Source source) : target_{options, std::move(source)} {}

void Applier::take(feed::Event e) {
  if (!failure_) failure_ = definitions_->take(std::move(e));
}

bool Applier::needs(Epoch epoch) {
  if (epoch <= read_.number) return false;
  if (!failure_) failure_ = definitions_->open();
  events_due_ = !target_.events.empty();
  if (events_due_) refresh(2);
  return true;
}

void Applier::end_epoch(Epoch epoch, std::uint64_t time_ms, Epoch durable) {
  for (; complete_ < rows_.size(); complete_++) rows_[complete_].time_ms = time_ms;
  read_ = {read_.source, "", epoch, time_ms, durable};
}

void Applier::commit(bool durable) {
  if (stage_ != Stage::idle) return;
  wants_durable_ = durable && read_.number != 0;
  refresh(0);
}

void Applier::close(client::ClientMachine& m) {
  if (writer_) writer_->close(m);
  if (local_) local_->close(m);
  if (scan_ != client::kNoScan) m.scans().close(std::exchange(scan_, client::kNoScan));
  journal_.close(m);
}

void Applier::act(Time now, client::ClientMachine& m) {
  while (busy()) {
    const Result<bool> advanced = advance(now, m);
    if (!advanced) failure_ = advanced.failure();
    if (!advanced || !*advanced) return;
  }
}

// False: it has to wait.
Result<bool> Applier::advance(Time now, client::ClientMachine& m) {
  switch (stage_) {
    case Stage::refresh:
      return has_refreshed(now, m);
    case Stage::plan:
      if (Failure f = definitions_ ? plan(now, m) : prepare(m)) return f;
      return true;
    case Stage::scan:
      return scan_status(now, m);
    case Stage::write:
      return write(now, m);
    default:
      return false;
  }
}

bool Applier::has_patience(Time now) {
  trouble_since_ = std::min(trouble_since_, now);
  return now - trouble_since_ < kPatience;
}

// ---- the catalog

void Applier::refresh(int answers, Time not_before) {
  stage_ = Stage::refresh;
  answers_wanted_ = answers;
  not_before_ = not_before;
  ask_again_ = 0;
}

bool Applier::has_refreshed(Time now, client::ClientMachine& m) {
  const auto catalog = m.catalog();
  if (now < not_before_ || !catalog) return false;
  if (ask_again_ != 0 && (m.counts().catalog_answers > answers_ || now >= ask_again_)) {
    ask_again_ = 0;
    if (--answers_wanted_ < 0) return not_before_ = now + kLookAgain / 4, false;
  }
  if (answers_wanted_ > 0 || catalog->version < version_wanted_) {
    if (ask_again_ != 0) return false;
    answers_ = m.counts().catalog_answers;
    ask_again_ = now + kCatalogPatience;
    m.refresh();
    return false;
  }
  if (target_.source.has_events) {
    if (!journal_.reach(now, m, catalog->view)) return false;
    if (!journal_.events().empty()) version_wanted_ = std::max(version_wanted_, journal_.events().back().version);
    if (catalog->version < version_wanted_) return true;  // the journal is ahead
    target_.histories.update(*catalog, journal_);
  }
  target_.catalog = catalog;
  stage_ = Stage::plan;
  return true;
}

// ---- the beginning

Failure Applier::prepare(client::ClientMachine& m) {
  if (target_.source.cluster == target_.catalog->cluster_id)
    return {Error::wrong_cluster, "these changes come from the cluster that they would be applied to"};
  const meta::Table* t = target_.catalog->table(meta::kApplyStatus);
  if (t == nullptr) return give(definition_order("create", {meta::Definition(Status::definition())}, false)), Failure{};
  if (Failure f = Status::check(*t)) return f;
  target_.status_table = t->id;
  target_.status = {};
  scan_ = m.scans().open(t->id, {});
  stage_ = Stage::scan;
  return {};
}

Result<bool> Applier::scan_status(Time now, client::ClientMachine& m) {
  client::Scans& scans = m.scans();
  Bytes rows;
  for (std::uint32_t n = 0; scans.batch(scan_, &rows, &n); scans.drop(scan_)) {
    for (Reader r(rows); r.left() > 0;) target_.status.load(r.bytes32());
  }
  if (scans.state(scan_) == client::ScanState::running) return false;
  const Error error = scans.state(scan_) == client::ScanState::failed ? scans.error(scan_) : Error::ok;
  scans.close(std::exchange(scan_, client::kNoScan));
  if (is_temporary(error) && has_patience(now)) return refresh(1, now + kLookAgain), true;
  if (Failure f = error == Error::ok ? begin() : Failure{error, {}}) return f;
  return true;
}

Failure Applier::begin() {
  const std::string own = hex(target_.catalog->cluster_id), source = hex(target_.source.cluster);
  const Status& status = target_.status;
  const StatusRow* stored = status.find(source, "");
  read_ = target_.position = stored != nullptr ? *stored : StatusRow{source};
  goal_ = status.number(source + "/split", "epoch");
  target_.saved();
  if (stored == nullptr) target_.forget_events();
  // The source no longer follows this cluster if its backup has brought its last position here.
  if (!target_.options.two_way && target_.source.positions.contains(own) &&
      target_.source.positions.at(own) != status.number(own, "")) {
    return {Error::wrong_cluster,
            "the source follows this cluster, so its changes would undo newer ones here; use "
            "--conflicts=last-epoch-wins in both directions, or restore its backup into a new cluster"};
  }
  if (read_.number != 0 && target_.source.after > read_.number) {
    return {
        Error::feed_gap,
        fmt::format("the input begins after epoch {}, but this cluster is at epoch {}; run ndb-changes with --from={}",
                    target_.source.after, read_.number, read_.number)};
  }
  if (target_.begins_late()) {
    if (std::ranges::count(status.positions(), target_.source.after, &StatusRow::number) != 0) {
      return {Error::feed_gap,
              fmt::format("the input begins after epoch {}, which is the position of another source; for a new source, "
                          "run ndb-changes without --from, or begin with its backup",
                          target_.source.after)};
    }
    if (!target_.source.has_events) {  // else they tell which tables are older
      if (Failure f = target_.lose_earlier_rows("the source")) return f;
    }
  }
  definitions_.emplace(target_);
  if (target_.options.two_way)
    local_.emplace(read_.local_epoch, status.restores(target_.catalog->cluster_id), own > source);
  stage_ = Stage::plan;
  return {};
}

// ---- rows and events

Failure Applier::plan(Time now, client::ClientMachine& m) {
  const meta::Table* status = target_.catalog->table(target_.status_table);
  if (status == nullptr) return {Error::no_such_table, fmt::format("table '{}' was dropped", meta::kApplyStatus)};
  order_ = {};
  if (local_ && status->revision == 0 && !revised_)  // from now on, new tables get revisions
    return give(once(target_, revision_order(*status, 1))), Failure{};
  if (events_due_ && read_.number == target_.position.number) {
    Result<Order> next = definitions_->next();
    for (Row& row : rows_) row.route->aimed = 0;
    if (!next) return next.failure();
    order_ = std::move(*next);
    events_due_ = !target_.events.empty();
  }
  // What precedes an order must be durable, like the order itself. Even if it is, another applier may have moved on.
  const bool moves = read_.number != target_.position.number, unsaved = target_.status.unsaved() != 0;
  const bool must_wait = wants_durable_ && !durable_;
  if (!moves && !order_ && !unsaved && !must_wait) {
    wants_durable_ = false;
    stage_ = Stage::idle;
    return {};
  }
  for (Row& row : std::span(rows_).first(complete_)) {
    if (Failure f = aim(target_, *definitions_, &row)) return f;
  }
  if (moves) read_.local_epoch = local_ ? local_->forgotten() : 0;
  const bool is_durable = moves ? wants_durable_ : unsaved || !durable_;
  writer_.emplace(target_, local_ ? &*local_ : nullptr, std::span(rows_).first(complete_), read_, is_durable);
  durable_ = is_durable || !moves;
  stage_ = Stage::write;
  return write(now, m).failure();
}

Result<bool> Applier::write(Time now, client::ClientMachine& m) {
  const Result<bool> done = writer_->act(now, m);
  if (done && !*done) return false;
  writer_.reset();
  // This cluster has just rebuilt, truncated or dropped a table.
  if (done.error() == Error::no_such_table && has_patience(now)) return refresh(2, now + kLookAgain), true;
  if (!done) return done.failure();
  if (local_) local_->forget(read_.time_ms);
  target_.counts.rows += complete_;
  rows_.erase(rows_.begin(), rows_.begin() + static_cast<std::ptrdiff_t>(std::exchange(complete_, 0)));
  if (!order_) trouble_since_ = kNever;
  order_ ? give(order_) : refresh(0);
  return true;
}

void Applier::give(Order order) {
  sent_ = std::move(order);
  if (order_) std::ranges::move(definitions_->provenance(sent_), std::back_inserter(sent_.keys));
  sent_.keys.emplace_back("expect_version", std::to_string(target_.catalog->version));
  stage_ = Stage::order;
}

void Applier::order_done(Time now, const Result<Version>& outcome) {
  const Error error = outcome.error();
  // A server looks a table up before it compares versions, and the table may just have been renamed or dropped.
  const bool overtaken = error == Error::no_such_table && now - std::min(trouble_since_, now) < kOvertakenPatience;
  const bool passes = error == Error::version_moved || is_temporary(error) || overtaken;
  if (error == Error::schema_busy || (passes && has_patience(now)))
    return refresh(1, now + (error == Error::version_moved ? 0 : 10 * kLookAgain));
  trouble_since_ = kNever;
  if (outcome) version_wanted_ = *outcome;
  refresh(0);
  const bool unheard = passes || error == Error::unreachable || error == Error::timed_out;
  if (!outcome && (!sent_.optional || unheard)) {
    failure_ = order_ && !unheard ? definitions_->explain(outcome.failure()) : outcome.failure();
  } else if (order_) {
    definitions_->carried_out(std::exchange(order_, {}), outcome.failure());
  } else {
    revised_ = definitions_.has_value();
  }
}

}  // namespace ndb::follow
