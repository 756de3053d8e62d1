#!/usr/bin/env bats
# The metrics of a running cluster, as Prometheus reads them and as `ndb-mgm metrics` prints them.

setup_file() {
  load cluster
  load ../process/live
  WEB=$(free_port)
  export WEB MGMD_OPTIONS="--metrics-address=127.0.0.1:$WEB"
  start_cluster 1 2
  load_rows 1000
}
teardown_file() {
  load cluster
  stop_cluster
}
setup() {
  load cluster
  load ../process/live
}

# page PATH [ACCEPT]
page() {
  python3 -c 'import sys, urllib.request as u
print(u.urlopen(u.Request(sys.argv[1], headers={"Accept": sys.argv[2]}), timeout=10).read().decode(), end="")' "http://127.0.0.1:$WEB$1" "${2:-*/*}"
}
read_metrics() { python3 "$BATS_TEST_DIRNAME/exposition.py" "$@"; }
value() { page /metrics | read_metrics text "$1"; }

@test "both formats are valid, and have all metrics of ndb-metrics(7) and no others" {
  nodes_have_told() { [ "$(page /metrics | read_metrics text)" -gt 100 ]; }
  until_true nodes_have_told
  [ "$(page /metrics application/openmetrics-text | read_metrics openmetrics)" -gt 100 ]
  [ "$(ndb-mgm metrics | read_metrics text)" -gt 100 ]
  [ "$(ndb-mgm metrics --openmetrics | read_metrics openmetrics)" -gt 100 ]
  diff <(ndb-mgm metrics | sed -n 's/^# TYPE \([^ ]*\) .*/\1/p') \
    <(sed -n 's/^\.It Li \(ndb_[a-z0-9_]*\) .*/\1/p' "$BATS_TEST_DIRNAME/../../man/ndb-metrics.7")
  if command -v promtool >/dev/null; then ndb-mgm metrics | promtool check metrics; fi
}

@test "rows, requests and their durations are counted where they happen" {
  total() { echo $(("$(value "$1{node=\"1\"}")" + "$(value "$1{node=\"2\"}")")); }
  written() { [ "$(total ndb_node_rows_written_total)" -ge 1000 ]; }
  until_true written
  [ "$(total ndb_node_rows)" -eq 1000 ]
  requests() { value "ndb_node_request_duration_seconds_count{node=\"$1\",kind=\"read\"}"; }
  local before=$(($(requests 1) + $(requests 2)))
  ndb-sql --format=tsv -e 'SELECT n FROM t WHERE id = 1' -e 'SELECT n FROM t WHERE id = 2' -e 'SELECT n FROM t WHERE id = 3'
  more() { [ "$(($(requests 1) + $(requests 2)))" -ge "$((before + 3))" ]; }
  until_true more
  [ "$(value ndb_serving)" = 1 ]
  [ "$(ndb-mgm metrics --format=json | json '[s["value"] for s in j["samples"] if s["name"] == "ndb_tables"]')" = "['2']" ]
}

@test "callers that say nothing, nonsense or too much do no harm" {
  python3 - "$WEB" <<'EOS'
import socket, sys
def open_one(): return socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=10)
silent = [open_one() for _ in range(200)]
for words in (b"stop all\nabort: 1\n\n", b"\0" * 100000, b"GET / HTTP/1.1\r\nContent-Length: 9\r\n\r\n"):
    s = open_one()
    s.sendall(words)
    assert s.recv(100).startswith(b"HTTP/1.1 4"), words[:20]
greedy = open_one()
greedy.sendall(b"GET /metrics HTTP/1.1\r\n\r\n" * 300)  # and reads nothing
last = open_one()
last.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
answer = b""
while piece := last.recv(65536): answer += piece
head, body = answer.split(b"\r\n\r\n", 1)
assert b"Content-Length: %d" % len(body) in head, head
EOS
  ndb-mgm check
}

@test "a lost node is seen at once" {
  kill_all node2
  lost() { [ "$(value 'ndb_node_up{node="2",type="data",host="127.0.0.1"}')" = 0 ]; }
  until_true lost
  [ "$(value 'ndb_group_members_serving{group="0"}')" = 1 ]
  [ -z "$(value 'ndb_node_rows{node="2"}')" ]
}

@test "an address that is none, or is taken, is refused in a sentence" {
  cd "$DIR"
  mkdir other
  for address in nonsense 127.0.0.1 127.0.0.1:http 127.0.0.1:70000; do
    run ndb-mgmd -f config.ini --configdir="$DIR/other" --nodaemon --metrics-address="$address"
    [[ "$status" -eq 1 && "$output" == *"--metrics-address '$address' is not HOST:PORT"* ]]
  done
  sed "s/PortNumber=.*/PortNumber=$(free_port)/; s,^DataDir=.*,DataDir=$DIR/other," config.ini >other.ini
  run ndb-mgmd -f other.ini --configdir="$DIR/other" --nodaemon --metrics-address="127.0.0.1:$WEB"
  [[ "$status" -eq 1 && "$output" == *"$WEB"*"in use"* ]]
}
