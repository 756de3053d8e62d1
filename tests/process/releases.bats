#!/usr/bin/env bats
# Formats are stable: this release reads the files that each release wrote (scripts/keep-files).
load ../cli/cluster
load ../cli/sql_server

teardown() { stop_cluster; }
has() { ndb-sql --format=csv -e 'SELECT * FROM parent p JOIN child c ON c.parent = p.id ORDER BY p.id' | cmp - "$DIR/$1.csv"; }
# Every row is there, in both replicas, and still after the upgrade is completed and all rows have moved.
has_its_history() {
  ndb-sql --format=csv history.sql | cmp - history.csv
  ndb-mgm upgrade
  ndb-reorg start --all --wait
  ndb-reorg verify --all
  ndb-sql --format=csv history.sql | cmp - history.csv
}
refused_with() { [[ $(through_mariadb shop -e "$2" 2>&1) == *"ERROR $1 "* ]]; }
# MariaDB gives the release's answers. The tables (tests/release/kept) keep their rules, and take writes and alterations.
serves_mariadb() {
  start_sql_server "$DIR/sql"
  through_mariadb <"$DIR/mariadb.sql" | diff - "$DIR/mariadb.tsv"
  through_mariadb shop -e "UPDATE types SET id = id + 10; UPDATE types SET id = id - 10;
    UPDATE letters SET line = REVERSE(line) WHERE id < 9; UPDATE letters SET line = REVERSE(line) WHERE id < 9;
    UPDATE japan.texts SET id = -id; ALTER TABLE japan.texts ADD more INT; ALTER TABLE japan.texts DROP more;
    UPDATE japan.texts SET id = -id; ALTER TABLE types COMMENT 'altered', ALGORITHM = INSTANT"
  through_mariadb <"$DIR/mariadb.sql" | diff - "$DIR/mariadb.tsv"
  refused_with 1062 "INSERT INTO customers (name) VALUES ('GROSSE 1')"
  refused_with 1452 'INSERT INTO orders (customer) VALUES (1)'
  refused_with 4025 'INSERT INTO orders (count) VALUES (0)'
  refused_with 1526 'INSERT INTO parts VALUES (10, 1)'
  diff - <(through_mariadb shop -e "INSERT INTO customers (name) VALUES ('new');
    INSERT INTO orders (customer, count, price) VALUES (LAST_INSERT_ID(), 3, 1.5); DELETE FROM customers WHERE name <> 'new';
    SELECT id > 40, customer > 5000, total, half, note FROM orders;
    INSERT INTO japan.texts (id, sjis, cp932, ujis, big5) VALUES (5, '新\\\\', '新\\\\', '新\\\\', '新\\\\');
    SELECT * FROM japan.texts WHERE id = 5" --raw | tr '\t' ' ') <<'ROWS'
1 1 4.50 1.5 none
5 新\ 新\ 新\ 新\ 裏 印
ROWS
}
releases=("$BATS_TEST_DIRNAME"/../fixtures/releases/*.tar.xz)

@test "a cluster starts from their files" {
  for release in "${releases[@]}"; do
    DIR=$(mktemp -d)
    cd "$DIR" && tar -xf "$release"
    mgmd_again --port-file=port
    until_true test -s port
    NDB_CONNECTSTRING=127.0.0.1:$(cat port) && export NDB_CONNECTSTRING
    for files in ndb_?_fs; do start_node "${files//[^0-9]/}"; done
    ndb-mgm wait --timeout=60
    grep -E 'recovered epoch [0-9]+: [1-9][0-9]* rows of checkpoint [0-9]+, [1-9]' node?.log
    if [ -e history.sql ]; then has_its_history; fi
    if [ -e late.csv ]; then
      has late
      run ndb-sql -e "INSERT INTO parent (name) VALUES ('één')"
      [[ $status -eq 1 && $output == *unique* ]]
    fi
    if [ -e mariadb.sql ]; then serves_mariadb; fi
    cd / && stop_cluster
  done
}

@test "their backups, archives and feeds fill a new cluster" {
  for release in "${releases[@]}"; do
    if [[ $release == */0.1.* ]]; then continue; fi # it has none
    REPLICAS=1 start_mgmd 1
    start_node 1
    ndb-mgm wait --timeout=60
    tar -C "$DIR" -xf "$release" --exclude='./ndb_*' --exclude=./config.ini
    ndb-apply <"$DIR/changes.json"
    has early
    ndb-sql -e 'DROP TABLE child; DROP TABLE parent'
    NDB_BACKUP_PASSPHRASE=kept ndb-restore "$DIR/backups" --to-epoch=latest
    has late
    if [ -e "$DIR/mariadb.sql" ]; then serves_mariadb; fi
    stop_cluster
  done
}
