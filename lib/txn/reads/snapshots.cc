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
}  // namespace

void Snapshots::on_call(const wire::Message& m, env::LinkId link) {
  using Step = wire::SnapshotStep;
  const Clients::Client* client = clients_.find(link);
  Reader in(m.body);
  const std::uint32_t request = in.u32();
  const auto call = in.get<wire::SnapshotCall>();
  const Name name{call.snapshot, call.step == Step::read ? in.u64() : 0};
  if (client == nullptr) return;
  if (in.bad()) return context_.answer_call(link, request, Error::bad_message);
  work::Doing doing("serving a snapshot");
  if (call.step == Step::retain) return holds_.retain(link, client->id, call.snapshot, in);
  if (call.step == Step::named) return named_.on_list({link, client->id, request}, call.snapshot, in);
  const auto table = static_cast<TableId>(call.argument);
  const env::Right right = right_for(wire::Type::snapshot);
  const bool allowed = call.step == Step::read ? clients_.allows(*client, right, table)
                                               : !client->restricted || client->restricted->has(right);
  if (!allowed) return context_.answer_call(link, request, Error::no_read_right);
  const NodeId single = context_.catalog->single_user;
  if (single != 0 && client->api_node != single) return context_.answer_call(link, request, Error::single_user);
  if (call.step == Step::name) return named_.on_name({link, client->id, request}, call);
  if (call.step == Step::keep) return keeper_.on_call(link, client->id, request, call, in);
  result_.clear();
  if (call.step == Step::propose || call.step == Step::confirm) return on_round(link, client->id, request, call);
  if (call.step != Step::read) return context_.answer_call(link, request, Error::bad_message);
  bool missed = false;
  Error e = read(name, *client, link, table, in, &missed);
  const bool waits = (missed && e == Error::ok) || context_.deferred->awaits_commits();
  if (waits && (e = context_.deferred->defer(m, {link})) == Error::ok) return;
  context_.answer_call(link, request, e, e == Error::ok ? result_.view() : Bytes{});
}

void Snapshots::on_round(env::LinkId link, wire::PublicId client, std::uint32_t request,
                         const wire::SnapshotCall& call) {
  const Result<Epoch> top = holds_.on_round(link, client, call);
  if (top) result_.u64(*top);
  context_.answer_call(link, request, top.error(), result_.view());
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

// ---- reading

Result<Snapshots::Moment> Snapshots::moment_of(const Name& name, TableId table) const {
  if ((name.number & wire::kKeptSnapshot) == 0) return Error::bad_message;
  Moment moment{.epoch = name.number & ~wire::kKeptSnapshot};
  const Result<const meta::Catalog*> catalog = holds_.catalog_of(moment.epoch, name.view);
  if (!catalog)
    return name.view < holds_.member_since() && inheritance_.is_under_way() ? Error::not_ready : catalog.error();
  moment.catalog = *catalog;
  const meta::Table* then = moment.table = moment.catalog->table(table);
  const TableState* now = replicas_.table(table);
  const bool same = then != nullptr && complete_.includes(*then, *moment.catalog, moment.epoch) && now != nullptr &&
                    now->closed == Error::ok;
  if (same) return moment;
  NDB_PROBE("txn.snapshot_outlives_table");
  return Error::snapshot_table_changed;
}

// A backup replica may lack records of the epoch until a round has shown them, or its primary says otherwise.
Result<Replica*> Snapshots::replica_of(const Moment& moment, FragmentRef fragment) {
  Replica* r = replicas_.find(fragment);
  const bool is_the_same = r != nullptr && r->made <= moment.catalog->view;
  if (!is_the_same) {
    if ((r = replicas_.find_departed(fragment, moment.catalog->view)) == nullptr) return Error::snapshot_table_changed;
    NDB_PROBE("txn.snapshot_reads_departed_replica");
    return r;
  }
  if (r->role == Role::primary) return r;
  if (r->role != Role::backup) return Error::not_ready;
  if (moment.epoch <= std::max(context_.visible, context_.catalog->durable_epoch)) {
    NDB_PROBE("txn.snapshot_reads_backup_replica");
    return r;
  }
  const SettledEpochs::Verdict verdict = settled_.ask(*r, moment.epoch);
  if (verdict == SettledEpochs::Verdict::asked) context_.deferred->await_commits(*r);
  return verdict == SettledEpochs::Verdict::settled ? Result<Replica*>(r) : Error::not_ready;
}

Error Snapshots::await(const Replica& r) {
  NDB_PROBE("txn.snapshot_waits_for_write");
  context_.deferred->await_commits(r);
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
  if (r.role == Role::primary && participant_.will_show(r, moment->epoch)) return await(r);
  return Source{&r, &moment->table->distribution, moment->epoch};
}

Error Snapshots::read(const Name& name, const Clients::Client& client, env::LinkId link, TableId table, Reader& keys,
                      bool* missed) {
  const Result<Moment> moment = moment_of(name, table);
  if (!moment) return moment.error();
  if (!context_.catalog->locks.empty() && context_.gate->admit_scan(client.session, table) != Error::ok)
    return Error::lock_timeout;
  if (context_.step_overfull() || context_.out->backlog(link) > limits::kFrameBytesFull) return Error::too_many_open;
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
    if (r.role == Role::primary && participant_.will_show(r, moment->epoch, key, hash)) return await(r);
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

void Snapshots::on_closure(View view, const wire::Closure& all) {
  closed_.on_closure(view, all);
  named_.on_closure();
}

void Snapshots::expire() {
  holds_.expire();
  named_.on_time();
  closed_.on_time();
}

void Snapshots::catalog_changed() {
  complete_.catalog_changed();
  closed_.catalog_changed();
}

void Snapshots::view_changed(const meta::Catalog& before) {
  closed_.view_changed(before);
  named_.view_changed();
  holds_.view_changed();
  inheritance_.view_changed();
  keeper_.disturb();
}

void Snapshots::client_down(env::LinkId link) {
  closed_.client_down(link);
  named_.client_down(link);
  keeper_.client_down(link);
  holds_.client_down(link);
}

}  // namespace ndb::txn
