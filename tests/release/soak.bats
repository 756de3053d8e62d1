#!/usr/bin/env bats
# What scripts/soak runs. The number of rows is bounded, so whatever keeps growing is a leak.
load ../cli/cluster
load ../engine/engine
load ../engine/engine_traffic

setup_file() { start_sql --sql-servers=2 --nodes=4; }
teardown_file() { stop_sql; }
teardown() { [ -z "${DB:-}" ] || stop_traffic; }

levels() { python3 "$BATS_TEST_DIRNAME/levels.py"; }

notes() {
  for _ in {1..10}; do
    echo "REPLACE INTO note VALUES ($((RANDOM % 300)), $((RANDOM % 200)), uuid(), repeat('word$RANDOM ', $((RANDOM % 4000))))//"
    echo "DELETE FROM note WHERE id = $((RANDOM % 300)); DO get_lock(md5(rand()), 1), release_all_locks()//"
    echo "SELECT count(*), sum(balance) FROM note JOIN account ON account.id = owner WHERE owner < $((RANDOM % 200))//"
    echo "SELECT count(*) FROM note WHERE MATCH (body) AGAINST ('word$RANDOM')//"
  done
}

# change_schema ROUND: new names each time, so that a cache without a bound shows.
change_schema() {
  on 1 "CREATE TABLE t$1 (PRIMARY KEY (id)) SELECT * FROM account; CREATE VIEW v$1 AS SELECT * FROM t$1;
        CREATE TRIGGER g$1 BEFORE UPDATE ON t$1 FOR EACH ROW SET NEW.visits = 0;
        ALTER TABLE account ADD extra INT, ADD KEY (extra)"
  on 2 "UPDATE v$1 SET balance = 0; ALTER TABLE t$1 FORCE, ALGORITHM = COPY; TRUNCATE t$1; DROP VIEW v$1; DROP TABLE t$1;
        ALTER TABLE account DROP extra"
}

# Every server keeps the last 8 MiB of schema changes. Until it has those, it grows by design.
fill_journal() {
  on 1 'CREATE TABLE filler (id INT PRIMARY KEY, a INT, b INT, KEY (a))'
  for first in {0..6500..500}; do
    on 1 "$(seq -f "ALTER TABLE filler COMMENT '%g';" "$first" $((first + 499)))"
  done
}

# Only one node restarts, because a restart hides a leak.
planned_work() {
  ndb-reorg start --all --drain=1 --wait
  ndb-reorg start --all --wait
  ndb-mgm backup start --wait
  ndb-mgm backup prune --keep=2
  ndb-mgm restart 4 --wait
}

# sample NAME DIRECTORY
sample() {
  local process
  process=/proc/$(head -n 1 "$DIR/box/$1.pid")
  printf "$1\t%s\t%s\n" memory_kib "$(awk '/^RssAnon/ { print $2 }' "$process/status")" \
    descriptors "$(find "$process/fd" -mindepth 1 | wc -l)" \
    files "$(find "$DIR/box/$2" | wc -l)" disk_kib "$(du -sk "$DIR/box/$2" | cut -f 1)"
}

@test "the verdict tells a leak from a plateau" {
  printf 'p descriptors %s\n' 5 20 30 31 30 90 30 32 | levels
  run levels < <(printf 'p descriptors %s\n' {30..60})
  [[ $status == 1 && $output == *GROWS ]]
}

@test "memory, descriptors and files level off" {
  new_database
  on 1 'CREATE TABLE note (id INT PRIMARY KEY, owner INT, tag CHAR(36) UNIQUE, body TEXT, KEY (owner), FULLTEXT (body))'
  fill_journal
  export SHOW_WARNINGS=yes
  open_bank
  traffic notes 1 notes
  : >"$NDB_SOAK_SAMPLES"
  for ((round = 0, end = SECONDS + NDB_SOAK_SECONDS; SECONDS < end; round++)); do
    change_schema $round
    planned_work >"$DIR/planned.log"
    traffic_goes_on
    {
      for node in 1 2 3 4; do sample ndb_$node ndb_${node}_fs; done
      for server in 1 2; do sample sql/$server sql/$server; done
      sample ndb_49 ndb_49_mgm
    } >>"$NDB_SOAK_SAMPLES"
  done
  echo "# $round rounds; the medians of the second and the last quarter:" >&3
  levels <"$NDB_SOAK_SAMPLES" >&3 || grows=yes
  close_bank
  ndb-reorg verify --all
  if grep -m 10 . "$DIR/$DB".*.err; then
    grep -m 10 . "$DIR/$DB".*.warnings
    return 1
  fi
  [ -z "${grows:-}" ]
}
