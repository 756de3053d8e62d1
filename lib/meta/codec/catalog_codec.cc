#include "meta/codec/catalog_codec.h"

#include <algorithm>
#include <utility>

#include "base/hash.h"
#include "meta/automatic_directories.h"
#include "meta/catalog_laws.h"
#include "meta/client_tables.h"
#include "meta/codec/codec.h"
#include "meta/destinations.h"
#include "meta/numbering.h"
#include "meta/old_levels.h"
#include "meta/protection.h"

namespace ndb::meta {
namespace {

using codec::count;
using codec::flag;
using codec::number;
using codec::text;

GroupId decode_group_id(Reader& r) {
  const GroupId g = r.u32();
  if (g >= limits::kGroupsMax && g != kNoGroup) r.fail();
  return g;
}

void encode(Writer& w, const Node& n, bool for_client) {
  w.u16(n.id);
  w.u8(static_cast<std::uint8_t>(n.type));
  w.bytes32(n.host);
  const bool tells_of_failure = !for_client && (n.failed_s != 0 || n.replaces != 0);
  codec::flags(w, n.disabled, tells_of_failure);
  codec::flags(w, n.no_group_wish, n.removed && !for_client);
  w.u32(n.wished_group);
  w.u32(n.group);
  w.u8(static_cast<std::uint8_t>(n.state));
  w.u32(n.incarnation);
  w.u64(n.raft_id);
  w.bytes32(n.address);
  w.u16(n.port);
  w.u8(n.workers);
  w.u64(n.generation);
  if (!tells_of_failure) return;
  w.u64(static_cast<std::uint64_t>(n.failed_s));
  w.u16(n.replaces);
}

void decode(Reader& r, Node* n) {
  n->id = r.u16();
  n->type = number(r, NodeType::mgm);
  n->host = text(r);
  bool tells_of_failure = false;
  codec::flags(r, &n->disabled, &tells_of_failure);
  codec::flags(r, &n->no_group_wish, &n->removed);
  n->wished_group = decode_group_id(r);
  n->group = decode_group_id(r);
  n->state = number(r, NodeState::in_sync);
  n->incarnation = r.u32();
  n->raft_id = r.u64();
  n->address = text(r);
  n->port = r.u16();
  n->workers = r.u8();
  n->generation = r.u64();
  if (!tells_of_failure) return;
  n->failed_s = static_cast<std::int64_t>(r.u64());
  n->replaces = r.u16();
  if (n->failed_s < 0 || (n->failed_s == 0 && n->replaces == 0)) r.fail();
}

void encode(Writer& w, const Group& g) {
  w.u32(g.id);
  count(w, g.members.size());
  static_assert(limits::kDataNodeIdMax <= UINT8_MAX);
  for (const NodeId id : g.members) {  // older programs read both bytes as the id, and refuse a passage
    w.u8(static_cast<std::uint8_t>(id));
    w.put(g.passage(id));
  }
  w.u64(g.view);
  w.u64(g.restarted);
  w.u64(g.grown);
  w.u64(g.since);
}

void decode(Reader& r, Group* g) {
  g->id = r.u32();
  g->members.resize(count(r, kMembersMax, sizeof(NodeId)));
  for (NodeId& id : g->members) {
    id = r.u8();
    if (const Passage passage = number(r, Passage::leaving); passage != Passage::none) g->passages[id] = passage;
  }
  g->view = r.u64();
  g->restarted = r.u64();
  g->grown = r.u64();
  g->since = r.u64();
}

// The oldest format that can say all of this: a node of the previous release reads the catalog until somebody uses what
// that node does not know.
std::uint8_t format_of(const Catalog& c) {
  if (!c.disk.unused()) return codec::kFormatWithTablespaces;
  if (!c.databases.empty()) return codec::kFormatWithDatabases;
  if (c.feature_level > 1) return codec::kFormatWithLevel;
  const bool paces = std::any_of(c.jobs.begin(), c.jobs.end(), [](const auto& j) { return j.second.pace != Pace{}; });
  return paces || c.next_backup > 1 ? codec::kFormatWithBackups : codec::kFormatWithQueues;
}

void encode(Writer& w, const RequestId& id) {
  w.u64(id.high);
  w.u64(id.low);
}

void encode(Writer& w, const CommandResult& o) {
  w.u16(static_cast<std::uint16_t>(o.error));
  w.bytes32(o.text);
  count(w, o.ids.size());
  for (const std::uint64_t id : o.ids) w.u64(id);
  flag(w, o.changed);
}

void decode(Reader& r, CommandResult* o) {
  o->error = static_cast<Error>(r.u16());
  o->text = text(r);
  o->ids.resize(count(r, limits::kFragmentsMax, sizeof(std::uint64_t)));
  for (std::uint64_t& id : o->ids) id = r.u64();
  o->changed = flag(r);
}

// Reads at most `max` items into a map from their ids, which must ascend.
template <class Key, class Value, class Read>
void decode_map(Reader& r, std::size_t max, std::size_t bytes_each, std::map<Key, Value>* map, Read read) {
  for (std::uint32_t n = count(r, max, bytes_each); n > 0 && !r.bad(); n--) {
    Value v{};
    const Key key = read(r, &v);
    if (!map->empty() && key <= map->rbegin()->first) r.fail();
    if (!r.bad()) map->emplace_hint(map->end(), key, std::move(v));
  }
}

std::string encode_block(const std::vector<Tables::Pointer>& tables) {
  Writer w;
  const Table* last = nullptr;
  for (const Tables::Pointer& t : tables) {
    encode(w, *t, last);
    last = t.get();
  }
  return std::string(w.view());
}

// With the node groups.
void encode_nodes(Writer& w, const Catalog& c, bool for_client) {
  count(w, c.nodes.size());
  for (const auto& [id, n] : c.nodes) encode(w, n, for_client);
  count(w, c.groups.size());
  for (const auto& [id, g] : c.groups) encode(w, g);
}

void encode_header(Writer& w, const Catalog& c) {
  w.u8(format_of(c));
  w.u64(c.version);
  w.u64(c.view);
  w.u64(c.cluster_id);
  w.bytes32(c.name);
  flag(w, c.started);
  w.u32(c.replicas);
  w.u64(c.durable_epoch);
  w.u64(c.generation);
  w.u64(c.changed_version);
  w.u64(c.leader_number);
  w.u64(c.leader_raft_id);
  w.u16(c.single_user);
  w.u32(c.next_table);
  w.u64(c.next_job);
  w.u32(c.lease_ms);
  if (format_of(c) >= codec::kFormatWithBackups) w.u64(c.next_backup);
  if (format_of(c) < codec::kFormatWithLevel) return;
  w.u8(c.feature_level);
  meta::encode(w, c.history);
  if (c.feature_level < kLevelWithSeals) return;
  count(w, c.seals.size());
  for (const auto& [table, seal] : c.seals) {
    w.u32(table);
    w.u64(seal.view);
    encode(w, seal.request);
    codec::flags(w, seal.truncates, seal.unchecked, seal.for_copy);
  }
  if (format_of(c) >= codec::kFormatWithDatabases) meta::encode(w, c.databases);
  if (format_of(c) >= codec::kFormatWithTablespaces) meta::encode(w, c.disk);
  if (c.feature_level < kLevelWithTableLocks) return;
  meta::encode(w, c.locks);
  count(w, c.changes.size());
  for (const auto& [job, change] : c.changes) {
    w.u64(job);
    meta::encode(w, *change);
  }
  if (c.feature_level >= kLevelWithSqlServers) meta::encode(w, c.sql_servers);
  if (c.feature_level >= kLevelWithProtection) meta::encode(w, protection_of(c));
  if (c.feature_level >= kLevelWithTriggerNotes) meta::encode(w, c.triggered);
}

// The format.
std::uint8_t decode_header(Reader& r, Catalog* c) {
  const std::uint8_t format = r.u8();
  if (format < codec::kFormat || format > codec::kFormatWithTablespaces || format == codec::kFormatOfClients) r.fail();
  c->version = r.u64();
  c->view = r.u64();
  c->cluster_id = r.u64();
  c->name = text(r);
  c->started = flag(r);
  c->replicas = r.u32();
  c->durable_epoch = r.u64();
  c->generation = r.u64();
  c->changed_version = r.u64();
  c->leader_number = r.u64();
  c->leader_raft_id = r.u64();
  c->single_user = r.u16();
  c->next_table = r.u32();
  c->next_job = r.u64();
  if (format >= codec::kFormatWithLease) c->lease_ms = r.u32();
  if (c->lease_ms > kLeaseMax / kMillisecond) r.fail();
  if (format >= codec::kFormatWithBackups) c->next_backup = r.u64();
  if (format < codec::kFormatWithLevel) return format;
  c->feature_level = r.u8();
  if (c->feature_level < kLevelWithFeed || c->feature_level > kNewestLevel) r.fail();
  meta::decode(r, &c->history);
  if (c->feature_level < kLevelWithSeals) return format;
  decode_map(r, limits::kTablesMax, 29, &c->seals, [](Reader& in, Seal* seal) {
    const TableId table = in.u32();
    *seal = {in.u64(), codec::decode_request_id(in)};
    codec::flags(in, &seal->truncates, &seal->unchecked, &seal->for_copy);
    return table;
  });
  if (format >= codec::kFormatWithDatabases) decode(r, &c->databases);
  if (format >= codec::kFormatWithTablespaces) decode(r, &c->disk);
  if (c->feature_level < kLevelWithTableLocks) return format;
  decode(r, &c->locks);
  decode_map(r, limits::kJobsWaitingMax, 48, &c->changes, [](Reader& in, std::shared_ptr<const TableChange>* change) {
    const std::uint64_t job = in.u64();
    TableChange read;
    decode(in, &read);
    *change = std::make_shared<const TableChange>(std::move(read));
    return job;
  });
  if (c->feature_level >= kLevelWithSqlServers) decode(r, &c->sql_servers);
  if (c->feature_level < kLevelWithProtection) return format;
  Protection protection;
  decode(r, &protection);
  c->protection = std::make_shared<const Protection>(std::move(protection));
  if (c->feature_level >= kLevelWithTriggerNotes) decode(r, &c->triggered);
  return format;
}

void decode_nodes(Reader& r, Catalog* c) {
  decode_map(r, limits::kNodeIdMax, 42, &c->nodes, [](Reader& in, Node* n) {
    decode(in, n);
    return n->id;
  });
  decode_map(r, limits::kGroupsMax, 24, &c->groups, [](Reader& in, Group* g) {
    decode(in, g);
    return g->id;
  });
}

void decode_generation(Reader& r, Catalog* c) {
  auto g = std::make_shared<Generation>();
  codec::decode(r, g.get());
  const auto number = static_cast<std::uint32_t>(g->number);
  if (number != g->number || c->generations.find(number) != nullptr) r.fail();
  if (!r.bad()) c->generations.put(number, std::move(g));
}

// What feature level 12 adds to the catalog itself, and to nodes, groups and jobs, in their order.
void encode_placement_state(Writer& w, const Catalog& c) {
  w.u64(c.peer_view);
  for (const auto& [id, node] : c.nodes) w.u64(node.host_memory);
  for (const auto& [id, group] : c.groups) {
    flag(w, group.leaving);
    w.u64(group.steady_since);
    w.u64(group.empty_until);
  }
  for (const auto& [id, job] : c.jobs) {
    flag(w, job.spreads);
    meta::encode(w, job.destinations);
  }
}

void decode_placement_state(Reader& r, Catalog* c) {
  c->peer_view = r.u64();
  for (auto& [id, node] : c->nodes) node.host_memory = r.u64();
  for (auto& [id, group] : c->groups) {
    group.leaving = flag(r);
    group.steady_since = r.u64();
    group.empty_until = r.u64();
  }
  for (auto& [id, job] : c->jobs) {
    job.spreads = flag(r);
    meta::decode(r, &job.destinations);
  }
}

void encode_outages(Writer& w, const Catalog& c) {
  for (const auto& [id, node] : c.nodes) {
    w.u64(node.last_generation);
    count(w, node.outages.size());
    for (const Outage& outage : node.outages) {
      w.u64(static_cast<std::uint64_t>(outage.when_s));
      w.u32(outage.incarnation);
      flag(w, outage.is_crash);
    }
  }
}

void decode_outages(Reader& r, Catalog* c) {
  for (auto& [id, node] : c->nodes) {
    node.last_generation = r.u64();
    node.outages.resize(count(r, kOutagesKept, 13));
    for (Outage& outage : node.outages) {
      outage = {static_cast<std::int64_t>(r.u64()), r.u32(), flag(r)};
      if (outage.when_s <= 0) r.fail();
    }
  }
}

void decode_requests(Reader& r, Catalog* c) {
  for (std::uint32_t n = count(r, limits::kRequestIdsKept, 27); n > 0 && !r.bad(); n--) {
    const RequestId id = codec::decode_request_id(r);
    CommandResult outcome;
    decode(r, &outcome);
    c->requests.push(id, std::move(outcome));
  }
}

}  // namespace

namespace codec {

RequestId decode_request_id(Reader& r) {
  RequestId id;
  id.high = r.u64();
  id.low = r.u64();
  return id;
}

const Table* in_front(const Table* last, TableId id) {
  return last != nullptr && last->id / Tables::Map::kWidth == id / Tables::Map::kWidth ? last : nullptr;
}

bool decode_next(Reader& r, const Table* last, Table* t) {
  Reader ahead = r;
  ahead.u8();  // format
  const TableId id = ahead.u32();
  if (!meta::decode(r, t, in_front(last, id)) || (last != nullptr && id <= last->id)) return false;
  return !t->distribution.map.empty() && !check_definition(*t);
}

}  // namespace codec

static std::string encode_generations(const std::vector<std::shared_ptr<const Generation>>& generations) {
  Writer w;
  for (const auto& g : generations) codec::encode(w, *g);
  return std::string(w.view());
}

void encode(Writer& w, const Catalog& c) {
  encode_header(w, c);
  encode_nodes(w, c, false);
  count(w, c.tables.size());
  c.tables.map().each_block(encode_block, [&](const std::string& bytes) { w.raw(bytes); });
  count(w, c.jobs.size());
  const bool newest = format_of(c) >= codec::kFormatWithBackups;
  for (const auto& [id, j] : c.jobs) codec::encode(w, j, newest);
  if (c.feature_level >= kLevelWithPlacement) encode_placement_state(w, c);
  if (c.feature_level >= kLevelWithOutages) encode_outages(w, c);
  if (c.feature_level >= kLevelWithAutomaticDirectories) {
    for (const auto& [id, job] : c.jobs) meta::encode(w, job.directories);
  }
  if (newest) {
    count(w, c.backup_jobs.size());
    for (const auto& [id, b] : c.backup_jobs) codec::encode(w, b);
  }
  count(w, c.generations.size());
  c.generations.each_block(encode_generations, [&](const std::string& bytes) { w.raw(bytes); });
  count(w, c.requests.size());
  for (std::size_t i = 0; i < c.requests.size(); i++) {
    const auto& [id, outcome] = c.requests[i];
    encode(w, id);
    encode(w, outcome);
  }
  if (c.feature_level >= kLevelWithJournal) encode(w, c.journal);
}

bool CatalogDecoder::read_tables(Reader& r, std::size_t most) {
  for (; left_ > 0 && most > 0; left_--, most--) {
    Table t;
    if (!codec::decode_next(r, ids_.empty() ? nullptr : c_.table(ids_.back()), &t)) return false;
    ids_.push_back(t.id);
    if (const Table* known = c_.table(t.id); known == nullptr || *known != t) c_.tables.put(std::move(t));
  }
  return true;
}

void CatalogDecoder::read_jobs(Reader& r) {
  decode_map(r, limits::kJobsKept + limits::kJobsWaitingMax, 62, &c_.jobs, [&](Reader& in, Job* j) {
    codec::decode(in, j, format_);
    return j->id;
  });
  if (c_.feature_level >= kLevelWithPlacement) decode_placement_state(r, &c_);
  if (c_.feature_level >= kLevelWithOutages) decode_outages(r, &c_);
  if (c_.feature_level >= kLevelWithAutomaticDirectories) {
    for (auto& [id, job] : c_.jobs) meta::decode(r, &job.directories);
  }
  if (format_ < codec::kFormatWithBackups) return;
  decode_map(r, limits::kBackupsKept + 1, 95, &c_.backup_jobs, [](Reader& in, Backup* b) {
    codec::decode(in, b);
    return b->id;
  });
}

bool CatalogDecoder::step(Reader& r, std::size_t tables_max) {
  switch (part_) {
    case Part::head:
      format_ = decode_header(r, &c_);
      decode_nodes(r, &c_);
      left_ = count(r, limits::kTablesMax, 40);
      part_ = Part::tables;
      break;
    case Part::tables:
      if (!read_tables(r, tables_max)) return fail();
      if (left_ == 0) part_ = Part::gone;
      break;
    case Part::gone:
      for (; next_ != known_.end() && tables_max > 0; ++next_, tables_max--) {
        if (!std::ranges::binary_search(ids_, (*next_).first)) c_.tables.erase((*next_).first);
      }
      if (next_ != known_.end()) break;
      read_jobs(r);
      left_ = count(r, limits::kGenerationsKept, 29);
      part_ = Part::generations;
      break;
    case Part::generations:  // each is a configuration
      for (std::size_t most = tables_max / 16 + 1; left_ > 0 && most > 0; left_--, most--) decode_generation(r, &c_);
      if (left_ > 0) break;
      decode_requests(r, &c_);
      left_ = c_.feature_level >= kLevelWithJournal ? decode_journal_head(r, &c_.journal) : 0;
      part_ = Part::journal;
      [[fallthrough]];
    case Part::journal:
      for (; left_ > 0 && tables_max > 0 && !r.bad(); left_--, tables_max--) decode_journal_item(r, &c_.journal);
      if (left_ > 0) break;
      next_ = c_.tables.begin();
      part_ = Part::laws;
      break;
    case Part::laws:
      for (; next_ != c_.tables.end() && tables_max > 0; ++next_, tables_max--) {
        if (!table_holds(c_, *(*next_).second)) return fail();
      }
      if (next_ != c_.tables.end()) break;
      if (!rest_holds(c_)) return fail();
      part_ = Part::done;
      return true;
    case Part::done:
    case Part::malformed:
      return true;
  }
  return r.bad() ? fail() : false;
}

bool decode(Reader& r, Catalog* c) {
  CatalogDecoder d;
  while (!d.step(r, SIZE_MAX)) {
  }
  if (d.malformed()) return false;
  *c = d.take();
  return true;
}

// --- for clients

bool encode_ahead(const Tables& tables, std::vector<Bytes>* blocks) {
  constexpr std::size_t kBlocks = limits::kMetaTablesAtOnce / 2 / Tables::Map::kWidth;
  const auto append = [&](const std::string& bytes) { blocks != nullptr ? blocks->push_back(bytes) : void(); };
  return tables.map().each_block(encode_block, append, kBlocks);
}

static void encode_nodes_for_client(Writer& w, const Catalog& c) {
  if (const Numbering numbering = numbering_of(c); numbering == Numbering{}) {
    w.u8(codec::kFormatOfClients);
  } else {
    w.u8(codec::kFormatOfNumberingClients);
    w.put(numbering);
  }
  w.u64(c.version);
  w.u64(c.view);
  w.u64(c.cluster_id);
  w.bytes32(c.name);
  flag(w, c.started);
  w.u32(c.replicas);
  w.u32(c.next_table);
  encode_nodes(w, c, true);
}

void encode_head_for_client(Writer& w, const Catalog& c, bool partial) {
  encode_nodes_for_client(w, c);
  flag(w, partial);
}

void encode_for_client(Writer& w, const Catalog& c, const Tables* before) {
  const bool partial = before != nullptr;
  encode_head_for_client(w, c, partial);
  std::vector<TableId> gone;
  std::vector<const Table*> changed;
  (partial ? before->map() : Tables::Map()).differences(c.tables.map(), [&](TableId id, const auto*, const auto* now) {
    now == nullptr ? gone.push_back(id) : changed.push_back(now->get());
  });
  if (partial) codec::encode_tables(w, gone);
  count(w, changed.size());
  const Table* last = nullptr;
  for (const Table* t : changed) {
    encode(w, *t, codec::in_front(last, t->id));
    last = t;
  }
  encode_databases_for_client(w, c);
}

bool decode_for_client(Reader& r, Catalog* c) {
  Reader ahead = r;
  const std::uint8_t format = ahead.u8();
  if (format != codec::kFormatOfClients && format != codec::kFormatOfNumberingClients) return decode(r, c);
  Catalog v;
  r.u8();
  if (format == codec::kFormatOfNumberingClients) tell_numbering(&v, r.get<Numbering>());
  v.version = r.u64();
  v.view = r.u64();
  v.cluster_id = r.u64();
  v.name = text(r);
  v.started = flag(r);
  v.replicas = r.u32();
  v.next_table = r.u32();
  decode_nodes(r, &v);
  const bool partial = flag(r);
  if (partial) {
    v.tables = c->tables;
    for (std::uint32_t n = count(r, limits::kTablesMax, 4); n > 0 && !r.bad(); n--) v.tables.erase(r.u32());
  }
  std::vector<Table> tables;
  if (!decode_client_tables(r, &tables, &v) || !nodes_hold(v)) return false;
  std::vector<TableId> changed;
  for (const Table& t : tables) changed.push_back(t.id);
  if (partial) {
    for (Table& t : tables) v.tables.put(std::move(t));
  } else {
    v.tables = Tables(std::move(tables));
  }
  for (const TableId id : changed) {
    if (!table_holds(v, *v.table(id))) return false;
  }
  *c = std::move(v);
  return true;
}

std::uint64_t fingerprint(const Catalog& c) {
  Writer w;
  encode(w, c);
  return block_hash(w.view());
}

}  // namespace ndb::meta
