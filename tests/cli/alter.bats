#!/usr/bin/env bats
# Constraints, long values and online changes of tables, on two node groups.

setup_file() {
  load cluster
  load ../process/live
  MEMORY=96M DEFAULTS=HeartbeatIntervalDbDb=1500 start_cluster 1 2 3 4
}
teardown_file() {
  load cluster
  stop_cluster
}
setup() { load cluster; }

sql() { ndb-sql --format=csv -e "$1" | tr -d '\r' | tail -n +2 | paste -sd ' '; return "${PIPESTATUS[0]}"; }
gives() { diff <(sql "$1") <(echo "$2"); }
refused() { # STATEMENT WORDS
  run ndb-sql -e "$1"
  echo "$output"
  [[ $status -eq 1 && $output == *"$2"* ]]
}
stored_rows() { ndb-reorg plan --table="$1" --format=json | jq '[.. | .rows? // empty][0]'; }
numbers() { # TABLE ROWS
  sql "CREATE TABLE $1 (id INT PRIMARY KEY, n INT, word VARCHAR(20))"
  seq "$2" | sed 's/.*/&,&,w&/' | ndb-import --quiet --table="$1"
}

@test "a unique index comes and goes; a duplicate names both rows and changes nothing" {
  numbers u 3000
  sql 'UPDATE u SET n = 5 WHERE id = 2900'
  refused 'CREATE UNIQUE INDEX by_n ON u (n)' '(2900)'
  [[ $output == *'(5)'* ]]
  sql 'UPDATE u SET n = 5 WHERE id = 2901; UPDATE u SET n = NULL WHERE id IN (2900, 2901); CREATE UNIQUE INDEX by_n ON u (n)'
  gives 'SELECT word FROM u WHERE n = 77' w77
  refused 'INSERT INTO u VALUES (0, 77, NULL)' "'by_n'"
  sql 'DROP INDEX by_n; INSERT INTO u VALUES (0, 77, NULL)'
}

@test "MODIFY never rounds a time up" {
  sql "CREATE TABLE late (id INT PRIMARY KEY, d DATETIME(6), s VARCHAR(30));
    INSERT INTO late VALUES (1, '2020-12-31 23:59:59.9', '23:59:59.96'), (2, '2020-01-01 00:00:00.49', '00:00:00.14')"
  refused 'ALTER TABLE late MODIFY d DATETIME' "column 'd'"
  refused 'ALTER TABLE late MODIFY s TIME(1)' 'cut it first'
  sql 'UPDATE late SET d = CAST(d AS DATETIME(0)), s = CAST(s AS TIME(1)) WHERE id = 1; ALTER TABLE late MODIFY d DATETIME, MODIFY s TIME(1)'
  gives 'SELECT d, s FROM late WHERE id = 1' '2020-12-31 23:59:59,23:59:59.9'
  gives 'SELECT d, s FROM late WHERE id = 2' '2020-01-01 00:00:00,00:00:00.1'
}

@test "columns, keys and placement change; values that do not fit are listed" {
  numbers c 2000
  [[ $(ndb-sql --dry-run --format=csv -e 'ALTER TABLE c DROP n') == *rebuild,2000,* ]]
  refused 'ALTER TABLE c MODIFY n TINYINT' "column 'n'"
  [ "$(grep -o 'row (' <<<"$output" | wc -l)" -eq 10 ]
  sql 'CREATE INDEX c_n ON c (n); ALTER TABLE c MODIFY n DECIMAL(9,2) NOT NULL, ADD UNIQUE (word), ADD more INT DEFAULT 4'
  gives 'SELECT * FROM c WHERE n > 1999' 2000,2000.00,w2000,4
  refused 'ALTER TABLE c DROP PRIMARY KEY, ADD PRIMARY KEY (more)' 'has the same value'
  refused 'ALTER TABLE c DROP COLUMN n' "index 'c_n'"
  sql 'ALTER TABLE c DROP PRIMARY KEY, ADD PRIMARY KEY (word, n), DROP id, PARTITION BY KEY (word)'
  sql 'ALTER TABLE c PARTITION_BALANCE=FOR_RA_BY_NODE; ALTER TABLE c ALTER more SET DEFAULT 9; RENAME TABLE c TO d'
  gives "INSERT INTO d (n, word) VALUES (1, 'x'); SELECT count(*), sum(n), sum(more) FROM d" 2001,2001001.00,8009
  ndb-reorg plan --table=d --format=json | jq -e '[.. | .fragments_before? // empty][0] == 2'
}

