// The records (wire/records.h) between SQL servers, management servers and the registrar. README.md explains them.
#pragma once
#include "meta/sql_servers.h"
#include "meta/table.h"
#include "wire/node_health.h"
#include "wire/records.h"

namespace ndb::servers {

using meta::LeaseId;
using ClaimId = std::uint64_t;  // counted by the claimant; 0 = none

inline constexpr std::size_t kResourcesMax = wire::kRecordItemsMax;  // of a claim, and of a round
inline constexpr std::size_t kNewsMax = 1024;                        // claims, releases or verdicts in one message
inline constexpr std::size_t kClaimsOfServerMax = 1 << 18;

enum class Space : std::uint8_t {
  table = 1,
  name,        // GET_LOCK()
  objects,     // a family of shared objects
  statements,  // the first half of the global read lock: changes of definitions, and autocommitted writes
  commits,     // its second half
};

// Two owners can have one resource only if both have it as `intent`, or both as `shared`.
enum class Mode : std::uint8_t {
  intent = 1,  // of Space::statements, for a change
  upgradable,  // others read and write the table, but do not alter it
  shared,      // others read
  exclusive,
};

struct Resource {
  Space space = Space::table;
  std::string database{}, name{};
  Mode mode = Mode::exclusive;
  NDB_FIELDS(space, database, name, mode)
  friend auto operator<=>(const Resource&, const Resource&) = default;

  static Resource of(const meta::Table& t, Mode mode);
  static Resource right_to_change() { return {Space::statements, {}, {}, Mode::intent}; }
  // The *gate* of a parent: a name that the transactions which write its children lock, as they would a table. A claim
  // closes it on the claimant's own server, too. `parent` is a full name.
  static Resource gate_of(std::string_view parent);
  bool is_gate() const;
  bool needs_members() const;  // each other member must hold it against its own sessions
};

struct Claim {
  enum class Kind : std::uint8_t {
    lock = 1,     // on all `resources` at once
    question,     // who has them, or who holds up the job that wants them; it locks nothing
    publication,  // granted when every member has applied the catalog `version`, and has dropped the released locks
  };
  ClaimId id = 0;
  Kind kind = Kind::lock;
  std::uint64_t connection = 0;  // the claims of one connection do not conflict
  std::vector<Resource> resources{};
  Version version = 0;
  bool has_objects = false;  // the publication includes shared objects or accounts
  bool is_granted = false;   // as the claimant knows; a new registrar takes its word
  NDB_FIELDS(id, kind, connection, resources, version, has_objects, is_granted)
};

struct Verdict {
  enum class State : std::uint8_t { pending, blocked, granted, refused };
  ClaimId claim = 0;
  State state = State::pending;
  Error error = Error::ok;       // refused
  std::uint64_t connection = 0;  // blocked: the one in the way, if any
  std::string reason{};
  NDB_FIELDS(claim, state, error, connection, reason)
  friend bool operator==(const Verdict&, const Verdict&) = default;
};

// What a member has to do: apply the changes first, and then hold exactly these locks.
struct Round {
  std::uint64_t number = 0;   // 0 = none
  Version version = 0;        // of the catalog
  std::uint64_t objects = 0;  // when it changes, shared objects may have changed
  std::vector<Resource> locks{};
  NDB_FIELDS(number, version, objects, locks)
};

// A session that keeps a member from holding a lock.
struct Blocker {
  Resource lock;
  std::uint64_t connection = 0;
  std::uint64_t waits_for = 0;  // another connection of that server, if it does
  NDB_FIELDS(lock, connection, waits_for)
  friend bool operator==(const Blocker&, const Blocker&) = default;
};

// ---- wire::Type::server_probe, to any data node

struct Probe {
  std::string trouble;  // a sentence for operators; empty = none
  std::uint64_t binlog_lag_ms = 0;
  std::string notice{};  // the same as `trouble`, for what keeps nothing from working
  wire::Stranded stranded{};
  NDB_FIELDS(trouble, binlog_lag_ms, notice, stranded)
};

struct Address {
  std::string host;
  std::uint16_t port = 0;
  NDB_FIELDS(host, port)
  friend bool operator==(const Address&, const Address&) = default;
};

struct ProbeAnswer {
  Version term = 0;
  NodeId registrar = 0;
  bool reserved = false;         // release 1.4 reads it, and then polls the catalog
  std::uint32_t silence_ms = 0;  // a data node that is silent for longer would have been declared dead
  std::vector<Address> management{};
  NDB_FIELDS(term, registrar, reserved, silence_ms, management)
};

// ---- wire::Type::server_report, to the registrar
//
// The reports of a *stream* carry only what has changed. After any failure, the server begins a new stream with all its
// claims. The registrar keeps the last report unanswered until it has news, or until the next one comes.

struct Report {
  meta::SqlServer server;
  LeaseId lease = 0;  // 0: it does not know one yet
  Version term = 0;
  std::uint64_t stream = 0, sequence = 0;  // both count from 1
  std::vector<Claim> claims;
  std::vector<ClaimId> releases;
  bool is_complete = false;       // the stream has named all claims
  std::uint64_t round = 0;        // the last one that it has carried out,
  std::vector<Blocker> blockers;  // ... but for these locks
  bool leaves = false;
  NDB_FIELDS(server, lease, term, stream, sequence, claims, releases, is_complete, round, blockers, leaves)
};

struct Orders {
  LeaseId lease = 0;
  std::uint16_t number = 0;
  std::uint64_t sequence = 0;  // of the last report that has arrived
  std::uint32_t lease_ms = 0;  // from the sending of that report; 0 = no renewal
  Version ended = 0;           // a grant counts once all workers are drained up to this (wire::FenceState)
  bool reserved = false;       // as in ProbeAnswer
  std::vector<Verdict> verdicts{};
  Round round{};
  NDB_FIELDS(lease, number, sequence, lease_ms, ended, reserved, verdicts, round)
};

// ---- a management server is a *guest*: it claims for clients that are no members, and repeats its whole list

inline constexpr Time kGuestBeat = 250 * kMillisecond;

struct GuestClaims {
  static constexpr wire::Type kType = wire::Type::guest_claims;
  std::vector<Claim> claims;
  NDB_FIELDS(claims)
};

struct GuestVerdicts {
  static constexpr wire::Type kType = wire::Type::guest_verdicts;
  std::vector<Verdict> verdicts;
  NDB_FIELDS(verdicts)
};

// To a management server, ahead of a wire::NodeSurvey: the named locks that are held. Ahead of a wire::Killed: those
// that the order concerns.
struct NamedLocks {
  static constexpr auto kType = static_cast<wire::Type>(165);
  struct Item {
    std::uint64_t id = 0, client = 0;  // as in wire/activity.h
    std::uint64_t connection = 0;
    std::string name;
    NDB_FIELDS(id, client, connection, name)
  };
  std::uint32_t request = 0;
  std::vector<Item> items;
  NDB_FIELDS(request, items)
};

bool is_well_formed(const Claim& claim);

// The body of a call, or of its answer.
template <class Record>
std::string bytes_of(const Record& record) {
  Writer w;
  wire::put_field(w, record);
  return std::string(w.view());
}

}  // namespace ndb::servers
