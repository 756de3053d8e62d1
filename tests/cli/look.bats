#!/usr/bin/env bats
# What people look at: top, map, the report of a reorganisation, the status page.

setup_file() {
  load cluster
  load ../process/live
  WEB=$(free_port)
  export WEB MGMD_OPTIONS="--metrics-address=127.0.0.1:$WEB"
  start_cluster 1 2 3:free 4:free
  load_rows 5000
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

# is_markup: standard input is well-formed, and names nothing that would have to be loaded
is_markup() {
  python3 -c '
import re, sys, xml.dom.minidom
text = sys.stdin.read()
if text.startswith("<!doctype html>"):  # elements that HTML lets open
    text = re.sub(r"<(meta)([^>]*)>", r"<\1\2/>", text.split("\n", 1)[1])
    text = re.sub(r"<(td|th)( [^>]*)?>([^<\n]*)", r"<\1\2>\3</\1>", text)
    text = re.sub(r"<tr>(.*)", r"<tr>\1</tr>", text) + "</html>"
xml.dom.minidom.parseString(text)
assert not re.search(r"(src|href)=|@import|url\(", text), "it loads something"'
}

@test "the map shows what a reorganisation would change, and then that it has" {
  [ "$(ndb-mgm map --table=t)" = "TABLE  GROUP 0 (nodes 1, 2)  GROUP 1 (nodes 3, 4)
t      100 %                 0 %" ]
  [[ "$(ndb-mgm map --table=t --plan)" == *"t      100 % -> 50 %         0 % -> 50 %"* ]]
  ndb-mgm map --plan --format=svg | is_markup
  ndb-reorg start --table=t --wait
  [[ "$(ndb-mgm map --table=t)" == *"t      50 %                  50 %"* ]]
  [[ "$(ndb-mgm map --table=t --drain=1)" == *"t      50 % -> 100 %         50 % -> 0 %"* ]]
  [ "$(ndb-mgm map --format=json | json '[t["name"] for t in j["tables"]]')" = "['t', 'bank']" ]
  run ndb-mgm map --table=none
  [[ "$status" -eq 1 && "$output" == *"no table 'none'"* ]]
}

@test "the report of a reorganisation" {
  start_traffic
  traffic_goes_on
  ndb-reorg start --table=t --drain=1 --rate=2000 --wait
  prove
  run ndb-reorg report
  [[ "$status" -eq 0 && "${lines[0]}" == "reorganisation 2 of table 't'" ]]
  [[ "${lines[1]}" =~ ^"It moved "[0-9,]+" rows in "[0-9.]+" s."$ ]]
  [[ "$output" == *"% of the transactions took at most "* && "$output" == *"copying  "* ]]
  ndb-reorg report 2 --format=html >"$DIR/report.html"
  is_markup <"$DIR/report.html"
  [ "$(grep -c '<polyline' "$DIR/report.html")" = 5 ]
  [ "$(ndb-reorg report 2 --format=tsv | wc -l)" -gt 3 ]
  [ "$(ndb-reorg report --format=json | json 'j["job"]["id"]')" = 2 ]
  run ndb-reorg report 77
  [[ "$status" -eq 1 && "$output" == *"no job 77"* ]]
}

@test "the status page" {
  python3 -c 'import sys, urllib.request as u; print(u.urlopen(sys.argv[1], timeout=10).read().decode(), end="")' "http://127.0.0.1:$WEB/" >"$DIR/status.html"
  is_markup <"$DIR/status.html"
  grep -q 'All is well' "$DIR/status.html"
  grep -q 'bank</text>' "$DIR/status.html"
}

# in_terminal COLUMNS LINES COMMAND..: runs it in a terminal, presses Ctrl-C after its second picture, prints what it wrote
in_terminal() {
  python3 - "$@" <<'EOS'
import fcntl, os, pty, signal, struct, sys, termios
child, terminal = pty.fork()
if child == 0:
    os.environ["TERM"] = "xterm"
    os.execvp(sys.argv[3], sys.argv[3:])
fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", int(sys.argv[2]), int(sys.argv[1]), 0, 0))
seen = b""
while seen.count(b"\x1b[J") < 2:
    seen += os.read(terminal, 65536)
before = termios.tcgetattr(terminal)[3] & termios.ECHO
os.write(terminal, b"\x03")
_, status = os.waitpid(child, 0)  # first: a read that overlaps the exit can fail before the last bytes
try:
    while piece := os.read(terminal, 65536): seen += piece
except OSError:
    pass
print(seen.decode())
print("status", os.waitstatus_to_exitcode(status), "echo while it ran", before)
EOS
}

@test "top fits its terminal, and leaves it as it was" {
  run ndb-mgm top --once
  [[ "$status" -eq 0 && "$output" == *"NODE  GROUP"*"in_sync"* && "$output" != *$'\e'* ]]
  run in_terminal 60 12 ndb-mgm top
  cat -v <<<"$output"
  [[ "$output" == *$'\e[?1049h'* && "$output" == *$'\e[?25h\e[?1049l'*"status 0 echo while it ran 0"* ]]
  kill_all node4
  sees_it() { [[ "$(ndb-mgm top --once | sed -n 2p)" == "node 4 is down"* ]]; }
  until_true sees_it
}
