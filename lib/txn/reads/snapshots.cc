#include "txn/reads/snapshots.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "base/work.h"
#include "txn/reads/deferred_reads.h"
#include "txn/locks/table_gate.h"
#include "txn/reads/sent_rows.h"
#include "wire/snapshot.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kColdKeysAtOnce = 256;  // whose rows may have to be read

const meta::BucketMap& read_places(const meta::Distribution& d) {
  return meta::past_commit_point(d.phase) && !d.next.empty() ? d.next : d.map;
}

// The view of the last change of this node's group; 0 = it is no member in sync.
View group_view(const meta::Catalog& c, NodeId node) {
  const meta::Node* self = c.node(node);
  const meta::Group* group =
      self == nullptr || self->state != meta::NodeState::in_sync ? nullptr : c.group(self->group);
  return group == nullptr ? 0 : group->view;
}
}  // namespace

Snapshots::Held::Held(store::VersionPool& pool, const Context& context, const Clients::Client& client)
    : begun_at(context.now),
      owner(client.restricted),
      pool_(pool),
      catalog_(context.catalog),
      handle_(pool.add_snapshot(*this, std::max<Epoch>(context.epoch, 1))) {}

void Snapshots::Held::evict() {
  if (evicted()) return;
  work::add(1);
  catalog_.reset();
  pool_.remove_snapshot(handle_);
}

void Snapshots::on_call(const wire::Message& m, env::LinkId link) {
  const Clients::Client* client = clients_.find(link);
  Reader in(m.body);
  const std::uint32_t request = in.u32();
  const auto call = in.get<wire::SnapshotCall>();
  const bool has_view = call.step == wire::SnapshotStep::read && (call.snapshot & wire::kKeptSnapshot) != 0;
  const Name name{link, call.snapshot, has_view ? in.u64() : 0};
  if (client == nullptr) return;
  if (in.bad()) return context_.answer_call(link, request, Error::bad_message);
  work::Doing doing("serving a snapshot");
  if (call.step == wire::SnapshotStep::end) {
    all_.erase(name);
    if (replicas_.versions().has_garbage()) context_.continue_soon();
    return context_.answer_call(link, request, Error::ok);
  }
  if (call.step == wire::SnapshotStep::retain) return holds_.retain(link, client->id, call.snapshot, in);
  const auto table = static_cast<TableId>(call.argument);
  const env::Right right = right_for(wire::Type::snapshot);
  const bool allowed = call.step == wire::SnapshotStep::read ? clients_.allows(*client, right, table)
                                                             : !client->restricted || client->restricted->has(right);
  if (!allowed) return context_.answer_call(link, request, Error::no_read_right);
  const NodeId single = context_.catalog->single_user;
  if (single != 0 && client->api_node != single) return context_.answer_call(link, request, Error::single_user);
  if (call.step == wire::SnapshotStep::keep) return keeper_.on_call(link, client->id, request, call, in);
  result_.clear();
  Error e = Error::bad_message;
  if (call.step == wire::SnapshotStep::begin) e = begin(name, *client, call.argument);
  if (call.step == wire::SnapshotStep::propose || call.step == wire::SnapshotStep::confirm) {
    const Result<Epoch> top = holds_.on_round(link, client->id, call);
    e = top.error();
    result_.u64(*top);
  }
  bool missed = false;
  if (call.step == wire::SnapshotStep::read) e = read(name, table, in, &missed);
  const bool waits = (missed && e == Error::ok) || context_.deferred->awaits_commits();
  if (waits && (e = context_.deferred->defer(m, {link})) == Error::ok) return;
  if (call.step == wire::SnapshotStep::fix) e = fix(name, call.argument);
  if (call.step == wire::SnapshotStep::fix && e == Error::ok) {
    settling_.emplace(Epoch{call.argument}, Settling{name, request});
  } else {
    context_.answer_call(link, request, e, e == Error::ok ? result_.view() : Bytes{});
  }
}

void Snapshots::on_message(const wire::Message& m, NodeId from) {
  const auto type = static_cast<wire::Type>(m.type);
  if (type == wire::Type::settled_wanted) return settled_.on_wanted(m.body, {from, m.from});
  if (type == wire::Type::settled) return settled_.on_settled(m.body, {from, m.from});
  if (type == wire::Type::round && m.body.size() > sizeof(Round)) return delegate_.on_round(m.body, from);
  if (type != wire::Type::round_answer) return holds_.on_message(m, from);
  if (m.body.size() != sizeof(Round)) return;
  const auto answer = load<Round>(m.body.data());
  if (answer.node_of_keeper() != context_.node) return delegate_.on_answer(answer, {from, m.from});
  keeper_.on_answer(answer, {from, m.from});
}

Error Snapshots::state_of(const Name& name, State wanted) const {
  const auto found = all_.find(name);
  if (found == all_.end()) return Error::snapshot_interrupted;
  if (found->second.evicted()) return Error::snapshot_too_old;
  return found->second.state == wanted ? Error::ok : Error::bad_message;
}

// ---- opening