@test "a job can be paused and cancelled; the next change waits for it, other tables do not" {
  numbers j 60000
  exec 7> >(ndb-sql >"$DIR/holder" 2>&1 3>&-)
  echo "BEGIN; INSERT INTO bank VALUES (1, 1); SELECT 'open';" >&7
  until_true grep -q open "$DIR/holder"
  job=$(sql 'ALTER TABLE j NOWAIT MODIFY n BIGINT' | cut -d, -f1)
  ndb-reorg pause
  exec 7>&-
  ndb-reorg status --format=json | jq -e '.kind == "alter" and .table == "j" and .paused'
  refused 'ALTER TABLE j NOWAIT DROP word' "job $job"
  ndb-sql -e 'ALTER TABLE j DROP word' 2>"$DIR/waits" 3>&- &
  waiting=$!
  until_true grep -q "waiting: .*job $job" "$DIR/waits"
  sql 'ALTER TABLE bank ADD CHECK (id > 0)'
  ndb-mgm backup start --wait
  ndb-reorg cancel
  wait "$waiting"
  gives 'DESCRIBE j' 'id,int,NO,PRI, n,int,YES,"",'
  gives 'SELECT count(*) FROM j' 60000
  refused "ALTER TABLE j MODIFY n BIGINT, $(seq -s, -f 'ADD c%g CHAR(255)' 40)" 'DataMemory free'
}

@test "foreign keys restrict, cascade and set null, also within a transaction" {
  sql "CREATE TABLE city (id INT PRIMARY KEY, code CHAR(3) UNIQUE);
    CREATE TABLE shop (city INT REFERENCES city ON DELETE CASCADE ON UPDATE CASCADE, n INT, PRIMARY KEY (city, n));
    CREATE TABLE clerk (id INT PRIMARY KEY, city INT, n INT, born CHAR(3),
      FOREIGN KEY (city, n) REFERENCES shop ON DELETE SET NULL ON UPDATE CASCADE);
    INSERT INTO city VALUES (1, 'OSL'), (2, 'ROM'); INSERT INTO shop VALUES (1, 1), (1, 2), (2, 1);
    INSERT INTO clerk VALUES (1, 1, 2, 'ROM'), (2, 2, 1, 'NIL')"
  refused 'INSERT INTO shop VALUES (3, 1)' "table 'city' has no such row"
  refused 'ALTER TABLE clerk ADD FOREIGN KEY (born) REFERENCES city (code)' 'row (2)'
  sql 'UPDATE clerk SET born = NULL WHERE id = 2; ALTER TABLE clerk ADD FOREIGN KEY (born) REFERENCES city (code)'
  refused 'DELETE FROM city WHERE id = 2' "row (1) of table 'clerk'"
  refused 'DROP TABLE city' 'has a foreign key'
  refused 'ALTER TABLE city ADD FOREIGN KEY (id) REFERENCES shop' 'as many columns'
  sql 'ALTER TABLE city MODIFY id BIGINT; ALTER TABLE city RENAME TO town; UPDATE town SET id = 7 WHERE id = 1'
  gives 'SELECT city FROM clerk ORDER BY id' '7 2'
  gives 'BEGIN; INSERT INTO shop VALUES (7, 9); DELETE FROM town WHERE id = 7; SELECT * FROM shop; COMMIT' 2,1
  gives 'SELECT * FROM clerk WHERE id = 1' 1,,,ROM
  printf '2,5\n8,1\n2,6\n' | ndb-import --table=shop --max-rejects=1 || true
  gives 'SELECT count(*) FROM shop' 3
}

@test "an index without a name finds a free one" {
  sql 'CREATE TABLE named (id INT PRIMARY KEY, a INT, side INT UNIQUE, note TEXT, INDEX (a));
    ALTER TABLE named RENAME COLUMN a TO b; ALTER TABLE named ADD a INT; ALTER TABLE named ADD INDEX (a);
    ALTER TABLE named ADD UNIQUE (a)'
  refused 'ALTER TABLE named ADD INDEX (a)' a_2
  sql 'DROP INDEX a_2 ON named; DROP INDEX a_3 ON named; DROP INDEX side_2 ON named; DROP TABLE named'
}

