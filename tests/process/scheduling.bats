#!/usr/bin/env bats
# Data nodes that share a host divide its processors, unless the operator has chosen them.

source "$BATS_TEST_DIRNAME/../cli/cluster.bash"

setup() {
  export DEFAULTS=HeartbeatIntervalDbDb=1500
  start_mgmd 1 2
}
teardown() { stop_cluster; }

# Prints the processors of a process, one a line.
processors() { python3 -c 'import os, sys; print(*sorted(os.sched_getaffinity(int(sys.argv[1]))), sep="\n")' "$1"; }
of_node() { processors "$(cat "$DIR/node$1.started")"; }
node_has() { [ "$(of_node "$1")" = "$2" ]; }

@test "two nodes of one host take every other processor, also after a restart" {
  start_node 1 --initial
  start_node 2 --initial
  await_sync
  ndb-mgm restart 2 --wait
  local all
  all=$(processors $$)
  if [ "$(wc -l <<<"$all")" -eq "$(getconf _NPROCESSORS_ONLN)" ] && [ "$(wc -l <<<"$all")" -ge 2 ]; then
    until_true node_has 1 "$(sed -n '1~2p' <<<"$all")"
    until_true node_has 2 "$(sed -n '2~2p' <<<"$all")"
  else
    [ "$(of_node 1) $(of_node 2)" = "$all $all" ]
  fi
}

@test "a node keeps the processor that it was given" {
  local first
  first=$(processors $$ | head -n 1)
  (taskset -cp "$first" "$BASHPID" >/dev/null && start_node 2 --initial)
  start_node 1 --initial
  await_sync
  [ "$(of_node 2)" = "$first" ]
}
