// The encoding of backups in the catalog.
#include "meta/codec/catalog_codec.h"
#include "meta/codec/codec.h"

namespace ndb::meta::codec {

void encode(Writer& w, const BackupOptions& o) {
  w.bytes32(o.directory);
  w.bytes32(o.recipient);
  flag(w, o.compress);
}

void decode(Reader& r, BackupOptions* o) {
  o->directory = text(r);
  o->recipient = text(r);
  o->compress = flag(r);
}

void encode(Writer& w, const Backup& b) {
  w.u64(b.id);
  w.u8(static_cast<std::uint8_t>(b.state));
  w.u32(b.attempt);
  encode(w, b.options);
  count(w, b.tables.size());
  for (const TableId t : b.tables) w.u32(t);
  count(w, b.writers.size());
  for (const auto& [node, incarnation] : b.writers) {
    w.u16(node);
    w.u32(incarnation);
  }
  w.u64(b.since);
  w.u64(b.epoch);
  w.u64(b.changed);
  w.u64(static_cast<std::uint64_t>(b.started_s));
  w.u64(static_cast<std::uint64_t>(b.ended_s));
  w.u16(static_cast<std::uint16_t>(b.error));
  w.bytes32(b.detail);
  w.u64(b.rows);
  w.u64(b.changes);
  w.u64(b.bytes);
}

void decode(Reader& r, Backup* b) {
  b->id = r.u64();
  b->state = number(r, BackupState::removed);
  b->attempt = r.u32();
  decode(r, &b->options);
  b->tables.resize(count(r, limits::kTablesMax, sizeof(TableId)));
  for (TableId& t : b->tables) t = r.u32();
  for (std::uint32_t n = count(r, limits::kNodeIdMax, 6); n > 0 && !r.bad(); n--) {
    const NodeId node = r.u16();
    b->writers[node] = r.u32();
  }
  b->since = r.u64();
  b->epoch = r.u64();
  b->changed = r.u64();
  b->started_s = static_cast<std::int64_t>(r.u64());
  b->ended_s = static_cast<std::int64_t>(r.u64());
  b->error = static_cast<Error>(r.u16());
  b->detail = text(r);
  b->rows = r.u64();
  b->changes = r.u64();
  b->bytes = r.u64();
}

}  // namespace ndb::meta::codec
