#include "client/reads/snapshots.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/probe.h"
#include "client/own_node_id.h"
#include "client/remedy.h"

namespace ndb::client {

namespace {
constexpr std::size_t kSnapshotKeyBytes = 16u << 10;  // in one call, about
}  // namespace

bool Snapshots::may_follow(Stage last, Stage next) {
  using enum Stage;
  switch (next) {
    case queued:
    case awaits_round:
    case guessed:
      return last == pausing;
    case asked:
      return last == queued;
    case granted:
      return last == asked;
    case proposed:
      return last == awaits_round;
    case open:
      return last == granted || last == proposed || last == guessed;
    case pausing:
    case failed:
      return last < open;
  }
  return false;
}

void Snapshots::Snapshot::enter(Stage next) {
  NDB_CHECK(may_follow(stage, next));
  stage = next;
}

bool Snapshots::pause(Retries& retries, Time now) {
  if (retries.deadline == 0) retries.deadline = deadline_after(now, context_.options.deadline);
  context_.counts.retries++;
  retries.next_try = context_.back_off(now, retries.attempts++);
  return now < retries.deadline;
}

void Snapshots::flush(Time now, env::Outbox& out) {
  fresh_ = busy_ = false;
  run_own_rounds(now, out);
  for (const SnapshotId id : opening_) {
    Snapshot& s = all_.at(id);
    if (s.retries.deadline == 0) s.retries.deadline = deadline_after(now, context_.options.deadline);
    if (Failure f = advance(s, now)) attempt_failed(s, std::move(f), now);
  }
  talk_to_keeper(now, out);
  for (auto& [id, r] : reads_) {
    for (Part& p : r.parts) {
      if (!r.failure) r.failure = advance(r, p, now);
    }
    for (const Part& p : r.parts) {
      if (r.failure) calls_.cancel(p.call);
    }
    std::erase_if(r.parts, [&read = r](const Part& p) { return read.failure || p.done == p.keys.size(); });
    busy_ = busy_ || !r.parts.empty();
  }
  for (const SnapshotId id : opening_) {  // after the reads, which choose its node
    if (Snapshot& s = all_.at(id); s.stage == Stage::guessed) have_named(s, now);
  }
  for (const NodeId node : named_.advance(now)) {
    // Brief snapshots that overlap can also keep an epoch in use, and no operator asks for their users.
    const auto has_lasted = [now](const auto& entry) {
      return entry.second.stage == Stage::open && now - entry.second.opened_at >= limits::kBeat;
    };
    if (std::ranges::any_of(all_, has_lasted)) name_users(node, now, out);
  }
  std::erase_if(opening_, [&](SnapshotId id) { return !opening(id); });
  busy_ = busy_ || !opening_.empty() || !keeper_.is_free() || !rounds_.is_free() || named_.busy();
}

// ---- opening and closing

SnapshotId Snapshots::open() {
  const SnapshotId id = ++last_;
  Snapshot& s = all_[id];
  opening_.insert(id);
  fresh_ = busy_ = true;
  if (!named_.is_ready()) return named_.note_other_snapshot(), id;
  s.enter(Stage::guessed);
  s.routing = context_.routing;
  take_guess(s, named_.guess());
  return id;
}

SnapshotId Snapshots::propose(bool awaits_read) {
  const SnapshotId id = open();
  Snapshot& s = all_.at(id);
  s.awaits_read = awaits_read;
  if (s.stage == Stage::guessed) return id;
  s.enter(Stage::awaits_round);
  begin_own_round();
  return id;
}

void Snapshots::insist(SnapshotId id) {
  Snapshot& s = all_.at(id);
  const bool is_unasked = s.stage == Stage::guessed && s.question.call == 0;
  if (std::exchange(s.awaits_read, false) && is_unasked) fresh_ = true;
}

void Snapshots::take_guess(Snapshot& s, Epoch epoch) {
  context_.moments.erase(s.number);
  s.epoch = epoch;
  s.number = ++last_;
  s.guess = make_moment(s, false);
  context_.moments[s.number] = s.guess;
}

void Snapshots::have_named(Snapshot& s, Time now) {
  if (s.question.call == 0) {
    if (s.awaits_read && s.guess->first_node == 0) return;
    context_.counts.sent++;
    s.question = named_.ask(s.guess->first_node, s.guess->view(), now);
    return;
  }
  if (!named_.answered(s.question)) return;
  const std::optional<Epoch> epoch = named_.take(s.question, now);
  if (!epoch) {
    release(s);
    s.enter(Stage::pausing);
    fresh_ = true;
    return;
  }
  if (*epoch != s.epoch) {
    NDB_PROBE("client.guess_of_epoch_is_wrong");
    take_guess(s, *epoch);
  }
  s.opened_at = now;
  s.enter(Stage::open);
}

void Snapshots::begin_own_round() {
  if (!rounds_.is_free()) return;
  std::optional<bool> has_begun;
  for (const SnapshotId id : opening_) {
    Snapshot& s = all_.at(id);
    if (s.stage != Stage::awaits_round) continue;
    if (!has_begun) has_begun = rounds_.begin();
    s.enter(*has_begun ? Stage::proposed : Stage::pausing);
    s.routing = context_.routing;
    if (*has_begun) take_proposal(s);
  }
}

std::shared_ptr<Moment> Snapshots::make_moment(const Snapshot& s, bool is_proposed) {
  const meta::Catalog& catalog = s.routing->catalog();
  if (context_.options.is_local != nullptr && std::exchange(local_view_, catalog.view) != catalog.view) {
    local_.reset();
    for (const auto& [id, node] : catalog.nodes) {
      if (node.type != meta::NodeType::data || node.state != meta::NodeState::in_sync) continue;
      const auto [known, is_new] = is_local_.try_emplace(node.address);
      if (is_new) known->second = context_.options.is_local(node.address);
      local_.set(id, known->second);
    }
  }
  return std::make_shared<Moment>(Moment{s.epoch, s.routing, is_proposed, local_});
}

void Snapshots::take_proposal(Snapshot& s) {
  release(s);
  s.epoch = rounds_.epoch();
  s.number = ++last_;
  s.own = make_moment(s, true);
  context_.moments[s.number] = s.own;
  rounds_.use(s.epoch);
}

void Snapshots::run_own_rounds(Time now, env::Outbox& out) {
  const OwnRounds::News news = rounds_.advance(now);
  for (const SnapshotId id : opening_) {
    Snapshot& s = all_.at(id);
    if (s.stage != Stage::proposed) continue;
    if (news == OwnRounds::News::other_epoch) {
      take_proposal(s);
    } else if (news == OwnRounds::News::failed) {
      release(s);
      s.enter(Stage::pausing);
    } else if (news == OwnRounds::News::confirmed) {
      s.own->is_proposed = false;
      s.opened_at = now;
      s.enter(Stage::open);
    }
  }
  begin_own_round();
  if (rounds_.renew(now)) name_users(rounds_.first_holder(), now, out);
}

void Snapshots::close(SnapshotId id) {
  release(all_.at(id));
  all_.erase(id);
  opening_.erase(id);
  fresh_ = busy_ = true;
}

void Snapshots::release(Snapshot& s) {
  if (std::exchange(s.view, 0) != 0) keeper_.release(s.epoch);
  if (std::exchange(s.own, nullptr) != nullptr) rounds_.release(s.epoch);
  named_.cancel(s.question);
  if (std::exchange(s.guess, nullptr) != nullptr && s.stage == Stage::open) named_.release(s.epoch);
  context_.moments.erase(s.number);
}

void Snapshots::attempt_failed(Snapshot& s, Failure f, Time now) {
  release(s);
  context_.refresh();
  if (f.error != Error::unreachable || s.reached_at == 0) s.reached_at = now;
  const bool again = is_temporary(f.error) && f.error != Error::single_user && f.error != Error::too_many_open &&
                     now - s.reached_at < context_.options.node_patience;
  if (f.error == Error::too_many_open) f.text = "too many snapshots are open";
  s.enter(again && pause(s.retries, now) ? Stage::pausing : Stage::failed);
  if (s.stage == Stage::failed)
    s.failure = blame_node_id(std::move(f), context_.catalog.get(), context_.options.node, context_.trouble);
}

void Snapshots::talk_to_keeper(Time now, env::Outbox& out) {
  const auto each_in = [&](Stage stage, auto f) {
    for (const SnapshotId id : opening_) {
      if (Snapshot& s = all_.at(id); s.stage == stage) f(s);
    }
  };
  if (const auto answer = keeper_.take(now)) {
    each_in(Stage::asked, [&](Snapshot& s) {
      if (!*answer) return attempt_failed(s, answer->failure(), now);
      s.enter(Stage::granted);
      s.view = (*answer)->view;
      keeper_.use(s.epoch = (*answer)->epoch);
      context_.saw_view(s.view);
      if (Failure f = await_catalog(s, now)) attempt_failed(s, std::move(f), now);
    });
  }
  std::optional<Failure> asked;
  each_in(Stage::queued, [&](Snapshot& s) {
    if (!asked && keeper_.is_free()) asked = keeper_.open(now, out);
    if (!asked) return;
    if (*asked) return attempt_failed(s, *asked, now);
    s.enter(Stage::asked);
    s.routing = context_.routing;
  });
  keeper_.renew(now, out);
  if (std::exchange(named_with_, keeper_.listed_at()) != keeper_.listed_at()) name_users(keeper_.node(), now, out);
}

void Snapshots::name_users(NodeId node, Time now, env::Outbox& out) {
  wire::SnapshotUsers users;
  for (const auto& [id, s] : all_) {
    if (users.items.size() == wire::SnapshotUsers::kMax) break;
    if (s.stage == Stage::open)
      users.items.push_back({s.epoch, static_cast<std::uint64_t>((now - s.opened_at) / kMillisecond), s.user});
  }
  if (const Peer* keeper = users.items.empty() ? nullptr : links_.up(node, now, out))
    wire::write_record(out.link(keeper->link), users, 0, 0);
}

Failure Snapshots::await_catalog(Snapshot& s, Time now) {
  if (s.routing->catalog().view != s.view) s.routing = context_.routing;
  if (const View known = s.routing->catalog().view; known != s.view)
    return {known > s.view || now >= s.retries.deadline ? Error::stale_view : Error::ok, {}};
  s.number = ++last_;
  context_.moments[s.number] = make_moment(s, false);
  s.opened_at = now;
  s.enter(Stage::open);
  return {};
}

Failure Snapshots::advance(Snapshot& s, Time now) {
  if (s.stage == Stage::granted) return await_catalog(s, now);
  if (s.stage != Stage::pausing) return {};
  if (now < s.retries.next_try) {
    context_.next_tick = std::min(context_.next_tick, s.retries.next_try);
    return {};
  }
  if (!context_.catalog) return {Error::unreachable, context_.trouble};
  s.enter(Stage::queued);
  return {};
}

// ---- reading by key

ReadId Snapshots::read(SnapshotId id, TableId table, std::vector<Key> keys) {
  if (!is_proposed(id)) context_.counts.sent++;  // otherwise it shares the trip of the round
  return read_along(id, table, std::move(keys));
}

ReadId Snapshots::read_along(SnapshotId id, TableId table, std::vector<Key> keys) {
  const Snapshot& s = all_.at(id);
  Read& r = reads_[++last_];
  r.moment = context_.moment(s.number);
  r.table = table;
  r.keys = std::move(keys);
  r.images.resize(r.keys.size());
  if (r.moment == nullptr) {  // its proposal has failed meanwhile
    r.failure = {Error::snapshot_interrupted, {}};
  } else if (!s.routing->knows(table)) {
    r.failure = {Error::snapshot_table_changed, {}};
  }
  for (std::size_t i = 0; i < r.keys.size() && !r.failure; i++) {
    const Route route = s.routing->row(table, r.keys[i].hash);
    const auto part = std::ranges::find(r.parts, route.fragment, &Part::fragment);
    Part& p = part != r.parts.end() ? *part : r.parts.emplace_back(Part{route.fragment});
    p.keys.push_back(i);
  }
  fresh_ = busy_ = true;
  return last_;
}

Result<Snapshots::Images> Snapshots::take(ReadId id) {
  NDB_CHECK(answered(id));
  Read r = std::move(reads_.extract(id).mapped());
  if (r.failure) return std::move(r.failure);
  return std::move(r.images);
}

void Snapshots::cancel(ReadId id) {
  for (const Part& p : reads_.at(id).parts) calls_.cancel(p.call);
  reads_.erase(id);
}

Failure Snapshots::ask(const Read& r, Part& p) {
  const Route route = r.moment->route(*context_.catalog, r.table, p.fragment, Moment::company_of(r.keys.size()));
  if (route.lost) return {Error::snapshot_interrupted, {}};
  Writer body;
  body.put(wire::SnapshotCall{wire::SnapshotStep::read, r.moment->epoch | wire::kKeptSnapshot, r.table});
  body.u64(r.moment->view());
  for (std::size_t i = p.done; i < p.keys.size() && body.size() < kSnapshotKeyBytes; i++)
    body.bytes16(r.keys[p.keys[i]].bytes);
  p.call = calls_.start(
      {route.node, route.worker, wire::Type::snapshot, std::string(body.view()), context_.options.deadline});
  return {};
}

Failure Snapshots::advance(Read& r, Part& p, Time now) {
  if (p.call != 0) {
    if (!calls_.answered(p.call)) return {};
    const Result<std::string> answer = calls_.take(std::exchange(p.call, 0));
    if (const Error e = answer.error(); e != Error::ok) {
      const bool has_moved = e == Error::node_failure || e == Error::stale_view;
      r.moment->uses_backups = false;
      if (has_moved) context_.refresh();
      if (e == Error::lock_timeout && context_.for_sql_server) return answer.failure();  // table_lock_wait.h
      if (may_resend(e) && pause(p.retries, now)) return {};
      return answer.failure();
    }
    Reader images(*answer);
    do {
      r.images[p.keys[p.done++]] = images.bytes32();
    } while (images.left() > 0 && !images.bad() && p.done < p.keys.size());
    if (!images.done()) return {Error::bad_message, {}};
    p.retries = {};
  }
  if (now < p.retries.next_try) {
    context_.next_tick = std::min(context_.next_tick, p.retries.next_try);
  } else if (p.done < p.keys.size()) {
    return ask(r, p);
  }
  return {};
}

}  // namespace ndb::client
