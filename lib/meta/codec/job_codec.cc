#include "meta/codec/catalog_codec.h"
#include "meta/codec/codec.h"

namespace ndb::meta::codec {

void encode(Writer& w, const Job& j, bool paces) {
  w.u64(j.id);
  w.u8(static_cast<std::uint8_t>(j.kind));
  w.u8(static_cast<std::uint8_t>(j.state));
  encode_tables(w, j.tables);
  count(w, j.queue.size());
  for (std::size_t i = 0; i < j.queue.size(); i++) w.u32(j.queue[i]);
  w.u32(j.total);
  w.u32(j.moved);
  count(w, j.drain.size());
  for (const GroupId g : j.drain) w.u32(g);
  flag(w, j.undoing);
  w.bytes32(j.table_name);
  w.u8(static_cast<std::uint8_t>(j.phase));
  flags(w, j.resume_on_failure, j.spread == Spread::only_groups);
  w.u64(j.leader_number);
  w.u16(static_cast<std::uint16_t>(j.error));
  w.bytes32(j.detail);
  w.u64(static_cast<std::uint64_t>(j.started_s));
  w.u64(j.rows_to_move);
  w.u64(j.rows_moved);
  if (!paces) return;
  w.u64(j.pace.rows_per_s);
  w.u32(j.pace.max_p99_us);
  flag(w, j.pace.paused);
  if (j.kind != JobKind::alter) return;
  w.u32(j.table);
  w.u64(j.view);
  flags(w, j.rows_pending, j.copies);
  encode_tables(w, j.retired);
}

void decode(Reader& r, Job* j, std::uint8_t format) {
  const bool queues = format >= kFormatWithQueues;
  j->id = r.u64();
  j->kind = number(r, JobKind::alter, JobKind::reorganise);
  j->state = number(r, queues ? JobState::waiting : JobState::rolled_back);
  if (queues) {
    j->tables = decode_tables(r, limits::kLotTables);
    if (std::vector<TableId> ids = decode_tables(r, limits::kTablesMax); !ids.empty())
      j->queue = TableQueue(std::move(ids));
    j->total = r.u32();
    j->moved = r.u32();
    j->drain.resize(count(r, limits::kNodeIdMax, sizeof(GroupId)));
    for (GroupId& g : j->drain) g = r.u32();
    j->undoing = flag(r);
  } else {
    j->total = 1;
    j->moved = j->state == JobState::done ? 1 : 0;
    if (const TableId t = r.u32(); j->state == JobState::running) j->tables = {t};
  }
  j->table_name = text(r);
  j->phase = number(r, Phase::cleaning);
  bool only_groups = false;
  flags(r, &j->resume_on_failure, &only_groups);
  j->spread = only_groups ? Spread::only_groups : Spread::workers;
  j->leader_number = r.u64();
  j->error = static_cast<Error>(r.u16());
  j->detail = text(r);
  j->started_s = static_cast<std::int64_t>(r.u64());
  j->rows_to_move = r.u64();
  j->rows_moved = r.u64();
  if (!queues) j->undoing = j->state == JobState::running && j->error != Error::ok;
  if (format < kFormatWithBackups) return;
  j->pace.rows_per_s = r.u64();
  j->pace.max_p99_us = r.u32();
  j->pace.paused = flag(r);
  if (j->kind != JobKind::alter) return;
  j->table = r.u32();
  j->view = r.u64();
  flags(r, &j->rows_pending, &j->copies);
  j->retired = decode_tables(r, limits::kTablesMax);
}

}  // namespace ndb::meta::codec
