#!/usr/bin/env bats
# Backups in a real S3 store: `weed` from conda-forge's package seaweedfs. It and rclone run in a network namespace that
# has only loopback.
# bats file_tags=long
load ../cli/cluster
load live
load remote

setup() {
  command -v weed >/dev/null || skip "SeaweedFS (weed) is not on PATH"
  unshare --net true || skip "this user cannot make a network namespace"
  MEMORY=700M start_with_remote
  mkdir "$DIR/store" "$DIR/bin"
  echo '{"identities": [{"name": "test", "credentials": [{"accessKey": "key", "secretKey": "secret"}],
    "actions": ["Admin", "Read", "List", "Write"]}]}' >"$DIR/s3.json"
  printf '%s\n' '[store]' type=s3 provider=SeaweedFS env_auth=false access_key_id=key secret_access_key=secret \
    endpoint=http://127.0.0.1:8333 >"$RCLONE_CONFIG"
  unshare --net sh -c 'ip link set lo up && exec env -i "$@"' - "$(command -v weed)" -logtostderr server -dir="$DIR/store" \
    -ip=127.0.0.1 -master.telemetry=false -master.volumeSizeLimitMB=256 -volume.max=30 -s3 -s3.config="$DIR/s3.json" \
    -filer.localSocket="$DIR/filer.sock" -s3.localSocket="$DIR/s3.sock" >"$DIR/store.log" 2>&1 3>&- &
  STORE=$! REMOTE=store:bucket/site
  echo "$STORE" >"$DIR/store.started"
  until_true grep -qx weed "/proc/$STORE/comm"
  printf '#!/bin/sh\nexec nsenter --net=/proc/%s/ns/net env -i %s --config=%s "$@"\n' \
    "$STORE" "$(command -v rclone)" "$RCLONE_CONFIG" >"$DIR/bin/rclone"
  chmod +x "$DIR/bin/rclone"
  PATH=$DIR/bin:$PATH
  PATIENCE=120 until_true rclone touch --retries=1 --low-level-retries=1 store:bucket/ready 2>/dev/null
}
teardown() { [ -z "${DIR:-}" ] || finish_with_remote; }

@test "a chosen second returns from the bucket, after a killed uploader and a paused store under traffic" {
  ends_with 1 'no such backup' restore
  start_traffic
  archive start --lag=1
  backup start --wait
  freeze "$STORE"
  until_true check_says 's behind'
  kill_archiver
  traffic_goes_on
  archive start --lag=1
  traffic_goes_on
  kill -CONT "$STORE"
  prove
  { rows t && rows bank; } >"$DIR/then"
  second=$(uploaded_second)
  ndb-sql -e 'DELETE FROM t'
  backup start --wait
  archive stop
  lose_the_site
  restore --to-time="@$second"
  { rows t && rows bank; } | cmp - "$DIR/then"
  ends_with 0 'removed backup 1 and' backup prune --keep=1
  backup list --format=json | jq -e '[.backups[].id] == [2]'
  backup verify
  sed -i s/=secret/=wrong/ "$RCLONE_CONFIG"
  ends_with 1 SignatureDoesNotMatch backup list
}

# Of the largest process, which may be rclone.
peak_kib() {
  python3 -c 'import resource, subprocess, sys
subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss)' "$@"
}

@test "an upload or a download of ten times the rows needs no more memory" {
  ndb-sql -e 'CREATE TABLE wide (id INT PRIMARY KEY, filler VARCHAR(1000))'
  for range in '1 40000' '40001 400000'; do
    # shellcheck disable=SC2086
    seq $range | sed "s/\$/,$(printf '%01000d' 0)/" | ndb-import --table=wide --quiet
    up+=("$(peak_kib ndb-mgm backup start --wait --compress=none --remote="$REMOTE")")
    down+=("$(peak_kib ndb-mgm backup verify --remote="$REMOTE")")
    whole+=("$(peak_kib ndb-mgm backup run --compress=none --keep=1 --remote="$REMOTE")")
  done
  echo "# KiB for an upload: ${up[*]}; for a download: ${down[*]}; for the nightly job: ${whole[*]}" >&3
  ((up[1] < up[0] * 5 / 4 && down[1] < down[0] * 5 / 4 && whole[1] < whole[0] * 5 / 4))
}