@test "a unique index may be called side, whether it or the side table comes first" {
  long='hex(zeroblob(30000))'
  sql "CREATE TABLE s1 (id INT PRIMARY KEY AUTO_INCREMENT, n INT, note TEXT, CONSTRAINT side UNIQUE (n));
    CREATE TABLE s2 (id INT PRIMARY KEY, n INT, CONSTRAINT SIDE UNIQUE (n)); ALTER TABLE s2 ADD note TEXT;
    CREATE TABLE s3 (id INT PRIMARY KEY, n INT, note TEXT); CREATE UNIQUE INDEX side ON s3 (n);
    CREATE TABLE s4 (id INT PRIMARY KEY, n INT, note INT, CONSTRAINT side UNIQUE (n)); ALTER TABLE s4 MODIFY note TEXT"
  for t in s1 s2 s3 s4; do
    sql "TRUNCATE TABLE $t; INSERT INTO $t VALUES (1, 7, $long); ALTER TABLE $t ADD more INT; ALTER TABLE $t RENAME TO r$t"
    refused "INSERT INTO r$t (id, n) VALUES (2, 7)" unique
    gives "SELECT note = $long FROM r$t WHERE n = 7" 1
    sql "DROP INDEX side ON r$t; INSERT INTO r$t (id, n) VALUES (2, 7); DROP TABLE r$t"
  done
}

@test "the single user can make alterations that read all rows" {
  sql "CREATE TABLE alone (id INT PRIMARY KEY, n INT, old TEXT, kept TEXT);
    INSERT INTO alone VALUES (1, 1, hex(zeroblob(30000)), NULL), (2, 2, NULL, 'kept')"
  ndb-mgm single-user enter 50
  run timeout 60 ndb-sql -c "nodeid=50,$NDB_CONNECTSTRING" -e 'ALTER TABLE alone MODIFY n BIGINT' \
    -e 'ALTER TABLE alone DROP COLUMN old' -e 'ALTER TABLE alone ADD UNIQUE (n), ADD CHECK (n > 0)'
  ndb-mgm single-user exit
  echo "$output"
  [ "$status" -eq 0 ]
  gives 'SELECT * FROM alone ORDER BY id' '1,1, 2,2,kept'
  refused 'INSERT INTO alone VALUES (3, 2, NULL)' unique
  has_no_parts() { [ "$(stored_rows alone\$side)" -eq 0 ]; }
  until_true has_no_parts
}

@test "AUTO_INCREMENT never gives a number twice, and CHECK holds for every writer" {
  sql 'CREATE TABLE a (id INT PRIMARY KEY AUTO_INCREMENT, n INT CHECK (n > 0), at DATETIME NOT NULL DEFAULT CURRENT_TIMESTAMP)'
  gives 'INSERT INTO a (n) VALUES (1), (1); SELECT last_insert_rowid()' 2
  gives 'INSERT INTO a (id, n) VALUES (50, 1); DELETE FROM a; INSERT INTO a (n) VALUES (1); SELECT id FROM a' 51
  seq 3 | xargs -P3 -I{} sh -c 'seq 2000 | ndb-import --quiet --table=a --columns=n'
  refused 'UPDATE a SET n = n - 1' "check 'a_chk_1'"
  echo 0 | ndb-import --table=a --columns=n 2>&1 | grep CHECK
  refused 'ALTER TABLE a ADD CHECK (n < 2000)' 'n < 2000'
  refused 'ALTER TABLE a ADD CHECK (n < random())' non-deterministic
  gives 'SELECT count(*), min(n) FROM a' 6001,1
}

@test "long values are written, compared, dumped, moved with their rows, and leave no parts behind" {
  sql "CREATE TABLE doc (id INT PRIMARY KEY, n INT, a TEXT, b BLOB);
    INSERT INTO doc VALUES (1, 1, printf('%.*c', 100000, 'x'), randomblob(3000000)), (2, 2, hex(randomblob(9000)), randomblob(19000)),
      (3, 3, '', x'ff006e64629c516c6f6e67e70bc486fe$(printf '%048d' 0)')"
  gives "SELECT id, length(b) FROM doc WHERE a > 'xx' AND a < 'y'" 1,3000000
  parts=$(stored_rows doc\$side)
  [ "$parts" -eq 107 ]
  ndb-sql --format=csv -e 'SELECT * FROM doc ORDER BY id' >"$DIR/docs.csv"
  refused 'INSERT INTO doc VALUES (1, 1, NULL, randomblob(99999))' exists
  sql 'UPDATE doc SET id = id + 10; ALTER TABLE doc MODIFY n BIGINT; UPDATE doc SET id = id - 10; DELETE FROM doc WHERE id = 2'
  ndb-import --table=doc --header "$DIR/docs.csv"
  ndb-sql --format=csv -e 'SELECT * FROM doc ORDER BY id' | cmp - "$DIR/docs.csv"
  [ "$(stored_rows doc\$side)" -eq "$parts" ]
  sql 'ALTER TABLE doc DROP b'
  [ "$(stored_rows doc\$side)" -eq 4 ]
  sql "UPDATE doc SET a = 'short'"
  [ "$(stored_rows doc\$side)" -eq 0 ]
}

