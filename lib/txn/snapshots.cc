#include "txn/snapshots.h"

#include <algorithm>
#include <utility>

#include "base/probe.h"
#include "base/work.h"
#include "txn/deferred_reads.h"
#include "wire/snapshot.h"

namespace ndb::txn {

namespace {
constexpr std::size_t kColdKeysAtOnce = 256;  // whose rows may have to be read

// Whether a write of this epoch or an earlier one still waits for its acknowledgements, or shows only in part. A
// transaction on one fragment has no coordinator that would know. A primary stamps such records in ascending order.
bool awaits_write(const Replica& r, Epoch epoch) {
  Bytes records = r.buffer.view(r.buffer.begin()), body;
  for (RecordHead head; next_record(records, &head, &body);) {
    work::add(1);
    if (head.kind == RecordKind::write) return head.epoch <= epoch;
    if (head.kind != RecordKind::commit && head.epoch > epoch) break;
  }
  return false;
}

// A table that an alteration is still filling lacks rows.
bool is_complete(const meta::Catalog& c, const meta::Table& t) {
  return t.owner == 0 || (c.table(t.owner) != nullptr && std::ranges::count(c.table(t.owner)->hidden(), t.id) != 0);
}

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
  if (client == nullptr) return;
  if (in.bad()) return reply(link, request, Error::bad_message);
  work::Doing doing("serving a snapshot");
  const Name name{link, call.snapshot};
  if (call.step == wire::SnapshotStep::end) {
    all_.erase(name);
    if (replicas_.versions().has_garbage()) context_.continue_soon();
    return reply(link, request, Error::ok);
  }
  const auto table = static_cast<TableId>(call.argument);
  const env::Right right = right_for(wire::Type::snapshot);
  const bool allowed = call.step == wire::SnapshotStep::read ? clients_.allows(*client, right, table)
                                                             : !client->restricted || client->restricted->has(right);
  if (!allowed) return reply(link, request, Error::no_read_right);
  const NodeId single = context_.catalog->single_user;
  if (single != 0 && client->api_node != single) return reply(link, request, Error::single_user);
  result_.clear();
  Error e = Error::bad_message;
  if (call.step == wire::SnapshotStep::begin) e = begin(name, *client, call.argument);
  bool missed = false;
  if (call.step == wire::SnapshotStep::read) e = read(name, table, in, &missed);
  if (missed && e == Error::ok && (e = context_.deferred->defer(m, {link})) == Error::ok) return;
  if (call.step == wire::SnapshotStep::fix) e = fix(name, call.argument);
  if (call.step == wire::SnapshotStep::fix && e == Error::ok) {
    settling_.emplace(Epoch{call.argument}, Settling{name, request});
  } else {
    reply(link, request, e, e == Error::ok ? result_.view() : Bytes{});
  }
}

void Snapshots::reply(env::LinkId link, std::uint32_t request, Error error, Bytes result) {
  Writer& w = context_.writer(link);
  const std::size_t at = wire::begin_message(w, wire::Type::call_reply, 0, context_.worker);
  w.u32(request);
  w.put(error);
  w.raw(result);
  wire::end_message(w, at);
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
  std::size_t of_link = 0, of_certificate = 0;
  for (const auto& [name, held] : all_) {
    of_link += name.link == link;
    of_certificate += client.restricted && held.owner && held.owner->name == client.restricted->name;
  }
  return std::cmp_less(of_link, limits::kClientSnapshotsMax) && of_certificate < limits::kSnapshotsMax / 2 &&
         replicas_.versions().snapshots().size() < limits::kSnapshotsMax;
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
    reply(call.name.link, call.request, e);
  }
}

// ---- reading

Error Snapshots::check_table(const Held& snapshot, TableId table) const {
  const meta::Table* then = snapshot.catalog().table(table);
  const TableState* now = replicas_.table(table);
  const bool same = then != nullptr && is_complete(snapshot.catalog(), *then) && now != nullptr &&
                    now->closed == Error::ok &&
                    read_places(then->distribution) == read_places(now->table->distribution);
  if (same) return Error::ok;
  NDB_PROBE("txn.snapshot_outlives_table");
  return Error::snapshot_table_changed;
}

Error Snapshots::check_fragment(const Held& snapshot, FragmentRef fragment) const {
  const Replica* r = replicas_.find(fragment);
  if (r == nullptr || r->role != Role::primary) return Error::snapshot_interrupted;
  if (r->made > snapshot.catalog().view) return Error::snapshot_table_changed;
  if (!awaits_write(*r, snapshot.epoch())) return Error::ok;
  NDB_PROBE("txn.snapshot_waits_for_write");
  return Error::not_ready;
}

Result<Epoch> Snapshots::epoch_for(const Name& name, FragmentRef fragment, std::uint64_t index) const {
  if (const Error e = state_of(name, State::open); e != Error::ok) return e;
  const Held& snapshot = all_.at(name);
  if (const Error e = check_table(snapshot, fragment.table); e != Error::ok) return e;
  // Old versions are sorted only in the indexes that the table had all the while.
  if (index != 0 && (snapshot.catalog().table(fragment.table)->ordered_index(index) == nullptr ||
                     replicas_.table(fragment.table)->table->ordered_index(index) == nullptr))
    return Error::snapshot_table_changed;
  if (const Error e = check_fragment(snapshot, fragment); e != Error::ok) return e;
  const store::OldVersions* versions = replicas_.find(fragment)->rows.old_versions();
  if (index != 0 && versions != nullptr && versions->unsorted()) return Error::snapshot_table_changed;
  return snapshot.epoch();
}

Error Snapshots::read(const Name& name, TableId table, Reader& keys, bool* missed) {
  if (const Error e = state_of(name, State::open); e != Error::ok) return e;
  const Held& snapshot = all_.at(name);
  if (const Error e = check_table(snapshot, table); e != Error::ok) return e;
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
    const FragmentRef fragment{table, read_places(t.table->distribution)[meta::bucket_of(hash)]};
    if (const Error e = check_fragment(snapshot, fragment); e != Error::ok) return e;
    const Bytes image = replicas_.find(fragment)->rows.image_as_of(key, hash, snapshot.epoch(), missed);
    work::add(2);
    work::add_bytes(image.size());
    result_.bytes32(image);
    context_.counters.reads++;
  } while (keys.left() > 0 && --left > 0 && result_.size() < limits::kScanBatchBytes && !context_.step_full());
  context_.counters.read_time.add(context_.now - context_.arrival());
  return Error::ok;
}

// ---- changes around it

void Snapshots::view_changed() {
  const View view = group_view(*context_.catalog, context_.node);
  const std::size_t ended = std::erase_if(all_, [&](const auto& held) {
    return !held.second.evicted() && group_view(held.second.catalog(), context_.node) != view;
  });
  if (ended != 0) NDB_PROBE("txn.snapshot_outlives_group");
}

void Snapshots::client_down(env::LinkId link) {
  all_.erase(all_.lower_bound({link}), all_.upper_bound({link, UINT64_MAX}));
  std::erase_if(settling_, [&](const auto& call) { return call.second.name.link == link; });
}

void Snapshots::expire() {
  std::erase_if(all_, [&](const auto& held) {
    return held.second.state == State::begun && context_.now - held.second.begun_at > limits::kSnapshotOpening;
  });
}

}  // namespace ndb::txn
