#include "meta/entry.h"

#include "base/hash.h"
#include "meta/codec/codec.h"
#include "meta/old_levels.h"

namespace ndb::meta {
namespace {

constexpr std::uint8_t kMarkedEntry = 255;

void digest_nodes(Writer& w, const Catalog& c) {
  for (const auto& [id, n] : c.nodes) {
    w.u16(id);
    w.u32(n.group);
    w.u32(n.incarnation);
    w.put(n.state);
    codec::flag(w, n.disabled);
  }
  for (const auto& [id, g] : c.groups) {
    w.u32(id);
    for (const std::uint64_t number : {g.view, g.restarted, g.grown, g.since}) w.u64(number);
  }
}

void digest_jobs(Writer& w, const Catalog& c) {
  for (const auto& [id, j] : c.jobs) {
    if (!j.active()) continue;
    w.u64(id);
    w.put(j.state);
    w.put(j.phase);
    w.u64(j.queue.size());
  }
  if (const Backup* b = c.running_backup()) {
    w.u32(b->attempt);
    w.put(b->state);
  }
  codec::count(w, c.seals.size());
}

void digest_changed_tables(Writer& w, const Tables& before, const Tables& after) {
  std::map<TableId, const Table*> changed;
  before.map().differences(after.map(), [&](TableId id, const Tables::Pointer* old, const Tables::Pointer* now) {
    if (old == nullptr || now == nullptr || **old != **now) changed[id] = now == nullptr ? nullptr : now->get();
  });
  const Table* last = nullptr;
  for (const auto& [id, table] : changed) {
    w.u32(id);
    if (table != nullptr) encode(w, *table, std::exchange(last, table));
  }
}

}  // namespace

bool decode_entry(Bytes bytes, Entry* entry) {
  Reader r(bytes);
  entry->rules = Rules::by_level;
  if (!bytes.empty() && static_cast<std::uint8_t>(bytes.front()) == kMarkedEntry) {
    r.u8();
    entry->rules = codec::number(r, Rules::of_0_4, Rules::of_0_1);
  }
  return !r.bad() && decode(r, &entry->command) && r.done();
}

bool has_level_of_0_1(const Catalog& c) { return c.feature_level < kLevelWithFeed; }

std::string marked(Bytes unmarked, Rules rules) {
  NDB_CHECK(rules != Rules::by_level);
  Writer w;
  w.u8(kMarkedEntry);
  w.put(rules);
  w.raw(unmarked);
  return std::string(w.view());
}

std::uint64_t digest_of(const Catalog& before, const Catalog& after, const CommandResult& result) {
  Writer w;
  codec::flag(w, result.error == Error::ok);
  codec::flag(w, result.changed);
  for (const std::uint64_t id : result.ids) w.u64(id);
  for (const std::uint64_t number : {after.view, after.changed_version, after.durable_epoch, after.generation,
                                     after.leader_number, after.next_job, after.next_backup}) {
    w.u64(number);
  }
  w.u32(after.next_table);
  w.u32(after.lease_ms);
  w.u16(after.single_user);
  w.u8(after.feature_level);
  digest_nodes(w, after);
  digest_jobs(w, after);
  digest_changed_tables(w, before.tables, after.tables);
  return block_hash(w.view());
}

}  // namespace ndb::meta