@test "an UPDATE sees what its earlier rows have done" {
  sql 'CREATE TABLE chain (id INT PRIMARY KEY, up INT REFERENCES chain (id) ON UPDATE CASCADE);
    INSERT INTO chain VALUES (1, 1), (2, 1), (3, 2), (4, 3); UPDATE chain SET id = id + 10;
    BEGIN; UPDATE chain SET id = id + 10; COMMIT'
  gives 'SELECT * FROM chain ORDER BY id' '21,21 22,21 23,22 24,23'
  sql "CREATE TABLE pair (id INT PRIMARY KEY, v TEXT); INSERT INTO pair VALUES (1, 'a'), (2, 'b'); UPDATE OR REPLACE pair SET id = id + 1"
  gives 'SELECT v FROM pair WHERE id = 2' a
}

@test "REPLACE deletes children, and .schema lists parents first" {
  sql 'CREATE TABLE elder (id INT PRIMARY KEY); CREATE TABLE younger (id INT PRIMARY KEY REFERENCES elder (id) ON DELETE CASCADE);
    INSERT INTO elder VALUES (1), (2), (3), (4); INSERT INTO younger VALUES (2), (3), (4); ALTER TABLE elder MODIFY id BIGINT;
    UPDATE OR REPLACE elder SET id = 2 WHERE id = 1; REPLACE INTO elder VALUES (3)'
  gives 'SELECT id FROM younger' 4
  [ "$(echo .schema | ndb-sql | grep -om 1 'elder\|younger')" = elder ]
}

@test "REPLACE is a deletion for every foreign key, and never an update" {
  for actions in 'ON DELETE RESTRICT' 'ON DELETE RESTRICT ON UPDATE CASCADE' 'ON UPDATE CASCADE' 'ON UPDATE SET NULL'; do
    sql "CREATE TABLE owner (id INT PRIMARY KEY, u INT UNIQUE); CREATE TABLE pet (id INT PRIMARY KEY, u INT REFERENCES owner (u) $actions);
      INSERT INTO owner VALUES (1, 10); INSERT INTO pet VALUES (1, 10)"
    run sql 'REPLACE INTO owner VALUES (1, 11)'
    [[ $status -eq 1 && $output == *"refers to the row"* ]]
    run sql 'REPLACE INTO owner VALUES (1, 10)'
    if [[ $actions == *RESTRICT* ]]; then [ "$status" -eq 1 ]; else [ "$status" -eq 0 ]; fi
    gives 'SELECT u FROM pet' 10
    sql 'DROP TABLE pet; DROP TABLE owner'
  done
}

@test "defaults keep all digits, and checks compare times as times" {
  sql "CREATE TABLE fine (t TIME PRIMARY KEY CHECK (t BETWEEN '9:00:00' AND '20:00:00'), d DATETIME CHECK (d > '2020-01-01'),
    u BIGINT UNSIGNED DEFAULT 18446744073709551615, m DECIMAL(22, 2) DEFAULT -12345678901234567.89); INSERT INTO fine (t) VALUES ('10:00:00')"
  gives 'SELECT u, m FROM fine' 18446744073709551615,-12345678901234567.89
  refused "INSERT INTO fine (t) VALUES ('100:00:00')" 9009
  refused "INSERT INTO fine (t, d) VALUES ('11:00:00', '2020-01-01')" 9009
  refused "CREATE TABLE odd (id INT PRIMARY KEY, n INT DEFAULT '1x')" 'not a value of its type'
}

@test "random statements give the same answers as in a local SQLite database" {
  python3 "$BATS_TEST_DIRNAME/differential.py" --statements "${NDB_STATEMENTS:-3000}" --seed "${NDB_SEED:-1}"
}

