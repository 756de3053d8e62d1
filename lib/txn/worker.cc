#include "txn/worker.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/work.h"
#include "meta/new_fragments.h"

namespace ndb::txn {

namespace {
constexpr Time kSlowRound = 20 * kMillisecond;
}  // namespace

Worker::Worker(const WorkerOptions& options)
    : context_(options),
      replicas_(context_, options),
      index_builder_(context_, replicas_),
      compactor_(context_, replicas_),
      persistence_(context_, replicas_),
      space_(context_, persistence_),
      recorder_(context_),
      replication_(context_, replicas_, persistence_, space_, recorder_),
      clients_(context_),
      participant_(context_, replicas_, space_, replication_, clients_),
      coordinator_(context_, replicas_, replication_, participant_, clients_),
      moves_(context_, replicas_, space_, replication_, participant_),
      fill_sender_(context_, replicas_, replication_),
      fill_receiver_(context_, replicas_, index_builder_, persistence_, space_, replication_, participant_),
      takeover_(context_, replicas_, index_builder_, persistence_, space_, replication_, participant_, coordinator_,
                fill_sender_, fill_receiver_),
      effects_(context_, replicas_, participant_, coordinator_, moves_, fill_receiver_, takeover_),
      restorer_(context_, replicas_, effects_),
      numbers_(context_, replicas_, clients_),
      dropped_(context_),
      requests_(context_, replicas_, clients_, participant_, coordinator_, dropped_),
      snapshots_(context_, replicas_, replication_, clients_, participant_),
      scans_(context_, replicas_, clients_, index_builder_, participant_, snapshots_),
      backup_(context_, replicas_, snapshots_.complete_tables(), recorder_),
      files_(context_, clients_, persistence_, backup_, dropped_),
      inspector_(context_, options.process, replicas_, clients_, participant_.locks(), deadlocks_, persistence_,
                 compactor_, index_builder_, numbers_),
      disk_data_(context_, replicas_, index_builder_, persistence_,
                 [this](const wire::Message& m, env::LinkId link, NodeId from) { on_message(m, link, from); }) {
  replication_.set_listener(&effects_);
  context_.gate = &gate_;
  context_.held = &held_;
  context_.fences = &fences_;
}

void Worker::begin(Time now, env::Outbox& out, Writer& self) {
  context_.now = now;
  context_.out = &out;
  context_.self = &self;
  context_.step_began = work::meter.units;
  context_.step_results = 0;
  replicas_.share_memory();
}

bool Worker::recover_some() {
  if (compactor_.make_room() || !persistence_.recover_some(restorer_)) return false;
  index_builder_.recovered();
  return true;
}

std::vector<TableId> Worker::indexing() const {
  std::vector<TableId> tables = index_builder_.unfinished();
  if (!persistence_.has_unsaved_tables()) return tables;
  for (const TableId table : persistence_.unsaved_tables()) tables.push_back(meta::unready_copies_of(table));
  return tables;
}

void Worker::collect_reads() {
  disk_data_.collect();
  participant_.wake_loaded();
  fill_sender_.continue_fills();
  fill_receiver_.watch_value_log();
  if (context_.step_full()) context_.continue_soon();
}

void Worker::end() {
  if (disk_data_.in_use()) [[unlikely]]
    collect_reads();
  participant_.run_ready();
  replication_.flush();
  participant_.run_ready();
  replication_.flush();
  if (context_.now >= clients_.wake()) [[unlikely]] {
    clients_.ask_for_epoch();
    replication_.tell_committed();  // the end of the epoch will need it
  }
  if (!context_.deferred->empty()) [[unlikely]]
    context_.deferred->resume();
  snapshots_.end_step();
  persistence_.end_step();
  if (persistence_.fetching() && has_all_rows()) persistence_.all_rows_arrived();
  const RedoSpace::Change change = space_.watch();
  if (change.shares) replication_.tell_sources();
  if (change.room) fill_receiver_.resume();
  replicas_.share_memory();
  if (disk_data_.in_use()) [[unlikely]]
    disk_data_.submit();
}

// ---- messages

namespace {
// The replica that the first operation of a client's or coordinator's request goes to; null = none here.
const Replica* first_replica(const Replicas& replicas, const wire::Message& m, std::uint64_t* hash) {
  const auto type = static_cast<wire::Type>(m.type);
  if (type != wire::Type::execute && type != wire::Type::branch_execute) return nullptr;
  const std::size_t head = type == wire::Type::execute ? sizeof(wire::Execute) : sizeof(BranchExecute);
  if (m.body.size() < head + sizeof(wire::Operation)) return nullptr;
  const char* op = m.body.data() + head;
  *hash = load<std::uint64_t>(op + offsetof(wire::Operation, hash));
  if (type == wire::Type::branch_execute) {
    const auto h = load<BranchExecute>(m.body.data());
    return replicas.find({h.table, h.fragment});
  }
  const auto table = load<TableId>(op + offsetof(wire::Operation, table));
  const TableState* t = replicas.table(table);
  return t == nullptr ? nullptr : replicas.find({table, t->table->distribution.map[meta::bucket_of(*hash)]});
}
}  // namespace

// Each pass is a short loop, so that its cache misses overlap.
[[gnu::flatten]] void Worker::prefetch(std::span<const wire::Message> messages) const {
  struct Wanted {
    const Replica* replica;
    std::uint64_t hash;
  };
  std::array<Wanted, kFetchedTogether> all;
  std::size_t n = 0;
  for (const wire::Message& m : messages.first(std::min(messages.size(), all.size()))) {
    all[n].replica = first_replica(replicas_, m, &all[n].hash);
    n += all[n].replica != nullptr ? 1 : 0;
  }
  for (const Wanted& w : std::span(all).first(n)) w.replica->rows.prefetch(w.hash);
  for (const Wanted& w : std::span(all).first(n)) w.replica->rows.prefetch_row(w.hash);
}

void Worker::on_other_message(const wire::Message& m, env::LinkId link, NodeId from) {
  using wire::Type;
  const auto type = static_cast<Type>(m.type);
  if (type == Type::scan) return scans_.on_request(m, link);
  if (type == Type::range) return scans_.on_range(m, link);
  if (type == Type::outcome) return requests_.on_outcome(m, link);
  if (type >= Type::feed_state && type <= Type::backup_read) return files_.on_call(m, link);
  if (type == Type::journal_read) return files_.on_call(m, link);
  if (type == Type::backup_write) return files_.on_copy(m, link);
  if (type == Type::lookup) return scans_.on_lookup(m, link);
  if (type == Type::counter) return numbers_.on_call(m, link);
  if (type == Type::table_users) return gate_.on_call(m, link);
  if (type == Type::fence_state) return fences_.on_call(m, link);
  if (type == Type::snapshot) return snapshots_.on_call(m, link);
  if (type == Type::row_lease) return row_leases_.on_call(m, link);
  if (type == Type::store_epoch) return clients_.on_store_epoch(link, m.body);
  if (type == wire::kInspect.type) return inspector_.on_call(m, link);
  if (from == 0) return on_client_message(m, link);  // the rest is sent by data nodes only
  if (type == kHeirAsks) return snapshots_.inheritance().on_question(m, link, from);
  if (type == kHeirIsAnswered) return snapshots_.inheritance().on_answer(m.body, from);
  switch (type) {
    case Type::stream:
    case Type::stream_ack:
    case Type::stream_resume:
      return replication_.on_message(m, from);
    case Type::stream_relay:
      return replication_.on_relay(m.body, from);
    case Type::branch_execute:
    case Type::branch_prepare:
    case Type::branch_commit:
    case Type::branch_abort:
    case Type::branch_answer:
    case Type::branch_give_up:
      if (held_.keep(m, link, from)) return;
      return participant_.on_message(m, from);
    case Type::branch_reply:
    case Type::branch_prepared:
    case Type::branch_done:
    case Type::branch_ask:
      if (held_.keep(m, link, from)) return;
      return coordinator_.on_message(m, from);
    case Type::fill_request:
    case Type::fill_ack:
      return fill_sender_.on_message(m, from);
    case Type::fill_rows:
    case Type::fill_end:
      return fill_receiver_.on_message(m, from);
    case Type::row_wanted:
    case Type::row_offered:
    case Type::disk_pressure:
      return disk_data_.on_message(m, from);
    case Type::round:
    case Type::round_answer:
    case Type::holds:
    case Type::settled_wanted:
    case Type::settled:
      return snapshots_.on_message(m, from);
    case Type::waits:
    case Type::waits_wanted:
    case Type::wait_broken:
      return deadlocks_.on_message(m, from);
    case Type::view_note:
      return dropped_.on_note(m, from);
    default:
      return;
  }
}

void Worker::on_client_message(const wire::Message& m, env::LinkId link) {
  using wire::Type;
  const auto type = static_cast<Type>(m.type);
  if (type == Type::transaction_user) clients_.on_user(link, m.body);
  if (type == Type::snapshot_users) snapshots_.on_users(link, m.body);
  if (type == Type::replay) requests_.on_replay(m, link);
  if (type == Type::lost_release) {
    clients_.note_answer(link);
    participant_.on_release(link, m.body);
  }
  if (type == Type::caught_up) {
    clients_.on_caught_up(link, m.body);
    precedence_.review();
  }
}

void Worker::on_disk(std::uint64_t tag, int status) {
  if ((tag & store::DataFiles::kWakeBit) != 0) return;  // end() collects
  if ((tag & FileServer::kTag) != 0) return files_.on_disk();
  (tag & BackupWriter::kTag) != 0 ? backup_.on_disk(tag, status) : persistence_.on_disk(tag, status);
}

// ---- time

void Worker::on_time() {
  work::Doing doing("chores");
  if (context_.now >= precedence_.wake()) precedence_.review();
  if (context_.now >= snapshots_.inheritance().wake()) snapshots_.inheritance().on_time();
  if (context_.now >= held_.wake()) held_.resume();
  if (context_.now >= drains_.wake()) drains_.look();
  participant_.expire_waits();
  deadlocks_.on_time();
  replication_.on_time();
  backup_.step();
  if (context_.now >= context_.continue_at) {
    context_.continue_at = kNever;
    if (!context_.roles_settled) follow_view();
    replication_.continue_resuming();
    replication_.continue_commits();
    coordinator_.abort_lost();
    participant_.continue_slices();
    fill_sender_.continue_fills();
    while (!context_.step_full() && replicas_.free_some()) {
    }
    while (!context_.step_full() && replicas_.versions().free_one()) {
    }
    while (!context_.step_full() && replicas_.memory().has_surplus()) replicas_.memory().give_back();
    if (context_.step_full()) context_.continue_soon();
  }
  index_builder_.step();
  compactor_.step();
  surveyor_.on_time();
  if (context_.now < context_.next_round) return;
  compactor_.watch();
  inspector_.on_time();
  scans_.expire();
  snapshots_.expire();
  replicas_.limit_versions();
  participant_.end_confirmed();
  participant_.tend_orphans();
  if (replicas_.memory().has_surplus() || replicas_.versions().has_garbage()) context_.continue_soon();
  const bool idle = !takeover_.joining() && context_.open == 0;
  context_.next_round = idle ? limits::next_beat(context_.now) : context_.now + kSlowRound;
  if (takeover_.joining() && context_.roles_settled) fill_receiver_.request();
  coordinator_.on_time();
  participant_.ask_anchors();
  takeover_.ask_anchors();
  dropped_.ask();
}

Time Worker::wake() const {
  const auto earliest = [](Time first, auto... others) { return ((first = std::min<Time>(first, others)), ...); };
  return earliest(context_.next_round, context_.continue_at, participant_.next_deadline(), replication_.wake(),
                  persistence_.wake(), index_builder_.wake(), compactor_.wake(), backup_.wake(), snapshots_.wake(),
                  deadlocks_.wake(), held_.wake(), drains_.wake(), precedence_.wake(), clients_.wake(),
                  context_.deferred->wake(), disk_data_.in_use() ? disk_data_.wake() : kNever);
}

// ---- changes around it

void Worker::set_catalog(std::shared_ptr<const meta::Catalog> catalog) {
  const std::shared_ptr<const meta::Catalog> before = std::exchange(context_.catalog, std::move(catalog));
  clients_.release_replies();
  persistence_.catalog_changed();
  backup_.catalog_changed();
  snapshots_.catalog_changed();
  compactor_.catalog_changed();
  if (context_.catalog->view == before->view) return;
  disk_data_.catalog_changed();
  snapshots_.view_changed(*before);
  numbers_.view_changed();
  fill_sender_.view_changed();
  takeover_.view_changed(*before);
  precedence_.view_changed(*before);
  dropped_.view_changed(*before);
  coordinator_.advance_views(*before);
  participant_.advance_views(*before);
  follow_view();
}

void Worker::follow_view() {
  context_.next_round = std::min(context_.next_round, context_.now);
  takeover_.settle_some();
  coordinator_.view_changed();
  replication_.view_changed();
}

void Worker::client_down(env::LinkId link) {
  if (!clients_.down(link)) return;
  held_.client_down(link);
  participant_.client_down(link);
  coordinator_.client_down(link);
  files_.client_down(link);
  disk_data_.client_down(link);
  scans_.client_down(link);
  snapshots_.client_down(link);
  participant_.tend_orphans();
  precedence_.review();
}

void Worker::node_up(NodeId node, env::LinkId link) {
  context_.links[node] = link;
  replication_.node_up(node);
  snapshots_.link_changed();
  context_.next_round = context_.now;
}

void Worker::node_down(NodeId node) {
  context_.links[node] = 0;
  context_.links_lost[node]++;
  held_.node_down(node);
  space_.node_down(node);
  coordinator_.node_down(node);
  participant_.node_down(node);
  fill_sender_.node_down(node);
  fill_receiver_.node_down(node);
}

// If the whole cluster stops, nothing can be replayed.
bool Worker::has_only_replayable() const {
  const bool replays_follow = stops_alone_ || drains_.allows_replays();
  const Pool<Coordination>& coordinations = coordinator_.coordinations();
  for (const std::uint32_t n : coordinations) {
    if (!replays_follow || !coordinations[n].is_replayable || coordinations[n].decided()) return false;
  }
  const Pool<Branch>& branches = participant_.branches();
  for (const std::uint32_t id : branches) {
    const Branch& branch = branches[id];
    if (branch.state != BranchState::orphaned && !(replays_follow && branch.is_replayable)) return false;
  }
  return true;
}

Epoch Worker::durable_wanted() const {
  const bool frees_redo = space_.tight() || !persistence_.room_to_move() || persistence_.owes_checkpoint() ||
                          replicas_.value_log().wants_checkpoint() || persistence_.has_unsaved_tables();
  return std::max(clients_.durable_wanted(), frees_redo ? persistence_.checkpoint_epoch() : 0);
}

}  // namespace ndb::txn
