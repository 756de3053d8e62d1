#!/usr/bin/env bats
# Formats are stable: this release reads the files that each release wrote (scripts/keep-files).
load ../cli/cluster
load ../cli/sql_server

setup_file() { install_system_tables "$BATS_FILE_TMPDIR/sql"; }
teardown() { stop_cluster; }
has() { ndb-sql --format=csv -e 'SELECT * FROM parent p JOIN child c ON c.parent = p.id ORDER BY p.id' | cmp - "$DIR/$1.csv"; }
has_level_11() { grep -qs 'USE library' "$DIR/mariadb.sql"; }
# Every row is there, in both replicas, and still after the upgrade is completed and all rows have moved.
has_its_history() {
  ndb-sql --format=csv history.sql | cmp - history.csv
  advice=$(ndb-mgm upgrade)
  if ! has_level_11; then
    [[ $advice == *"'ndb-mgm convert-indexes'"* ]]
    [[ $(ndb-mgm convert-indexes --dry-run) == 'would convert'* ]]
    [[ $(ndb-mgm convert-indexes) == converted* ]]
  fi
  [[ $(ndb-mgm convert-indexes) == 'nothing to do'* ]]
  ndb-reorg start --all --wait
  ndb-reorg verify --all
  ndb-sql --format=csv history.sql | cmp - history.csv
}
refused_with() { [[ $(through_mariadb shop -e "$2" 2>&1) == *"ERROR $1 "* ]]; }
# MariaDB gives the release's answers. The tables (tests/release/kept) keep their rules, and take writes and alterations.
serves_mariadb() {
  cp -r "$BATS_FILE_TMPDIR/sql" "$DIR"
  start_sql_server "$DIR/sql" --skip-grant-tables=0
  through_mariadb <"$DIR/mariadb.sql" | diff - "$DIR/mariadb.tsv"
  through_mariadb shop -e "UPDATE types SET id = id + 10; UPDATE types SET id = id - 10;
    UPDATE letters SET line = REVERSE(line) WHERE id < 9; UPDATE letters SET line = REVERSE(line) WHERE id < 9;
    UPDATE japan.texts SET id = -id; ALTER TABLE japan.texts ADD more INT; ALTER TABLE japan.texts DROP more;
    UPDATE japan.texts SET id = -id; ALTER TABLE types COMMENT 'altered', ALGORITHM = INSTANT;
    ALTER TABLE types ALGORITHM = COPY, FORCE; ALTER TABLE letters ALGORITHM = COPY, FORCE"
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
  if grep -q 'USE press' "$DIR/mariadb.sql"; then uses_shared_objects; fi
  if has_level_11; then uses_level_11; fi
  if grep -q 'USE depot' "$DIR/mariadb.sql"; then uses_level_12; fi
}
# Rows of all ages take new values, and the foreign key still joins numbers.
uses_level_12() {
  refused_with 1452 "INSERT INTO depot.marks VALUES (3, 'maybe')"
  [ "$(through_mariadb depot -e "UPDATE crates SET label = CONCAT(origin, ' and more'), size = 'l' WHERE id < 4; OPTIMIZE TABLE crates" | tail -n 1 | cut -f 4)" = OK ]
  [ "$(through_mariadb depot -e "DELETE FROM grades WHERE grade = 'good'; SELECT id FROM marks;
    SELECT sum(weight) FROM crates WHERE label = 'home and more' AND size = 'l'" | xargs)" = '2 30' ]
}
# New rows meet the release's keys, digests and stop words, and take their places among its ties.
uses_level_11() {
  for duplicate in "accents = 'ZOË'" "cases = 'Zoë'" "exact = 'a '" "rare = 'CHATA'" "address = REPEAT('x', 9000)"; do
    refused_with 1062 "INSERT INTO library.names SET id = 9, $duplicate"
  done
  refused_with 1062 'INSERT INTO library.indexed (id, c40) VALUES (9, 2)'
  refused_with 1452 'INSERT INTO library.loans VALUES (9, 999)'
  [ "$(through_mariadb library -e "INSERT INTO books VALUES (0, 1, 'the tea'); DELETE FROM books WHERE id > 4;
    SELECT id FROM books FORCE INDEX (shelf) WHERE shelf = 1; SELECT count(*) FROM loans;
    SELECT count(*) FROM books WHERE MATCH (title) AGAINST ('tea'); SELECT count(*) FROM books WHERE MATCH (title) AGAINST ('the');
    UPDATE newest SET shelf = 5 WHERE id = 3; DELETE FROM newest WHERE id > 6; INSERT INTO newest VALUES (0, 1);
    SELECT id FROM newest FORCE INDEX (shelf) WHERE shelf >= 1 ORDER BY shelf, id DESC" | xargs)" = '0 1 4 1 0 3 5 1 0 3' ]
}
as_editor() { through_mariadb --user=editor --password=kept press "$@" 2>&1; }
# The account has its rights and no others, the sequences go on, and writes find the entries that the release has indexed.
uses_shared_objects() {
  [ "$(as_editor -e "CALL publish('scoop'); SELECT headline FROM headlines ORDER BY id DESC LIMIT 1")" = 'SCOOP¡' ]
  [[ $(as_editor -e 'DELETE FROM articles') == *'ERROR 1142 '* ]]
  [[ $(as_editor --password=wrong -e 'DO 1') == *'ERROR 1045 '* ]]
  [ "$(through_mariadb press -e "SELECT note, NEXTVAL(countdown), NEXTVAL(countdown) FROM notes;
    UPDATE articles SET author = 'new', body = 'scoop' WHERE title = 'report7'; DELETE FROM articles WHERE author <> 'new';
    SELECT title FROM articles WHERE MATCH (title, body) AGAINST ('needle tea');
    SELECT title FROM articles WHERE MATCH (title, body) AGAINST ('scoop') ORDER BY id;
    SELECT issue FROM articles FORCE INDEX (by_author) WHERE author = 'NEW' ORDER BY id;
    DROP USER editor@localhost; DROP DATABASE press" | xargs)" = 'scoop 1 3 report7 scoop 2 9' ]
}
unpack() {
  DIR=$(mktemp -d)
  cd "$DIR" && tar -xf "$1"
  nodes=$(echo ndb_?_fs | tr -dc '0-9 ')
}
# start_servers [OPTION..]: the management server, and $nodes with these options
start_servers() {
  rm -f port
  mgmd_again --port-file=port
  until_true test -s port
  NDB_CONNECTSTRING=127.0.0.1:$(cat port) && export NDB_CONNECTSTRING
  for node in $nodes; do start_node "$node" "$@"; done
}
has_its_rows() {
  if [ -e history.sql ]; then ndb-sql --format=csv history.sql | cmp - history.csv; fi
  if [ -e late.csv ]; then has late; fi
}
is_below_level_12() { [[ ${1##*/} == 0.* || ${1##*/} == 1.[0-3].* ]]; }
has_level_12() { ndb-mgm show --format=json | jq -e '.feature_level == 12'; }
one_has_ended() {
  local started
  for started in "$DIR"/*.started; do ended "$started" && return 0; done
  return 1
}
# killed_at POINT: a start in which one server dies at this fault point, and then all others
killed_at() {
  local started
  NDB_FAULT=$1 start_servers
  PATIENCE=60 until_true one_has_ended
  end_ours KILL "$DIR"/*.started
  for started in "$DIR"/*.started; do until_true ended "$started"; done
}
# killed_in_first_start RELEASE: before the raise is stored, after it, and when the rows are back
killed_in_first_start() {
  if is_below_level_12 "$1"; then
    killed_at 'append raise feature level'
    killed_at 'apply raise feature level'
    grep 'feature level.*cannot be undone' ./*.log
  fi
  killed_at 'apply restart cluster'
}
releases=("$BATS_TEST_DIRNAME"/../fixtures/releases/*.tar.xz)

@test "a cluster starts from their files" {
  for release in "${releases[@]}"; do
    unpack "$release"
    start_servers
    ndb-mgm wait --timeout=60
    has_level_12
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

@test "a kill in the first start on their files loses nothing" {
  for release in "${releases[@]}"; do
    unpack "$release"
    killed_in_first_start "$release"
    start_servers
    ndb-mgm wait --timeout=60
    has_level_12
    has_its_rows
    ndb-reorg verify --all
    cd / && stop_cluster
  done
}

@test "a member that misses the first start joins with its old files" {
  for release in "${releases[@]}"; do
    unpack "$release"
    [[ $nodes == *2* ]] || { cd / && stop_cluster && continue; }
    nodes=${nodes/2/} start_servers --nowait-nodes=2
    # shellcheck disable=SC2086
    ndb-mgm wait ${nodes/2/} --timeout=60
    has_level_12
    has_its_rows
    start_node 2
    ndb-mgm wait --timeout=60
    has_its_rows
    ndb-reorg verify --all
    cd / && stop_cluster
  done
}

@test "a job that they have left in flight completes, also after a kill in the first start" {
  in_flight=("$BATS_TEST_DIRNAME"/../fixtures/releases/jobs/*.tar.xz)
  for release in "${in_flight[@]}"; do
    unpack "$release"
    killed_in_first_start "$release"
    start_servers
    ndb-mgm wait --timeout=60
    has_its_rows
    ndb-reorg set --rate=0
    ndb-reorg wait --timeout=120
    ndb-reorg status --format=json | jq -e '.state == "done"'
    has_its_rows
    ndb-reorg verify --all
    if [[ $release == *alteration* ]]; then
      run ndb-sql -e "INSERT INTO t VALUES (0, 'code 77', 0)"
      [[ $status -eq 1 && $output == *unique* ]]
    fi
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
