#include "client/feed_reader.h"

#include <map>
#include <optional>
#include <utility>

#include "base/probe.h"
#include "base/text.h"
#include "client/definition_feed.h"
#include "client/machine.h"
#include "feed/redo_cursor.h"

namespace ndb::client {

namespace {
constexpr Time kStateEvery = 50 * kMillisecond;
constexpr Time kMemberPatience = 2 * kSecond;  // its log does not grow, although a later epoch is durable

// A node reports the lag of a reader that it has heard of, and a leaving member waits for that reader.
void sign_off(NodeId node, ClientMachine& m) {
  const meta::Node* n = m.catalog() ? m.catalog()->node(node) : nullptr;
  if (n == nullptr || n->type != meta::NodeType::data || n->state == meta::NodeState::down) return;
  m.calls().start({node, 0, wire::Type::feed_state, std::string(2 * sizeof(std::uint64_t), '\0'), 0});
}

bool is_stopped_outside(const meta::Node& n, const meta::Tenure& t) {
  return n.state == meta::NodeState::down && n.group != t.group;
}

std::string why_unread(const meta::Node& n, const meta::Tenure& t, const Failure& f) {
  if (!is_stopped_outside(n, t)) return fmt::format("node group {}: {}", t.group, f.sentence());
  return fmt::format(
      "node {} has left node group {} with its changes up to epoch {}; start the node, or disable it to give them up",
      n.id, t.group, t.until);
}
}  // namespace

class FeedReader::Impl {
 public:
  explicit Impl(FeedOptions options);
  bool begin(Time now, Time deadline, ClientMachine& m);
  const feed::Batch* step(Time now, ClientMachine& m);
  void close(ClientMachine& m);
  void find_head() {
    head_ = head_wanted_ = 0;
    head_rounds_ = 2;
    state_outdated_ = state_call_ != 0;
    next_state_ = 0;
  }

 private:
  friend class FeedReader;
  struct Log {
    feed::RedoCursor cursor;
    CallId call = 0;
    std::uint64_t position = 0;  // of that call
    Time not_before = 0;
  };
  struct Source {  // of one tenure's changes
    meta::Tenure tenure;
    std::size_t turn = 0;  // of the member that is read
    std::uint32_t incarnation = 0;
    std::vector<Log> logs;         // by worker
    std::map<NodeId, Epoch> gaps;  // members that lack the next epoch
    Time not_before = 0, progress = 0;
    NodeId node() const { return tenure.members[turn % tenure.members.size()]; }
  };
  void poll_state(Time now, ClientMachine& m);
  void on_state(Result<std::string> answer, ClientMachine& m);
  void update_sources(ClientMachine& m);
  void read(Source& s, Time now, ClientMachine& m);
  bool read_log(Source& s, WorkerId worker, Time now, ClientMachine& m);
  void next_member(Source& s, Time now, ClientMachine& m);
  bool seeks_oldest() const { return options_.after == FeedOptions::kOldest && !delivered_; }
  bool has_left(const Source& s, NodeId member, const meta::Catalog& c) const;
  Epoch lacking_until(const Source& s, const meta::Catalog& c) const;
  void on_gap(Epoch available_after);
  bool follow_definitions(Time now, ClientMachine& m);
  const feed::Batch* deliver();
  const feed::Batch* build();

  const FeedOptions options_;
  feed::BatchBuilder builder_;
  std::optional<DefinitionFeed> definitions_;  // if they are wanted
  Epoch through_ = 0;
  bool begun_ = false, delivered_ = false;
  Failure failure_;
  std::string trouble_;

  wire::FeedState state_{};
  meta::History history_;
  CallId state_call_ = 0;
  bool state_outdated_ = false;  // that call is older than find_head()
  NodeId state_node_ = 0;        // it asks this one, or the next
  Time next_state_ = 0, next_epoch_ = 0;
  Epoch wanted_ = 0;  // to become durable
  Epoch head_ = 0, head_wanted_ = 0;
  int head_rounds_ = 0;

