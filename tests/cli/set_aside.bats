#!/usr/bin/env bats
# ndb-node --initial on the files of another cluster: they are set aside, and can be put back.

setup() {
  load cluster
  DIR=$(mktemp -d)
  export DIR
  mkdir "$DIR/data"
  FS=$DIR/data/ndb_1_fs OPTIONS=()
  export REPLICAS=1 DEFAULTS=$'FragmentLogFileSize=4M\nNoOfFragmentLogFiles=3'
}
teardown() {
  end_ours KILL "$DIR"/*.started
  if mountpoint -q "$DIR/data"; then umount -l "$DIR/data"; fi
  rm -rf "$DIR"
}

# cluster NAME: from now on the programs talk to it. Its management server is started the first time.
cluster() {
  if mkdir "$DIR/$1" 2>/dev/null; then
    PORT=$(free_port)
    DIR=$DIR/$1 write_config 1 >"$DIR/$1/config.ini"
    echo "127.0.0.1:$PORT" >"$DIR/$1/address"
    ndb-mgmd -f "$DIR/$1/config.ini" --nodaemon >"$DIR/$1.log" 2>&1 3>&- &
    echo $! >"$DIR/$1.started"
  fi
  NDB_CONNECTSTRING=$(cat "$DIR/$1/address")
  export NDB_CONNECTSTRING
  until_true has_generation
}
node() { ndb-node --ndb-nodeid=1 --datadir="$DIR/data" "${OPTIONS[@]}" "$@" 3>&-; }
# serve OPTION..: what the command has said is in $output.
serve() {
  run node "$@"
  echo "$output"
  [ "$status" -eq 0 ]
  cp "$DIR/data/ndb_1.pid" "$DIR/node.started"
  ndb-mgm wait 1 --timeout=60
}
end_node() {
  end_ours KILL "$DIR/node.started"
  let_go() { flock -n "$FS/lock" true && flock -n "$DIR/data/ndb_1.pid" true; }
  until_true let_go
}
# install NAME OPTION..: a new cluster in the same place, whose only row has its name.
install() {
  cluster "$1"
  serve --initial "${@:2}"
  ndb-sql --durable -e "CREATE TABLE t (s VARCHAR(30) PRIMARY KEY); INSERT INTO t VALUES ('row-of-$1')"
  end_node
}
# refused WORDS OPTION..
refused() {
  run node "${@:2}"
  echo "$output"
  [[ $status -eq 1 && $output == *"$1"* ]]
}
put_back() {
  mv "$FS" "$FS.wrong"
  mv "$FS.wrong/set-aside" "$FS"
  serve
  ndb-sql -e 'SELECT s FROM t' | grep "row-of-$1"
}

@test "the files survive a wrong command that is repeated, and a hasty right one" {
  install first
  cluster wrong
  serve --initial
  [[ $output == *"set aside in '$FS/set-aside'"* ]]
  grep -q "set aside in" "$DIR/data/ndb_1_out.log"
  ndb-sql --durable -e 'CREATE TABLE t (id INT PRIMARY KEY)'
  end_node
  run node --initial --force --no-wait
  cp "$DIR/data/ndb_1.pid" "$DIR/node.started"
  [[ $status -eq 0 && $output != *'set aside'* ]]
  end_node
  cluster first
  refused "were set aside in '$FS/set-aside'"
  refused "delete them with --force" --initial
  put_back first
}

@test "one set is kept, and files without tables do not replace it" {
  install first
  install second
  cluster empty
  serve --initial
  [[ $output == *'in the place of an earlier set'* ]]
  end_node
  install last
  [[ $output != *'set aside'* ]]
  [ "$(grep -rhao 'row-of-[fs]' "$FS" | sort -u)" = row-of-s ]
}

@test "encrypted files keep their key, also if the other cluster has another password" {
  DEFAULTS+=$'\nEncryptedFileSystem=1' OPTIONS=(--filesystem-password-file="$DIR/password")
  echo one >"$DIR/password"
  install first
  echo two >"$DIR/password"
  install wrong
  echo one >"$DIR/password"
  cluster first
  refused 'were set aside' --initial
  put_back first
}

@test "a move that a crash has interrupted is finished by the next start" {
  install first
  mkdir "$FS/set-aside.new"
  mv "$FS/ndb_meta.sqlite" "$FS/set-aside.new"
  refused 'were set aside'
  put_back first
}

@test "a disk with room for one redo log: unused space is freed, and only --force deletes what does not fit" {
  mount -t tmpfs -o size=44m ndb "$DIR/data" || skip "it cannot mount a small disk"
  DEFAULTS=$'FragmentLogFileSize=8M\nNoOfFragmentLogFiles=3\nInitFragmentLogFiles=full'
  install first
  install second
  grep -rqa row-of-first "$FS/set-aside"
  rm -r "$FS/set-aside"
  for n in 1 2; do head -c 8M /dev/urandom >"$FS/w0/redo.000$n"; done # as if the log had been used
  head -c 44M /dev/zero >"$DIR/data/filler" || true
  truncate -s -1M "$DIR/data/filler"
  cluster third
  refused 'add --force to delete them' --initial
  grep -qa row-of-second "$FS/w0/redo.0000"
  serve --initial --force
  [ ! -e "$FS/set-aside" ]
}
