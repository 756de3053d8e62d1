#!/usr/bin/env bats
# Fixed statements give the right answers: the files of tests/sql, and what a comparison with InnoDB cannot show.
load ../cli/cluster
load engine
load engine_compare

setup_file() { start_comparison; }
teardown_file() { stop_sql; }

@test "the small cases of tests/sql give InnoDB's answers" { compare_sql --only=small "$SQL_FILES"/*.sql; }

@test "the runner reports each kind of difference, a lost server and a hang" {
  run compare_sql /dev/stdin <<'SQL'
--case differences
SET @odd = @@log_bin AND NOT @@ndb_shortcuts; CREATE TABLE t (n INT) ENGINE=MEMORY;
SELECT @odd;
INSERT INTO t SELECT 7 FROM dual WHERE @odd;
SET @sum = ~0 + @odd;
--messages
DO 1 / (1 - @odd);
--case expectations
SELEKT 1;
--error 1062
DO 1;
--rows 2
SELECT 1;
--case lost
KILL connection_id(); DO 1;
SQL
  [ "$status" = 3 ]
  [[ $output == *'FAILED (5)'*'OFF, binary log'*'+[1 affected]'*'+error 1690'*'+Warning 1365'*'stored rows'*'+7'* ]]
  [[ $output == *'FAILED (3)'*'error 1064'*'no error'*"'1' instead of '2'"*'the server was lost'* ]]
  run compare_sql --timeout=1 /dev/stdin <<<'DO sleep(600);'
  [[ $status == 3 && $output == *'no answer'* ]]
  run compare_sql /dev/stdin <<<$'--eror 1062\nDO 1;'
  [ "$status" = 2 ]
}

@test "ndb_shortcuts turns the shortcuts on and off" {
  new_database
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, k INT NOT NULL); INSERT INTO t VALUES (1, 1), (2, 2), (3, 2), (4, 5)'
  taken() { on 1 "SHOW STATUS WHERE variable_name RLIKE '^Ndb_(pushed|batched)'"; }
  for query in 'SELECT sum(k) FROM t' 'SELECT id FROM t WHERE k = 2' 'SELECT * FROM (SELECT sum(k) FROM t) d' \
    'SELECT 1 + (SELECT max(k) FROM t)' 'SELECT b.k FROM t a LEFT JOIN t b FORCE INDEX (PRIMARY) ON b.id = a.k'; do
    before=$(taken)
    on 1 "SET ndb_shortcuts = OFF; $query"
    [ "$(taken)" = "$before" ]
    on 1 "$query"
    [ "$(taken)" != "$before" ]
  done
}

@test "every character keeps its bytes, also on a second server" {
  new_database
  for set in sjis cp932 ujis eucjpms big5 gbk euckr armscii8 tis620 cp1250 swe7 latin1; do
    on 1 "SET sql_mode = ''; CREATE TABLE $set (id INT PRIMARY KEY, s TEXT CHARSET $set, bytes BLOB);
          INSERT INTO $set SELECT n, s, s FROM (
            SELECT seq DIV 4096 n, group_concat(char(IF(seq > 65535, seq % 32768 + 0x8F8000, seq) USING $set) SEPARATOR '') s
            FROM seq_1_to_98303 GROUP BY n) d"
    gives 2 "SELECT sum(length(s)) > 60000, min(hex(s) = hex(bytes)) FROM $set" '1 1'
  done
  fails 1 'ALTER TABLE sjis CONVERT TO CHARSET utf8mb4, ALGORITHM = NOCOPY' 1846 "column 's'"
  gives 1 "UPDATE sjis SET s = 'あ'; ALTER TABLE sjis CONVERT TO CHARSET utf8mb4; SELECT DISTINCT s FROM sjis" 'あ'
}

@test "another client stores the bytes of a default that is no text" {
  new_database
  on 1 "$(statements_of columns --case 'no text')"
  ndb-sql -e "INSERT INTO $DB.t (n, p, next) VALUES (3, NULL, 4)"
  gives 2 'SELECT hex(a) FROM t WHERE n = 3' FFFE
}

@test "a duplicate draws no warning about the commit" {
  new_database
  on 1 'CREATE TABLE t (id INT PRIMARY KEY)'
  run on 1 'INSERT INTO t VALUES (1); INSERT INTO t VALUES (1)' --show-warnings
  [[ $output == *'ERROR 1062'* && $output != *COMMIT* ]]
}

@test "no table gets into a database that does not exist" {
  new_database
  on 1 'CREATE TABLE t (id INT PRIMARY KEY)'
  for statement in 'CREATE TABLE nowhere.t (id INT)' 'CREATE TABLE nowhere.t LIKE t' 'RENAME TABLE t TO nowhere.t' \
    'ALTER TABLE t RENAME TO nowhere.t'; do
    fails 1 "$statement" 1049
  done
  gives 2 "SHOW DATABASES LIKE 'nowhere'; SHOW TABLES" t
}

@test "definitions that InnoDB refuses or treats otherwise draw a warning" {
  new_database
  warns() { [[ $(on 1 "$1" --show-warnings) == *"$2"* ]]; }
  warns "CREATE TABLE p (id INT KEY) PARTITION BY HASH (id) (PARTITION a DATA DIRECTORY '/nowhere', PARTITION b)" 'no effect'
  warns 'ALTER TABLE p REBUILD PARTITION a, a' twice
  on 1 'CREATE TABLE c (id INT, CONSTRAINT up FOREIGN KEY (id) REFERENCES p (id))'
  warns 'CREATE TABLE d (id INT, CONSTRAINT up FOREIGN KEY (id) REFERENCES p (id))' "named 'up'"
  warns 'CREATE TABLE tree (id INT PRIMARY KEY, up INT REFERENCES tree (id) ON UPDATE CASCADE)' 'its own table'
  on 1 "CREATE TABLE kind (e ENUM('a', 'b') PRIMARY KEY, n INT, v TINYINT AS (n))"
  warns 'ALTER TABLE kind FORCE' 'virtual column'
  run on 1 "CREATE TABLE list (id INT PRIMARY KEY, up INT REFERENCES list (id) ON DELETE CASCADE); ALTER TABLE list FORCE;
            CREATE TABLE same (e ENUM('a', 'b') REFERENCES kind (e) ON UPDATE CASCADE)" --show-warnings
  [[ $status == 0 && -z $output ]]
}

@test "a table needs a stored column" {
  new_database
  fails 1 'CREATE TABLE computed (n INT AS (1))' 1235 'only virtual columns'
}

@test "a table does not become a sequence" {
  new_database
  on 1 'CREATE SEQUENCE s; CREATE TABLE t SELECT * FROM s LIMIT 0'
  fails 1 'ALTER TABLE t SEQUENCE = 1' 1235
  gives 2 'SELECT count(*) FROM t' 0
}

@test "foreign keys are shown in the order of their names, with what their parent has" {
  new_database
  on 1 'CREATE TABLE p (a INT KEY);
        CREATE TABLE c (b INT KEY, CONSTRAINT f_a FOREIGN KEY (b) REFERENCES p (A), CONSTRAINT f FOREIGN KEY (b) REFERENCES p (a))'
  [[ $(on 2 'SHOW CREATE TABLE c' | tr -d '`') == *'CONSTRAINT f F'*'CONSTRAINT f_a F'*'p (a)'* ]]
  gives 1 "SET foreign_key_checks = 0; DROP TABLE p; SELECT DISTINCT unique_constraint_name
           FROM information_schema.referential_constraints WHERE constraint_schema = '$DB'" NULL
}

@test "a foreign key is shown with the quotes in its names doubled" {
  new_database
  # shellcheck disable=SC2016 # these are SQL's quotes
  local key='CONSTRAINT `f``g` FOREIGN KEY (`a``b`) REFERENCES `p` (`id`)'
  on 1 "CREATE TABLE p (id INT KEY); CREATE TABLE c (\`a\`\`b\` INT KEY, $key)"
  [[ $(on 2 'SHOW CREATE TABLE c') == *"$key"* ]]
}
