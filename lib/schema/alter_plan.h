// Chooses the route and the locks of an SQL server's ALTER TABLE. The server gathers the facts, and then does what the
// plan says. docs/TABLES.md has an example of each route.
#pragma once
#include <string>
#include <vector>

#include "schema/change.h"

namespace ndb::schema {

// A larger table is not copied to drop an empty partition: feeds and binary logs would get all its rows again.
inline constexpr std::uint64_t kAffordableRows = 1'000'000;

// Why the cluster alone might not get the result of MariaDB's copy.
struct Doubt {
  enum class Kind : std::uint8_t {
    obstacle,    // it cannot make the change at all
    rows,        // its result is right only for some rows
    misfit,      // it refuses a value that a lenient sql_mode would adjust
    difference,  // it gives other warnings, or another order of rows
    counter,     // it would not lower the AUTO_INCREMENT counter
    unchecked,   // it would not test the values of a virtual column
  };
  Kind kind = Kind::obstacle;
  std::string reason;
};

struct AlterFacts {
  enum class Subject : std::uint8_t {
    definition,  // all that is not listed here
    name,        // and nothing else
    placement,   // REORGANIZE PARTITION without a list
    memory,      // REBUILD PARTITION
    dropped_partition,
    emptied_partition,
    moved_partition,  // EXCHANGE or CONVERT
    engine,
  };
  enum class Algorithm : std::uint8_t { any, copy, inplace, nocopy, instant };
  enum class Lock : std::uint8_t { any, none, shared, exclusive };
  // MariaDB's copy refuses to rename or convert a column of a foreign key.
  enum class KeyColumns : std::uint8_t { untouched, keep_values, may_lose_values };

  // ---- the statement and its surroundings
  Subject subject = Subject::definition;
  Algorithm algorithm = Algorithm::any;
  Lock lock = Lock::any;
  bool ignores = false;        // ALTER IGNORE
  bool reorders_rows = false;  // by ORDER BY, or between partitions
  bool is_strict = true;
  bool may_copy_implicitly = true;
  bool awaits_primary = false;  // a replica runs it before it knows whether it has succeeded
  bool has_children = false;
  bool can_follow_writers = true;  // with the cluster's change feed, and without a table lock of its session

  // ---- the new definition
  Cost cost = Cost::instant;
  std::vector<Doubt> doubts{};
  KeyColumns key_columns = KeyColumns::untouched;
  bool restricts_rows = false;  // its job refuses some writes that the old definition allows
  bool affords_copy = false;    // of a table that loses a partition: it has room, and see kAffordableRows
  bool splits_default = false;  // a new partition takes values from the DEFAULT one
  bool redirects_key = false;   // a foreign key keeps its name, but gets another parent
  bool innodb_copies = true;    // it would not make the change in place
  // If it would, a copy tests only these, by their numbers in the new table.
  std::vector<std::size_t> tested_checks{}, tested_virtual_columns{};
};

struct AlterPlan {
  enum class Route : std::uint8_t {
    instant,     // one entry of the metadata log
    online,      // the cluster reads the rows
    rebuild,     // the cluster copies them
    copy,        // the server copies them
    deletion,    // the server deletes those of some partitions
    reorganise,  // the cluster moves or compacts them, and the definition stays
    scan,        // the server makes sure that the change of partitions concerns no row; then as `instant`
  };
  enum class Waits : std::uint8_t { nobody, all_briefly, writers, all };  // for the table, on all servers
  // When transactions wait before they write the table's children (servers::Resource::gate_of()).
  enum class Gate : std::uint8_t { never, at_commit, throughout };
  enum class Refusal : std::uint8_t { none, algorithm, lock, implicit_copy };

  Route route = Route::copy;
  std::string reason{};
  Waits waits = Waits::writers;
  Gate gate = Gate::never;
  Refusal refusal = Refusal::none;  // what rules the route out
  bool begins_late = false;         // not before the statement is certain to commit
  bool overrides_clauses = false;   // MariaDB would refuse its copy for LOCK=NONE or ALGORITHM=INPLACE
  bool hides_key_columns = false;   // from MariaDB's test
  bool keeps_values = false;        // InnoDB would not copy, so this copy stores what InnoDB's change in place would
  std::vector<std::string> warnings{};
};

AlterPlan plan_alter(const AlterFacts& facts);
bool depends_on_definition(const AlterFacts& facts);  // false: the facts of the statement decide the route
std::string describe(const AlterPlan& plan);          // "route: copy; waiting: writers; reason: .."

}  // namespace ndb::schema