@test "the order-entry example keeps its invariants" {
  "$BATS_TEST_DIRNAME/../../examples/orders.py" --seconds 2 --extension "$NDB_BIN/ndb_sqlite"
}

@test "a fully replicated table has all rows on every node group, and follows the groups" {
  numbers f 500
  sql 'ALTER TABLE f FULLY_REPLICATED=1; UPDATE f SET n = 0 WHERE id = 7; ALTER TABLE f ADD m INT DEFAULT 3'
  copies() { ndb-reorg plan --table=f --format=json | jq -c '[.. | select(.groups_before? and .table != "f") | [.groups_before[], .rows]]'; }
  [ "$(copies)" = '[[0,500],[1,500]]' ]
  gives 'SELECT * FROM f WHERE id = 7' 7,0,w7,3
  ndb-reorg start --table=f --drain=1 --wait
  [ "$(copies)" = '[]' ]
  ndb-reorg start --table=f --drain=1 --wait
  [ "$(copies)" = '[]' ]
  sql 'ALTER TABLE f ADD CHECK (n >= 0)' # which brings the copies back
  ndb-reorg start --table=f --drain=1 --wait
  [ "$(copies)" = '[]' ]
  ndb-reorg start --table=f --wait
  [ "$(copies)" = '[[0,500],[1,500]]' ]
}

@test "with several jobs, wait waits for all, and cancel needs a name" {
  numbers slow 20000
  first=$(ndb-reorg start --table=slow --drain=1 --rate=10 --format=json | jq '.jobs[0].id')
  ndb-reorg start --table=bank --drain=1
  run ndb-reorg cancel
  [[ $status -eq 1 && $output == *"jobs $first, $((first + 1)) have not ended"* ]]
  ndb-reorg cancel --job=$((first + 1))
  run ndb-reorg wait --timeout=1
  [[ $status -eq 7 && $output == *"job $first "* ]]
  ndb-reorg cancel
  run ndb-reorg wait --job="$first"
}

@test "a failed change of a key keeps its row; cascades follow each other; bounds are rounded outwards" {
  numbers k 2
  refused 'UPDATE OR FAIL k SET id = 9' 'exists'
  gives 'SELECT count(*) FROM k' 2
  gives 'CREATE TABLE vertex (id INT PRIMARY KEY); INSERT INTO vertex VALUES (1), (2), (3);
    CREATE TABLE edge (a INT REFERENCES vertex ON UPDATE CASCADE, b INT REFERENCES vertex ON UPDATE CASCADE, PRIMARY KEY (a, b));
    INSERT INTO edge VALUES (1, 2); UPDATE vertex SET id = id - 1 WHERE id IN (1, 2, 3); SELECT * FROM edge' 0,1
  gives 'CREATE TABLE rounded (id INT PRIMARY KEY, x FLOAT, INDEX by_x (x)); INSERT INTO rounded VALUES (1, 16777216);
    SELECT id FROM rounded WHERE x < 16777217' 1
}

@test "an idle session does not write to a table that has given its name away" {
  numbers live 1
  numbers fresh 1
  {
    echo 'INSERT INTO live (id) VALUES (2);'
    until_true gives 'SELECT count(*) FROM live' 2 >&2
    ndb-sql -e 'ALTER TABLE live RENAME TO retired; ALTER TABLE fresh RENAME TO live' >&2
    sleep 0.2 # idle
    echo 'INSERT INTO live (id) VALUES (3);'
  } | ndb-sql
  gives 'SELECT id FROM live ORDER BY id' '1 3'
}

@test "no name of a column makes the catalog unreadable" {
  sql 'CREATE TABLE odd (id INT PRIMARY KEY, a INT, "$dropped 1" INT); ALTER TABLE odd DROP a'
  sql 'ALTER TABLE odd ADD a INT' # the dropped column gets a name that is free
  gives 'SELECT count(*) FROM odd' 0
  gives 'INSERT INTO odd VALUES (1, 2, 30); SELECT a + "$dropped 1" FROM odd' 32
}

