// What the clients of a cluster are doing: the JSON of `ndb activity`. Tools, the status page and ndbinfo all show
// these figures.
#pragma once
#include "wire/activity.h"

namespace ndb::view {

using wire::PublicId;

// Of the last three seconds.
struct Load {
  struct Table {  // with its hidden tables
    std::string name;
    wire::Traffic per_s;
    NDB_FIELDS(name, per_s)
  };
  struct Fragment {
    std::string table;
    FragmentId fragment = 0;
    NodeId node = 0;
    wire::Traffic per_s;
    std::uint64_t percent = 0;         // of the cluster's load
    std::uint64_t thread_percent = 0;  // how busy its worker is
    bool steady = false;               // it had traffic in each of the seconds
    std::uint64_t key_percent = 0;     // of its operations by key that go to one row, at least
    std::string key;                   // of that row; empty if the asker may not read the table
    std::string spreading;             // a statement that would place its rows by their whole keys
    NDB_FIELDS(table, fragment, node, per_s, percent, thread_percent, steady, key_percent, key, spreading)
  };
  struct Heat {
    std::string table;
    std::vector<std::uint64_t> rows_per_s;  // by fragment
    NDB_FIELDS(table, rows_per_s)
  };
  struct Processors {
    NodeId node = 0;
    std::uint64_t threads = 0, percent = 0, busiest_percent = 0;  // of one processor
    NDB_FIELDS(node, threads, percent, busiest_percent)
  };
  static constexpr std::size_t kListed = 10;

  std::vector<Table> tables;  // the busiest first, like the next two
  std::vector<Fragment> fragments;
  std::vector<Heat> heat;
  std::vector<Processors> processors;
  std::uint64_t workers = 0;  // in node groups
  NDB_FIELDS(tables, fragments, heat, processors, workers)
};

struct Activity {
  struct Transaction {
    PublicId id = 0, client = 0;
    wire::SqlUser user;
    std::string state;  // idle, running, waiting, preparing, committing; empty: its coordinator has not listed it
    NodeId node = 0;    // its coordinator
    WorkerId worker = 0;
    std::uint64_t age_ms = 0, idle_ms = 0, operations = 0, pending_operations = 0, locks = 0, bytes = 0;
    std::vector<std::string> tables;
    NDB_FIELDS(id, client, user, state, node, worker, age_ms, idle_ms, operations, pending_operations, locks, bytes,
               tables)
  };
  struct Wait {
    PublicId waiter = 0, holder = 0;  // no waiter: it has just given up
    std::string table, key;           // no key: a range, or the asker may not read the table
    std::uint64_t waited_ms = 0;
    NDB_FIELDS(waiter, holder, table, key, waited_ms)
  };
  struct Snapshot {
    PublicId id = 0, client = 0;
    wire::SqlUser user;
    Epoch epoch = 0;
    std::uint64_t age_ms = 0;
    NodeId node = 0;  // where it needs the most old versions
    std::uint64_t bytes = 0;
    NDB_FIELDS(id, client, user, epoch, age_ms, node, bytes)
  };
  struct Lock {
    PublicId id = 0, client = 0;
    wire::SqlUser user;
    std::string mode, name;  // read, alter or write, and a table; or named
    NDB_FIELDS(id, client, user, mode, name)
  };
  struct Deadlock {
    struct Member {
      PublicId transaction = 0, client = 0;
      std::string table;
      NDB_FIELDS(transaction, client, table)
    };
    std::uint64_t when_s = 0;
    std::vector<Member> members;  // the victim first
    NDB_FIELDS(when_s, members)
  };
  struct Broadcast {  // look-ups of equal values in an ordered index that ask every fragment
    std::string table, index;
    std::uint64_t lookups = 0, fragments = 0;
    std::string cure;  // a statement
    NDB_FIELDS(table, index, lookups, fragments, cure)
  };

  std::uint32_t format_version = 1;
  std::vector<Transaction> transactions;  // the oldest first, like the next two
  std::vector<Wait> waits;
  std::vector<Snapshot> snapshots;
  std::uint64_t left_out = 0;  // younger transactions and snapshots
  std::vector<Lock> locks;
  std::vector<Deadlock> deadlocks;  // the newest first
  std::vector<wire::ClientInfo> clients;
  std::uint64_t clients_left_out = 0;
  std::vector<Broadcast> broadcasts;  // the busiest first
  Load load;
  std::vector<NodeId> silent;  // data nodes whose part is missing
  NDB_FIELDS(format_version, transactions, waits, snapshots, left_out, locks, deadlocks, clients, clients_left_out,
             broadcasts, load, silent)

  const Transaction* transaction(PublicId id) const;  // null: it is not listed
  const wire::ClientInfo* client(PublicId id) const;
  // "mariadbd[412] on db1 (10.0.0.7), certificate 'sql1', connection 31 of shop@localhost"
  std::string owner(PublicId client, const wire::SqlUser& user = {}) const;
  // The waits behind this transaction, depth first, each with its depth from 1.
  std::vector<std::pair<std::size_t, const Wait*>> chain_behind(PublicId holder) const;
  std::vector<const Transaction*> blockers() const;  // others wait for them, and they wait for nobody
};

std::string activity_json(const Activity& activity);
Result<Activity> parse_activity(std::string_view json);

std::string host_of_address(std::string_view address);  // without its port
std::string program_of(const wire::ClientName& name);   // "mariadbd[412]"

}  // namespace ndb::view
