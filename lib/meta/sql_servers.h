// The SQL servers that are members of the cluster (lib/servers/README.md). Clients are not told.
#pragma once
#include <map>
#include <set>
#include <string>

#include "base/bytes.h"
#include "base/fields.h"
#include "base/ids.h"

namespace ndb::meta {

inline constexpr std::uint16_t kSqlServersMax = 511;
inline constexpr std::size_t kHoldsMax = 1024;

using LeaseId = Version;  // of the entry that has admitted the server; 0 = none

struct SqlServer {
  std::uint64_t token = 0;     // a secret of the server, new for each lease
  std::uint64_t identity = 0;  // no two processes with the same one run at a time
  Time since = 0;              // by the server's clock; it orders the leases of one identity
  std::uint32_t lease_ms = 0;
  std::uint16_t number = 0;  // 1 to kSqlServersMax, and unique
  NodeId slot = 0;           // the API node under which it is listed; 0 = none was free
  std::string host;
  std::uint16_t port = 0;
  std::uint32_t process = 0;
  std::uint8_t lower_case_names = 0;  // MariaDB's lower_case_table_names
  NDB_FIELDS(token, identity, since, lease_ms, number, slot, host, port, process, lower_case_names)
  friend bool operator==(const SqlServer&, const SqlServer&) = default;
};

// The statement that a connection of a member runs.
struct Holder {
  LeaseId lease = 0;
  std::uint64_t connection = 0;
  friend bool operator==(const Holder&, const Holder&) = default;
};

// Work that counts only if its statement says so: a job, which stops before its commit point, or a new table.
//
//   held ──▶ abandoned ──▶ undone     the statement's claims have ended, and the leader cancels or drops the work
//   ==== released ====                the job commits, or the table stays, whatever becomes of the server
struct Hold {
  Holder holder{};  // none: it is abandoned
  TableId table = 0;
  std::uint64_t job = 0;  // 0: the table itself is held
  bool is_abandoned() const { return holder.lease == 0; }
  friend bool operator==(const Hold&, const Hold&) = default;
};

struct SqlServers {
  NodeId registrar = 0;   // a data node in sync; it keeps the office for as long as it is in sync
  Version term = 0;       // when it was appointed
  Version restarted = 0;  // the last restart from disk, which has revoked all earlier leases
  Version ended = 0;      // the last entry that has ended or revoked a lease
  std::uint16_t last_number = 0;
  std::map<LeaseId, SqlServer> members;
  std::set<std::uint64_t> switching;  // the jobs for whose commit all members have locked the table
  std::map<Version, Hold> holds{};    // by the entry that began each

  bool is_valid(LeaseId lease) const { return lease > restarted && members.contains(lease); }
  bool holds_table(TableId table) const;  // that its statement is still creating, or has abandoned
  friend bool operator==(const SqlServers&, const SqlServers&) = default;
};

// From the registrar. Refused (version_moved) if its term has ended.
struct ChangeSqlServers {
  enum class Step : std::uint8_t {
    join = 1,      // `server`, whose number and slot are wishes
    leave,         // the lease `id` has certainly expired, or was given back
    allow_switch,  // the job `id`
    abandon,       // the hold `id`
    release,       // the hold `id`; from its statement, in any term
  } step = Step::join;
  Version term = 0;
  std::uint64_t id = 0;
  SqlServer server{};
};

struct Catalog;
struct Job;
// The alteration has passed over all rows, and has not committed yet.
bool is_switching(const Job& job);
// ... and must not commit before the members have locked its table.
bool awaits_sql_servers(const Catalog& c, const Job& job);
bool is_held(const Catalog& c, const Job& job);
std::string name_of(const SqlServer& server);  // "SQL server 2 (db1:3306)"

// A malformed input leaves the reader bad().
void encode(Writer& w, const SqlServers& servers);
void decode(Reader& r, SqlServers* servers);
void encode(Writer& w, const ChangeSqlServers& change);
void decode(Reader& r, ChangeSqlServers* change);

}  // namespace ndb::meta
