#!/usr/bin/env bats
# InnoDB's overrides, flags and settings: each has a verdict, and these are the effects that a comparison cannot show.
load ../cli/cluster
load engine
load engine_compare

setup_file() { start_comparison; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() { close_session; }

ROOT=$BATS_TEST_DIRNAME/../..
verdicts() { python3 -B "$BATS_TEST_DIRNAME/innodb_verdicts.py" --socket="$(socket_of 2)" "$@"; }
# warns STATEMENTS TEXT: exactly once
warns() {
  local got
  got=$(on 1 "$1" --show-warnings)
  [ "$(grep -c "^Warning.*$2" <<<"$got")" = 1 ] || { printf 'statement: %s\ngot:       %s\n' "$1" "$got" && false; }
}
is_silent() {
  local got
  got=$(on 1 "$1" --show-warnings)
  [[ $got != *Warning* ]] || { echo "$got" && false; }
}

@test "each override, call and flag of InnoDB has a verdict" {
  source=$("$ROOT/scripts/mariadb" innodb) || skip "Debian does not serve InnoDB's source"
  verdicts source "$source"
  run verdicts --file=<(grep -v cmp_ref "$BATS_TEST_DIRNAME/innodb-verdicts.tsv") source "$source"
  [[ $status == 1 && $output == *'method cmp_ref has no verdict'* ]]
}

@test "each variable of InnoDB has a verdict, and the warnings and refusals are true" {
  verdicts server
  run verdicts --file=/dev/null server
  [[ $status == 1 && $output == *'variable innodb_strict_mode has no verdict'* ]]
}

@test "a server logs the options of InnoDB that have no effect" {
  verdicts options "$BIN/mariadb"
  run grep 'has no effect' "$DIR/box/sql/1.log"
  [ "$status" = 1 ]
}

# bats test_tags=long
@test "so it does for encryption" {
  "$ROOT/scripts/mariadb" unpack mariadb-server
  verdicts options "$BIN/mariadb" --key-plugin="$ROOT/build/mariadb/packages/usr/lib/mysql/plugin/file_key_management.so"
}

@test "exactly the table options that InnoDB refuses draw a warning" { verdicts table-options; }

@test "an UPDATE through several aliases changes the rows that it has selected" {
  for key in 'INT PRIMARY KEY' 'VARCHAR(9) PRIMARY KEY' 'INT NOT NULL UNIQUE'; do
    on 1 "CREATE OR REPLACE TABLE t (id $key, name CHAR(1), n INT); CREATE OR REPLACE VIEW v AS SELECT * FROM t"
    for shortcuts in ON OFF; do
      fill="SET ndb_shortcuts = $shortcuts; DELETE FROM t; INSERT INTO t VALUES (1, 'a', 0), (2, 'b', 0), (3, 'c', 0)"
      rows='SELECT * FROM t ORDER BY id'
      warns "$fill; $rows; UPDATE t a STRAIGHT_JOIN v b SET a.id = a.id - 1, b.n = 1 WHERE b.name <> 'b'" 'two aliases'
      gives 1 "$rows" '0 a 1;1 b 0;2 c 1'
      gives 1 "$fill; UPDATE t a, t b, t c SET a.id = 7, b.id = 8, c.n = 1 WHERE a.id = 1 AND b.id = 1 AND c.id = 1; $rows" \
        '2 b 0;3 c 0;8 a 1'
      gives 1 "$fill; UPDATE IGNORE t a, t b SET a.id = 2, b.n = 1 WHERE a.id = 1 AND b.id = 1; $rows" '1 a 1;2 b 0;3 c 0'
    done
  done
  is_silent "UPDATE t a, t b SET a.n = 2, b.name = 'x'; UPDATE t a, t b SET a.id = b.id + 9 WHERE a.id = b.id"
}

@test "only the last stage of a backup stops writes on its own server" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, n INT); CREATE SEQUENCE s'
  open_session 1
  for shares in ON OFF; do
    [ "$(say "SET ndb_share_read_lock = $shares; BACKUP STAGE START; BACKUP STAGE BLOCK_DDL")" = "" ]
    on 1 'SET lock_wait_timeout = 0; REPLACE INTO t VALUES (1, nextval(s)); UPDATE t SET n = 1 WHERE id = 1'
    [ "$(say 'BACKUP STAGE BLOCK_COMMIT')" = "" ]
    for statement in 'UPDATE t SET n = 2 WHERE id = 1' 'INSERT INTO t VALUES (2, 2)' 'BEGIN; DELETE FROM t; COMMIT'; do
      fails 1 "SET lock_wait_timeout = 0; $statement" 1205
    done
    [ "$(say 'BACKUP STAGE END; SELECT * FROM t')" = '1 1' ]
  done
}

@test "a load commits no part during a backup" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, body VARBINARY(4000))'
  seq 20000 | sed "s/$/\t$(printf 'x%.0s' {1..3900})/" >"$BATS_TEST_TMPDIR/rows"
  open_session 1
  [ "$(say 'SET ndb_share_read_lock = OFF; BACKUP STAGE START; BACKUP STAGE BLOCK_COMMIT')" = "" ]
  fails 1 "SET lock_wait_timeout = 0; LOAD DATA INFILE '$BATS_TEST_TMPDIR/rows' INTO TABLE t" 1205
  [ "$(say 'BACKUP STAGE END; SELECT count(*) FROM t')" = 0 ]
}

