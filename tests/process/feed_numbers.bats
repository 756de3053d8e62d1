#!/usr/bin/env bats
# AUTO_INCREMENT in two clusters that write to each other.

setup() {
  load ../cli/cluster
  load live
  lone_cluster && B=$NDB_CONNECTSTRING B_DIR=$DIR
  lone_cluster && A=$NDB_CONNECTSTRING
  set -o pipefail
}
teardown() {
  finish
  DIR=$B_DIR finish
}

lone_cluster() {
  REPLICAS=1 start_mgmd 1
  start_node 1 --initial
  ndb-mgm wait --timeout=60
  ndb-sql -e 'CREATE TABLE t (id INT PRIMARY KEY AUTO_INCREMENT, who VARCHAR(9))'
}
copy() { ndb-changes -c "$1" --from="$(ndb-apply -c "$2" --position)" | ndb-apply -c "$2" --conflicts=last-epoch-wins; }
both_ways() { copy "$A" "$B" && copy "$B" "$A"; }
insert() { ndb-sql -c "${!1}" -e "INSERT INTO t (who) VALUES ('$1')"; }
value() { ndb-sql -c "$1" --format=tsv -e "$2" | tail -n +2 | xargs; }
rows() { value "$1" 'SELECT * FROM t ORDER BY id'; }
steps() { ndb-config -c "$1" set AutoIncrementIncrement="$2" AutoIncrementOffset="$3"; }

@test "two clusters that have numbered nothing share the numbers by themselves" {
  both_ways
  insert A && insert B
  both_ways
  [[ $(rows "$A") == @(1 A 2 B|1 B 2 A) && $(rows "$B") == "$(rows "$A")" ]]
}

@test "otherwise both directions are refused before they write, and the commands that they name fix that" {
  insert A
  ndb-sql -c "$B" -e "INSERT INTO t VALUES (5, 'B')"
  run copy "$B" "$A"
  [[ $status -eq 1 && $output == *"table 't' has AUTO_INCREMENT"* && $(rows "$A") == '1 A' ]]
  run copy "$A" "$B"
  [[ $status -eq 1 && $(rows "$B") == '5 B' ]]
  [[ $output =~ "run 'ndb-config set "([^\']*)"' for the source and 'ndb-config set "([^\']*)"' for this cluster" ]]
  # shellcheck disable=SC2086
  ndb-config -c "$A" set ${BASH_REMATCH[1]} && ndb-config -c "$B" set ${BASH_REMATCH[2]}
  both_ways
  insert A && insert B
  both_ways
  [[ $(value "$A" 'SELECT count(*) FROM t') -eq 4 && $(rows "$B") == "$(rows "$A")" ]]
}

@test "a source that numbers rows without having taken its share is refused, but not in one direction" {
  copy "$A" "$B"
  insert A
  run copy "$A" "$B"
  [[ $status -eq 1 && $output == *'can give out the same numbers'* && -z $(rows "$B") ]]
  ndb-changes -c "$A" | ndb-apply -c "$B"
  [ "$(rows "$B")" = '1 A' ]
}

@test "numberings that overlap are refused, and left as they are" {
  steps "$A" 2 1 && steps "$B" 4 3
  run copy "$A" "$B"
  [[ $status -eq 1 && $output == *'can give out the same numbers'* ]]
  steps "$B" 4 2
  copy "$A" "$B"
}

@test "an import and a session that was open before obey the numbering, and no counter goes back" {
  mkfifo "$DIR/statements"
  ndb-sql -c "$B" <"$DIR/statements" 3>&- &
  session=$!
  exec 5>"$DIR/statements"
  echo "INSERT INTO t VALUES (2, 'given');" >&5
  has_begun() { [ -n "$(rows "$B")" ]; }
  until_true has_begun
  steps "$A" 10 3 && steps "$B" 10 7
  seq 300 | sed 's/.*/A/' | ndb-import -c "$A" --table=t --columns=who --quiet
  [ "$(value "$A" 'SELECT count(*), min(id), max(id), sum(id % 10 = 3) FROM t')" = '300 3 2993 300' ]
  ndb-sql -c "$A" --durable -e 'DELETE FROM t WHERE id > 3'
  echo "INSERT INTO t (who) VALUES ('B');" >&5
  exec 5>&-
  wait "$session"
  copy "$B" "$A" 2>&1 | grep '0 lost a conflict' # its counter is the later write, and the lower one
  insert A
  [[ $(rows "$A") =~ ^'2 given 3 A 7 B '3[0-9][0-9]3' A'$ ]]
}
