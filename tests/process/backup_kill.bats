#!/usr/bin/env bats
# kill -9 in each phase of a backup. A phase may be so short that the kill falls into the next one.
source "$BATS_TEST_DIRNAME/../cli/cluster.bash"
source "$BATS_TEST_DIRNAME/live.bash"

setup() {
  start_cluster 1 2
  load_rows 100000
  ndb-sql --durable -e 'INSERT INTO bank VALUES (1, 1)'
}
teardown() { stop_cluster; }

# kill_in PHASE NAME..: starts a backup, and kills these processes when it has reached the phase.
kill_in() {
  python3 - "$@" <<'PYTHON'
import os, re, socket, sys
phases = ["recording", "copying", "closing", "done"]
server = socket.create_connection(("127.0.0.1", os.environ["PORT"]), timeout=30).makefile("rw")
print("ndb start backup\n\nndb list backups\n", file=server, flush=True)
for line, _ in zip(server, range(10**7)):
    if state := re.search('"state":"([a-z]*)"', line):
        if phases.index(state[1]) >= phases.index(sys.argv[1]):
            break
        print("ndb list backups\n", file=server, flush=True)
for name in sys.argv[2:]:
    os.kill(int(open(f"{os.environ['DIR']}/{name}.started").read()), 9)
print("killed", sys.argv[2:], "in", state[1])
PYTHON
}
newest() { ndb-mgm backup status --format=json | json "j['$1']"; }
has_ended() { [[ $(newest state) =~ done|failed ]]; }

survives() {
  for phase in recording copying closing; do
    kill_in $phase "$@"
    for name; do
      until_true ended "$DIR/$name.started"
      if [ "$name" = mgmd ]; then mgmd_again; else start_node "${name#node}"; fi
    done
    await_sync
    until_true has_ended
    if [[ $# -gt 1 && $(newest state) == failed ]]; then
      ndb-mgm backup status | grep 'no running member'
      until_true test ! -e "$DIR/BACKUP/BACKUP-$(newest backup)/part.1.0.new"
      ndb-mgm backup start --wait
    fi
    ndb-restore --print-data --table=t --backupid="$(newest backup)" "$DIR/BACKUP" >"$DIR/rows"
    [ "$(sort -u "$DIR/rows" | wc -l)" = 100000 ]
    await_sync
  done
}

@test "a data node" { survives node2; }
@test "the leader" { survives mgmd; }
# bats test_tags=long
@test "the whole cluster: the backup fails and leaves no file, and the next one works" { survives mgmd node1 node2; }
