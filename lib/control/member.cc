#include "control/member.h"

#include <algorithm>
#include <utility>

#include "base/fault.h"
#include "base/hash.h"
#include "base/probe.h"
#include "env/limits.h"
#include "base/work.h"
#include "meta/apply/apply_rules.h"
#include "meta/entry.h"

namespace ndb::control {

namespace {
// The first byte of messages between members; roll_call.cc has a third.
constexpr char kRaftMessage = 0;
constexpr char kForwardedCommand = 1;
constexpr std::uint64_t kEntryUnits = 32, kApplyUnits = 2048;  // of work: of any entry, and of all in a step

std::string fault_name(const meta::CommandBody& b) {
  std::string s = name_of(b);
  if (const auto* x = std::get_if<meta::AdvanceReorg>(&b)) s += std::string(" ") + name_of(x->phase);
  return s;
}

std::uint64_t units_to_copy(const meta::Catalog& c) {
  std::uint64_t units = 2 * (c.nodes.size() + c.jobs.size());
  for (const auto& [id, b] : c.backup_jobs) units += 2 + b.writers.size();
  return units;
}

bool places_rows(const meta::Command& c) {
  const auto* alter = std::get_if<meta::AlterTable>(&c.body);
  if (alter != nullptr) return alter->change == meta::AlterTable::Change::truncate;
  return std::holds_alternative<meta::CreateGroups>(c.body) || std::holds_alternative<meta::CreateTable>(c.body) ||
         std::holds_alternative<meta::StartReorg>(c.body) || std::holds_alternative<meta::ContinueReorg>(c.body) ||
         std::holds_alternative<meta::EndSeal>(c.body);
}
}  // namespace

Member::Member(log::Store& store, MemberOptions options)
    : options_(options),
      store_(store),
      log_(store, options.raft_id, options.seed),
      prng_(options.seed ^ 0x6d656d626572),
      catalog_(std::make_shared<const meta::Catalog>()) {
  log_.encode_snapshot = &Member::encode_snapshot;
  log_.appending = &Member::appending;
  log_.owner = this;
  if (options.snapshot_threshold != 0) log_.set_snapshots(options.snapshot_threshold, options.snapshot_trailing);
}
Member::~Member() = default;

Failure Member::bootstrap() { return log_.bootstrap(); }

Failure Member::start(Time now) {
  if (disagreement_) return disagreement_;
  Failure f = log_.start(now);
  if (!f && loaded_) {
    catalog_ = std::move(loaded_);
    log_.restored = {};
    replaced = true;
  }
  if (!f) after(now);
  if (!f && failed) return {Error::os_failed, failure};
  return f;
}

log::Stored Member::load() {
  log::Stored stored = log::look_at(log_.load());
  loaded_ = std::move(stored.snapshot);
  disagreement_ = stored.disagreement;
  stored_committed_ = stored.committed;
  return stored;
}

void Member::tick(Time now) {
  if (failed) return;
  now_ = now;
  paused_ = false;
  applied_units_ = 0;
  log_.tick(now);
  after(now);
  if (leading()) {
    follow_membership(now);
    hand_on(now);
    after(now);
  }
  if (mirrored_ != catalog_->version && now >= next_mirror_) {
    next_mirror_ = now + limits::kMetaMirror;
    mirrored_ = catalog_->version;
    store_.mirror_catalog(catalog_);
  }
}

Time Member::wake() const {
  if (failed) return kNever;
  return late() ? std::min(deferred_until_, log_.next_tick()) : log_.next_tick();
}

void Member::receive(Time now, std::uint64_t from_raft_id, Bytes bytes) {
  if (failed || bytes.empty()) return;
  if (bytes.front() == kRaftMessage) {
    log_.receive(now, from_raft_id, bytes.substr(1));
  } else if (bytes.front() == kForwardedCommand) {
    received_forward(now, bytes.substr(1));
  }
  after(now);
}

void Member::stored(Time now, std::uint64_t tag, int status) {
  if (failed) return;
  log_.stored(now, tag, status);
  after(now);
}

meta::RequestId Member::draw_request_id() {
  meta::RequestId id;
  while (id.none()) id = {prng_.next(), prng_.next()};
  return id;
}

meta::RequestId Member::propose(Time now, meta::Command command, Time deadline) {
  if (command.request.none()) command.request = draw_request_id();
  meta::RequestId id = command.request;
  if (const meta::CommandResult* o = catalog_->outcome_of(id)) {
    finished.push_back({id, *o});
    return id;
  }
  if (pending_.size() >= limits::kMetaOpenProposalsMax && !proposing(id)) {
    finished.push_back(
        {id, meta::CommandResult{Error::too_many_open, "too many open requests to the metadata log", {}, false}});
    return id;
  }
  Pending& p = pending_[id];
  if (p.bytes.empty()) {
    Writer w;
    encode(w, command);
    // An entry that cannot be read would end every member, again after each restart.
    meta::Command read;
    Reader r(w.view());
    if (!decode(r, &read) || !r.done()) {
      finish(id, {Error::bad_message, "the request exceeds a limit of the metadata log", {}, false});
      return id;
    }
    p.bytes.assign(w.view());
    p.places = places_rows(command);
  }
  p.deadline = std::max(p.deadline, deadline != 0 ? deadline : now + limits::kProposeTimeout);
  after(now);
  return id;
}

// Ends every call. A proposal may be applied at once (not that of a lone voter whose store completes later, but the
// order must not depend on that), hence the loop.
void Member::after(Time now) {
  now_ = now;
  for (;;) {
    apply_entries();
    if (log_.failure()) {
      failed = true;
      failure = log_.failure().sentence();
    }
    if (failed) return;
    lead(now);
    try_pending(now);
    if (late() || log_.restored.empty()) break;
  }
  for (log::Log::Send& s : log_.sends) {
    std::string bytes;
    bytes.reserve(s.bytes.size() + 1);
    bytes += kRaftMessage;
    bytes += s.bytes;
    sends.push_back({s.to_raft_id, std::move(bytes)});
  }
  log_.sends.clear();
}

bool Member::defer_verdict(NodeId node, std::uint32_t incarnation, Time until) {
  const meta::Node* known = catalog_->node(node);
  if (late() || known == nullptr) return false;
  if (known->incarnation != incarnation || known->state == meta::NodeState::down) return false;
  no_verdict_before_[node] = std::max(no_verdict_before_[node], until);
  return true;
}

// A node that announces its own stop, without a leader's number, has given its leases back.
Time Member::earliest_for(const meta::Command& command) const {
  const auto* down = std::get_if<meta::NodeDown>(&command.body);
  if (down == nullptr || down->leader_number == 0) return 0;
  const auto promise = no_verdict_before_.find(down->node);
  return promise == no_verdict_before_.end() ? 0 : promise->second;
}

bool Member::defers_until(Time earliest) {
  if (now_ >= earliest) return false;
  NDB_PROBE("meta.verdict_is_deferred");
  deferred_until_ = earliest;
  return true;
}

// Replaces the catalog by a snapshot, some tables a step. Later entries wait meanwhile.
void Member::restore() {
  if (!log_.restored.empty()) {
    restoring_ = std::make_unique<Restoring>(std::exchange(log_.restored, {}), catalog_->tables);
    std::erase_if(log_.applied, [&](const log::Log::Applied& e) { return e.index <= log_.restored_index; });
  }
  if (restoring_ == nullptr) return;
  for (const auto& [node, earliest] : no_verdict_before_) {
    if (defers_until(earliest)) return;  // the snapshot may hold any verdict
  }
  if (!restoring_->decoder.step(restoring_->reader, limits::kMetaTablesAtOnce / 4)) return;
  const std::unique_ptr<Restoring> whole = std::move(restoring_);
  if (whole->decoder.malformed() || !whole->reader.done()) {
    failed = true;
    failure = "a snapshot of the metadata log is damaged, or of a newer version";
    return;
  }
  catalog_ = std::make_shared<const meta::Catalog>(whole->decoder.take());
  replaced = true;
  finish_from_catalog();
}

// Once something had to be left over, only tick() continues: a step makes many other calls.
void Member::apply_entries() {
  if (paused_) return;
  work::Doing doing("applying the metadata log");
  deferred_until_ = 0;
  restore();
  const std::uint64_t before = work::meter.units;
  const std::uint64_t full = before + kApplyUnits - std::min(applied_units_, kApplyUnits);
  while (restoring_ == nullptr && !failed && !log_.applied.empty() && work::meter.units < full) {
    meta::Entry entry;
    if (!decode_entry(log_.applied.front().data, &entry)) {
      failed = true;
      failure = "an entry of the metadata log is damaged, or of a newer version";
      return;
    }
    meta::Command& command = entry.command;
    if (defers_until(earliest_for(command))) break;
    const log::Log::Applied e = std::move(log_.applied.front());
    log_.applied.pop_front();
    work::add(kEntryUnits + units_to_copy(*catalog_));
    auto next = std::make_shared<meta::Catalog>(*catalog_);
    meta::CommandResult outcome = apply(next.get(), e.index, command, entry.rules);
    NDB_CHECK(next->version == e.index);
    store_.put_digest({e.index, block_hash(e.data), digest_of(*catalog_, *next, outcome)});
    if (log_.applied.empty()) stored_committed_ = 0;  // after a forced quorum, the log may be shorter than it was
    catalog_ = std::move(next);
    forwarded_.erase(command.request);
    if (!start_request_.none() && command.request == start_request_ && log_.leader() &&
        log_.term() == proposed_start_term_) {
      leading_term_ = proposed_start_term_;
    }
    if (fault::armed() && outcome.error == Error::ok) (void)fault::hook("apply", fault_name(command.body));
    finish(command.request, outcome);
    applied.push_back({e.index, std::move(command), std::move(outcome), catalog_});
  }
  paused_ = late();
  applied_units_ = paused_ ? 0 : applied_units_ + (work::meter.units - before);
}

void Member::finish(const meta::RequestId& id, const meta::CommandResult& outcome) {
  if (pending_.erase(id) != 0) finished.push_back({id, outcome});
}

void Member::finish_from_catalog() {
  std::vector<Finished> done;
  for (const auto& [id, p] : pending_) {
    if (const meta::CommandResult* o = catalog_->outcome_of(id)) done.push_back({id, *o});
  }
  for (Finished& f : done) finish(f.request, f.outcome);
}

void Member::lead(Time now) {
  if (!log_.leader()) {
    leading_term_ = 0;
    forwarded_.clear();
    return;
  }
  if (proposed_start_term_ == log_.term()) return;
  meta::Command c;
  c.request = draw_request_id();
  c.body = meta::LeaderStarts{options_.raft_id};
  Writer w;
  encode(w, c);
  std::uint64_t term = log_.term();
  // Set before the call, because the entry may be applied within it.
  meta::RequestId previous = start_request_;
  std::uint64_t previous_term = proposed_start_term_;
  start_request_ = c.request;
  proposed_start_term_ = term;
  if (!log_.propose(now, std::string(w.view()))) {
    start_request_ = previous;
    proposed_start_term_ = previous_term;
    return;
  }
  led_since_ = now;
  may_place_ = !options_.placements_wait;
  forwarded_.clear();
}

void Member::let_place(Time now, bool allowed) {
  if (may_place_ == allowed) return;
  may_place_ = allowed;
  after(now);
}

void Member::try_pending(Time now) {
  std::vector<meta::RequestId> late;
  for (auto& [id, p] : pending_) {
    if (now >= p.deadline) {
      late.push_back(id);
    } else if (log_.leader()) {
      if (p.tried_term != log_.term() && may_propose(p.places) && log_.propose(now, p.bytes))
        p.tried_term = log_.term();
    } else if (std::uint64_t leader = log_.leader_raft_id();
               leader != 0 && leader != options_.raft_id && (now >= p.next_try || leader != p.tried_leader)) {
      sends.push_back({leader, kForwardedCommand + p.bytes});
      p.next_try = now + limits::kProposeRepeat;
      p.tried_leader = leader;
    }
  }
  for (const meta::RequestId& id : late) finish(id, meta::CommandResult{Error::timed_out, {}, {}, false});
}

// A proposal forwarded by another member. The log itself answers it, whether it is new or repeated. An open one is not
// proposed again in the same term.
void Member::received_forward(Time now, Bytes bytes) {
  meta::Command c;
  Reader r(bytes);
  if (!log_.leader() || !decode(r, &c) || !r.done() || c.request.none()) return;
  if (catalog_->outcome_of(c.request) != nullptr || forwarded_.count(c.request) != 0) return;
  if (forwarded_.size() >= limits::kMetaOpenProposalsMax) return;
  lead(now);
  if (may_propose(places_rows(c)) && log_.propose(now, std::string(bytes))) forwarded_.insert(c.request);
}

void Member::follow_membership(Time now) {
  if (wanted_.empty() || now < next_membership_step_ || log_.change_pending()) return;
  MembershipStep s = next_membership_step(log_.members(), wanted_, options_.raft_id);
  bool done = true;
  switch (s.kind) {
    case MembershipStep::Kind::none:
      return;
    case MembershipStep::Kind::add:
      done = log_.add(now, s.raft_id);
      break;
    case MembershipStep::Kind::assign:
      done = log_.assign(now, s.raft_id, s.role);
      break;
    case MembershipStep::Kind::remove:
      done = log_.remove(now, s.raft_id);
      break;
  }
  if (!done) next_membership_step_ = now + limits::kMembershipStep;
}

// Management servers should lead, then data nodes in sync; a joining node hands leadership over at once. Leadership
// stays while a job or proposal is under way that a change of leader would roll back.
void Member::hand_on(Time now) {
  if (now < next_transfer_ || log_.change_pending()) return;
  const meta::Job* job = catalog_->running_job();
  const bool would_end = job != nullptr && meta::rules::ends_with_its_leader(*catalog_, *job);
  if (would_end || !pending_.empty() || !forwarded_.empty()) return;
  auto rank = [](const WantedMember& w) { return w.management ? 0 : w.joining ? 2 : 1; };
  const auto self = std::find_if(wanted_.begin(), wanted_.end(),
                                 [&](const WantedMember& w) { return w.raft_id == options_.raft_id; });
  if (self == wanted_.end() || self->management) return;
  if (now < led_since_ + (self->joining ? limits::kMetaElection : limits::kLeadershipReturn)) return;
  const std::vector<log::MemberInfo> members = log_.members();
  const WantedMember* successor = &*self;
  for (const WantedMember& w : wanted_) {
    const bool voter = std::any_of(members.begin(), members.end(), [&](const log::MemberInfo& m) {
      return m.raft_id == w.raft_id && m.role == log::Role::voter;
    });
    if (w.alive && voter && rank(w) < rank(*successor)) successor = &w;  // the first of its rank
  }
  if (successor == &*self) return;
  next_transfer_ = now + limits::kLeadershipReturn;
  (void)log_.transfer(now, successor->raft_id);  // if it fails, this member remains the leader
}

bool Member::appending(void*, Bytes data) {
  if (!fault::armed()) return false;
  meta::Command c;
  Reader r(data);
  return decode(r, &c) && fault::hook("append", fault_name(c.body));
}

log::Blob Member::encode_snapshot(void* self) {
  auto* m = static_cast<Member*>(self);
  if (m->loaded_) return {};  // a lone voter is still within start()
  m->apply_entries();
  if (m->late() || m->failed) return {};
  // The larger the catalog, the more entries share the cost of its snapshot.
  const Version entries = m->catalog_->version - m->snapshot_version_;
  if (m->options_.snapshot_threshold == 0 && entries < m->catalog_->tables.size() / 2) return {};
  m->snapshot_version_ = m->catalog_->version;
  return log::Blob::deferred([catalog = m->catalog_] {
    Writer w;
    encode(w, *catalog);
    return std::string(w.view());
  });
}

}  // namespace ndb::control
