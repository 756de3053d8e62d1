#!/usr/bin/env bats
# Full-text indexes.
load ../cli/cluster
load engine
load engine_beside

setup_file() { start_sql; }
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() { close_session; }

compare() { python3 -B "$BATS_TEST_DIRNAME/fulltext_queries.py" "$(socket_of 1)" "$(socket_of 2)" "$DB" "$1"; }
finds() { gives "$1" "SELECT id FROM t WHERE MATCH (body) AGAINST ('$2' IN BOOLEAN MODE) ORDER BY id" "$3"; }

@test "random searches find the rows that InnoDB finds" { compare 1; }

# bats test_tags=long
@test "so do many more" {
  for seed in {2..20}; do compare "$seed"; done
}

@test "ranks, long values, tables without a key, and changes of the definition are as with InnoDB" {
  like innodb <<'END'
CREATE TABLE t (id INT PRIMARY KEY, body LONGTEXT);
INSERT INTO t VALUES (1, 'green tea'), (2, 'tea tea tea'), (3, 'black coffee'), (4, 'water'), (5, 'green coffee and tea'),
  (6, concat(repeat('filler ', 20000), 'needle in hay'));
SELECT id FROM t WHERE MATCH (body) AGAINST ('tea');
ALTER TABLE t ADD FULLTEXT words (body);
SELECT id, round(MATCH (body) AGAINST ('green tea'), 4) FROM t ORDER BY id;
SELECT id FROM t WHERE MATCH (body) AGAINST ('green tea') LIMIT 1;
SELECT id FROM t WHERE MATCH (body) AGAINST ('"needle in hay"' IN BOOLEAN MODE);
SELECT id FROM t WHERE MATCH (body) AGAINST ('"green tea" @4' IN BOOLEAN MODE) ORDER BY id;
SELECT id FROM t WHERE MATCH (body) AGAINST ('black' WITH QUERY EXPANSION) ORDER BY id;
SELECT id FROM t WHERE MATCH (body) AGAINST ('++tea' IN BOOLEAN MODE) AND 0;
ALTER TABLE t ADD n INT FIRST;
UPDATE t SET n = 1, body = 'milk' WHERE MATCH (body) AGAINST ('needle');
DELETE FROM t WHERE MATCH (body) AGAINST ('+coffee' IN BOOLEAN MODE);
SELECT a.id, b.n FROM t a JOIN t b USING (id) WHERE MATCH (a.body) AGAINST ('milk needle coffee');
RENAME TABLE t TO u;
TRUNCATE u;
SELECT count(*) FROM u WHERE MATCH (body) AGAINST ('tea');
ALTER TABLE u DROP KEY words;
CREATE TABLE k (body VARCHAR(30), FULLTEXT (body));
INSERT INTO k VALUES ('one two'), ('two three'), ('one two');
SELECT * FROM k WHERE MATCH (body) AGAINST ('one');
END
}

@test "a search may follow a range of the table's first ordered index" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body)); INSERT INTO t SELECT seq, concat(seq, 'word') FROM seq_1_to_9"
  gives 2 "SELECT id FROM t FORCE INDEX (PRIMARY) WHERE id > 7 ORDER BY id" '8;9'
  for id in {1..9}; do finds 2 "${id}word" "$id"; done
}

@test "the index changes in the row's transaction, and with a cascade" {
  on 1 "CREATE TABLE p (id INT PRIMARY KEY); INSERT INTO p VALUES (1), (2);
        CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body), FOREIGN KEY (id) REFERENCES p (id) ON DELETE CASCADE)"
  open_session 1
  say "BEGIN; INSERT INTO t VALUES (1, 'first'); SAVEPOINT s; INSERT INTO t VALUES (2, 'second'); ROLLBACK TO s"
  finds 2 'first second' ''
  say COMMIT
  finds 2 'first second' 1
  ndb-sql -e "UPDATE $DB.t SET body = 'third'"
  finds 2 '+third -first' 1
  on 2 "DELETE FROM p; INSERT INTO p VALUES (1); INSERT INTO t VALUES (1, 'fourth')"
  finds 1 third ''
}

@test "an index keeps its stop words for all clients, in a copy and in a backup" {
  use_list="SET innodb_ft_user_stopword_table = '$DB/stop'"
  on 1 "CREATE TABLE stop (value VARCHAR(30)) ENGINE = InnoDB; INSERT INTO stop VALUES ('tea'); $use_list;
        CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body)) SELECT 1 id, 'the tea' body"
  on 2 'ALTER TABLE t ADD n INT, RENAME KEY body TO words, ALGORITHM = COPY'
  ndb-mgm backup start --wait --to="$DIR/with-list"
  on 1 'DROP TABLE t'
  ndb-restore "$DIR/with-list" --include-databases="$DB"
  ndb-sql -e "INSERT INTO $DB.t VALUES (2, 'the tea', 0)"
  finds 2 the '1;2'
  finds 2 'tea*' ''
  create='CREATE OR REPLACE TABLE t (body TEXT, FULLTEXT (body)); SHOW WARNINGS'
  fails 1 "$use_list; INSERT INTO stop SELECT lpad(seq, 30, 'x') FROM seq_1_to_9000; $create" 1235 'shorten the list'
  [[ $(on 1 "$use_list; DROP TABLE stop; $create") == *'no such local table'* ]]
}

@test "the index moves with a reorganisation, and returns with a restore" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body));
        INSERT INTO t SELECT seq, concat('word', seq, ' kind', seq % 100) FROM seq_1_to_3000"
  ndb-sandbox add --nodes=2 3>&-
  ndb-nodegroup create --nodes=3,4
  begin 2 "$(seq -f "UPDATE t SET body = 'changed' WHERE id = %g;" 1 100 3000)"
  ndb-reorg start --all --wait
  outcome
  counts="SELECT count(*) FROM t WHERE MATCH (body) AGAINST ('kind1'); SELECT count(*) FROM t WHERE MATCH (body) AGAINST ('changed');
          SELECT count(*) FROM t WHERE MATCH (body) AGAINST ('word*' IN BOOLEAN MODE)"
  gives 1 "$counts" '0;30;2970'
  ndb-mgm backup start --wait --to="$DIR/backups"
  on 1 'DROP TABLE t'
  ndb-restore "$DIR/backups" --include-databases="$DB"
  gives 2 "$counts" '0;30;2970'
}

@test "in a binary collation, a phrase meets capitals as it does in InnoDB" {
  like innodb <<'END'
CREATE TABLE t (id INT PRIMARY KEY, body TEXT, FULLTEXT (body)) COLLATE utf8mb4_bin;
INSERT INTO t VALUES (1, 'green Tea tea'), (2, 'green Tea'), (3, 'Green tea green'), (4, 'tea green TEA'), (5, 'green tea');
SELECT id FROM t WHERE MATCH (body) AGAINST ('"green tea"' IN BOOLEAN MODE) ORDER BY id;
END
  [ "$(wc -l <"$DIR/innodb")" -gt 2 ]
}
