#!/usr/bin/env bats
# Every kind of definition reaches a second cluster, through a feed and through a backup.
load pipeline

definition() { ndb-sql -c "$1" --format=tsv -e "SHOW CREATE TABLE $2"; }
alike() { diff <(definition "$SOURCE" "$1") <(definition "$TARGET" "$1") && equal "$1"; }

@test "feeds and backups carry a table with every kind of definition, and a cycle" {
  ndb-sql -e "DROP TABLE t, bank; CREATE TABLE t (n INT AUTO_INCREMENT COMMENT 'counts', name VARCHAR(9) COLLATE latin1_bin, raw CHAR(2) CHARSET NONE,
      size ENUM('s','l') DEFAULT 'l', tags SET('x','y'), doc JSON, note TINYTEXT, body TEXT, bytes MEDIUMBLOB, ratio DOUBLE,
      at TIMESTAMP(3) ON UPDATE CURRENT_TIMESTAMP, UNIQUE (name(3), ratio) USING HASH, KEY (body(5) DESC), UNIQUE (n) USING BTREE)
      AUTO_INCREMENT=70 CHARSET=utf8mb4 COMMENT='NDB_TABLE=FULLY_REPLICATED=1';
    INSERT INTO t (name, tags, doc, body) VALUES ('é', 'y,x', '{}', hex(zeroblob(20000))), (NULL, NULL, NULL, NULL), ('z', '', '1', '')"
  copy
  ndb-sql -e "UPDATE t SET size = 'S' WHERE n = 70; DELETE FROM t WHERE n = 71; ALTER TABLE t ADD more SET('a') DEFAULT 'a'"
  copy
  alike t
  for change in "COMMENT 'new', AUTO_INCREMENT=900, MODIFY at TIMESTAMP(3)" 'ADD PRIMARY KEY (n)' 'DROP PRIMARY KEY'; do
    ndb-sql -e "ALTER TABLE t $change; UPDATE t SET note = n || coalesce(note, ''); INSERT INTO t (raw) VALUES ('r')"
    copy
    alike t
  done

  ndb-sql -c "$TARGET" -e 'DROP TABLE t; DROP TABLE ndb_apply_status'
  ndb-sql -e "SET foreign_key_checks=0; CREATE TABLE a (id INT PRIMARY KEY, b INT REFERENCES b, lost INT REFERENCES nowhere);
    CREATE TABLE b (id INT PRIMARY KEY, a INT REFERENCES a); INSERT INTO a VALUES (1, 2, NULL); INSERT INTO b VALUES (2, 1)"
  ndb-mgm backup start --wait --to="$BATS_TEST_TMPDIR"
  ndb-restore -c "$TARGET" --restore-epoch "$BATS_TEST_TMPDIR"
  for table in t a b; do alike "$table"; done
  ndb-sql -e 'SET foreign_key_checks=0; TRUNCATE b; INSERT INTO b VALUES (3, 1); UPDATE a SET b = 3; DELETE FROM t WHERE n = 70'
  copy
  equal t a b
}
