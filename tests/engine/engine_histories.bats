#!/usr/bin/env bats
# The checks `bank` and list-append through two SQL servers, under kill -9, reorganisations and ALTER TABLE.
load ../cli/cluster
load engine
load engine_traffic

setup_file() {
  start_sql
  ndb-sandbox add --nodes=2 >&2
  ndb-nodegroup create --nodes=3,4 >&2
}
teardown_file() { stop_sql; }
setup() { new_database; }
teardown() { stop_traffic; }

# widen SERVER, narrow SERVER: each rebuilds both tables.
widen() { on "$1" "ALTER TABLE lists MODIFY elements TEXT NOT NULL; ALTER TABLE account MODIFY balance BIGINT"; }
narrow() { on "$1" "ALTER TABLE lists MODIFY elements VARCHAR(4000) NOT NULL; ALTER TABLE account MODIFY balance INT"; }

# move_slowly [OPTION..]: returns in the middle of a reorganisation.
move_slowly() {
  has_moved_rows() { ndb-reorg status --format=json | jq -e '.rows_moved > 0' >/dev/null; }
  ndb-reorg start --all --rate=3 "$@"
  until_true has_moved_rows
}
finish_move() {
  ndb-reorg set --rate=0
  ndb-reorg wait
}

# crash DATA-NODE SQL-SERVER: both return.
crash() {
  until_voters 5
  kill_server "ndb_$1"
  traffic_goes_on
  kill_server "sql/$2"
  start_again
  traffic_goes_on
}

@test "no violation while servers are killed, rows move and tables are rebuilt; the check finds a lost element" {
  open_bank
  open_lists
  widen 1
  move_slowly --drain=1
  crash 1 2
  finish_move
  on 2 "ALTER TABLE lists ALGORITHM=INPLACE, REORGANIZE PARTITION; ALTER TABLE lists ADD note INT, ADD KEY (note)"
  close_bank "$SERVER_LOST"
  check_lists

  run "$BIN/tests/ndb-history" < <(sed -E '/^final/s/( [0-9]+) [0-9]+$/\1/' "$DIR/$DB.history")
  [[ $status -eq 1 && $output == *' is missing in list '* ]]
}

outlast_lease() { without_server "$1" 'CREATE OR REPLACE TABLE passed (n INT); DO sleep(1)'; }

@test "no server works under old objects, accounts or locks, and no event runs twice, while servers pause and die" {
  rules_hold 'outlast_lease 1' 'crash 2 2'
}

# bats test_tags=long
@test "the same in many rounds" {
  for _ in $(seq "${NDB_ROUNDS:-12}"); do
    faults+=("outlast_lease $((RANDOM % 2 + 1))" "crash $((RANDOM % 4 + 1)) $((RANDOM % 2 + 1))")
  done
  rules_hold "${faults[@]}"
}

# bats test_tags=long
@test "no violation in many rounds, in which a server also dies in its own ALTER TABLE" {
  open_bank
  open_lists
  for round in $(seq "${NDB_ROUNDS:-12}"); do
    server=$((RANDOM % 2 + 1)) other=$((3 - server))
    echo "round $round"
    move_slowly --drain=$((round % 2))
    crash $((RANDOM % 4 + 1)) "$server"
    finish_move

    widen "$other" 3>&- &
    sleep "0.$((RANDOM % 4))$((RANDOM % 10))" # any moment is right
    kill_server "sql/$other"
    wait $! || true
    start_again
    outcome=$(ndb-reorg wait 2>&1) || [[ $outcome == *'its ALTER TABLE has ended'* ]] # before its commit, the job is undone
    narrow "$server"

    on "$other" "ALTER TABLE lists ALGORITHM=INPLACE, REORGANIZE PARTITION; ALTER TABLE account FORCE" 3>&- &
    reorganisation=$!
    until_voters 5
    kill_server "ndb_$((RANDOM % 4 + 1))"
    traffic_goes_on
    start_again
    wait "$reorganisation"
  done
  close_bank "$SERVER_LOST"
  check_lists
  ndb-reorg verify --all
}
