#!/usr/bin/env bats
# Programs that write without MariaDB, on tables and objects that MariaDB has defined.
load ../cli/cluster
load engine

setup_file() { start_sql --nodes=1 --sql-servers=1 --set=TimeBetweenGlobalCheckpoints=200; }
teardown_file() {
  ndb-sandbox destroy --dir="$DIR/other" 2>/dev/null || true
  stop_sql
}
setup() { new_database; }

import() { ndb-import --table="$DB.$1" --quiet "${@:2}"; }
# refuses TEXT COMMAND..
refuses() {
  local said
  if said=$("${@:2}" 2>&1); then echo "did not fail: ${*:2}" && return 1; fi
  [[ $said == *"$1"* ]] || { echo "$said" && false; }
}

@test "ndb-import stores what LOAD DATA stores in MariaDB's own types, or rejects it" {
  local n=0 type value
  while IFS='|' read -r type value; do
    n=$((n + 1))
    on 1 "CREATE TABLE t$n (id INT PRIMARY KEY, v $type); INSERT IGNORE INTO t$n VALUES (1, NULL)"
    if on 1 "UPDATE t$n SET v = '$value'" 2>/dev/null; then
      printf '2\t%s\n' "$value" | import t$n --dialect=mysql
      gives 1 "SELECT count(*), count(DISTINCT v) FROM t$n" '2 1'
    else
      refuses "column 'v'" import t$n --dialect=mysql <<<$'2\t'"$value"
    fi
  done <<'EOF'
UUID|123e4567-e89b-12d3-a456-426655440000
UUID|01020304-0506-7708-890a-0b0c0d0e0f10
UUID|01020304-0506-4708-090a-0b0c0d0e0f10
UUID|01020304-0506-8708-090a-0b0c0d0e0f10
INET6|2001:db8::1
INET6|2001:db8:::1
INET4|10.0.0.1
DECIMAL(5,2) UNSIGNED|-1
DOUBLE UNSIGNED|-1
FLOAT(5,2)|123456.7
FLOAT(5,2)|1.237
POINT|POINT(1 2)
EOF
}

@test "ndb-import reads the fields of SELECT *, and no program stores NULL for a default that only MariaDB computes" {
  local n=0 columns
  for columns in 'v INT AS (id + 1), w INT' 'w INT, h INT INVISIBLE' 'v INT AS (id + 1), w INT, h INT INVISIBLE'; do
    n=$((n + 1))
    on 1 "CREATE TABLE t$n (id INT PRIMARY KEY, $columns); INSERT INTO t$n (id, w) VALUES (1, 7)"
    on 1 "SELECT * FROM t$n; DELETE FROM t$n" >"$DIR/rows"
    import t$n --dialect=mysql "$DIR/rows"
    gives 1 "SELECT w FROM t$n" 7
  done
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, token CHAR(36) DEFAULT uuid(), at TIMESTAMP NULL DEFAULT now())'
  refuses 'only MariaDB can compute' import t --header <<<$'id\n1'
  refuses 'only MariaDB can compute' ndb-sql -e "INSERT INTO $DB.t (id) VALUES (1)"
  ndb-sql -e "INSERT INTO $DB.t (id, token) VALUES (1, NULL)"
  gives 1 'SELECT id, token, at > 0 FROM t' '1 NULL 1'
}

@test "ndb-sql takes no view's name, and moves no table away from its triggers" {
  on 1 'CREATE VIEW v AS SELECT 1; CREATE TABLE t (id INT PRIMARY KEY); CREATE TRIGGER g BEFORE INSERT ON t FOR EACH ROW SET NEW.id = 7'
  refuses 'is a view' ndb-sql -e "CREATE TABLE $DB.v (id INT PRIMARY KEY)"
  refuses 'is a view' ndb-sql -e "ALTER TABLE $DB.t RENAME TO $DB.v"
  refuses 'has triggers' ndb-sql -e "ALTER TABLE $DB.t RENAME TO u"
  ndb-sql -e "ALTER TABLE $DB.t RENAME TO $DB.u"
  gives 1 'INSERT INTO u VALUES (1) RETURNING id' 7
}

