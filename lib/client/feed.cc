// The blocking interface of change feeds and calls.
#include "client/core.h"
#include "client/feed_reader.h"

namespace ndb::client {

Feed Cluster::feed(const FeedOptions& options) {
  Feed feed;
  feed.core_ = core_;
  feed.reader_.reset(new FeedReader(options), [core = core_](FeedReader* reader) {
    detail::unless_broken([&] { core->with([&](ClientMachine& m) { reader->close(m); }); });
    delete reader;
  });
  const Time deadline = deadline_after(now(), options.patience);
  for (bool waits = options.after == FeedOptions::kNow && options.patience != 0; waits;) {
    core_->with([&](ClientMachine& m) { waits = !feed.reader_->begin(now(), deadline, m); });
    if (waits) sleep(kMillisecond);
  }
  return feed;
}

Result<const feed::Batch*> Feed::next(Time timeout) {
  const Time began = core_->now();
  if (timeout < FeedReader::kPoll) core_->poll();  // it may not get to wait
  while (true) {
    const feed::Batch* batch = nullptr;
    std::uint64_t answers = 0;
    core_->with([&](ClientMachine& m) {
      batch = reader_->step(core_->now(), m);
      answers = m.calls().answers();
    });
    if (reader_->failure()) return reader_->failure();
    if (batch != nullptr || core_->now() - began >= timeout) return batch;
    core_->wait(core_->now() + FeedReader::kPoll, [&] { return core_->machine().calls().answers() != answers; });
  }
}

// The state of a worker's feed is the one answer that names the version of its catalog.
void Cluster::wait_for_nodes() {
  const auto known = catalog();
  const Time deadline = now() + 2 * kSecond;
  Time pause = kMillisecond / 8;
  for (const auto& [id, node] : known->nodes) {
    if (node.state != meta::NodeState::in_sync || node.group == kNoGroup) continue;
    for (WorkerId worker = 0; worker < node.workers && now() < deadline;) {
      const auto state = call({id, worker, wire::Type::feed_state, std::string(16, '\0'), deadline - now()});
      if (state && Reader(*state).get<wire::FeedState>().version < known->version) {
        sleep(pause);
        pause = std::min(2 * pause, 2 * kMillisecond);
      } else {
        worker++;
      }
    }
  }
}

View last_restart(const meta::Catalog& c) {
  View last = 0;
  for (const auto& [id, group] : c.groups) last = std::max(last, group.restarted);
  return last;
}

// False: this client may not ask. Another node may be in a later epoch than the one that answers, so this takes two
// rounds.
static Result<bool> await_recorded_epoch(Cluster& cluster, Time timeout) {
  const Time deadline = deadline_after(cluster.now(), timeout);
  Epoch wanted = 0;
  for (int rounds = 0; cluster.now() < deadline; cluster.refresh(), cluster.sleep(limits::kClientBackOffMax)) {
    const auto known = cluster.catalog();
    for (const auto& [id, node] : known->nodes) {
      while (node.state == meta::NodeState::in_sync && node.group != kNoGroup && cluster.now() < deadline) {
        Writer ask;
        ask.u64(wanted);
        ask.u64(0);
        const auto answer = cluster.call({id, 0, wire::Type::feed_state, std::string(ask.view()), kSecond});
        if (answer.error() == Error::no_feed) return true;
        if (answer.error() == Error::no_read_right) return false;
        if (answer.error() == Error::single_user) return answer.failure();
        if (!answer) break;
        const auto state = Reader(*answer).get<wire::FeedState>();
        if (state.durable < wanted) {
          cluster.sleep(kMillisecond);
        } else if (rounds++ < 2) {
          wanted = std::max(+state.epoch, state.durable + 1);
        } else {
          if (cluster.catalog()->view < state.view) cluster.refresh();
          return true;
        }
      }
    }
  }
  return Failure{wanted == 0 ? Error::unreachable : Error::not_ready, "the last commits have not become durable"};
}

Failure Cluster::wait_for_disks(Time timeout) { return await_recorded_epoch(*this, timeout).failure(); }

Failure Cluster::wait_for_seen_commits(View since, Time timeout) {
  constexpr const char* kRestarted = "a restart of the cluster may have undone the rows that were found";
  const Time deadline = deadline_after(now(), timeout);
  Writer view;
  view.u64(since);
  for (; now() < deadline; refresh(), sleep(limits::kClientBackOffMax)) {
    const auto known = catalog();
    for (const auto& [id, node] : known->nodes) {
      const Time left = deadline - now();
      if (node.state != meta::NodeState::in_sync || node.group == kNoGroup || left <= 0) continue;
      const auto answer = call({id, 0, wire::Type::store_epoch, std::string(view.view()), left});
      if (answer.error() == Error::outcome_unknown) return {Error::outcome_unknown, kRestarted};
      if (answer || answer.error() == Error::no_read_right) return answer.failure();
    }
  }
  return {Error::outcome_unknown, "the rows that were found have not become durable"};
}

// Without the right to ask for it, the client waits for the record that the leader makes by itself.
Failure Cluster::wait_for_record(Time timeout) {
  constexpr Time kRecordedWithin = kSecond;
  const Result<bool> has_asked = await_recorded_epoch(*this, timeout);
  if (has_asked && !*has_asked) sleep(std::min(timeout, kRecordedWithin));
  return has_asked.failure();
}

Result<std::string> Cluster::call(Call call) {
  CallId id = 0;
  core_->with([&](ClientMachine& m) { id = m.calls().start(std::move(call)); });
  core_->wait(kNever, [&] { return core_->machine().calls().answered(id); });
  Result<std::string> answer(Error::internal);
  core_->with([&](ClientMachine& m) { answer = m.calls().take(id); });
  return answer;
}

}  // namespace ndb::client