// All workers have to be in one view from their first answer to their second. Then the client has asked every worker
// that can have decided a transaction, or inherited a decision. The decisions of a lost group are known to nobody.
Error Snapshots::may_open(View view) const {
  const meta::Catalog& c = *context_.catalog;
  if (view != c.view) return view > c.view ? Error::not_ready : Error::stale_view;
  if (!context_.serving() || context_.stopping || !context_.roles_settled) return Error::not_ready;
  if (group_view(c, context_.node) == 0 || meta::has_lost_group(c)) return Error::not_ready;
  if (c.feature_level < meta::kLevelWithSnapshots) return Error::no_snapshots;
  // A writer that knows of a dropped index no longer maintains it, although this view still has it.
  return context_.writers_are_ahead() ? Error::not_ready : Error::ok;
}

// One restricted certificate gets half of the places, however many links it opens.
bool Snapshots::has_room(env::LinkId link, const Clients::Client& client) const {
  work::add(1 + all_.size() / 16);
  std::size_t open = 0, of_link = 0, of_certificate = 0;
  for (const auto& [name, held] : all_) {
    open += !held.evicted();
    of_link += name.link == link;
    of_certificate += client.restricted && held.owner && held.owner->name == client.restricted->name;
  }
  return std::cmp_less(of_link, limits::kClientSnapshotsMax) && of_certificate < limits::kSnapshotsMax / 2 &&
         open < limits::kSnapshotsMax;
}

Error Snapshots::begin(const Name& name, const Clients::Client& client, View view) {
  if (const Error e = may_open(view); e != Error::ok) return e;
  if (context_.step_overfull()) return Error::not_ready;
  if (!has_room(name.link, client)) return Error::too_many_open;
  const auto [held, fresh] = all_.try_emplace(name, replicas_.versions(), context_, client);
  if (!fresh) return Error::bad_message;
  result_.u64(held->second.epoch());
  return Error::ok;
}

Error Snapshots::fix(const Name& name, Epoch epoch) {
  if (const Error e = state_of(name, State::begun); e != Error::ok) return e;
  Held& snapshot = all_.at(name);
  if (epoch < snapshot.epoch()) return Error::bad_message;
  // The call's frame has moved this worker past the epoch, unless that was too far a leap.
  if (context_.epoch <= epoch || settling_.size() >= limits::kSnapshotsMax) return Error::not_ready;
  snapshot.fix(epoch);
  snapshot.state = State::settling;
  return Error::ok;
}

void Snapshots::answer_settled() {
  for (Epoch settled = 0; !settling_.empty(); settling_.erase(settling_.begin())) {
    const auto& [epoch, call] = *settling_.begin();
    Error e = state_of(call.name, State::settling);
    if (e == Error::ok) e = may_open(all_.at(call.name).catalog().view);
    if (e == Error::ok && epoch > settled) {
      if (context_.step_full() && settled != 0) return context_.continue_soon();
      if (!coordinator_.decided_upto(epoch)) {
        NDB_PROBE("txn.snapshot_waits_for_decisions");
        return;
      }
      settled = epoch;
    }
    if (e == Error::ok) all_.at(call.name).state = State::open;
    context_.answer_call(call.name.link, call.request, e);
  }
}

// ---- reading

Result<Snapshots::Moment> Snapshots::moment_of(const Name& name, TableId table) const {
  Moment moment{.is_kept = name.is_kept()};
  if (moment.is_kept) {
    moment.epoch = name.number & ~wire::kKeptSnapshot;
    const Result<const meta::Catalog*> catalog = holds_.catalog_of(moment.epoch, name.view);
    if (!catalog)
      return name.view < holds_.member_since() && inheritance_.is_under_way() ? Error::not_ready : catalog.error();
    moment.catalog = *catalog;
  } else {
    if (const Error e = state_of(name, State::open); e != Error::ok) return e;
    moment.epoch = all_.at(name).epoch();
    moment.catalog = &all_.at(name).catalog();
  }
  const meta::Table* then = moment.table = moment.catalog->table(table);
  const TableState* now = replicas_.table(table);
  const bool same = then != nullptr && complete_.includes(*then, *moment.catalog, moment.epoch) && now != nullptr &&
                    now->closed == Error::ok &&
                    (moment.is_kept || read_places(then->distribution) == read_places(now->table->distribution));
  if (same) return moment;
  NDB_PROBE("txn.snapshot_outlives_table");
  return Error::snapshot_table_changed;
}

