#!/usr/bin/env bats
# Rows that data nodes keep packed: those with many NULLs, or with COMPRESSED columns.
load ../cli/cluster
load engine
load engine_beside

setup_file() { start_sql --sql-servers=2 --set=FragmentLogFileSize=4M --set=NoOfFragmentLogFiles=3; }
teardown_file() { stop_sql; }
setup() { new_database; }

COLUMNS="id INT PRIMARY KEY, k INT, $(printf 'n%s BIGINT, ' {1..30}) doc LONGTEXT COMPRESSED, v VARCHAR(900) COMPRESSED, KEY (k)"
fill() {
  echo "INSERT INTO $1 (id, k, n7, doc, v) SELECT seq, seq % 7, nullif(seq % 2, 0),
          repeat(md5(seq), if(seq % 100, seq % 40, 3000)), if(seq % 3, repeat(seq, 100), NULL) FROM seq_1_to_$2"
}
bytes_of() { on 1 "ANALYZE TABLE $1; SELECT data_length FROM information_schema.tables WHERE table_schema = '$DB' AND table_name = '$1'" | tail -1; }
checkpoint() { find "$DIR/box" -path '*ndb_1_fs*' -name 'checkpoint.????' | sort | tail -1; }
rewrite_until_checkpoint() {
  local before
  before=$(checkpoint)
  for _ in {1..200}; do
    on 1 'UPDATE t SET n1 = 1; UPDATE t SET n1 = NULL'
    [ "$(checkpoint)" = "$before" ] || return 0
  done
  false
}

@test "statements find in packed rows what InnoDB finds" {
  like innodb <<END
CREATE TABLE t ($COLUMNS);
$(fill t 300 | tr '\n' ' ');
SELECT count(*), sum(length(doc)), sum(crc32(v)), count(n7), max(n30) FROM t;
SELECT id, md5(doc), md5(v) FROM t WHERE n7 IS NULL AND id % 50 = 0 ORDER BY id;
SELECT count(*) FROM t WHERE doc LIKE '%c4ca%' OR v LIKE '22%';
SELECT a.id, md5(b.doc) FROM t a JOIN t b ON b.k = a.id WHERE b.id < 40 ORDER BY 1, b.id;
SELECT id, md5(doc) FROM t WHERE k = 3 AND id < 99 ORDER BY id FOR UPDATE;
UPDATE t SET n30 = id, n7 = NULL WHERE k = 1;
UPDATE t SET $(printf 'n%s = 1, ' {1..30}) doc = 'short', v = NULL WHERE k = 2;
UPDATE t SET doc = concat(doc, doc), k = k + 1 WHERE id % 5 = 0;
ALTER TABLE t ADD late TEXT COMPRESSED;
UPDATE t SET late = repeat('late', id) WHERE k = 4;
ALTER TABLE t DROP v;
BEGIN;
DELETE FROM t WHERE k = 5;
ROLLBACK;
DELETE FROM t WHERE k = 6;
ALTER TABLE t ADD UNIQUE (n30, id);
SELECT id, k, n1, n7, n30, md5(doc), md5(late) FROM t ORDER BY id;
END
}

@test "they are small, also in parts and after a restart, a reorganisation and a restore" {
  on 1 "CREATE TABLE t ($COLUMNS); $(fill t 3000); CREATE TABLE theirs ($COLUMNS) ENGINE = InnoDB; $(fill theirs 3000)"
  local raw
  raw=$(on 1 'SELECT sum(length(doc)) FROM t')
  holds() {
    local sum="SELECT count(*), sum(crc32(concat_ws(':', id, k, n7, n30, doc, v))) FROM"
    [ "$(on 1 "$sum t")" = "$(on 1 "$sum theirs")" ]
    (($(bytes_of t) < raw / 8))
  }
  holds
  rewrite_until_checkpoint
  ndb-mgm rolling-restart
  holds
  ndb-sandbox add --nodes=2 3>&-
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --wait
  ndb-reorg verify --all
  holds
  ndb-mgm backup start --wait --to="$DIR/backups"
  on 1 'DROP TABLE t'
  ndb-restore "$DIR/backups" --include-databases="$DB"
  holds
}

@test "rows stay compressed when their column is dropped, and their definition cannot be dropped" {
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, k INT, doc TEXT COMPRESSED, other LONGTEXT);
        INSERT INTO t SELECT seq, seq, repeat(md5(seq), 800), if(seq < 9, repeat(md5(seq), 3000), NULL) FROM seq_1_to_200"
  run ndb-sql -e "ALTER TABLE $DB.t DROP SERVER DEFINITION"
  [[ $status -ne 0 && $output == *'first remove COMPRESSED'* ]]
  on 1 'ALTER TABLE t DROP doc, ALGORITHM = INSTANT; UPDATE t SET k = k + 1'
  (($(bytes_of t) < 300000))
  on 1 'OPTIMIZE TABLE t'
  ndb-mgm rolling-restart
  (($(bytes_of t) < 300000))
  gives 1 'SELECT sum(k - id), sum(length(other)) FROM t' '200 768000'
}