@test "AUTO_INCREMENT continues behind the rows after a pause, and after a restore" {
  sql 'CREATE TABLE counted (id INT AUTO_INCREMENT PRIMARY KEY, b BLOB); INSERT INTO counted VALUES (NULL, zeroblob(70000))'
  sql 'ALTER TABLE counted MODIFY id INT; INSERT INTO counted (id) VALUES (2), (50); ALTER TABLE counted MODIFY id INT AUTO_INCREMENT'
  gives 'INSERT INTO counted (id) VALUES (NULL); SELECT max(id) FROM counted' 51
  ndb-mgm backup start --wait --to="$BATS_TEST_TMPDIR"
  run ndb-restore "$BATS_TEST_TMPDIR" --replace --exclude-tables=cuonted
  [[ $status == 1 && $output == *"no table 'cuonted'"* ]]
  sql 'UPDATE counted SET id = 9 WHERE id = 1'
  run ndb-restore "$BATS_TEST_TMPDIR" --table=counted
  [[ $status != 0 && $output == *"cannot share a long value"* ]]
  sql 'DROP TABLE counted; CREATE TABLE counted (id INT AUTO_INCREMENT PRIMARY KEY, b BLOB); INSERT INTO counted (id) VALUES (NULL)'
  ndb-restore "$BATS_TEST_TMPDIR" --table=counted --replace
  gives 'INSERT INTO counted (id) VALUES (NULL); SELECT max(id) FROM counted' 52
  run ndb-import --table=counted --input-format=json < <(printf '{"id":60}\n\0\0{"id":61}\n')
  [ "$status" -eq 1 ]
}

@test "a definition takes effect as it is written, or is refused" {
  refused 'CREATE TABLE cut (' 'error'
  for type in '2,5' '70,2' 0; do refused "CREATE TABLE typo (id INT PRIMARY KEY, d DECIMAL($type) DEFAULT 0)" 'digits'; done
  refused 'CREATE TABLE temp.elsewhere AS SELECT 1 id' 'CREATE TEMP TABLE'
  ndb-sql -e 'CREATE TEMP TABLE twin AS SELECT 1 id; CREATE TABLE twin AS SELECT * FROM temp.twin'
  refused 'INSERT INTO twin VALUES (1)' 'exists already'
  ndb-sql -e 'CREATE TABLE rekeyed (id INT PRIMARY KEY, code INT NOT NULL, v DOUBLE); INSERT INTO rekeyed VALUES (1, 1, 100000)' \
    -e 'ALTER TABLE rekeyed ADD UNIQUE (id), DROP PRIMARY KEY, ADD PRIMARY KEY (code), MODIFY v BIGINT'
  refused 'INSERT INTO rekeyed VALUES (1, 2, 0)' 'unique'
  ndb-sql -e 'CREATE TABLE recased (id INT PRIMARY KEY AUTO_INCREMENT, v INT, CHECK (v + 1 > 0))' \
    -e 'ALTER TABLE recased MODIFY ID BIGINT AUTO_INCREMENT; INSERT INTO recased (v) VALUES (1)'
  refused 'ALTER TABLE recased MODIFY v DECIMAL(9,2)' 'would round'
}

# It counts processor time, because a busy machine can delay any step.
@test "the costliest check that is accepted keeps no voter busy for an election timeout" {
  ndb-sql -e 'CREATE TABLE costly (id INT PRIMARY KEY)'
  seq 300 | ndb-import --table=costly --quiet
  timeout 120 ndb-sql -e "ALTER TABLE costly ADD CHECK (trim(hex(zeroblob(1000)), replace(hex(zeroblob(1000)), '0', '1') || '0') = '')"
  longest=$(sed -nE 's/.*\(([0-9]+)\.[0-9]+ ms of the processor.*/\1/p' "$DIR"/{mgmd,node?}.log | sort -n | tail -n 1)
  [ "${longest:-0}" -lt 500 ]
}

@test "a table whose name has many bytes in few characters can be rebuilt" {
  name=$(printf '表%.0s' {1..42})
  ndb-sql -e "CREATE TABLE \"$name\" (id INT PRIMARY KEY, v INT); INSERT INTO \"$name\" VALUES (1, 2)"
  ndb-sql -e "ALTER TABLE \"$name\" MODIFY v BIGINT"
  gives "SELECT v FROM \"$name\"" 2
}

@test "a check that is too costly for ALTER TABLE is still taken by CREATE TABLE, as a restore needs it" {
  wide="CHECK (coalesce($(seq -s , 13), id) > 0)"
  ndb-sql -e "CREATE TABLE wide (id INT PRIMARY KEY, $wide); CREATE TABLE narrow (id INT PRIMARY KEY)"
  refused "ALTER TABLE narrow ADD $wide" 'too many arguments'
}
