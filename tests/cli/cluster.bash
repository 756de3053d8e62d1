# A small real cluster for the tests of the tools: sourced by *.bats. All processes listen on 127.0.0.1 with ports from the
# system and live under a fresh directory; they are ended by their own ids.
BIN=${NDB_BIN:?set NDB_BIN to the folder of the programs}
PATH=$BIN:/usr/bin:$PATH  # Debian's python3: the wrapper of a version manager takes ten times as long to start
export NDB_WAIT_NOTES=0   # what a tool prints must not depend on the speed of the machine

# A configuration with a management server 10, data nodes $1.. and two API nodes; $REPLICAS (2), $MEMORY (32M) and lines in
# $DEFAULTS go to [ndbd default], lines in $EXTRA to the end.
# A busy machine must not cost a lease, so both heartbeat intervals are long, unless $DEFAULTS names them or $USUAL_LEASES is set.
write_config() {
  local id name
  printf '[ndbd default]\nNoOfReplicas=%s\nDataMemory=%s\n%s\n' "${REPLICAS:-2}" "${MEMORY:-32M}" "${DEFAULTS:-}"
  for name in HeartbeatIntervalDb{Db,Api}; do
    [[ -n ${USUAL_LEASES:-} || ${DEFAULTS:-} == *$name* ]] || echo "$name=1500"
  done
  printf '\n[ndb_mgmd]\nNodeId=10\nHostName=127.0.0.1\nPortNumber=%s\nDataDir=%s\n' "$PORT" "$DIR"
  for id in "$@"; do
    printf '\n[ndbd]\nNodeId=%s\nHostName=127.0.0.1\nDataDir=%s\n' "${id%:*}" "$DIR"
    case $id in *:free) printf 'NodeGroup=65536\n' ;; esac
  done
  printf '\n[mysqld]\nNodeId=50\n\n[mysqld]\nNodeId=51\n%s\n' "${EXTRA:-}"
}

# free_ports N: so many ports that nobody listens on now, all different. The system may offer a port again before its server has
# started, so a file that all tests share claims it for a minute.
free_ports() {
  python3 -S -c 'import fcntl, socket, sys, time
claims = open(sys.argv[2], "a+")
fcntl.flock(claims, fcntl.LOCK_EX)
claims.seek(0)
taken = {int(port): when for port, when in map(str.split, claims) if float(when) > time.time() - 60}
held, wanted = [], len(taken) + int(sys.argv[1])
while len(taken) < wanted:
    held.append(socket.socket())
    held[-1].bind(("127.0.0.1", 0))
    if (port := held[-1].getsockname()[1]) not in taken: taken[port] = time.time(); print(port)
claims.truncate(0)
for claim in taken.items(): print(*claim, file=claims)
claims.close()' "$1" "${TMPDIR:-/tmp}/ndb-test-ports.$UID"
}
free_port() { free_ports 1; }

# until_true COMMAND..: again and again until it succeeds, for half a minute, or $PATIENCE seconds. A long wait asks less
# often, because each try starts processes.
until_true() {
  local end=$((SECONDS + ${PATIENCE:-30})) slow_from=$((SECONDS + 2))
  while [ "$SECONDS" -lt "$end" ]; do
    "$@" && return 0
    if ((SECONDS < slow_from)); then sleep 0.05; else sleep 0.2; fi
  done
  "$@"
}
# gone PID: it has ended.
gone() { ! kill -0 "$1" 2>/dev/null; }
# freeze PID: stops all its threads.
freeze() {
  frozen() { ! grep -h '^State:' "/proc/$1/task/"*/status | grep -qv stopped; }
  kill -STOP "$1"
  until_true frozen "$1"
}
# ours PID: a process of this test that runs. One that has ended leaves its number to the next program, which may be of another
# test. (One that was just begun has no environment of its own yet, but is a child of this shell.)
ours() {
  grep -qs "^PPid:[[:blank:]]*$BASHPID\$" "/proc/$1/status" && return 0
  [[ $(readlink "/proc/$1/cwd" 2>/dev/null) == "$DIR"* ]] || grep -qsF -- "$DIR" "/proc/$1/environ" "/proc/$1/cmdline"
}
# ended FILE: the process whose number it holds is gone. A zombie is not: its other threads may hold files yet.
ended() {
  local pid
  pid=$(cat "$1")
  ! grep -qs '^State:.*zombie' "/proc/$pid/status" && ! ours "$pid"
}
# ended_with NAME STATUS: waits for the end of a child of this shell.
ended_with() {
  local pid status=0
  pid=$(cat "$DIR/$1.started")
  until_true gone "$pid" || { echo "$1 has not ended"; return 1; }
  wait "$pid" || status=$?
  [ "$status" -eq "$2" ] || { echo "$1 ended with $status"; return 1; }
}
# end_ours SIGNAL FILE..: the processes whose numbers these files hold, as far as they still run.
end_ours() {
  local f pid
  for f in "${@:2}"; do
    [ -s "$f" ] || continue
    pid=$(cat "$f")
    if ours "$pid"; then kill "-$1" "$pid" 2>/dev/null || true; fi
  done
}
# talks PID: it has a connection, so it has said what Ctrl-C is to say.
talks() { find "/proc/$1/fd" -lname "socket:*" | grep -q .; }

