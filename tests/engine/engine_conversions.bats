#!/usr/bin/env bats
# ALTER TABLE .. MODIFY gives InnoDB's values or InnoDB's error for every pair of column types, online or by a copy.
load ../cli/cluster
load engine

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }

# matrix [OPTION..]
matrix() { python3 "$BATS_TEST_DIRNAME/conversions.py" "$@" "$DB" "$(socket_of 1)" "$(socket_of 2)"; }

@test "everyday conversions are online" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, n INT, name VARCHAR(10), note VARCHAR(100), day DATE, colour ENUM('red', 'green'));
        INSERT INTO t VALUES (1, -7, 'tea', 'hot', '2024-02-29', 'green')"
  for column in "n BIGINT" "name VARCHAR(300)" "note TEXT" "day DATETIME" "colour ENUM('red', 'green', 'blue')"; do
    on 1 "ALTER TABLE t MODIFY $column, ALGORITHM=INPLACE, LOCK=NONE"
  done
  gives 2 "SELECT * FROM t" "1 -7 tea hot 2024-02-29 00:00:00 green"
}

@test "the error value of an ENUM never becomes its empty member" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, e ENUM('a', '')); INSERT INTO t VALUES (1, '')"
  on 1 "SET sql_mode = ''; INSERT INTO t VALUES (2, 'other')"
  gives 2 "SELECT id, e + 0, length(e) FROM t ORDER BY id" "1 2 0;2 0 0"
}

@test "the error value of an ENUM, surplus blanks and a surrogate do not stop a change" {
  on 1 "CREATE TABLE t (e ENUM('a', 'b'), v VARCHAR(100), s VARBINARY(9)); SET sql_mode = '';
        INSERT INTO t VALUES ('other', 'ab     ', X'EDA08061')"
  on 1 "ALTER TABLE t MODIFY e ENUM('b', 'a'), MODIFY v VARCHAR(3), LOCK=NONE; ALTER TABLE t MODIFY s VARCHAR(2)"
  gives 2 'SELECT e + 0, hex(v), hex(s) FROM t' '0 616220 EDA08061'
  fails 1 'ALTER TABLE t MODIFY v VARCHAR(2)' 1265
}

@test "a column of ascii keeps bytes above 127, and finds and sorts them as InnoDB does" {
  local engine answers=()
  for engine in InnoDB NDBCLUSTER; do
    on 1 "DROP TABLE IF EXISTS t;
          CREATE TABLE t (k VARCHAR(600) PRIMARY KEY, c CHAR(2) COLLATE ascii_bin DEFAULT X'80', u VARCHAR(3), body TEXT,
                          KEY (c), UNIQUE (u(2)), KEY (body(3))) CHARSET ascii ENGINE=$engine;
          INSERT IGNORE INTO t VALUES (X'C3A9', X'C3A9', X'C3A961', repeat(X'E9', 65535)), (X'E3A9', '~', X'C3A962', ''),
                                      (repeat(X'FF', 600), X'FF', X'C3AA', X'80'), ('z', '?', '??', '?');
          INSERT INTO t (k) VALUES (X'E3A9');
          ALTER TABLE t MODIFY k VARCHAR(700), MODIFY body MEDIUMTEXT"
    answers+=("$(on 1 "SELECT md5(k), hex(c), hex(u), md5(body) FROM t ORDER BY k;
                       SELECT hex(c) FROM t FORCE INDEX (c) WHERE c > '?' ORDER BY c DESC;
                       SELECT hex(max(u)), count(*) FROM t IGNORE INDEX (c) WHERE c LIKE '__';
                       SELECT hex(c) FROM t WHERE k = _ascii X'C3A9'; SELECT hex(c) FROM t WHERE body LIKE _ascii X'E925'")")
    fails 1 'ALTER TABLE t MODIFY u VARCHAR(3) CHARSET utf8mb4' 1366
  done
  diff <(echo "${answers[0]}") <(echo "${answers[1]}")
  gives 2 "SELECT length(body) FROM t WHERE k = X'C3A9'" 65535
  fails 1 "INSERT INTO t (k) VALUES ('é')" 1366
}

@test "a long value of ascii with bytes above 127 ends a rebuild" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, body MEDIUMTEXT CHARSET ascii);
        INSERT INTO t VALUES (1, repeat('a', 70000)), (2, repeat(X'E9', 70000))"
  fails 1 'SET max_statement_time = 120; ALTER TABLE t MODIFY body LONGTEXT CHARSET utf8mb4, LOCK=NONE' 1366
  gives 2 "DELETE FROM t WHERE id = 2; ALTER TABLE t MODIFY body LONGTEXT CHARSET utf8mb4; SELECT length(body) FROM t" 70000
}

@test "an index on an ENUM shows its direction, and sorts by the members' numbers" {
  on 1 "CREATE TABLE t (e ENUM('z', 'a'), KEY (e DESC)); INSERT INTO t VALUES ('a'), ('z')"
  [[ $(on 2 'SHOW CREATE TABLE t') == *' DESC)'* ]]
  gives 2 'SELECT e FROM t FORCE INDEX (e) ORDER BY e DESC' 'a;z'
}

@test "a sample of the pairs of types" { matrix --sample=160 --seed=1; }

# bats test_tags=long
@test "all pairs of types" { matrix; }
