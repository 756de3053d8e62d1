#include "workload.h"

namespace ndb::simtest {

Verdict run_log(std::uint64_t seed);
Verdict run_bank(std::uint64_t seed);
Verdict run_register(std::uint64_t seed);
Verdict run_append(std::uint64_t seed);
Verdict run_move(std::uint64_t seed);
Verdict run_restart(std::uint64_t seed);
Verdict run_ddl(std::uint64_t seed);
Verdict run_drain(std::uint64_t seed);
Verdict run_backup(std::uint64_t seed);
Verdict run_second_cluster(std::uint64_t seed);
Verdict run_follow(std::uint64_t seed);
Verdict run_two_way(std::uint64_t seed);
Verdict run_unique(std::uint64_t seed);
Verdict run_index(std::uint64_t seed);
Verdict run_directories(std::uint64_t seed);
Verdict run_planted_directories(std::uint64_t seed);
Verdict run_scan(std::uint64_t seed);
Verdict run_alter(std::uint64_t seed);
Verdict run_locks(std::uint64_t seed);
Verdict run_servers(std::uint64_t seed);
Verdict run_many_servers(std::uint64_t seed);
Verdict run_binlog(std::uint64_t seed);
Verdict run_planted_binlog(std::uint64_t seed);
Verdict run_objects(std::uint64_t seed);
Verdict run_planted_objects(std::uint64_t seed);
Verdict run_isolation(std::uint64_t seed);
Verdict run_planted(std::uint64_t seed);
Verdict run_unique_reads(std::uint64_t seed);
Verdict run_fresh(std::uint64_t seed);
Verdict run_planted_fresh(std::uint64_t seed);
Verdict run_quiet(std::uint64_t seed);
Verdict run_planted_quiet(std::uint64_t seed);
Verdict run_statements(std::uint64_t seed);
Verdict run_workers(std::uint64_t seed);
Verdict run_skew(std::uint64_t seed);
Verdict run_planned(std::uint64_t seed);
Verdict run_failover(std::uint64_t seed);
Verdict run_planted_replay(std::uint64_t seed);
Verdict run_zones(std::uint64_t seed);
Verdict run_large(std::uint64_t seed);

const std::vector<Workload>& workloads() {
  static const std::vector<Workload> all = {
      {"log", "one order of commands, identical catalogs (I2, I4)", run_log},
      {"bank", "the sum of all accounts is constant", run_bank},
      {"register", "each row is linearizable", run_register},
      {"append", "no lost update, no cycle of dependencies", run_append},
      {"move", "a reorganisation neither loses nor doubles a row (I8)", run_move},
      {"restart", "no acknowledged row is lost by restarts", run_restart},
      {"ddl", "catalogs stay identical and rows whole while the schema changes (I2)", run_ddl},
      {"drain", "rows stay whole while tables are taken off node groups, too (I8)", run_drain},
      {"backup", "a backup holds exactly the transactions up to its epoch, whatever fails and moves (I10)", run_backup},
      {"second_cluster", "the change feed has every change once, whatever fails and moves (I10)", run_second_cluster},
      {"follow", "a second cluster ends with the definitions and rows of the first (I10)", run_follow},
      {"two_way", "two clusters that write to each other end with the same definitions and rows (I10)", run_two_way},
      {"unique", "no two rows share a unique value, and every index row stands for a row", run_unique},
      {"index", "ordered indexes give every row once, in order, while they come and go (I9)", run_index},
      {"directories", "look-ups, locks and foreign keys miss no row while directories come and go", run_directories},
      {"planted_directories", "the checker of `directories` notices a missing entry", run_planted_directories},
      {"scan", "a scan shows each fragment as of one moment, and never misses or repeats a row", run_scan},
      {"alter", "rows, hidden tables and constraints hold while a table is altered (I8, I9)", run_alter},
      {"locks", "table locks keep others out, and a copy replaces its table with every row (I19)", run_locks},
      {"servers", "no SQL server works under old rules, and a lock has one holder that can commit (I21)", run_servers},
      {"many_servers", "the messages of a change grow linearly with the SQL servers", run_many_servers},
      {"binlog", "all SQL servers write the same binary log, whose positions fit the rows (I10)", run_binlog},
      {"planted_binlog", "the checker of `binlog` notices servers that break its protocol", run_planted_binlog},
      {"objects", "no SQL server uses an outdated or refused object, and all end with the same (I21)", run_objects},
      {"planted_objects", "the checker of `objects` notices servers that break its protocol", run_planted_objects},
      {"isolation", "no cycle of dependencies, predicates included; every deadlock ends (I15, I20)", run_isolation},
      {"planted", "the checker of `isolation` notices clients that skip range locks, key locks or snapshots",
       run_planted},
      {"unique_reads", "a read through a unique index in one round trip never misses a value that moves",
       run_unique_reads},
      {"fresh", "a snapshot has all that anybody was told before, also if one node names it (I15)", run_fresh},
      {"planted_fresh", "the checker of `fresh` notices clients that keep an outdated epoch", run_planted_fresh},
      {"quiet", "a read from leased rows is never older than a commit or a read before it", run_quiet},
      {"planted_quiet", "the checker of `quiet` notices clients that outstay their leases", run_planted_quiet},
      {"statements", "buffered statements give the rows and errors of statements that go row by row", run_statements},
      {"workers", "filled nodes get more or fewer workers, and tables spread over them evenly (I8)", run_workers},
      {"skew", "large customers spread evenly over unequal nodes, as the plan has predicted (I8)", run_skew},
      {"planned", "without faults and conflicts, planned work aborts no transaction (I22)", run_planned},
      {"failover", "a transaction and a snapshot outlive their data node, and locks stay exclusive (I22)",
       run_failover},
      {"planted_replay", "the checker of `failover` notices a replay that compares nothing", run_planted_replay},
      {"zones", "the cluster survives the loss of a zone exactly where its layout promises that", run_zones},
      {"large", "clusters of many nodes start, grow, fail and idle like small ones", run_large},
  };
  return all;
}

}  // namespace ndb::simtest
