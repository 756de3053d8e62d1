#include "follower.h"

#include "backups.h"
#include "base/text.h"

namespace ndb::simtest {

Time Follower::act(Time now, client::ClientMachine& m) {
  if (missed_) return kNever;
  if (stalled) return now + client::FeedReader::kPoll;
  if (now < pause_until_) return pause_until_;
  const bool spills = rows_.run.cluster.settings().before_images && rows_.run.world.seed() % 3 != 0;
  if (!reader_)
    reader_.emplace(client::FeedOptions{.after = position_,
                                        .tables = {"t"},
                                        .interval = static_cast<Time>(prng_.between(20, 800)) * kMillisecond,
                                        .runs = rows_.run.world.seed() % 2 == 0,
                                        .spill = spills ? &spill_ : nullptr});
  while (const feed::Batch* batch = reader_->step(now, m)) {
    if (batch->after != position_) rows_.run.world.fail("a feed skips or repeats epochs");
    for (feed::Change c : batch->changes) {
      if (c.run.empty()) apply(c);
      while (c.next_of_run()) apply(c);
    }
    if (reader_->has_more_slices()) continue;
    position_ = batch->epoch;
    if (samples_.size() < 4 && prng_.chance(0.02)) samples_[position_] = copy_;
    if (!pauses || !prng_.chance(0.01)) continue;
    if (prng_.chance(0.5)) {
      reader_->close(m);
      reader_.reset();
    }
    return pause_until_ = now + static_cast<Time>(prng_.between(1, 1000)) * kMillisecond;
  }
  if (const Failure& f = reader_->failure()) {
    missed_ = true;
    const bool excused = small_ring_ || rows_.run.cluster.lost_files();
    if (f.error != Error::feed_gap || !excused) rows_.run.world.fail("the feed fails: " + f.sentence());
  }
  return now + client::FeedReader::kPoll;
}

void Follower::apply(const feed::Change& c) {
  if (c.operation == feed::Operation::define) return;
  const TestTable& table = rows_.run.table;
  const bool removes = c.operation == feed::Operation::remove;
  const std::uint64_t id = removes ? load<std::uint64_t>(c.removed_key.data()) : table.id_of(c.after);
  const std::uint64_t was = copy_.contains(id) ? copy_[id] : kAbsent;
  const bool has_before = rows_.run.cluster.settings().before_images && was != kAbsent;
  if ((c.operation == feed::Operation::insert) != (was == kAbsent) || has_before == c.before.empty() ||
      (has_before && table.value_of(c.before) != was)) {
    rows_.run.world.fail(
        fmt::format("the feed's change of row {} in epoch {} does not fit its value {}", id, c.epoch, was));
  }
  seen_[id].push_back({copy_[id] = removes ? kAbsent : table.value_of(c.after), c.epoch});
  if (removes) copy_.erase(id);
  changes_++;
}

void Follower::compare_histories() {
  auto is_certain = [&](const Rows::Note& t) {
    return t.outcome == Rows::Outcome::committed && (!missed_ || t.upto <= position_);
  };
  std::map<std::uint64_t, std::size_t> next, certain;  // by row: changes that are explained; committed writes to come
  for (const Rows::Note& t : rows_.notes) {
    for (const auto& write : t.writes) certain[write.first] += is_certain(t);
  }
  std::uint64_t explained = 0;
  for (const Rows::Note& t : rows_.notes) {
    if (t.outcome == Rows::Outcome::aborted) continue;
    for (const auto& [id, value] : t.writes) {
      const std::vector<Seen>& seen = seen_[id];
      std::size_t& n = next[id];
      certain[id] -= is_certain(t);
      // A write of unknown outcome must not take the change of its repetition, which has the same value.
      if (n + (is_certain(t) ? 0 : certain[id]) < seen.size() && seen[n].value == value && seen[n].epoch <= t.upto) {
        n++;
        explained++;
      } else if (is_certain(t)) {
        return rows_.run.world.fail(
            fmt::format("the feed lacks value {} of row {}, of epochs {} to {}", value, id, t.from, t.upto));
      }
    }
  }
  if (explained != changes_) rows_.run.world.fail("the feed has changes that nobody committed");
}

std::string Follower::check() {
  ClusterRun& run = rows_.run;
  Epoch last = run.cluster.newest()->durable_epoch;
  for (const Rows::Note& t : rows_.notes) last = std::max(last, t.outcome == Rows::Outcome::committed ? t.upto : 0);
  if (!run.world.run_until([&] { return missed_ || position_ > last; }, kRecoveryLimit)) {
    run.world.fail(
        fmt::format("the feed stays at epoch {} of {}: {}", position_, last, reader_ ? reader_->trouble() : ""));
  }
  if (run.world.failed()) return {};
  compare_histories();
  samples_[position_] = copy_;
  for (const auto& [epoch, copy] : samples_)
    check_state(rows_, copy, epoch, fmt::format("the copy at epoch {}: ", epoch));
  return fmt::format("; {} changes followed{}", changes_, missed_ ? " until a gap" : "");
}

}  // namespace ndb::simtest