has_generation() { ndb-config history --format=tsv 2>/dev/null | grep -q '^1'; }
# The longer leases of `ndb-config set --live HeartbeatIntervalDbDb=10000` are in the metadata log.
has_long_leases() { ndb-mgm events --severity=debug --limit=1000 | grep -q 'leases last up to [0-9]\{5\} ms'; }

# say_to_server LINE..: one request of the text protocol; prints the head of the answer.
say_to_server() {
  { printf '%s\n' "$@" '' >&5 && timeout 60 sed '/^$/q' <&5; } 5<>"/dev/tcp/127.0.0.1/$PORT"
}

# send_to PORT: standard input, and its end. It waits until the server closes, because a closed socket has no user to admit.
send_to() {
  python3 -S -c 'import contextlib, socket, sys
link = socket.create_connection(("127.0.0.1", int(sys.argv[1])), timeout=60)
with contextlib.suppress(ConnectionError):
    link.sendall(sys.stdin.buffer.read())
    with contextlib.suppress(OSError): link.shutdown(socket.SHUT_WR)
    link.makefile("rb").read()' "$1"
}

start_mgmd() {
  DIR=$(mktemp -d)
  PORT=$(free_port)
  export DIR PORT NDB_CONNECTSTRING=127.0.0.1:$PORT
  write_config "$@" >"$DIR/config.ini"
  mgmd_again
  until_true has_generation && return 0
  cat "$DIR/mgmd.log"
  return 1
}

# mgmd_again [OPTION..]: the management server, once more on what it has stored ($MGM_DIR, else $DIR), always with
# $MGMD_OPTIONS; returns at once.
mgmd_again() {
  # shellcheck disable=SC2086
  ndb-mgmd -f "$DIR/config.ini" --configdir="${MGM_DIR:-$DIR}" --nodaemon ${MGMD_OPTIONS:-} "$@" >>"$DIR/mgmd.log" 2>&1 3>&- 4>&- &
  echo $! >"$DIR/mgmd.started"
}

start_node() {
  ndb-node --ndb-nodeid="$1" --nodaemon "${@:2}" >>"$DIR/node$1.log" 2>&1 3>&- &
  echo $! >"$DIR/node$1.started"
}

# until_voters N: so many, or more, have a vote in the metadata log. What is killed before may leave no majority behind.
until_voters() {
  voters() { ndb-mgm show --format=json 2>/dev/null | json 'sum(n["vote"] for n in j["nodes"])' 2>/dev/null || echo 0; }
  has_voters() { [ "$(voters)" -ge "$1" ]; }
  until_true has_voters "$1"
}

# await_sync [ID..]: a cluster with two data nodes or more serves, and may lose any process. Else it says why not.
await_sync() {
  ndb-mgm wait --timeout=60 "$@" && until_voters 3 && return 0
  ndb-mgm show || true
  ndb-mgm status --all || true
  tail -n 20 "$DIR"/*.log
  return 1
}

# Data nodes first: the last one to go would wait for a management server that is gone.
stop_cluster() {
  end_and_wait "$DIR"/node*.started
  end_and_wait "$DIR"/*.started
  rm -rf "$DIR"
}
end_and_wait() {
  local f
  end_ours TERM "$@"
  for f in "$@"; do
    [ -e "$f" ] || continue
    for _ in $(seq 50); do
      ended "$f" && break
      sleep 0.1
    done
    end_ours KILL "$f"
  done
}

# tree_state DIRECTORY: names, sizes, times and sums of all files there; two equal answers: nothing was changed.
tree_state() { (cd "$1" && find . ! -type f -printf '%p %y %m\n' | sort && find . -type f -printf '%p %s %T@ %m\n' -exec cksum {} + | sort); }

# json EXPRESSION: of the JSON on standard input, called j
json() {
  python3 -S -c 'import json, sys; j = json.load(sys.stdin); print(eval(sys.argv[1]))' "$1"
}

# refused_by_stock LINE..: each is refused with status 1, because the management server is NDB's own.
refused_by_stock() {
  local line
  for line in "$@"; do
    # shellcheck disable=SC2086
    run $line
    echo "$line: $status $output"
    [[ $status -eq 1 && $output == *"NDB's own"* ]] || return 1
  done
}

flip() { # FILE OFFSET: one byte becomes another
  python3 -c 'import sys; f = open(sys.argv[1], "r+b"); f.seek(int(sys.argv[2])); b = f.read(1); f.seek(-1, 1); f.write(bytes([b[0] ^ 255]))' "$1" "$2"
}