@test "a restore doubles no rows of a copied table without a key, and its schema has working sequences" {
  on 1 'CREATE TABLE t (n INT); INSERT INTO t VALUES (10), (20), (30); CREATE SEQUENCE s START WITH 5'
  ndb-mgm backup start --wait --to="$DIR/$DB"
  on 1 'DELETE FROM t WHERE n = 10'
  ndb-restore --quiet "$DIR/$DB" --table="$DB.t"
  on 1 'ALTER TABLE t FORCE, ALGORITHM=COPY'
  refuses 'would be there twice' ndb-restore --quiet "$DIR/$DB" --table="$DB.t"
  gives 1 'SELECT sum(n) FROM t' 60
  ndb-restore --quiet "$DIR/$DB" --only=schema --include-databases="$DB" --rewrite-database="$DB,${DB}_empty"
  gives 1 "SELECT nextval(${DB}_empty.s), count(*) FROM ${DB}_empty.t" '5 0'
}

@test "a second cluster puts a copy in its table's place at once, and a write that misses the copy is a conflict" {
  local first=$NDB_CONNECTSTRING second socket
  ndb-sandbox start --dir="$DIR/other" --nodes=1 --sql-servers=1 --set=TimeBetweenGlobalCheckpoints=200 >&2 3>&-
  read -r second socket < <(eval "$(ndb-sandbox env --dir="$DIR/other")" && echo "$NDB_CONNECTSTRING $NDB_SQL_SOCKETS")
  NDB_SQL_SOCKETS+=" $socket"
  pass() {
    ndb-changes -c "$1" --definitions --table="$DB".{t,c} --from="$(ndb-apply -c "$2" --position)" |
      ndb-apply -c "$2" --conflicts=last-epoch-wins --keep-dropped 2>>"$DIR/applied"
  }
  both() { pass "$first" "$second" && pass "$second" "$first"; }
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE TABLE c (id INT PRIMARY KEY, p INT REFERENCES t (id));
        INSERT INTO t VALUES (1, 1)'
  both
  on 1 'ALTER TABLE t MODIFY n BIGINT, ALGORITHM=COPY'
  on 2 'INSERT INTO t VALUES (2, 2)'
  both
  grep "table '$DB.t', key {\"id\":2}.* copied the table" "$DIR/applied"
  grep "table '$DB.t': replaced by its copy" "$DIR/other/ndb_49_cluster.log"
  on 2 'ALTER TABLE t ADD m INT; INSERT INTO t VALUES (3, 3, 3); INSERT INTO c VALUES (1, 3)'
  fails 2 'INSERT INTO c VALUES (2, 2)' 1452
  both
  for server in 1 2; do gives $server 'SELECT * FROM t ORDER BY id; SHOW TABLES' '1 1 NULL;3 3 3;c;t'; done
}

@test "without --definitions, a second cluster keeps the triggers of a table that its source truncates or copies" {
  local second socket
  ndb-sandbox destroy --dir="$DIR/other" 2>/dev/null || true
  ndb-sandbox start --dir="$DIR/other" --nodes=1 --sql-servers=1 --set=TimeBetweenGlobalCheckpoints=200 >&2 3>&-
  read -r second socket < <(eval "$(ndb-sandbox env --dir="$DIR/other")" && echo "$NDB_CONNECTSTRING $NDB_SQL_SOCKETS")
  NDB_SQL_SOCKETS+=" $socket"
  from=$(ndb-changes --from=now | tail -n 1 | jq .epoch)
  pass() { ndb-changes --table="$DB".{t,u} --table=mysql.ndb_objects --from="$1" | ndb-apply -c "$second" "${@:2}"; }
  for t in t u; do
    on 1 "CREATE TABLE $t (id INT PRIMARY KEY, a VARCHAR(9)); CREATE TRIGGER of_$t BEFORE INSERT ON $t FOR EACH ROW SET NEW.a = 7"
  done
  pass "$from" --accept-losses # the objects of earlier tests
  until_true gives 2 "SELECT count(*) FROM information_schema.triggers WHERE trigger_schema = '$DB'" 2
  on 1 'ALTER TABLE t MODIFY a INT; TRUNCATE u; INSERT INTO t (id) VALUES (1); INSERT INTO u (id) VALUES (1); CREATE VIEW v AS SELECT 1'
  pass "$(ndb-apply -c "$second" --position)"
  until_true gives 2 'SELECT * FROM v' 1
  gives 2 'INSERT INTO t (id) VALUES (2); INSERT INTO u (id) VALUES (2); SELECT t.a, u.a FROM t JOIN u USING (id)' '7 7;7 7'
}
