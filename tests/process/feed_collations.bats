#!/usr/bin/env bats
# Keys with a collation, and indexes on long values, in a second cluster and in backups.
load pipeline

@test "a second cluster and a backup take all spellings of a key for one row" {
  long="replace(hex(zeroblob(20000)), '00', 'é')"
  ndb-sql -e "CREATE TABLE w (k VARCHAR(9) PRIMARY KEY, body TEXT, UNIQUE start (body(2))) CHARSET utf8mb4;
    INSERT INTO w VALUES ('abc', 'a' || $long), ('gone', NULL), ('back', 'b' || $long)"
  copy
  ndb-sql -e "BEGIN; UPDATE w SET k = 'ABC' WHERE k = 'abc'; DELETE FROM w WHERE k IN ('GONE', 'back');
    INSERT INTO w VALUES ('Bäck', 'B' || $long); COMMIT; UPDATE w SET k = 'Abc ' WHERE k = 'abc'"
  copy
  equal w
  ndb-sql -e 'CREATE INDEX longer ON w (body(9))'
  copy
  equal w
  ndb-mgm backup start --wait --to="$BATS_TEST_TMPDIR"
  ndb-restore -c "$TARGET" --table=w --rename=w:u "$BATS_TEST_TMPDIR"
  diff <(rows "$SOURCE" w) <(rows "$TARGET" u)
  for table in w u; do
    run ndb-sql -c "$TARGET" -e "INSERT INTO $table VALUES ('new', 'AE')"
    [[ $status -eq 1 && $output == *'error 893'* ]]
  done
}
