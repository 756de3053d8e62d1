#!/usr/bin/env bats
# How fast a reorganisation works: set at its start, changed while it runs, paused.

setup_file() {
  load cluster
  load ../process/live
  start_cluster 1 2 3:free 4:free
  load_rows 20000
  ndb-nodegroup create --nodes=3,4
}
teardown_file() {
  load cluster
  stop_cluster
}
setup() {
  load cluster
  load ../process/live
}

job() { ndb-reorg status --format=json | json "$1"; }

@test "a slow job, paused, resumed, and let go" {
  [[ "$(ndb-reorg start --table=t --rate=500)" == "started job 1"* ]]
  moves() { [ "$(job 'j["rows_moved"] > 0 and bool(j["seconds_left"])')" = True ]; }
  until_true moves
  [ "$(job 'j["phase"], j["rate"], j["paused"]')" = "('copying', 500, False)" ]
  [ "$(ndb-reorg pause)" = "job 1 is paused" ]
  [ "$(ndb-reorg pause)" = "nothing to do: job 1 is paused already" ]
  [[ "$(ndb-mgm why)" == *"job 1 is paused, copying, "*" %, and keeps table 't' waiting; 'ndb-reorg resume --job=1' continues it" ]]
  rests() { [ "$(for _ in 1 2 3 4 5 6 7 8; do job 'j["rows_moved"]'; done | sort -u | wc -l)" = 1 ]; }
  until_true rests
  [[ "$(ndb-reorg status)" == *"copying (paused)"* ]]
  [ "$(ndb-reorg resume)" = "job 1 runs" ]
  rested=$(job 'j["rows_moved"]')
  goes_on() { [ "$(job 'j["rows_moved"]')" -gt "$rested" ]; }
  until_true goes_on
  [ "$(job 'j["state"]')" = running ]
  ndb-reorg set --rate=0
  ndb-reorg wait --timeout=60
  [ "$(ndb-sql --format=tsv -e 'SELECT count(*), sum(n) FROM t' | tail -n 1)" = $'20000\t200010000' ]
  [ "$(ndb-reorg set --rate=5)" = "nothing to do: no reorganisation is running" ]
}

@test "beside clients, a job follows what they wait for, and ends" {
  start_traffic
  traffic_goes_on
  ndb-reorg start --table=t --drain=1 --max-p99=5ms --wait --timeout=120
  prove
}

@test "a pace that is none is refused" {
  for words in '--rate=fast' '--rate=-1' '--max-p99=5' '--max-p99=ms' '--max-p99=2h' ''; do
    # shellcheck disable=SC2086
    run ndb-reorg set $words
    echo "$words: $status $output"
    [ "$status" -eq 2 ]
  done
  run ndb-reorg start --table=t --max-p99=soon
  [[ "$status" -eq 2 && "$output" == *"write it like 5ms, 800us or 1s"* ]]
  run ndb-reorg pause --job=77
  [[ "$status" -eq 1 && "$output" == *"77"* ]]
}
