#!/usr/bin/env bats
# The binary log of the whole cluster under random changes, failures and large epochs. Each test has its own cluster.
load ../cli/cluster
load engine
load engine_applications
load engine_traffic
load engine_binlog

teardown() { stop_logging; }

# rows_by_zongji SERVER COUNT: reads so many rows of its log, and prints their numbers by kind.
rows_by_zongji() {
  timeout 300 node --input-type=module -e "
    import ZongJi from '@vlasky/zongji';
    const reader = new ZongJi({host: '127.0.0.1', port: $(cat "$DIR/box/sql/$1.port"), user: 'replica', password: 'x'});
    const rows = {deleterows: 0, writerows: 0, updaterows: 0};
    let left = $2;
    reader.on('error', error => { console.error(error); process.exit(1); });
    reader.on('binlog', event => {
      if (!event.rows) return;
      rows[event.getEventName()] += event.rows.length;
      left -= event.rows.length;
      if (left <= 0) { console.log(Object.values(rows).join(' ')); process.exit(0); }
    });
    reader.start({serverId: 9, filename: 'binlog.000001', position: 4, includeEvents: ['tablemap', ...Object.keys(rows)]});"
}

# bats test_tags=long
@test "random changes reach the replica and two readers while the cluster grows, fails over and shrinks" {
  start_logging
  new_database
  on 1 'CREATE TABLE t (n INT); CREATE TABLE hot (id INT PRIMARY KEY, n INT); INSERT INTO hot SELECT seq, 0 FROM seq_1_to_5000'
  until [ -e "$DIR/stop" ] || [ ! -d "$DIR" ]; do
    on 2 "INSERT INTO t VALUES ($RANDOM); UPDATE hot SET n = n + 1 WHERE id % 97 = $((RANDOM % 97))" 2>>"$DIR/writer.log" || true
  done 3>&- &
  writer=$!
  seed 1 --single-transaction
  replica --seeds "${NDB_FIRST_SEED:-1}" "${NDB_LAST_SEED:-6}"
  for seed in 1 2 3; do
    on 1 "CREATE DATABASE random$seed"
    python3 -B "$BATS_TEST_DIRNAME/random_sql.py" "$seed" 300 |
      mariadb --no-defaults --socket="$(socket_of 1)" --default-character-set=utf8mb4 --force --delimiter=// "random$seed" &>/dev/null || true
    DB=random$seed replica_is_equal
    on 3 "SELECT count(*) FROM random$seed.t0"
  done
  ndb-sandbox add --nodes=2 3>&-
  ndb-nodegroup create --nodes=3,4
  ndb-reorg start --all --wait
  kill_server sql/1
  follow 2
  until_voters 3
  ndb-mgm stop 3 --abort --wait
  start_again
  replica --seeds 101 103
  ndb-reorg start --all --drain=1 --wait
  touch "$DIR/stop"
  wait "$writer"
  replica_is_equal
  logs_are_equal

  cd "$DIR"
  command -v npm >/dev/null || needs npm
  npm install --prefix . --cache npm-cache --silent --ignore-scripts --no-audit --no-fund @vlasky/zongji@0.9
  counts=$(read_log 1 | grep -aoE '^### (DELETE|INSERT|UPDATE)' | sort | uniq -c | awk '{ print $1 }' | xargs)
  [ "$(rows_by_zongji 1 $((${counts// /+})))" = "$counts" ]
}

# bats test_tags=long
@test "a late log passes long values of dropped tables" {
  start_logging
  new_database
  on 1 "CREATE TABLE gone (n INT, b LONGBLOB);
        INSERT INTO gone VALUES (1, repeat('a', 70000)); CREATE TABLE keyed (id SERIAL PRIMARY KEY) SELECT * FROM gone"
  replica_is_equal
  kill_server sql/1
  on 2 'UPDATE gone SET n = 2; UPDATE keyed SET n = 2' && catch_up 2
  on 2 'DROP TABLE gone, keyed'
  start_again
  follow 1
  replica_is_equal
  [ "$(catch_up 1)" = "$(catch_up 2)" ]
}

# bats test_tags=long
@test "overwritten redo becomes an incident, which a replica passes by way of another server" {
  start_logging --set=FragmentLogFileSize=4M --set=NoOfFragmentLogFiles=3
  new_database
  on 1 "CREATE TABLE t (id INT PRIMARY KEY, b BLOB); INSERT INTO t SELECT seq, '' FROM seq_1_to_20"
  replica_is_equal
  kill_server sql/1
  for _ in $(seq 150); do until_true on 2 'UPDATE t SET b = repeat(md5(rand()), 600)' && catch_up 2 >/dev/null; done
  start_again
  follow 1
  until_true has_met_incident 'the redo logs lack'
  follow 2
  on 1 'DELETE FROM t WHERE id = 1'
  replica_is_equal
  follow 1
  on 1 'DELETE FROM t WHERE id = 2'
  replica_is_equal
}

# bats test_tags=long
@test "an epoch of 1 GiB takes less than 256 MiB of the server's memory" {
  start_logging --nodes=1 --set=DataMemory=5G --set=FragmentLogFileSize=256M
  new_database
  DB='' on 3 'STOP SLAVE'
  kilobytes() { awk -v name="$1:" '$1 == name { print $2 }' "/proc/$(cat "$DIR/box/sql/1.pid")/status"; }
  on 2 'CREATE TABLE t (id INT PRIMARY KEY, b VARBINARY(1000))'
  before=$(kilobytes VmRSS)
  on 2 'INSERT INTO t SELECT seq, repeat(1, 1000) FROM seq_1_to_1100000'
  [ "$(catch_up 1)" = "$(catch_up 2)" ]
  echo "# the server has grown by $((($(kilobytes VmHWM) - before) / 1024)) MiB" >&3
  [ $(($(kilobytes VmHWM) - before)) -lt $((256 * 1024)) ]
  events=$(on 1 'SHOW BINARY LOGS' | awk '{ printf "SHOW BINLOG EVENTS IN \"%s\";", $1 }')
  [ "$(on 1 "$events" | awk '$3 == "Xid" { print ($2 > 1100000000) }')" = 1 ]
}

@test "a replica has no row of a load that fails after some parts, and all rows of its repetition" {
  start_logging --set=DataMemory=64M
  new_database
  on 2 'CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, body VARBINARY(4000))'
  seq 9000 | sed "s/$/\t$(printf 'x%.0s' {1..3990})/" >"$DIR/rows"
  cat "$DIR/rows" - <<<$'5\tagain' >"$DIR/duplicate"
  fails 2 "LOAD DATA INFILE '$DIR/duplicate' INTO TABLE t" 1062
  replica_is_equal
  on 2 "LOAD DATA INFILE '$DIR/rows' INTO TABLE t"
  replica_is_equal
  gives 3 'SELECT count(*) FROM t' 9000
}