// A backup replica may lack records of the epoch until that is durable, or its primary says otherwise.
Result<Replica*> Snapshots::replica_of(const Moment& moment, FragmentRef fragment) {
  Replica* r = replicas_.find(fragment);
  const bool is_the_same = r != nullptr && r->made <= moment.catalog->view;
  if (!moment.is_kept) {
    if (r == nullptr || r->role != Role::primary) return Error::snapshot_interrupted;
    return is_the_same ? Result<Replica*>(r) : Error::snapshot_table_changed;
  }
  if (!is_the_same) {
    if ((r = replicas_.find_departed(fragment, moment.catalog->view)) == nullptr) return Error::snapshot_table_changed;
    NDB_PROBE("txn.snapshot_reads_departed_replica");
    return r;
  }
  if (r->role == Role::primary) return r;
  if (r->role != Role::backup) return Error::not_ready;
  if (moment.epoch <= context_.catalog->durable_epoch) {
    NDB_PROBE("txn.snapshot_reads_backup_replica");
    return r;
  }
  if (context_.catalog->feature_level < meta::kLevelWithBackupReads) {
    clients_.want_durable(moment.epoch);
    return Error::not_ready;
  }
  const SettledEpochs::Verdict verdict = settled_.ask(*r, moment.epoch);
  if (verdict == SettledEpochs::Verdict::asked) context_.deferred->await_commits(*r);
  return verdict == SettledEpochs::Verdict::settled ? Result<Replica*>(r) : Error::not_ready;
}

Error Snapshots::await(const Moment& moment, const Replica& r) {
  NDB_PROBE("txn.snapshot_waits_for_write");
  if (moment.is_kept) context_.deferred->await_commits(r);
  return Error::not_ready;
}

Result<Snapshots::Source> Snapshots::source(const Name& name, FragmentRef fragment, std::uint64_t index) {
  const Result<Moment> moment = moment_of(name, fragment.table);
  if (!moment) return moment.error();
  // Old versions are sorted only in the indexes that the table had all the while.
  if (index != 0 && (moment->table->ordered_index(index) == nullptr ||
                     replicas_.table(fragment.table)->table->ordered_index(index) == nullptr))
    return Error::snapshot_table_changed;
  const Result<Replica*> found = replica_of(*moment, fragment);
  if (!found) return found.error();
  Replica& r = **found;
  const store::OldVersions* versions = r.rows.old_versions();
  if (index != 0 && versions != nullptr && versions->unsorted(moment->epoch)) return Error::snapshot_table_changed;
  if (r.role == Role::primary && participant_.will_show(r, moment->epoch, moment->is_kept)) return await(*moment, r);
  return Source{&r, &moment->table->distribution, moment->epoch};
}

Error Snapshots::read(const Name& name, TableId table, Reader& keys, bool* missed) {
  const Result<Moment> moment = moment_of(name, table);
  if (!moment) return moment.error();
  if (moment->is_kept && !context_.catalog->locks.empty() &&
      context_.gate->admit_scan(clients_.find(name.link)->session, table) != Error::ok)
    return Error::lock_timeout;
  if (context_.step_overfull() || context_.out->backlog(name.link) > limits::kFrameBytesFull)
    return Error::too_many_open;
  const TableState& t = *replicas_.table(table);
  context_.deferred->begin();
  std::size_t left = t.placement == nullptr ? SIZE_MAX : kColdKeysAtOnce;
  do {
    const Bytes key = keys.bytes16();
    if (keys.bad()) return Error::bad_message;
    if (key.size() > limits::kKeyBytesMax || !t.shape.valid_key(key)) return Error::bad_row_image;
    const std::uint64_t hash = t.shape.hash(key);
    const FragmentRef fragment{table, read_places(moment->table->distribution)[meta::bucket_of(hash)]};
    const Result<Replica*> found = replica_of(*moment, fragment);
    if (!found) return found.error();
    Replica& r = **found;
    if (r.role == Role::primary && participant_.will_show(r, moment->epoch, key, hash, moment->is_kept))
      return await(*moment, r);
    const Bytes image = r.rows.image_as_of(key, hash, moment->epoch, missed);
    work::add(2);
    work::add_bytes(image.size());
    send_row(t.shape, std::nullopt, image, result_);
    context_.counters.reads++;
    context_.traffic.count(r, wire::Op::read, hash, key);
  } while (keys.left() > 0 && --left > 0 && result_.size() < limits::kScanBatchBytes && !context_.step_full());
  context_.counters.read_time.add(context_.now - context_.arrival());
  return Error::ok;
}

// ---- changes around it

void Snapshots::view_changed() {
  holds_.view_changed();
  inheritance_.view_changed();
  keeper_.disturb();
  const View view = group_view(*context_.catalog, context_.node);
  const std::size_t ended = std::erase_if(all_, [&](const auto& held) {
    return !held.second.evicted() && group_view(held.second.catalog(), context_.node) != view;
  });
  if (ended != 0) NDB_PROBE("txn.snapshot_outlives_group");
}

void Snapshots::client_down(env::LinkId link) {
  keeper_.client_down(link);
  holds_.client_down(link);
  all_.erase(all_.lower_bound({link}), all_.upper_bound({link, UINT64_MAX}));
  std::erase_if(settling_, [&](const auto& call) { return call.second.name.link == link; });
}

void Snapshots::expire() {
  holds_.expire();
  std::erase_if(all_, [&](const auto& held) {
    return held.second.state == State::begun && context_.now - held.second.begun_at > limits::kSnapshotOpening;
  });
}

}  // namespace ndb::txn
