#!/usr/bin/env bats
# A restore passes every schema change in the archive, and gives the source's definitions and rows.
load ../cli/cluster
load engine

setup_file() {
  start_sql --sql-servers=1 --set=TimeBetweenGlobalCheckpoints=200
  ndb-sandbox start --dir="$DIR/other" --sql-servers=1 --set=DataMemory=128M --set=TimeBetweenGlobalCheckpoints=200 >&2
  mkdir "$DIR/backups"
}
teardown_file() {
  archive stop || true
  ndb-sandbox destroy --dir="$DIR/other"
  stop_sql
}

teardown() {
  [ -n "${DB:-}" ] || return 0
  in_other on 1 "DROP DATABASE $DB"
  on 1 "DROP DATABASE $DB" # ndb-apply would miss its earlier rows
}

archive() { ndb-mgm backup archive "$1" --to="$DIR/backups"; }
in_other() { (eval "$(ndb-sandbox env --dir="$DIR/other")" && "$@"); }

# restores STATEMENTS CHANGES QUERY: the changes follow a backup. The query then gives the same in both clusters.
restores() {
  new_database
  archive start
  on 1 "$1"
  ndb-mgm backup start --wait --to="$DIR/backups"
  on 1 "$2"
  archive stop
  local restore=(ndb-restore "$DIR/backups" --to-epoch=latest --include-databases="$DB")
  in_other "${restore[@]}"
  in_other gives 1 "$3" "$(on 1 "$3" | tr '\t' ' ' | paste -sd ';')"
  in_other "${restore[@]}" --format=json | jq -e '.changed == false'
  "${restore[@]}" --format=json | jq -e '.changed == false'
}

# chains FIRST-SEED LAST-SEED CHANGES
chains() {
  python3 "$BATS_TEST_DIRNAME/random_restores.py" --seeds "$1" "$2" --steps="$3" \
    "$DIR/box" "$DIR/other" "$DIR/backups"
}

@test "indexes on long values come and go" {
  restores "CREATE TABLE t (id INT PRIMARY KEY, a MEDIUMTEXT, b MEDIUMBLOB);
      INSERT INTO t SELECT seq, concat('é', seq, repeat('a', 70000)), concat(seq, repeat('b', 70000)) FROM seq_1_to_3" \
    "ALTER TABLE t ADD KEY k (a(3)), ADD KEY gone (b(9)); ALTER TABLE t ADD UNIQUE (a(40)); ALTER TABLE t DROP KEY gone" \
    "SELECT id, md5(a), md5(b) FROM t FORCE INDEX (k) WHERE a LIKE 'e2%'"
}

@test "a rebuild converts rows as it did then, although instant changes follow" {
  restores "CREATE TABLE t (id INT PRIMARY KEY, v VARCHAR(9) CHARSET latin1, b MEDIUMBLOB);
      INSERT INTO t SELECT seq, 'a       ', repeat('b', 29950 + seq) FROM seq_1_to_50" \
    "ALTER TABLE t MODIFY v VARCHAR(2) CHARSET utf8mb4, ALGORITHM=INPLACE;
      ALTER TABLE t MODIFY v VARCHAR(9) CHARSET utf8mb4, ADD n BIGINT DEFAULT 7, ALGORITHM=INSTANT" \
    "SELECT id, length(v), md5(b), n FROM t ORDER BY id"
}

@test "rebuilds move indexed values out of their rows, and convert their text" {
  restores "CREATE TABLE t (id INT PRIMARY KEY, n INT, a MEDIUMTEXT CHARSET latin1, v VARCHAR(7000));
      INSERT INTO t SELECT seq, seq, concat('é', seq, repeat('a', 29900 + seq)), NULL FROM seq_1_to_99;
      INSERT INTO t VALUES (100, 1, repeat('é', 70000), repeat('v', 7000))" \
    "ALTER TABLE t MODIFY n DECIMAL(60), ADD KEY k (a(3));
      ALTER TABLE t MODIFY a MEDIUMTEXT CHARSET utf8mb4, MODIFY v TEXT;
      ALTER TABLE t ADD KEY (a(300)), ADD KEY (v(9)); ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (n, id)" \
    "SELECT id, n, md5(a), md5(v) FROM t FORCE INDEX (k) WHERE a LIKE 'e%' ORDER BY id"
}

@test "ndb-apply takes the largest rows, although a column is added in their epoch" {
  local from
  from=$(ndb-changes --from=now | jq -s '.[0].epoch')
  new_database
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, b MEDIUMBLOB)"
  for i in 1 2 3; do
    on 1 "SET ndb_durable = OFF; INSERT INTO t (id, b) SELECT ${i}00 + seq, repeat('b', 29930 + seq) FROM seq_1_to_70;
      ALTER TABLE t ADD n$i BIGINT DEFAULT 7, ALGORITHM=INSTANT"
  done
  ndb-changes --definitions --from="$from" | in_other ndb-apply
  in_other gives 1 'SELECT count(*), sum(length(b)), sum(n3) FROM t' '210 6292755 1470'
  in_other ndb-sql -e 'DROP TABLE ndb_apply_status'
}

@test "40 random changes, in MariaDB and in ndb-sql" { chains 105 105 40; }

# bats test_tags=long
@test "2,400 random changes" { chains "${NDB_FIRST_SEED:-101}" "${NDB_LAST_SEED:-180}" 30; }
