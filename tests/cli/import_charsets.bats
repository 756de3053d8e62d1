#!/usr/bin/env bats
# ndb-import reads the files that MariaDB writes in its character sets. MariaDB's own conversion is the oracle.
load cluster
load sql_server

setup_file() {
  REPLICAS=1 start_mgmd 1
  start_node 1
  ndb-mgm wait --timeout=60
  start_sql_server "$DIR/sql"
  through_mariadb -e 'CREATE DATABASE d COLLATE utf8mb4_bin;
    CREATE TABLE d.t (name VARCHAR(20), id INT, s TEXT, b BLOB, bits BIT(16), PRIMARY KEY (name, id))'
}
teardown_file() { stop_cluster; }

# The codes that MariaDB and iconv read differently, in hexadecimal: the first and the last one of each run.
declare -gA DIFFERENT=([armscii8]='a1-a2 ad fe-ff' [cp866]=fc-fd [dec8]=a0 [euckr]=a2e8 [geostd8]='80 fd' [greek]=a1-a2
  [big5]='a145 a14e a1c2 a1e3 a1f2-a1f3 a241-a242 a244 a246-a247 c6a1-c7fc' [hebrew]=af [koi8u]=95 [macroman]='c6 f0'
  [sjis]='815f-8161 817c 8191-8192 81ca' [tis620]=80-9f [ujis]='a1c0 f5a1-fefe 8fa2b7 8ff5a1-8ffefe')

# refuses CHARSET CODE
refuses() {
  { printf 'refused\t1\t' && basenc --base16 --decode <<<"${2^^}" && echo; } >"$DIR/refused.txt"
  run ndb-import --table=d.t --columns=name,id,s --dialect=mysql --encoding="$1" "$DIR/refused.txt"
  echo "$1 $2: $status $output"
  [[ $status -ne 0 && $output == *'line 1 '*--encoding* ]]
}

# reads CHARSET FIRST_to_LAST..: every character with such a code arrives, as do NULL and the bytes of binary values. The
# codes of DIFFERENT are refused.
reads() {
  local codes bytes=NULL,NULL alike=TRUE span
  for span in ${DIFFERENT[$1]-}; do
    refuses "$1" "${span%-*}"
    refuses "$1" "${span#*-}"
    alike+=" AND seq NOT BETWEEN 0x${span%-*} AND 0x${span#*-}"
  done
  codes=$(printf ' UNION ALL SELECT seq FROM seq_%s' 0_to_255 "${@:2}")
  # In armscii8, two codes mean one sign.
  if [[ $# -eq 1 && $1 != armscii8 ]]; then bytes="GROUP_CONCAT(CHAR(seq)), MAX(seq)"; fi
  through_mariadb d -e "SET sql_mode = '';
    CREATE TEMPORARY TABLE known (id INT, s TEXT CHARSET $1, b BLOB, bits BIT(16));
    INSERT INTO known SELECT seq DIV 256, GROUP_CONCAT(c, 'n' SEPARATOR ''), $bytes
      FROM (SELECT seq, CONVERT(CHAR(seq) USING $1) c FROM (${codes#* ALL}) codes) characters
      WHERE $alike AND CHAR_LENGTH(c) = 1 AND HEX(CONVERT(c USING utf8mb4)) NOT IN ('3F', 'EFBFBD') GROUP BY 1;
    INSERT INTO known (id) VALUES (-1);
    SELECT '$1', known.* FROM known INTO OUTFILE '$DIR/$1.txt' CHARACTER SET $1;
    SELECT id, HEX(CONVERT(s USING utf8mb4)), b, bits FROM known ORDER BY id" >"$DIR/expected"
  [ "$(wc -c <"$DIR/expected")" -gt 500 ]
  ndb-import --table=d.t --dialect=mysql --encoding="$1" "$DIR/$1.txt"
  through_mariadb d -e "SELECT id, HEX(s), b, bits FROM t WHERE name = '$1' ORDER BY id" | diff - "$DIR/expected"
}
TWO_BYTES=33024_to_65535 THREE_BYTES=9412864_to_9437183

@test "latin1 and sjis" {
  reads latin1
  reads sjis $TWO_BYTES
}

# bats test_tags=long
@test "the other character sets" {
  for name in armscii8 ascii cp{1250,1251,1256,1257,850,852,866} dec8 geostd8 greek hebrew hp8 koi8{r,u} latin{2,5,7} \
    mac{ce,roman} tis620; do reads "$name"; done
  for name in big5 cp932 euckr gb2312 gbk; do reads $name $TWO_BYTES; done
  for name in ujis eucjpms; do reads $name $TWO_BYTES $THREE_BYTES; done
}

@test "files of other programs keep the standard's letters, and bytes that may be text are refused" {
  printf 'other,1,\xfc\n' | ndb-import --table=d.t --columns=name,id,s --encoding=cp866
  printf 'other,2,\x81\x5f\x5c\n' | ndb-import --table=d.t --columns=name,id,s --encoding=sjis
  run ndb-import --table=d.t --columns=name,id,b --encoding=sjis --dialect=mysql <<<$'other\t3\t\x82\xa0'
  [[ $status -ne 0 && $output == *'export the table in utf8mb4'* ]]
  [ "$(through_mariadb d --raw -e "SELECT s FROM t WHERE name = 'other'" | paste -sd ' ')" = "№ ＼\\" ]
}

@test "a file without a byte order mark needs an encoding that names the order" {
  printf 'wide,1,Grüße\n' | iconv -f UTF-8 -t UTF-16BE >"$BATS_TEST_TMPDIR/wide"
  for encoding in utf16 UTF-16 ucs2; do
    run ndb-import --table=d.t --columns=name,id,s --encoding=$encoding "$BATS_TEST_TMPDIR/wide"
    [[ $status -ne 0 && $output == *--encoding=UTF-16BE* ]]
  done
  ndb-import --table=d.t --columns=name,id,s --encoding=UTF-16BE "$BATS_TEST_TMPDIR/wide"
  [ "$(through_mariadb d -e "SELECT s FROM t WHERE name = 'wide'")" = Grüße ]
}