@test "OPTIMIZE TABLE runs beside other users of the table" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY)'
  open_session 1
  [ "$(say 'BEGIN; INSERT INTO t VALUES (1)')" = "" ]
  gives 1 'SET lock_wait_timeout = 0; OPTIMIZE TABLE t' "$DB.t optimize status OK"
  [ "$(say 'COMMIT; SELECT * FROM t')" = 1 ]
}

@test "a change that MariaDB's copy would refuse says how it differs from a copy" {
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, d DECIMAL(6, 3)); CREATE TABLE c (t INT REFERENCES t (id)); INSERT INTO t VALUES (1, 1.255)'
  warns 'ALTER TABLE t MODIFY d DECIMAL(6, 2), RENAME COLUMN id TO k' "rounded in column 'd'"
  gives 1 'SELECT * FROM t' '1 1.26'
}

@test "foreign keys whose order depends on their parent's history draw a warning" {
  on 1 "CREATE TABLE p (id INT PRIMARY KEY, a INT, b INT, KEY (a)); ALTER TABLE p ADD UNIQUE (b)"
  gives 1 "CREATE TABLE c (id INT REFERENCES p (id) ON DELETE CASCADE, a INT REFERENCES p (a)); SHOW WARNINGS" ''
  [[ $(on 1 "CREATE TABLE d (b INT REFERENCES p (b) ON DELETE CASCADE); SHOW WARNINGS") == *"InnoDB's order may differ"* ]]
}

@test "an index that cannot follow a descending key says so" {
  warns 'CREATE TABLE u (id INT, n INT UNIQUE, m INT NOT NULL UNIQUE, PRIMARY KEY (id DESC))' 'in spite of DESC'
  warns 'CREATE TABLE t (id INT, s VARBINARY(3072), PRIMARY KEY (id DESC), KEY (s))' "index 's'"
  is_silent 'ALTER TABLE t ADD n INT, ALGORITHM = INSTANT'
}

@test "a write warns if its LIMIT may depend on InnoDB's padding" {
  gives 1 "CREATE TABLE t (c CHAR(4) COLLATE utf8mb4_nopad_bin PRIMARY KEY); DELETE FROM t; SHOW WARNINGS" ''
  [[ $(on 1 "DELETE FROM t ORDER BY c LIMIT 1; SHOW WARNINGS") == *"would pad column 'c'"* ]]
}

@test "a write warns if its full-text search may find more than InnoDB's" {
  on 1 "CREATE TABLE t (a TEXT, b TEXT, FULLTEXT (a, b)); INSERT INTO t VALUES ('', 'red wine')"
  phrase="MATCH (a, b) AGAINST ('\"red wine\"' IN BOOLEAN MODE)"
  is_silent "SELECT * FROM t WHERE $phrase; DELETE FROM t WHERE MATCH (a, b) AGAINST ('beer')"
  warns "DELETE FROM t WHERE $phrase" overlooks
}

@test "a definition for MyISAM or Aria says what changes its meaning" {
  for options in 'ENGINE=MyISAM ROW_FORMAT=FIXED' 'ENGINE=MyISAM KEY_BLOCK_SIZE=1024' 'ENGINE=Aria ROW_FORMAT=PAGE'; do
    create='SET ndb_local_tables = NDB; CREATE OR REPLACE TABLE t'
    warns "$create (a INT, n INT AUTO_INCREMENT, PRIMARY KEY (a, n)) $options" 'Aria, AUTO_INCREMENT'
    warns "$create (id INT PRIMARY KEY, up INT REFERENCES t (id)) $options" 'foreign keys are enforced'
    warns "$create (s TEXT, FULLTEXT (s)) $options" 'stop words'
    warns "$create (id INT PRIMARY KEY) $options" 'LIKE fails'
    is_silent "$create (id INT PRIMARY KEY) ${options% *}; CREATE TEMPORARY TABLE w LIKE t"
  done
}

@test "with ndb_local_tables = NDB, partitions may name InnoDB" {
  for engine in ENGINE=InnoDB ENGINE=NDB ''; do
    gives 1 "SET ndb_local_tables = NDB;
      CREATE OR REPLACE TABLE t (id INT PRIMARY KEY) $engine PARTITION BY LIST (id) (PARTITION a VALUES IN (1) ENGINE=InnoDB);
      ALTER TABLE t PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (1) ENGINE=InnoDB);
      ALTER TABLE t ADD PARTITION (PARTITION b VALUES LESS THAN (2) ENGINE=InnoDB);
      ALTER TABLE t REORGANIZE PARTITION b INTO (PARTITION c VALUES LESS THAN (3) ENGINE=InnoDB);
      SELECT engine LIKE 'ndb%' FROM information_schema.tables WHERE table_schema = database()" 1
  done
}

@test "the warning about a local table advises only what would share it" {
  warns 'CREATE TABLE a (n INT) ENGINE=Aria PARTITION BY HASH (n)' 'or ndb_local_tables=NDB shares it'
  warns 'CREATE TABLE b (n INT) ENGINE=MEMORY' 'ENGINE=NDB shares it'
  warns 'SET ndb_local_tables = NDB; CREATE TABLE c (n INT) ENGINE=MEMORY' 'ENGINE=NDB shares it'
}
