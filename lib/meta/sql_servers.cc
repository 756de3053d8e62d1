#include "meta/sql_servers.h"

#include "base/text.h"
#include "meta/catalog.h"
#include "meta/codec/codec.h"

namespace ndb::meta {
namespace {

constexpr std::size_t kServerHostBytesMax = 255, kServerBytesMin = 43, kHoldBytes = 36;
constexpr std::uint16_t kHasHolds = 0x8000;  // beside the last number

void put_server(Writer& w, const SqlServer& s) {
  w.u64(s.token);
  w.u64(s.identity);
  w.put(s.since);
  w.u32(s.lease_ms);
  w.u16(s.number);
  w.u16(s.slot);
  w.bytes32(s.host);
  w.u16(s.port);
  w.u32(s.process);
  w.u8(s.lower_case_names);
}

SqlServer take_server(Reader& r) {
  return {r.u64(), r.u64(), r.get<Time>(), r.u32(), r.u16(), r.u16(), codec::text(r, kServerHostBytesMax),
          r.u16(), r.u32(), r.u8()};
}

void put_holds(Writer& w, const std::map<Version, Hold>& holds) {
  codec::count(w, holds.size());
  for (const auto& [id, hold] : holds) {
    w.u64(id);
    w.put(hold.holder);
    w.u32(hold.table);
    w.u64(hold.job);
  }
}

void take_holds(Reader& r, std::map<Version, Hold>* holds) {
  Version last = 0;
  for (std::uint32_t n = codec::count(r, kHoldsMax, kHoldBytes); n > 0; n--) {
    const Version id = r.u64();
    if (id <= std::exchange(last, id)) return r.fail();
    (*holds)[id] = {{r.u64(), r.u64()}, r.u32(), r.u64()};
  }
  if (holds->empty()) r.fail();  // one form only
}

}  // namespace

bool has_table_lock(const Catalog& c, const std::string& table) {
  return std::ranges::any_of(c.locks, [&](const auto& entry) {
    const TableLock& lock = entry.second;
    return !lock.ended && !lock.is_named() && std::ranges::count(lock.tables, table, &LockedTable::name) != 0;
  });
}

bool is_held(const Catalog& c, const Job& job) {
  return std::ranges::any_of(c.sql_servers.holds, [&](const auto& hold) { return hold.second.job == job.id; });
}

bool is_switching(const Job& job) {
  if (!job.alters() || job.copies || !job.directories.empty() || job.rows_pending) return false;
  return job.phase == Phase::switched || (job.phase == Phase::deciding && !job.pace.paused);
}

// Statements that wait for a table lock may hold their metadata locks, and the lock's owner may wait for the job.
bool awaits_sql_servers(const Catalog& c, const Job& job) {
  if (c.sql_servers.members.empty() || c.sql_servers.switching.contains(job.id)) return false;
  if (!is_switching(job) || job.phase != Phase::deciding || is_held(c, job)) return false;
  return !has_table_lock(c, c.table(job.table)->name);
}

std::string name_of(const SqlServer& server) {
  const std::string place = server.port == 0 ? server.host : fmt::format("{}:{}", server.host, server.port);
  if (server.number == 0) return "the SQL server on " + place;
  return fmt::format("SQL server {} ({})", server.number, place);
}

void encode(Writer& w, const SqlServers& servers) {
  w.u16(servers.registrar);
  w.u64(servers.term);
  w.u64(servers.restarted);
  w.u64(servers.ended);
  w.u16(static_cast<std::uint16_t>(servers.last_number | (servers.holds.empty() ? 0 : kHasHolds)));
  codec::count(w, servers.members.size());
  for (const auto& [lease, server] : servers.members) {
    w.u64(lease);
    put_server(w, server);
  }
  codec::count(w, servers.switching.size());
  for (const std::uint64_t job : servers.switching) w.u64(job);
  if (!servers.holds.empty()) put_holds(w, servers.holds);
}

void decode(Reader& r, SqlServers* servers) {
  *servers = {r.u16(), r.u64(), r.u64(), r.u64(), r.u16(), {}, {}};
  LeaseId last_lease = 0;
  for (std::uint32_t n = codec::count(r, kSqlServersMax, kServerBytesMin); n > 0; n--) {
    const LeaseId lease = r.u64();
    if (lease <= std::exchange(last_lease, lease)) return r.fail();
    servers->members[lease] = take_server(r);
  }
  std::uint64_t last_job = 0;
  for (std::uint32_t n = codec::count(r, limits::kJobsWaitingMax, sizeof last_job); n > 0; n--) {
    const std::uint64_t job = r.u64();
    if (job <= std::exchange(last_job, job)) return r.fail();
    servers->switching.insert(job);
  }
  if (servers->last_number < kHasHolds) return;
  servers->last_number ^= kHasHolds;
  take_holds(r, &servers->holds);
}

void encode(Writer& w, const ChangeSqlServers& change) {
  w.put(change.step);
  w.u64(change.term);
  w.u64(change.id);
  put_server(w, change.server);
}

void decode(Reader& r, ChangeSqlServers* change) {
  using Step = ChangeSqlServers::Step;
  *change = {codec::number(r, Step::release, Step::join), r.u64(), r.u64(), take_server(r)};
}

bool SqlServers::holds_table(TableId table) const {
  return std::ranges::any_of(holds,
                             [&](const auto& hold) { return hold.second.job == 0 && hold.second.table == table; });
}

}  // namespace ndb::meta