  std::map<std::pair<Version, GroupId>, Source> sources_;
  std::unique_ptr<feed::Slicer> slicer_;
  Writer entries_;
  feed::Batch batch_;
};

FeedReader::FeedReader(FeedOptions options) : impl_(std::make_unique<Impl>(std::move(options))) {}
FeedReader::FeedReader(FeedReader&&) noexcept = default;
FeedReader::~FeedReader() = default;

bool FeedReader::begin(Time now, Time deadline, ClientMachine& m) { return impl_->begin(now, deadline, m); }
const feed::Batch* FeedReader::step(Time now, ClientMachine& m) { return impl_->step(now, m); }
void FeedReader::close(ClientMachine& m) { impl_->close(m); }
void FeedReader::find_head() { impl_->find_head(); }
bool FeedReader::has_more_slices() const { return impl_->slicer_ != nullptr; }
Epoch FeedReader::head() const { return impl_->head_; }
Epoch FeedReader::position() const { return impl_->batch_.epoch; }
Epoch FeedReader::durable() const { return impl_->state_.durable; }
const Failure& FeedReader::failure() const { return impl_->failure_; }
const std::string& FeedReader::trouble() const { return impl_->trouble_; }

FeedReader::Impl::Impl(FeedOptions options)
    : options_(std::move(options)), builder_(options_.tables, options_.known, options_.resumes) {
  if (options_.runs) builder_.deliver_runs();
  if (options_.tables.empty() && !options_.definitions) builder_.omit_accounts();
  find_head();
}

void FeedReader::Impl::close(ClientMachine& m) {
  m.calls().cancel(std::exchange(state_call_, 0));
  sign_off(state_node_, m);
  for (auto& [id, s] : sources_) next_member(s, 0, m);
  if (definitions_) definitions_->close(m);
}

bool FeedReader::Impl::begin(Time now, Time deadline, ClientMachine& m) {
  poll_state(now, m);
  if (!begun_ && !failure_ && now >= deadline) failure_ = {Error::unreachable, "the feed could not begin: " + trouble_};
  return begun_ || failure_;
}

const feed::Batch* FeedReader::Impl::step(Time now, ClientMachine& m) {
  if (failure_ || !m.catalog()) return nullptr;
  if (slicer_) {
    batch_.events.clear();
    return build();
  }
  poll_state(now, m);
  if (!begun_ || failure_ || m.catalog()->view < state_.view) return nullptr;
  if (!follow_definitions(now, m)) return nullptr;
  Epoch gap = seeks_oldest() ? builder_.forgotten_until() : 0;
  gap = std::max(history_.begin, definitions_ ? std::min(gap, definitions_->begin()) : gap);
  update_sources(m);
  for (auto& [id, s] : sources_) {
    if (s.tenure.since <= through_ && through_ < state_.durable) read(s, now, m);
    if (s.tenure.since <= through_ || seeks_oldest()) gap = std::max(gap, lacking_until(s, *m.catalog()));
  }
  if (m.rights() != nullptr && m.rights()->lacks_passwords) builder_.omit_accounts();
  if (gap <= through_) return deliver();
  close(m);
  sources_.clear();
  on_gap(gap);
  return nullptr;
}

// False: the definitions of the next epochs are not known yet.
bool FeedReader::Impl::follow_definitions(Time now, ClientMachine& m) {
  if (!options_.definitions) {
    const Epoch seen = std::max(m.epoch(), +state_.epoch);
    builder_.follow(m.catalog()->databases, seen);
    builder_.follow(m.catalog()->tables, seen);
    return true;
  }
  if (!definitions_) definitions_.emplace(options_.tables, builder_, options_.releases);
  if (!definitions_->reach(now, m, state_.view)) return false;
  if (const Epoch forgotten = definitions_->forgotten(); forgotten > std::max(through_, definitions_->begin())) {
    if (!seeks_oldest()) {
      failure_ = {Error::feed_gap, fmt::format("the cluster has forgotten changes of definitions of epochs {} to {}; "
                                               "start again from a backup",
                                               through_ + 1, forgotten)};
    }
    close(m);
    sources_.clear();
    if (!failure_) on_gap(forgotten);
    return false;
  }
  failure_ = definitions_->open(*m.catalog(), through_);
  return !failure_;
}

// Whether the reader gives up this member's log. One that needs a certain epoch waits for a stopped node until the
// operator disables or removes it.
bool FeedReader::Impl::has_left(const Source& s, NodeId member, const meta::Catalog& c) const {
  const meta::Node* n = c.node(member);
  if (n == nullptr || n->type != meta::NodeType::data) return true;
  return n->disabled || (seeks_oldest() && is_stopped_outside(*n, s.tenure));
}

// The epoch up to which no member can supply the tenure's changes; 0 = some member may have the next one.
Epoch FeedReader::Impl::lacking_until(const Source& s, const meta::Catalog& c) const {
  Epoch first = s.tenure.until;
  for (const NodeId member : s.tenure.members) {
    if (const auto gap = s.gaps.find(member); gap != s.gaps.end()) {
      first = std::min(first, gap->second);
    } else if (!has_left(s, member, c)) {
      return 0;
    }
  }
  return first == meta::Tenure::kOpen ? 0 : first;
}

void FeedReader::Impl::on_gap(Epoch available_after) {
  if (seeks_oldest()) {
    batch_.epoch = through_ = available_after;
    return;
  }
  failure_ = {Error::feed_gap,
              fmt::format("the redo logs lack the changes of epochs {} to {}; start again from a backup", through_ + 1,
                          available_after)};
}

// ---- what is durable

void FeedReader::Impl::poll_state(Time now, ClientMachine& m) {
  if (state_call_ != 0 && m.calls().answered(state_call_)) on_state(m.calls().take(std::exchange(state_call_, 0)), m);
  if (state_call_ != 0 || now < next_state_) return;
  if (now >= next_epoch_) {
    next_epoch_ = now + options_.interval;
    wanted_ = state_.durable + 1;
  }
  const Epoch wanted = std::max(wanted_, head_wanted_);
  next_state_ = now + (wanted > state_.durable && trouble_.empty() ? kPoll : kStateEvery);
  std::vector<NodeId> nodes;
  for (const auto& [id, n] : m.catalog()->nodes) {
    if (n.state == meta::NodeState::in_sync && n.group != kNoGroup) nodes.push_back(id);
  }
  if (nodes.empty()) {
    trouble_ = "no data node serves";
    return m.refresh();
  }
  Writer w;
  w.u64(wanted);
  w.u64(batch_.time_ms);
  w.u64(batch_.epoch);
  const auto next = std::ranges::lower_bound(nodes, state_node_);  // it stays with a node that answers
  if (next == nodes.end() || *next != state_node_) sign_off(state_node_, m);
  state_node_ = next == nodes.end() ? nodes.front() : *next;
  state_call_ = m.calls().start({state_node_, 0, wire::Type::feed_state, std::string(w.view()), kMemberPatience});
}

void FeedReader::Impl::on_state(Result<std::string> answer, ClientMachine& m) {
  if (std::exchange(state_outdated_, false)) return;
  Reader r(answer ? Bytes(*answer) : Bytes());
  const auto state = r.get<wire::FeedState>();
  meta::History history;
  if (!answer || !decode(r, &history)) {
    if (answer.error() == Error::no_feed || answer.error() == Error::no_read_right) failure_ = answer.failure();
    trouble_ = answer ? "a data node sends malformed messages" : answer.failure().sentence();
    if (answer.error() == Error::node_failure) sign_off(state_node_, m);
    state_node_++;
    return m.refresh();
  }
  if (state.version < state_.version) return;
  state_ = state;
  history_ = std::move(history);
  if (m.catalog()->view < state.view) m.refresh();
  // Another node may be in a later epoch than this one. The leader learns that in the first round.
  if (head_ != 0 || state.durable < head_wanted_) return;
  if (head_rounds_-- > 0) {
    head_wanted_ = std::max(+state.epoch, state.durable + 1);
    return;
  }
  head_ = state.durable;
  if (std::exchange(begun_, true)) return;
  through_ = options_.after == FeedOptions::kNow      ? head_
             : options_.after == FeedOptions::kOldest ? history_.begin
                                                      : options_.after;
  batch_.epoch = through_;
  if (through_ > head_)
    failure_ = {Error::feed_gap, fmt::format("the cluster has not reached epoch {}: it is at {}", through_, head_)};
}

// ---- the logs

void FeedReader::Impl::update_sources(ClientMachine& m) {
  for (auto& [id, s] : sources_) s.tenure.until = 0;
  for (const meta::Tenure& t : history_.tenures) {
    if (t.until > through_) sources_[{t.began, t.group}].tenure = t;
  }
  for (auto& [id, s] : sources_) {
    if (s.tenure.until == 0) next_member(s, 0, m);
  }
  std::erase_if(sources_, [](const auto& s) { return s.second.tenure.until == 0; });
}

void FeedReader::Impl::next_member(Source& s, Time now, ClientMachine& m) {
  for (const Log& log : s.logs) m.calls().cancel(log.call);
  s.logs.clear();
  s.turn++;
  s.not_before = now + limits::kConnectRetry;
}

void FeedReader::Impl::read(Source& s, Time now, ClientMachine& m) {
  if (now < s.not_before) return;
  if (s.gaps.contains(s.node()) || has_left(s, s.node(), *m.catalog())) return next_member(s, 0, m);
  const meta::Node* node = m.catalog()->node(s.node());
  if (s.logs.empty()) {
    for (WorkerId w = 0; w < node->workers; w++) s.logs.push_back({feed::RedoCursor(through_, options_.spill)});
    s.incarnation = node->incarnation;
    s.progress = 0;
  }
  if (s.progress == 0) s.progress = now;
  bool good = s.incarnation == node->incarnation;
  for (WorkerId w = 0; good && w < s.logs.size(); w++) good = read_log(s, w, now, m);
  if (good) return;
  NDB_PROBE("feed.next_member");
  next_member(s, now, m);
}

// False: another member has to be asked.
bool FeedReader::Impl::read_log(Source& s, WorkerId worker, Time now, ClientMachine& m) {
  Log& log = s.logs[worker];
  if (log.call != 0 && m.calls().answered(log.call)) {
    const auto answer = m.calls().take(std::exchange(log.call, 0));
    if (answer.error() == Error::no_feed) failure_ = answer.failure();
    if (!answer) {
      trouble_ = why_unread(*m.catalog()->node(s.node()), s.tenure, answer.failure());
      m.refresh();  // disabling a node begins no view
      return false;
    }
    Reader r(*answer);
    const auto extent = r.get<wire::RedoExtent>();
    if (r.bad()) return false;
    if (r.left() > 0) s.progress = now;
    log.cursor.on_bytes(log.position, extent, r.raw(r.left()));
    if (log.cursor.at_end()) log.not_before = now + kPoll;
  }
  if (log.cursor.through() <= through_) log.cursor.advance(state_.durable, history_);
  if (log.cursor.gap() != 0) {
    s.gaps[s.node()] = log.cursor.gap();
    return false;
  }
  const bool behind = log.cursor.through() <= through_;
  if (behind && log.cursor.at_end() && now - s.progress > kMemberPatience) return false;
  const auto wanted = log.cursor.wanted();
  if (log.call != 0 || !wanted || now < log.not_before || (!behind && log.cursor.at_end())) return true;
  Writer w;
  w.u64(log.position = wanted->position);
  w.u32(wanted->bytes);
  w.u8(meta::kNewestLevel);
  log.call = m.calls().start({s.node(), worker, wire::Type::redo_read, std::string(w.view())});
  return true;
}

const feed::Batch* FeedReader::Impl::deliver() {
  Epoch upto = definitions_ ? std::min(+state_.durable, definitions_->last_epoch_like(through_ + 1)) : state_.durable;
  std::uint64_t time_ms = sources_.empty() ? state_.time_ms : UINT64_MAX;
  for (const auto& [id, s] : sources_) {
    upto = std::min(upto, s.logs.empty() ? s.tenure.since : s.tenure.until);
    for (const Log& log : s.logs) {
      upto = std::min(upto, log.cursor.through());
      time_ms = std::min(time_ms, log.cursor.time_ms());
    }
  }
  if (upto <= through_) return nullptr;
  entries_.clear();
  auto slicer = options_.spill != nullptr ? std::make_unique<feed::Slicer>(*options_.spill) : nullptr;
  bool read_any = false;
  for (auto& [id, s] : sources_) {
    for (Log& log : s.logs) slicer ? log.cursor.take(upto, slicer.get()) : log.cursor.take(upto, &entries_);
    read_any = read_any || !s.logs.empty();
    s.gaps.clear();
    s.progress = 0;
  }
  const Epoch first = std::exchange(through_, upto) + 1;
  if (!read_any && !sources_.empty()) return nullptr;  // no table existed then; the next batch includes these epochs
  batch_.after = std::exchange(batch_.epoch, upto);
  batch_.time_ms = time_ms;
  if (definitions_) definitions_->begin_batch(first, &batch_);
  slicer_ = std::move(slicer);
  return build();
}

const feed::Batch* FeedReader::Impl::build() {
  if (slicer_ && !slicer_->take(&entries_)) slicer_.reset();
  if (options_.spill != nullptr) failure_ = options_.spill->failure();
  if (!failure_) failure_ = builder_.build(entries_.view(), &batch_);
  delivered_ = true;
  trouble_.clear();
  return failure_ ? nullptr : &batch_;
}

}  // namespace ndb::client
