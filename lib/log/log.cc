#include "log/log.h"

#include <algorithm>
#include <cstring>

#include "base/probe.h"
#include "env/limits.h"
#include "log/impl.h"

namespace ndb::log {

namespace {

// The entry after `last_index` that leaves one member all votes.
Entry lone_voter_entry(std::uint64_t last_index, std::uint64_t term, std::uint64_t voter,
                       const std::vector<std::uint64_t>& standbys) {
  constexpr std::uint64_t kTermsAhead = 1'000'000;  // of any member that has survived
  raft_configuration c;
  raft_configuration_init(&c);
  NDB_CHECK(raft_configuration_add(&c, voter, codec::address_of(voter).c_str(), RAFT_VOTER) == 0);
  for (const std::uint64_t id : standbys) {
    if (id == voter || c.n >= limits::kMetaMembersMax) continue;
    NDB_CHECK(raft_configuration_add(&c, id, codec::address_of(id).c_str(), RAFT_STANDBY) == 0);
  }
  Entry entry{last_index + 1, term + kTermsAhead, RAFT_CHANGE, codec::encode_membership(c)};
  raft_configuration_close(&c);
  return entry;
}

}  // namespace

// --- Log: the interface

Log::Log(Store& store, std::uint64_t raft_id, std::uint64_t seed)
    : impl_(std::make_unique<Impl>(*this, store, raft_id, seed)) {}
Log::~Log() = default;

Failure Log::bootstrap() {
  NDB_CHECK(!impl_->started);
  impl_->loaded.reset();
  Store::State s = impl_->store.load();
  if (s.term > 1 || s.vote != 0 || s.snapshot.present() || !s.entries.empty()) {
    return {Error::illegal_change, "the metadata log is not empty: this member belongs to a cluster already"};
  }
  if (s.raft_id != 0 && s.raft_id != impl_->id) {
    return {Error::wrong_node_id, "the metadata log belongs to another member"};
  }
  impl_->store.set_raft_id(impl_->id);
  raft_configuration c;
  raft_configuration_init(&c);
  NDB_CHECK(raft_configuration_add(&c, impl_->id, codec::address_of(impl_->id).c_str(), RAFT_VOTER) == 0);
  int rv = raft_bootstrap(&impl_->raft, &c);
  raft_configuration_close(&c);
  if (rv != 0 || impl_->store.failed()) return {Error::os_failed, "cannot write the first entry of the metadata log"};
  return {};
}

Failure force_quorum(Store& store) {
  const Store::State s = store.load();
  const Entry alone = lone_voter_entry(s.last_index(), s.term, s.raft_id, {});
  store.set_term(alone.term);
  if (!store.failed()) store.append_now({alone});
  return store.failed() ? Failure{Error::os_failed, "cannot write the metadata log: " + store.failure()} : Failure{};
}

// libraft takes the entry as it would from a leader. It elects this member when that leader stays silent.
bool Log::vote_alone(Time now, std::uint64_t term, const std::vector<std::uint64_t>& standbys) {
  constexpr std::uint64_t kNoMember = UINT64_MAX;
  Impl& i = *impl_;
  i.at(now);
  if (!i.running() || i.leading() || store_awaited() != 0) return false;
  if (last_index() == 0 || last_index() < i.known_committed) return false;
  codec::Message m;
  m.type = kAppendEntries;
  m.index = last_index();
  m.index_term = last_term();
  m.commit = commit_index();
  m.entries = {lone_voter_entry(m.index, std::max(term, this->term()), i.id, standbys)};
  m.term = m.entries.front().term;
  i.receive(kNoMember, std::move(m));
  i.run_until_idle();
  return true;
}

const Store::State& Log::load() { return impl_->loaded.emplace(impl_->store.load()); }

Failure Log::start(Time now) { return impl_->start(now); }

void Log::set_snapshots(std::uint32_t threshold, std::uint32_t trailing) {
  NDB_CHECK(!impl_->started && trailing > 0);
  impl_->threshold = threshold;
  impl_->trailing = trailing;
}

void Log::tick(Time now) {
  Impl& i = *impl_;
  i.at(now);
  if (!i.running() || now < next_tick()) return;
  i.last_tick = now;
  if (i.install != nullptr) return;
  i.sent_in_tick = 0;
  i.send_pieces();
  i.hold_back();
  i.await_membership();
  i.before_self_election();
  i.raft.tick();
  i.run_until_idle();
}

Time Log::next_tick() const {
  return impl_->calm() ? limits::next_beat(impl_->last_tick) : impl_->last_tick + limits::kMetaTick;
}

void Log::receive(Time now, std::uint64_t from_raft_id, Bytes message) {
  Impl& i = *impl_;
  i.at(now);
  if (!i.running() || i.install != nullptr || from_raft_id == 0 || from_raft_id == i.id) return;
  codec::Message m;
  if (!codec::decode(message, &m)) return;
  i.receive(from_raft_id, std::move(m));
  i.run_until_idle();
}

void Log::stored(Time now, std::uint64_t tag, int status) {
  Impl& i = *impl_;
  i.at(now);
  if (!i.running()) return;
  if (status != 0) {
    i.fail_to_write();
    return;
  }
  if (i.install != nullptr && tag == i.install_tag) {
    i.complete_install();
  } else if (!i.appends.empty() && i.appends.front().tag == tag) {
    Impl::PendingAppend a = i.appends.front();
    i.appends.pop_front();
    i.complete_append(a);
  }
  i.run_until_idle();
}

void Log::lost(Time now, std::uint64_t raft_id) {
  Impl& i = *impl_;
  i.at(now);
  if (!i.running() || i.raft.state != RAFT_FOLLOWER || i.raft.follower_state.current_leader.id != raft_id) return;
  i.raft.follower_state.current_leader.id = 0;  // a dead leader must not keep this member from voting
  constexpr auto kMin = static_cast<int>(limits::kMetaLostMin / kMillisecond),
                 kMax = static_cast<int>(limits::kMetaLostMax / kMillisecond);
  i.hold_back();
  const Time later = i.reluctant ? limits::kMetaReluctance : 0;
  const auto due =
      static_cast<raft_time>((i.now + later) / kMillisecond) + static_cast<raft_time>(i.random(kMin, kMax));
  const raft_time patience = i.raft.follower_state.randomized_election_timeout;
  // The leader counts as silent for a while. Its next message restarts the timer.
  if (due > patience) i.raft.election_timer_start = std::min(i.raft.election_timer_start, due - patience);
}

void Log::know_committed(std::uint64_t index) {
  NDB_CHECK(!impl_->started);
  impl_->known_committed = index;
}

void Log::set_reluctant(bool reluctant) { impl_->reluctant = reluctant; }

bool Log::leader() const { return impl_->leading(); }

std::uint64_t Log::leader_raft_id() const {
  if (!impl_->running()) return 0;
  RaftId leader_id = 0;
  const char* address = nullptr;
  raft_leader(&impl_->raft, &leader_id, &address);
  return leader_id;
}

std::uint64_t Log::raft_id() const { return impl_->id; }
std::uint64_t Log::term() const { return impl_->raft.current_term; }
std::uint64_t Log::last_applied() const { return impl_->raft.last_applied; }
std::uint64_t Log::commit_index() const { return impl_->raft.commit_index; }
std::uint64_t Log::last_index() const { return raft_last_index(&impl_->raft); }
std::uint64_t Log::last_term() const { return impl_->term_of(last_index()); }
const Failure& Log::failure() const { return impl_->failure; }

bool Log::propose(Time now, std::string data) {
  Impl& i = *impl_;
  i.at(now);
  if (!i.leading() || data.empty()) return false;
  raft_buffer buffer = codec::build_buffer(data);
  const bool taken = submit<ApplyRequest>([&](auto* r, auto done) { return raft_apply(&i.raft, r, &buffer, 1, done); });
  if (!taken) raft_free(buffer.base);
  i.run_until_idle();
  return taken;
}

std::vector<MemberInfo> Log::members() const {
  std::vector<MemberInfo> all;
  const raft_configuration& c = impl_->raft.configuration;
  for (unsigned i = 0; i < c.n; ++i) {
    all.push_back({c.servers[i].id, static_cast<Role>(c.servers[i].role)});
  }
  return all;
}

bool Log::change_pending() const { return impl_->leading() && !impl_->may_change_membership(); }

template <class Call>
bool Log::Impl::change(Time t, Call call) {
  at(t);
  if (!leading() || !may_change_membership()) return false;
  const bool taken = submit<ChangeRequest>([&](auto* r, auto done) { return call(&raft, r, done); });
  run_until_idle();
  return taken;
}

bool Log::add(Time now, std::uint64_t raft_id) {
  return raft_id != 0 && members().size() < limits::kMetaMembersMax &&
         impl_->change(now, [&](Raft* r, ChangeRequest* request, raft_change_cb cb) {
           return raft_add(r, request, raft_id, codec::address_of(raft_id).c_str(), cb);
         });
}

bool Log::assign(Time now, std::uint64_t raft_id, Role role) {
  for (const MemberInfo& m : members()) {
    if (m.raft_id != raft_id || m.role == role) continue;
    if (raft_id == impl_->id && role != Role::voter) return false;  // hand leadership over first
    return impl_->change(now, [&](Raft* r, ChangeRequest* request, raft_change_cb cb) {
      return raft_assign(r, request, raft_id, static_cast<int>(role), cb);
    });
  }
  return false;
}

bool Log::remove(Time now, std::uint64_t raft_id) {
  if (raft_id == impl_->id) return false;  // hand leadership over first
  return impl_->change(
      now, [&](Raft* r, ChangeRequest* request, raft_change_cb cb) { return raft_remove(r, request, raft_id, cb); });
}

bool Log::transfer(Time now, std::uint64_t raft_id) {
  Impl& i = *impl_;
  i.at(now);
  if (!i.leading()) return false;
  const bool taken =
      submit<TransferRequest>([&](auto* r, auto done) { return raft_transfer(&i.raft, r, raft_id, done); });
  i.run_until_idle();
  return taken;
}

// --- Impl: start, steps and end

Log::Impl::Impl(Log& l, Store& s, std::uint64_t own_id, std::uint64_t seed)
    : log(l),
      store(s),
      id(own_id),
      prng(seed),
      threshold(limits::kMetaSnapshotEntries),
      trailing(limits::kMetaTrailingEntries) {
  NDB_CHECK(own_id != 0);
  connect_io();
  NDB_CHECK(raft_init(&raft, &io, &fsm, id, codec::address_of(id).c_str()) == 0);
}

Log::Impl::~Impl() {
  while (!later.empty()) {
    auto f = std::move(later.front());
    later.pop_front();
    f();
  }
  raft_close(&raft, nullptr);
}

// Completes the requests that are still with the store as if they had been stored: libraft is unavailable by now and
// only drops its references. (After an error it would truncate a log that may be shorter already.)
void Log::Impl::close(raft_io_close_cb cb) {
  for (PendingAppend& a : appends) a.request->cb(a.request, 0);
  appends.clear();
  if (install != nullptr) {
    raft_io_snapshot_put* request = install;
    install = nullptr;
    install_cb(request, RAFT_CANCELED);
  }
  while (!later.empty()) {
    auto f = std::move(later.front());
    later.pop_front();
    f();
  }
  if (cb != nullptr) cb(&io);
}

Failure Log::Impl::start(Time start_now) {
  NDB_CHECK(!started);
  now = last_tick = start_now;
  raft_set_heartbeat_timeout(&raft, static_cast<unsigned>(limits::kMetaHeartbeat / kMillisecond));
  raft_set_election_timeout(&raft, static_cast<unsigned>(limits::kMetaElection / kMillisecond));
  raft_set_install_snapshot_timeout(&raft, static_cast<unsigned>(limits::kMetaSnapshotResend / kMillisecond));
  raft_set_snapshot_threshold(&raft, threshold);
  raft_set_snapshot_trailing(&raft, trailing);
  raft_set_max_catch_up_round_duration(&raft, static_cast<unsigned>(limits::kMetaPromotion / kMillisecond));
  raft_set_pre_vote(&raft, true);
  raft.lift_limits();
  int rv = raft_start(&raft);
  if (failure) return failure;
  if (rv != 0) {
    fail(Error::os_failed, std::string("the metadata log cannot be opened: ") + raft_strerror(rv));
    return failure;
  }
  started = true;
  run_until_idle();
  return failure;
}

void Log::Impl::fail(Error error, std::string text) {
  if (!failure) failure = {error, std::move(text)};
}

void Log::Impl::fail_to_write() {
  const std::string why = store.failure();
  fail(Error::os_failed, "the metadata log could not be written" + (why.empty() ? why : ": " + why));
}

void Log::Impl::run_until_idle() {
  for (;;) {
    while (!later.empty()) {
      auto f = std::move(later.front());
      later.pop_front();
      f();
    }
    if (!running()) return;
    settle();
    if (store.failed()) {
      fail_to_write();
      return;
    }
    if (raft.state == RAFT_UNAVAILABLE) {
      fail(Error::internal, "the metadata log contradicts that of a peer");
      return;
    }
    NDB_CHECK(raft.last_applied <= raft.commit_index);
    // libraft derives the stored index from completions. It counts too little when entries were overwritten while they
    // were being stored, and a follower would lag behind by that number for good.
    const bool exact = raft.state == RAFT_FOLLOWER;
    if ((exact || raft.last_stored > stored_index) && install == nullptr) raft.last_stored = stored_index;
    if (raft.state == RAFT_LEADER && barrier_term != raft.current_term) {
      barrier_term = raft.current_term;
      if (log.last_term() != barrier_term)
        submit<BarrierRequest>([&](auto* r, auto done) { return raft_barrier(&raft, r, done); });
      continue;
    }
    if (!held.empty() && (raft.state != RAFT_LEADER || stored_term == raft.current_term)) {
      auto waiting = std::move(held);
      held.clear();
      for (HeldResult& h : waiting) hand_over(h.from, h.message);
      continue;
    }
    if (raft.state == RAFT_LEADER && announce_commit()) continue;
    if (later.empty()) return;
  }
}

// Sends heartbeats at once instead of at the next tick, so that followers learn what is committed. To libraft they
// appear to be due. A follower commits only what it has stored, so one that stores an entry after the majority is told
// then. False: there is nothing to tell.
bool Log::Impl::announce_commit() {
  const bool is_new = raft.commit_index > announced_commit;
  if (is_new) excused = 0;  // a majority answers
  announced_commit = std::max<std::uint64_t>(announced_commit, raft.commit_index);
  announced_to.resize(raft.configuration.n);
  bool tells = is_new;
  for (unsigned i = 0; i < raft.configuration.n; ++i) {
    const std::uint64_t can_commit = std::min(raft.match_index(i), raft.commit_index);
    const bool has_more = can_commit > std::exchange(announced_to[i], can_commit);
    if (!has_more || raft.configuration.servers[i].id == id) continue;
    raft.make_heartbeat_due(i);
    tells = true;
  }
  if (tells) raft.tick();
  return tells;
}

// Nothing is being transferred or committed, and the leader is known.
bool Log::Impl::calm() const {
  if (install != nullptr || !transfers.empty() || raft.transfer != nullptr) return false;
  if (raft.state == RAFT_FOLLOWER) return raft.follower_state.current_leader.id != 0;
  if (raft.state != RAFT_LEADER || raft.leader_state.promotee_id != 0) return false;
  return raft.configuration_uncommitted_index == 0 && raft.commit_index == log.last_index();
}

bool Log::Impl::may_change_membership() const {
  return raft.transfer == nullptr && raft.configuration_uncommitted_index == 0 && raft.leader_state.promotee_id == 0 &&
         !raft.changes_membership() && term_of(raft.commit_index) == raft.current_term;
}

bool lone_voter(const std::vector<MemberInfo>& members, std::uint64_t id) {
  std::size_t others = 0;
  bool self = false;
  for (const MemberInfo& m : members) {
    if (m.role != Role::voter) continue;
    self = self || m.raft_id == id;
    others += m.raft_id == id ? 0 : 1;
  }
  return self && others == 0;
}

// Sets the time of a call. While a process gets no processor time, messages wait unread, so silence proves nothing:
// that time counts neither towards an election nor towards how long a leader may go without its followers.
// (Leader::was_away() gives no lease until a majority has confirmed such a leader.) If no member is heard in between,
// at most limits::kMetaExcused is left out, because a cluster whose machines are all busy needs a leader, too.
void Log::Impl::at(Time t) {
  const Time away = t - now;
  now = std::max(now, t);
  if (!started || away <= limits::kMetaAway || excused >= limits::kMetaExcused) return;
  NDB_PROBE("meta.log_was_away");
  const Time excuse = std::min(away, limits::kMetaExcused - excused);
  excused += excuse;
  raft.election_timer_start += static_cast<raft_time>(excuse / kMillisecond);
}

// A reluctant follower lets the others begin an election: its time-out is longer than the longest of theirs.
void Log::Impl::hold_back() {
  if (!reluctant || raft.state != RAFT_FOLLOWER) return;
  constexpr auto kLeast = static_cast<unsigned>(2 * limits::kMetaElection / kMillisecond);
  unsigned& patience = raft.follower_state.randomized_election_timeout;
  if (patience < kLeast) patience += kLeast / 2 + static_cast<unsigned>(limits::kMetaReluctance / kMillisecond);
}

// libraft adopts a membership when it is stored, and only as a follower. A candidate would win votes with its new log,
// and count them among old voters. So this member only forgets its silent leader, which lets it vote for others.
void Log::Impl::await_membership() {
  if (raft.state != RAFT_FOLLOWER || memberships.upper_bound(stored_index) == memberships.end()) return;
  const auto ms = static_cast<raft_time>(now / kMillisecond);
  if (ms - raft.election_timer_start < raft.follower_state.randomized_election_timeout) return;
  raft.follower_state.current_leader.id = 0;
  raft.election_timer_start = ms;
}

// libraft makes a lone voter leader when its time-out ends, without an election and in the current term. Here it first
// gets a new term.
void Log::Impl::before_self_election() {
  if (raft.state != RAFT_FOLLOWER || !lone_voter(log.members(), id) || !raft.may_campaign()) return;
  auto ms = static_cast<raft_time>(now / kMillisecond);
  if (ms - raft.election_timer_start < raft.follower_state.randomized_election_timeout) return;
  if (set_term(raft.current_term + 1) != 0 || set_vote(id) != 0) return;
  ++raft.current_term;
  raft.voted_for = id;
}

}  // namespace ndb::log
