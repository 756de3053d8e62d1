#include "meta/command.h"

#include "meta/automatic_directories.h"
#include "meta/codec/catalog_codec.h"
#include "meta/codec/codec.h"
#include "meta/destinations.h"
#include "meta/protection.h"

namespace ndb::meta {
namespace {

using codec::count;
using codec::flag;
using codec::text;

constexpr std::uint8_t kFormatWithProvenance = 2, kFormatWithLock = 3, kFormatWithHolder = 4,
                       kFormatWithRoom = 5;  // of a command

void encode_nodes(Writer& w, const std::vector<NodeId>& nodes) {
  count(w, nodes.size());
  for (const NodeId id : nodes) w.u16(id);
}
std::vector<NodeId> decode_nodes(Reader& r) {
  std::vector<NodeId> nodes(count(r, limits::kNodeIdMax, sizeof(NodeId)));
  for (NodeId& id : nodes) id = r.u16();
  return nodes;
}

// One pair of functions for each command.

void put(Writer& w, const LeaderStarts& x) { w.u64(x.raft_id); }
void take(Reader& r, LeaderStarts* x) { x->raft_id = r.u64(); }

void put(Writer& w, const ChangeConfig& x) {
  w.u64(x.expect_generation);
  w.u64(x.cluster_id);
  codec::encode(w, x.generation);
  if (x.feature_level != 1) w.u8(x.feature_level);
}
void take(Reader& r, ChangeConfig* x) {
  x->expect_generation = r.u64();
  x->cluster_id = r.u64();
  codec::decode(r, &x->generation);
  if (r.left() > 0) x->feature_level = r.u8();
  if (x->feature_level == 0 || x->feature_level > kNewestLevel) r.fail();
}

void put(Writer& w, const NodeJoins& x) {
  w.u16(x.node);
  w.u64(x.raft_id);
  w.bytes32(x.address);
  w.u16(x.port);
  w.u8(x.workers);
  w.u64(x.generation);
  w.u8(x.initial ? 1 : x.empty_disk ? 2 : 0);
  if (x.backup == 0 && x.host_memory == 0 && x.now_s == 0) return;  // older programs end at one of these places
  w.u64(x.backup);
  if (x.host_memory == 0 && x.now_s == 0) return;
  w.u64(x.host_memory);
  if (x.now_s == 0) return;
  w.u64(static_cast<std::uint64_t>(x.now_s));
  flag(w, x.follows_stop);
}
void take(Reader& r, NodeJoins* x) {
  x->node = r.u16();
  x->raft_id = r.u64();
  x->address = text(r);
  x->port = r.u16();
  x->workers = r.u8();
  x->generation = r.u64();
  const std::uint8_t rows = r.u8();
  if (rows > 2) r.fail();
  x->initial = rows == 1;
  x->empty_disk = rows == 2;
  if (r.left() > 0) x->backup = r.u64();
  if (r.left() > 0) x->host_memory = r.u64();
  if (r.left() == 0) return;
  x->now_s = static_cast<std::int64_t>(r.u64());
  x->follows_stop = flag(r);
  if (x->now_s <= 0) r.fail();
}

void put(Writer& w, const StartCluster& x) { encode_nodes(w, x.nodes); }
void take(Reader& r, StartCluster* x) { x->nodes = decode_nodes(r); }

void put(Writer& w, const NodeInSync& x) {
  w.u16(x.node);
  w.u32(x.incarnation);
  w.u64(x.group_view);
  if (x.flushed != 0) w.u64(x.flushed);
}
void take(Reader& r, NodeInSync* x) {
  x->node = r.u16();
  x->incarnation = r.u32();
  x->group_view = r.u64();
  if (r.left() != 0 && (x->flushed = r.u64()) == 0) r.fail();
}

void put(Writer& w, const NodeDown& x) {
  w.u16(x.node);
  w.u32(x.incarnation);
  w.bytes32(x.reason);
  flag(w, x.forced);
  w.u64(x.leader_number);
  if (x.failed_s != 0) w.u64(static_cast<std::uint64_t>(x.failed_s));
}
void take(Reader& r, NodeDown* x) {
  x->node = r.u16();
  x->incarnation = r.u32();
  x->reason = text(r);
  x->forced = flag(r);
  x->leader_number = r.u64();
  if (r.left() == 0) return;
  x->failed_s = static_cast<std::int64_t>(r.u64());
  if (x->failed_s <= 0) r.fail();
}

void put(Writer& w, const CreateGroups& x) {
  count(w, x.groups.size());
  for (const auto& nodes : x.groups) encode_nodes(w, nodes);
  if (x.lowest_id != 0) w.u32(x.lowest_id);
}
void take(Reader& r, CreateGroups* x) {
  x->groups.resize(count(r, limits::kNodeIdMax, 4));
  for (auto& nodes : x->groups) nodes = decode_nodes(r);
  if (r.left() == 0) return;
  x->lowest_id = r.u32();
  if (x->lowest_id == 0) r.fail();
}

void put(Writer& w, const DropGroup& x) { w.u32(x.group); }
void take(Reader& r, DropGroup* x) { x->group = r.u32(); }

void put(Writer& w, const CreateTable& x) {
  encode(w, x.table);
  flag(w, x.if_not_exists);
}
void take(Reader& r, CreateTable* x) {
  if (!decode(r, &x->table)) r.fail();
  x->if_not_exists = flag(r);
}

void put(Writer& w, const DropTable& x) {
  w.bytes32(x.name);
  codec::flags(w, x.if_exists, x.unchecked);
}
void take(Reader& r, DropTable* x) {
  x->name = text(r);
  codec::flags(r, &x->if_exists, &x->unchecked);
}

// A single table is written in the old format, which allowed only one. Several follow at the end, where an older
// program wrote nothing; so does a pace.
void put(Writer& w, const Pace& x) {
  w.u64(x.rows_per_s);
  w.u32(x.max_p99_us);
  flag(w, x.paused);
}
void take(Reader& r, Pace* x) {
  x->rows_per_s = r.u64();
  x->max_p99_us = r.u32();
  x->paused = flag(r);
}

void put(Writer& w, const StartReorg& x) {
  const bool single = x.tables.size() == 1 && !x.tables.front().empty();
  w.bytes32(single ? x.tables.front() : std::string());
  codec::flags(w, x.resume_on_failure, x.spread == Spread::only_groups);
  count(w, x.drain.size());
  for (const GroupId g : x.drain) w.u32(g);
  w.u64(static_cast<std::uint64_t>(x.now_s));
  w.u64(x.rows_to_move);
  if (!single) {
    count(w, x.tables.size());
    for (const std::string& name : x.tables) w.bytes32(name);
  }
  const bool has_plan = x.destinations || !x.directories.empty();
  if (x.pace != Pace{} || has_plan) put(w, x.pace);
  if (has_plan) meta::encode(w, x.destinations);
  if (!x.directories.empty()) meta::encode(w, x.directories);
}
void take(Reader& r, StartReorg* x) {
  x->tables.clear();
  if (std::string first = text(r); !first.empty()) x->tables.push_back(std::move(first));
  bool only_groups = false;
  codec::flags(r, &x->resume_on_failure, &only_groups);
  x->spread = only_groups ? Spread::only_groups : Spread::workers;
  x->drain.resize(count(r, limits::kNodeIdMax, sizeof(GroupId)));
  for (GroupId& g : x->drain) g = r.u32();
  x->now_s = static_cast<std::int64_t>(r.u64());
  x->rows_to_move = r.u64();
  if (x->tables.empty()) {
    for (std::uint32_t n = count(r, limits::kTablesMax, 4); n > 0 && !r.bad(); n--) x->tables.push_back(text(r));
  }
  if (r.left() > 0) take(r, &x->pace);
  if (r.left() > 0) meta::decode(r, &x->destinations);
  if (r.left() > 0) meta::decode(r, &x->directories);
}

void put(Writer& w, const AdvanceReorg& x) {
  w.u64(x.job);
  w.u8(static_cast<std::uint8_t>(x.phase));
  w.u64(x.rows_moved);
}
void take(Reader& r, AdvanceReorg* x) {
  x->job = r.u64();
  x->phase = codec::number(r, Phase::cleaning);
  x->rows_moved = r.u64();
}

void put(Writer& w, const AbortReorg& x) {
  w.u64(x.job);
  w.u16(static_cast<std::uint16_t>(x.error));
  w.bytes32(x.detail);
}
void take(Reader& r, AbortReorg* x) {
  x->job = r.u64();
  x->error = static_cast<Error>(r.u16());
  x->detail = text(r);
}

void put(Writer& w, const ContinueReorg& x) { w.u64(x.job); }
void take(Reader& r, ContinueReorg* x) { x->job = r.u64(); }

template <class T>
void put(Writer& w, const std::optional<T>& x) {
  flag(w, x.has_value());
  if (x) w.put(*x);
}
template <class T>
void take(Reader& r, std::optional<T>* x) {
  x->reset();
  if (flag(r)) *x = r.get<T>();
}
void put(Writer& w, const ChangePace& x) {
  w.u64(x.job);
  put(w, x.rows_per_s);
  put(w, x.max_p99_us);
  put(w, x.paused ? std::optional<std::uint8_t>(*x.paused ? 1 : 0) : std::nullopt);
}
void take(Reader& r, ChangePace* x) {
  x->job = r.u64();
  take(r, &x->rows_per_s);
  take(r, &x->max_p99_us);
  std::optional<std::uint8_t> paused;
  take(r, &paused);
  if (paused.value_or(0) > 1) r.fail();
  if (paused) x->paused = *paused == 1;
}

void put(Writer& w, const SetSingleUser& x) { w.u16(x.api_node); }
void take(Reader& r, SetSingleUser* x) { x->api_node = r.u16(); }

void put(Writer& w, const SetNodeEnabled& x) {
  w.u16(x.node);
  flag(w, x.enabled);
}
void take(Reader& r, SetNodeEnabled* x) {
  x->node = r.u16();
  x->enabled = flag(r);
}

void put(Writer& w, const AllowLease& x) {
  w.u32(x.ms);
  w.u64(x.leader_number);
}
void take(Reader& r, AllowLease* x) {
  x->ms = r.u32();
  x->leader_number = r.u64();
}

void put(Writer& w, const EpochDurable& x) {
  w.u64(x.epoch);
  w.u64(x.view);
  if (x.allows_peer_rounds) w.u8(1);
}
void take(Reader& r, EpochDurable* x) {
  x->epoch = r.u64();
  x->view = r.u64();
  x->allows_peer_rounds = r.left() != 0;
  if (x->allows_peer_rounds && r.u8() != 1) r.fail();
}

void put(Writer& w, const RestartCluster& x) {
  count(w, x.nodes.size());
  for (const auto& n : x.nodes) {
    w.u16(n.node);
    w.u32(n.incarnation);
  }
  w.u64(x.epoch);
  if (x.now_s != 0) w.u64(static_cast<std::uint64_t>(x.now_s));
}
void take(Reader& r, RestartCluster* x) {
  x->nodes.resize(count(r, limits::kNodeIdMax, 6));
  for (auto& n : x->nodes) {
    n.node = r.u16();
    n.incarnation = r.u32();
  }
  x->epoch = r.u64();
  if (r.left() == 0) return;
  x->now_s = static_cast<std::int64_t>(r.u64());
  if (x->now_s <= 0) r.fail();
}

void put(Writer& w, const StartBackup& x) {
  w.u64(x.backup);
  count(w, x.tables.size());
  for (const std::string& name : x.tables) w.bytes32(name);
  codec::encode(w, x.options);
  w.u64(static_cast<std::uint64_t>(x.now_s));
}
void take(Reader& r, StartBackup* x) {
  x->backup = r.u64();
  for (std::uint32_t n = count(r, limits::kTablesMax, 4); n > 0 && !r.bad(); n--) x->tables.push_back(text(r));
  codec::decode(r, &x->options);
  x->now_s = static_cast<std::int64_t>(r.u64());
}

void put(Writer& w, const AdvanceBackup& x) {
  w.u64(x.backup);
  w.u32(x.attempt);
  w.u8(static_cast<std::uint8_t>(x.state));
  w.u64(x.epoch);
}
void take(Reader& r, AdvanceBackup* x) {
  x->backup = r.u64();
  x->attempt = r.u32();
  x->state = static_cast<BackupState>(r.u8());
  x->epoch = r.u64();
}

void put(Writer& w, const EndBackup& x) {
  w.u64(x.backup);
  w.u32(x.attempt);
  w.u16(static_cast<std::uint16_t>(x.error));
  w.bytes32(x.detail);
  w.u64(static_cast<std::uint64_t>(x.now_s));
  w.u64(x.rows);
  w.u64(x.changes);
  w.u64(x.bytes);
}
void take(Reader& r, EndBackup* x) {
  x->backup = r.u64();
  x->attempt = r.u32();
  x->error = static_cast<Error>(r.u16());
  x->detail = text(r);
  x->now_s = static_cast<std::int64_t>(r.u64());
  x->rows = r.u64();
  x->changes = r.u64();
  x->bytes = r.u64();
}

void put(Writer& w, const RemoveBackup& x) { w.u64(x.backup); }
void take(Reader& r, RemoveBackup* x) { x->backup = r.u64(); }

void put(Writer& w, const AlterTable& x) {
  w.u8(static_cast<std::uint8_t>(x.change));
  w.bytes32(x.table);
  w.bytes32(x.name);
  w.bytes32(x.new_name);
  codec::encode(w, x.index);
  codec::encode(w, x.column);
  codec::flags(w, x.if_needed, x.unchecked);
  if (x.revision != 0 || !x.database.empty()) w.u32(x.revision);
  if (!x.database.empty()) w.bytes32(x.database);
}
void take(Reader& r, AlterTable* x) {
  using Change = AlterTable::Change;
  x->change = codec::number(r, Change::convert, Change::add_index);
  x->table = text(r);
  x->name = text(r);
  x->new_name = text(r);
  codec::decode(r, &x->index);
  codec::decode(r, &x->column);
  codec::flags(r, &x->if_needed, &x->unchecked);
  if (r.left() == 0) return;
  x->revision = r.u32();
  if (r.left() > 0 ? (x->database = text(r)).empty() : x->revision == 0) r.fail();  // one form only
}

void put(Writer& w, const RaiseLevel& x) { w.u8(x.level); }
void take(Reader& r, RaiseLevel* x) { x->level = r.u8(); }

void put(Writer& w, const IndexesReady& x) {
  w.u32(x.table);
  w.u64(x.created);
}
void take(Reader& r, IndexesReady* x) {
  x->table = r.u32();
  x->created = r.u64();
}

void put(Writer& w, const ChangeTable& x) {
  w.bytes32(x.table);
  encode(w, x.change);
  w.u64(x.based_on);
  w.put(x.now_s);
  w.u64(x.rows);
}
void take(Reader& r, ChangeTable* x) {
  x->table = text(r);
  decode(r, &x->change);
  x->based_on = r.u64();
  x->now_s = r.get<std::int64_t>();
  x->rows = r.u64();
}

void put(Writer& w, const RenameTables& x) {
  count(w, x.pairs.size());
  for (const RenameTables::Pair& pair : x.pairs) {
    for (const std::string* name : {&pair.table, &pair.new_name, &pair.database}) w.bytes32(*name);
  }
}
void take(Reader& r, RenameTables* x) {
  x->pairs.resize(count(r, RenameTables::kPairsMax, 12));
  for (RenameTables::Pair& pair : x->pairs) pair = {text(r), text(r), text(r)};
}

void put(Writer& w, const LockTables& x) {
  w.u64(x.id);
  w.u64(x.owner);
  encode(w, x.tables);
}
void take(Reader& r, LockTables* x) {
  x->id = r.u64();
  x->owner = r.u64();
  decode(r, &x->tables);
}

void put(Writer& w, const UnlockTables& x) {
  w.u64(x.id);
  w.u64(x.owner);
}
void take(Reader& r, UnlockTables* x) { *x = {r.u64(), r.u64()}; }

void put(Writer& w, const ExchangeTable& x) {
  w.bytes32(x.table);
  encode(w, x.result);
}
void take(Reader& r, ExchangeTable* x) {
  x->table = text(r);
  if (!decode(r, &x->result)) r.fail();
}

void put(Writer& w, const RedefineTable& x) {
  encode(w, x.table);
  w.u64(x.based_on);
  w.put(x.now_s);
  w.u64(x.rows);
}
void take(Reader& r, RedefineTable* x) {
  if (!decode(r, &x->table)) r.fail();
  x->based_on = r.u64();
  x->now_s = r.get<std::int64_t>();
  x->rows = r.u64();
}

void put(Writer& w, const AdvanceAlteration& x) { w.put(x); }
void take(Reader& r, AdvanceAlteration* x) { *x = r.get<AdvanceAlteration>(); }

void put(Writer& w, const SealTable& x) {
  w.bytes32(x.name);
  flag(w, x.if_exists);
  codec::flags(w, x.truncates, x.unchecked, x.for_copy);
}
void take(Reader& r, SealTable* x) {
  x->name = text(r);
  x->if_exists = flag(r);
  codec::flags(r, &x->truncates, &x->unchecked, &x->for_copy);
}

void put(Writer& w, const EndSeal& x) {
  w.u32(x.table);
  w.u64(x.view);
}
void take(Reader& r, EndSeal* x) {
  x->table = r.u32();
  x->view = r.u64();
}

void put(Writer& w, const DropCopies& x) { w.u32(x.group); }
void take(Reader& r, DropCopies* x) { x->group = r.u32(); }

void put(Writer& w, const CreateDatabase& x) {
  encode(w, x.database);
  flag(w, x.if_not_exists);
}
void take(Reader& r, CreateDatabase* x) {
  decode(r, &x->database);
  x->if_not_exists = flag(r);
}

void put(Writer& w, const AlterDatabase& x) { encode(w, x.database); }
void take(Reader& r, AlterDatabase* x) { decode(r, &x->database); }

void put(Writer& w, const DropDatabase& x) {
  w.bytes32(x.name);
  codec::flags(w, x.if_exists, x.unchecked);
}
void take(Reader& r, DropDatabase* x) {
  x->name = text(r);
  codec::flags(r, &x->if_exists, &x->unchecked);
}

void put(Writer& w, const ChangeSqlServers& x) { encode(w, x); }
void take(Reader& r, ChangeSqlServers* x) { decode(r, x); }

void put(Writer& w, const NoteProtection& x) { encode(w, x.note ? *x.note : ProtectionNote{}); }
void take(Reader& r, NoteProtection* x) {
  ProtectionNote note;
  decode(r, &note);
  x->note = std::make_shared<const ProtectionNote>(std::move(note));
}

void put(Writer& w, const NoteTriggers& x) { encode(w, x); }
void take(Reader& r, NoteTriggers* x) { decode(r, x); }

void put(Writer& w, const ChangeDiskObjects& x) { encode(w, x); }
void take(Reader& r, ChangeDiskObjects* x) { decode(r, x); }

void put(Writer& w, const StorageSettled& x) {
  w.u32(x.table);
  w.u64(x.pass);
}
void take(Reader& r, StorageSettled* x) { *x = {r.u32(), r.u64()}; }

void put(Writer& w, const DataFileDrained& x) { w.u32(x.file); }
void take(Reader& r, DataFileDrained* x) { x->file = r.u32(); }

void put(Writer& w, const GrowTablespace& x) {
  w.u32(x.tablespace);
  w.u64(x.from_bytes);
  w.u64(x.by_bytes);
}
void take(Reader& r, GrowTablespace* x) { *x = {r.u32(), r.u64(), r.u64()}; }

void put(Writer& w, const ChangeMembers& x) {
  w.put(x.step);
  w.u32(x.group);
  w.u16(x.node);
  w.u64(x.view);
  if (x.replaces != 0) w.u16(x.replaces);
}
void take(Reader& r, ChangeMembers* x) {
  *x = {codec::number(r, ChangeMembers::Step::undo, ChangeMembers::Step::add), r.u32(), r.u16(), r.u64()};
  if (r.left() == 0) return;
  x->replaces = r.u16();
  if (x->replaces == 0) r.fail();
}

std::uint8_t format_of_command(const Command& c) {
  if (!c.room.empty()) return kFormatWithRoom;
  if (c.holder.lease != 0) return kFormatWithHolder;
  if (c.lock != 0) return kFormatWithLock;
  return c.provenance != Provenance{} ? kFormatWithProvenance : codec::kFormat;
}

void put(Writer& w, const Weights& weights) {
  count(w, weights.size());
  for (const auto& [group, weight] : weights) {
    w.u32(group);
    w.u64(weight);
  }
}
void take(Reader& r, Weights* weights) {
  for (std::uint32_t n = count(r, limits::kGroupsMax, 12); n > 0; n--) {
    const GroupId group = r.u32();
    if (weights->lower_bound(group) != weights->end()) r.fail();
    (*weights)[group] = r.u64();
  }
}

// The number on the wire is the position in CommandBody: new commands go to its end.
template <std::size_t I = 0>
void take_body(Reader& r, std::size_t kind, CommandBody* body) {
  if constexpr (I < std::variant_size_v<CommandBody>) {
    if (kind != I) return take_body<I + 1>(r, kind, body);
    std::variant_alternative_t<I, CommandBody> x;
    take(r, &x);
    *body = std::move(x);
  } else {
    r.fail();
  }
}

}  // namespace

AlterTable RenameTables::Pair::command() const {
  AlterTable x;
  x.change = AlterTable::Change::rename_table;
  x.table = table;
  x.new_name = new_name;
  x.database = database;
  return x;
}

void encode(Writer& w, const Command& c) {
  const std::uint8_t format = format_of_command(c);
  w.u8(format);
  w.u64(c.request.high);
  w.u64(c.request.low);
  w.u64(c.expect_version);
  if (format >= kFormatWithProvenance) encode(w, c.provenance);
  if (format >= kFormatWithLock) w.u64(c.lock);
  if (format >= kFormatWithHolder) w.put(c.holder);
  if (format >= kFormatWithRoom) put(w, c.room);
  w.u8(static_cast<std::uint8_t>(c.body.index()));
  std::visit([&](const auto& x) { put(w, x); }, c.body);
}

bool decode(Reader& r, Command* c) {
  Command v;
  const std::uint8_t format = codec::number(r, kFormatWithRoom, codec::kFormat);
  v.request = codec::decode_request_id(r);
  v.expect_version = r.u64();
  if (format >= kFormatWithProvenance) decode(r, &v.provenance);
  if (format >= kFormatWithLock) v.lock = r.u64();
  if (format >= kFormatWithHolder) v.holder = {r.u64(), r.u64()};
  if (format >= kFormatWithRoom) take(r, &v.room);
  if (format != format_of_command(v)) r.fail();  // one form only
  const std::uint8_t kind = r.u8();
  if (!r.bad()) take_body(r, kind, &v.body);
  if (r.bad()) return false;
  *c = std::move(v);
  return true;
}

const char* name_of(const CommandBody& b) {
  static const char* const names[] = {"leader starts",
                                      "change configuration",
                                      "node joins",
                                      "start cluster",
                                      "node in sync",
                                      "node down",
                                      "create node groups",
                                      "drop node group",
                                      "create table",
                                      "drop table",
                                      "start reorganisation",
                                      "advance reorganisation",
                                      "abort reorganisation",
                                      "set single user",
                                      "set node enabled",
                                      "epoch durable",
                                      "restart cluster",
                                      "allow lease",
                                      "continue reorganisation",
                                      "start backup",
                                      "advance backup",
                                      "end backup",
                                      "remove backup",
                                      "change pace",
                                      "alter table",
                                      "indexes ready",
                                      "raise feature level",
                                      "redefine table",
                                      "advance alteration",
                                      "seal table",
                                      "end seal",
                                      "drop copies",
                                      "create database",
                                      "alter database",
                                      "drop database",
                                      "change disk objects",
                                      "storage settled",
                                      "data file drained",
                                      "grow tablespace",
                                      "change members",
                                      "change table",
                                      "rename tables",
                                      "lock tables",
                                      "unlock tables",
                                      "exchange table",
                                      "change SQL servers",
                                      "note protection",
                                      "note triggers"};
  static_assert(std::size(names) == std::variant_size_v<CommandBody>);
  return names[b.index()];
}

}  // namespace ndb::meta
