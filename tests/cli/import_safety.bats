#!/usr/bin/env bats
# ndb-import stores nothing of an ambiguous file, and a repetition doubles no row. One cluster for the file.

source "$BATS_TEST_DIRNAME/cluster.bash"

setup_file() {
  REPLICAS=1 start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait --timeout=60
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY, word VARCHAR(20), n INT, day DATE)' \
    -e 'CREATE TABLE numbered (id INT AUTO_INCREMENT PRIMARY KEY, n INT)' -e 'CREATE TABLE keyless (n INT)' \
    -e 'CREATE TABLE timed (n INT, at DATETIME(6) DEFAULT CURRENT_TIMESTAMP(6), PRIMARY KEY (n, at))'
}
teardown_file() { stop_cluster; }
setup() {
  cd "$BATS_TEST_TMPDIR" || return 1
  export XDG_STATE_HOME=$PWD
  ndb-sql -e 'DELETE FROM t; DELETE FROM numbered; DELETE FROM keyless; DELETE FROM timed'
}

count() { ndb-sql --format=tsv -e "SELECT count(*) FROM $1" | tail -n 1; }
has_rows() { [ "$(count "$1")" -ge "$2" ]; }
add() { ndb-import --quiet --columns=n --table="$1" "${@:2}"; }
# says STATUS WORDS COMMAND..
says() {
  run "${@:3}"
  echo "${*:3}: $status $output"
  [[ $status -eq $1 && $output == *"$2"* ]]
}

@test "an ambiguous row far into the last file: nothing is stored, and the message names the option" {
  printf '0,x,1,2026-01-02\n' >first.csv
  while IFS='|' read -r separator row option; do
    { seq -f '%g,some longer words,1,2026-01-02' 40000 && printf '%b\n' "$row"; } | tr , "$separator" >last.txt
    says 1 "$option" ndb-import --table=t --quiet first.csv last.txt
    [[ $output == *40001* && $(count t) == 0 ]]
  done <<'CASES'
,|50000,NULL,1,|--null
,|50000,Jos\xe9,1,|--encoding
,|50000,x,1.000,|--decimal
,|50000,x,1,01/02/2026|--date-order
,|50000,a\\\\b,1,|--dialect
,|word,id,n,day|--repeated-headers
\t|50000,C:\\new,1,|--dialect
\t|50000,C:\\users,1,|--dialect
\t|50000,"x",1,|--dialect
CASES
}

@test "from a pipe, it stops at the first ambiguous row, whatever --max-rejects allows" {
  says 1 --null ndb-import --table=t --columns=id,word --quiet --max-rejects=9 < <(
    echo 1,x
    until_true has_rows t 1 >&2
    printf '2,NULL\n3,y\n'
  )
  [ "$(count t)" = 1 ]
}

@test "rows with new keys: a file with a bad line stores nothing, and each success appends" {
  for table in numbered keyless timed; do
    { seq 500 && echo 1O; } >a.csv
    says 1 a.csv:501 add $table a.csv
    [ "$(count $table)" = 0 ]
    sed -i s/1O/0/ a.csv
    add $table a.csv
    add $table <a.csv
    [ "$(count $table)" = 1002 ]
  done
  [ -z "$(ls ndb/imports)" ]
}

@test "rows with new keys: after a failure in a pipe, the repetition is refused until the table is empty" {
  for table in numbered keyless timed; do
    says 1 'a repetition is refused' add $table < <(seq 500 && echo 1O)
    before=$(count $table)
    says 1 'would be stored twice' add $table < <(seq 501)
    [ "$(count $table)" = "$before" ]
    ndb-sql -e "DELETE FROM $table"
    seq 501 | add $table
    [ "$(count $table)" = 501 ]
  done
}

@test "rows with new keys: an import that cannot print its result has failed, too" {
  ndb-sql -e 'DELETE FROM keyless'
  seq 3 >three
  if add keyless <three >/dev/full; then false; fi
  says 1 'would be stored twice' add keyless <three
  ndb-sql -e 'DELETE FROM keyless'
  add keyless <three
}

@test "rows with new keys: a running import hinders no other, a killed one does, also after a rebuild" {
  mkfifo pipe
  ndb-import --quiet --columns=n --table=numbered pipe 3>&- &
  local pid=$!
  exec 5>pipe
  seq 10 >&5
  until_true has_rows numbered 10
  seq 5 | add numbered
  kill -KILL $pid
  wait $pid || true
  exec 5>&-
  ndb-sql -e 'ALTER TABLE numbered MODIFY n BIGINT'
  says 1 "remove '$(echo "$PWD"/ndb/imports/*)'" add numbered < <(seq 10)
  echo 1000,1 | ndb-import --table=numbered --quiet # it has its own key
  seq 5 | add keyless
  [ "$(count numbered)" = 16 ]
  rm ndb/imports/*
  seq 10 | add numbered
}

@test "rows with new keys are not stored without a record, which needs no home" {
  touch file
  XDG_STATE_HOME=$PWD/file says 1 XDG_STATE_HOME add keyless <<<1
  [ "$(count keyless)" = 0 ]
  record=$(env -u HOME -u XDG_STATE_HOME ndb-import --table=keyless --keep-record --format=json <<<1 | json 'j["record"]')
  [[ $record == /var/tmp/ndb-$(id -u)/* ]]
  rm "$record"
}

@test "ndb_import does not store its first file again after its second one has failed" {
  local program=("$BIN/ndb-compat/ndb_import" main keyless.1.txt keyless.2.txt)
  seq 3 >keyless.1.txt
  echo x >keyless.2.txt
  says 1 'with success: 1 with failure: 1' "${program[@]}"
  echo 4 >keyless.2.txt
  says 1 'would be stored twice' "${program[@]}"
  [ "$(count keyless)" = 3 ]
  ndb-sql -e 'DELETE FROM keyless'
  "${program[@]}"
  [[ $(count keyless) == 4 && -z $(ls ndb/imports) ]]
}

@test "a name that begins with a digit does not make a header a row" {
  ndb-sql -e 'CREATE TABLE texts (a VARCHAR(40), b VARCHAR(40))'
  for file in 'region,2023\nnorth,1500\nsouth,2010\neast,7' 'Name,2nd name\nAnn,Marie' 'item,2023-Q1\ntea,17' '1st,2nd\n3,4'; do
    printf '%b\n' "$file" >header.csv
    says 1 --no-header ndb-import --table=texts header.csv
  done
  [ "$(count texts)" -eq 0 ]
  for file in 'north,2023\nsouth,2024' 'north,17\nsouth,none' 'Ann,12 Main St\nBob,7 High St' '9f86d0,a\nab12cd,b' \
    '2026-01-02,up\n2026-01-03,down'; do
    printf '%b\n' "$file" >rows.csv
    ndb-import --quiet --table=texts rows.csv
  done
  [ "$(count texts)" -eq 10 ]
}
