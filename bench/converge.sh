#!/bin/bash
# The figure of scripts/bench --only converge, as one line of JSON. It runs in a sandbox of four data nodes.
set -euo pipefail
printf 'CREATE TABLE t%s (id INT PRIMARY KEY);\n' {1..1000} | ndb-sql >/dev/null
file=$(
  ndb-config --print-config-ini | sed 's/^NoOfReplicas=.*/NoOfReplicas=3/'
  for id in {5..48}; do printf '[ndbd]\nNodeId=%s\nHostName=localhost\nLocationDomainId=%s\n' "$id" $((1 + id / 17)); done
)
LC_ALL=C TIMEFORMAT='{"converge_plan_seconds": %R}'
{ time ndb-converge --dry-run - <<<"$file" >/dev/null 2>&3; } 3>&2 2>&1
