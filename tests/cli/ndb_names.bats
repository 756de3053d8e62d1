#!/usr/bin/env bats
# The programs under NDB Cluster's names, called as start scripts, probes and cron jobs call them. The tests share one cluster,
# and run in their order.
load cluster

setup_file() {
  DIR=$(mktemp -d)
  PORT=$(free_port)
  export DIR PORT HOME=$DIR PATH=$BIN/ndb-compat:$PATH ROOT=$BATS_TEST_DIRNAME/../..
  unset NDB_CONNECTSTRING MYSQL_HOME MYSQL_GROUP_SUFFIX
  cd "$DIR" || return 1
  DEFAULTS=HeartbeatIntervalDbDb=1500 write_config 1 2 >config.ini
  printf '[mysqld]\nndbcluster\n!include %s/cluster.cnf\n' "$DIR" >.my.cnf
  printf '[mysql_cluster]\nndb_connectstring = 127.0.0.1:%s\n' "$PORT" >cluster.cnf
  ndb_mgmd -f config.ini --config_dir=. --initial >mgmd.said 3>&-
  ndbd --initial --ndb-nodeid=1 >ndbd.said 3>&-
  printf '[ndbd]\ninitial\nndb-nodeid=2\n' >two.cnf
  ndbmtd --defaults-extra-file=two.cnf --connect-delay=1 3>&-
  ndb_waiter -t 60 >waiter.said
  sql "CREATE DATABASE zoo;
    CREATE TABLE zoo.animal (id INT PRIMARY KEY, name VARCHAR(20) NOT NULL UNIQUE, weight DECIMAL(7,2), speed DOUBLE,
      seen DATETIME(3), tag VARBINARY(4), note TEXT);
    CREATE INDEX by_weight ON zoo.animal (weight);
    INSERT INTO zoo.animal VALUES (1, 'Leo', 190.5, 80.5, '2025-01-02 08:30:00.250', x'01FF', 'ate all'),
      (2, 'Zoë', 310, NULL, NULL, NULL, NULL), (3, 'Kaa', 4.25, NULL, NULL, x'6162', NULL)"
}
teardown_file() {
  end_and_wait "$DIR"/ndb_[12].pid
  end_and_wait "$DIR"/ndb_10.pid
  rm -rf "$DIR"
}
setup() {
  PATH=$BIN/ndb-compat:$PATH
  cd "$DIR" || return 1
}

sql() { ndb-sql --defaults-file="$DIR/cluster.cnf" --format=tsv -e "$1"; }
# says STATUS TEXT COMMAND..: the command prints exactly this, apart from its greeting, and ends with this status.
says() {
  local said status=0
  said=$("${@:3}") || status=$?
  diff <(printf '%b\n' "$2") <(sed '/^Connected to management server at 127.0.0.1 port [0-9]* (using cleartext)$/d' <<<"$said")
  [ "$status" -eq "$1" ]
}

@test "the table has every option of NDB's programs, and each one that works reaches code" {
  ndb-compat --options >table.tsv
  awk -F'\t' 'NR == FNR { flag[$1, $2] = $4 == "-"; letters[$1, $3]; programs[$1]; next }
    /^#/ { next }
    { for (p in programs) if (p == $1 || ($1 == "*" && p != "program")) {
        checked++
        if (!((p, $2) in flag) || !((p, $3) in letters) || flag[p, $2] != ($4 == "no")) print p, $2 } }
    END { if (checked < 400) print "too few" }' table.tsv "$ROOT/tests/fixtures/ndb-program-options.tsv" >wrong
  diff /dev/null wrong
  for tool in node mgmd mgm config restore import; do "ndb-$tool" --help >"$tool.help"; done
  cat "$ROOT"/lib/cli/*.cc "$ROOT"/cmd/ndb-{compat,mgm,restore}/*.cc >sources
  while IFS='|' read -r programs name effect target; do
    key=${target:-$name}
    case $effect:$programs in
      read:*) helps=() && grep -qF "\"$key\"" sources ;;
      passed:kEveryProgram) helps=(node mgmd mgm config restore import) ;;
      passed:kServers) helps=(node mgmd) ;;
      passed:kNdbd) helps=(node) ;;
      passed:*) helps=("$(tr '[:upper:]' '[:lower:]' <<<"${programs#k}")") ;;
    esac || { echo "nothing reads --$name"; return 1; }
    for tool in "${helps[@]}"; do grep -qE -- "--${key#!}([ ,{]|$)" "$tool.help" || { echo "ndb-$tool lacks --$key"; return 1; }; done
  done < <(sed -nE 's/^NDB_OPTION\(([^,]*), "([^"]*)", [^,]*, [a-z]*, (passed|read), "([^"]*)".*/\1|\2|\3|\4/; T; s/ \| /+/g; p' \
    "$ROOT/lib/compat/options.def")
}

@test "a wrong option ends each program with NDB's words and status, and a refused one with advice" {
  for program in ndbd ndbmtd ndb_{mgmd,mgm,config,restore,import,waiter,desc,show_tables,select_all,select_count}; do
    [[ $("$program" -V) == "$program "*ndb-8.4.8 && $("$program" --help) == "Usage: $program "* ]]
    run "$program" --frob
    [ "$output" = "$program: [ERROR] unknown option '--frob'." ]
    [ "$status" -eq "$(case $program in ndb_config) echo 255 ;; ndb_import) echo 1 ;; *) echo 2 ;; esac)" ]
  done
  run ndb-restore --remap-column=a.b.c:offset:1 .
  [[ $status -eq 2 && $output == *"'--remap-column' is not supported: restore with"* ]]
}

@test "servers detach, keep their names, and read my.cnf once" {
  [ "$(cat mgmd.said)" = 'MySQL Cluster Management Server mysql-8.4.8 ndb-8.4.8' ]
  grep -q '^20.*Z \[ndbd\] INFO     -- Angel allocated nodeid: 1$' ndbd.said
  [ "$(cat waiter.said)" = $'Node 1: STARTED\nNode 2: STARTED' ]
  until_true ndb-mgm --defaults-file=cluster.cnf check
  says 0 'Node 2 is being restarted' ndb_mgm -e '2 RESTART -n'
  says 0 'Node 2: not started (mysql-8.4.8 ndb-8.4.8)' ndb_mgm -e '2 status'
  says 0 'Node 2: NOT_STARTED' ndb_waiter --not-started -w 2
  [ "$(cat "/proc/$(cat ndb_2.pid)/comm")" = ndbmtd ]
  [[ $(tr '\0' ' ' <"/proc/$(cat ndb_2.pid)/cmdline") == *--no-defaults* ]]
  [[ $(tr '\0' ' ' <"/proc/$(cat ndb_2.pid)/cmdline") != *--initial* ]]
  says 0 'Database node 2 is being started.' ndb_mgm -e '2 START'
  ndb_waiter
}

@test "only NDB's names read my.cnf unasked, and the command line wins" {
  local nobody
  nobody=127.0.0.1:$(free_port)
  NDB_CONNECTSTRING=$nobody says 0 '1 2' ndb_config --type=ndbd --query=nodeid
  NDB_CONNECTSTRING=$nobody run ndb-config --type=ndbd --query=nodeid
  [ "$status" -eq 5 ]
  says 0 1 ndb-config --defaults_file=.my.cnf --id=1 -q nodeid --loose-frob
  says 255 "ERROR: Unable to connect with connect string: nodeid=0,$nobody" ndb_mgm -e SHOW -c "$nobody" -t 1
  NDB_WAIT_NOTES=1 run ndb_waiter -c "$nobody" --connect-retries=2 --connect-retry-delay=3
  [[ $status -eq 3 && $output == *"waiting for a management server"*"Connection to nodeid=0,$nobody failed" ]]
  printf '[ndb_mgm.b]\nbackup-password=x\n' >extra.cnf
  says 0 "ndb_mgm would have been started with the following arguments:\n--backup-password=***** --ndb_connectstring=127.0.0.1:$PORT " \
    ndb_mgm --defaults-extra-file=extra.cnf --defaults-group-suffix=.b --print-defaults
  chmod o+w extra.cnf
  run ndb_mgm --defaults-file=extra.cnf -c "$nobody" -t 1 -e SHOW
  [[ $output == *'every user may write it'*'cannot be read'* ]]
  ndb_config --no-defaults --config-file=config.ini
}

@test "ndb_mgm reads statements from standard input, and prompts on a terminal" {
  says 0 '-- NDB Cluster -- Management Client --\nInvalid command: frob\nType HELP for help.\n\nNode 1: started (mysql-8.4.8 ndb-8.4.8)' \
    ndb_mgm --no-defaults 127.0.0.1 "$PORT" <<<$'frob\n# remark\n1 status;\r\nquit\n2 status'
  says 255 'Invalid command: NONSENSE\nType HELP for help.' ndb_mgm -e NONSENSE
  says 2 'Node 1: started (mysql-8.4.8 ndb-8.4.8)' ndb-mgm "127.0.0.1:$PORT" <<<$'frob\n1 STATUS'
  printf 'prompt next>\nquit\n' | script -qec ndb_mgm /dev/null | tr -d '\r' | grep -q 'ndb_mgm> .*next> '
}

@test "STOP returns when the node has ended, so the next line can start it" {
  NDB_CONNECTSTRING=127.0.0.1:$PORT until_voters 3
  says 0 'Node 2 has shutdown.' ndb_mgm -e '2 STOP'
  says 0 'Node 2: not connected' ndb_mgm -e '2 STATUS'
  says 1 'Node 1: STARTED\nNode 2: NO_CONTACT (waited for STARTED)' ndb_waiter --timeout=1
  run ndb_mgm -e '1 STOP'
  [[ $status -eq 255 && $output == *$'Shutdown failed.\n*  2002: Stop failed\n* '* ]]
  ndbd --ndb-nodeid=2 3>&-
  ndb_waiter
  says 0 'Node 2 is being restarted' ndb_mgm -e '2 RESTART'
  ndb_mgm -e '2 STATUS' | grep -E '^Node 2: (starting|started)'
  ndb_waiter
}

@test "tables and rows are printed in NDB's layout" {
  says 0 '3 records in table animal\n Table nosuch does not exist!' ndb_select_count -d zoo animal nosuch
  says 0 'id,name,weight,speed,seen,tag,note
1,"Leo",190.50,80.500000,2025-01-02/08:30:00.250,"0x01FF",7:ate all
2,"0x5A6FC3AB",310.00,[NULL],[NULL],[NULL],[NULL]
3,"Kaa",4.25,[NULL],[NULL],"ab",[NULL]
3 rows returned' ndb_select_all -d zoo animal PRIMARY --order -D,
  [ "$(ndb_select_all -d zoo animal by_weight -oz --header=0 | cut -f1 | xargs)" = '2 1 3 3 rows returned' ]
  says 2 ' Order flag given without an index' ndb_select_all -d zoo animal --order
  says 2 ' Table animal does not exist!' ndb_select_all animal
  says 0 'No such object: animal' ndb_desc animal
  ndb_desc -d zoo animal -pn >described
  grep -x -e '-- animal --' described
  grep -x 'id Int PRIMARY KEY DISTRIBUTION KEY AT=FIXED ST=MEMORY' described
  grep -x 'weight Decimal(7,2) NULL AT=FIXED ST=MEMORY' described
  grep -x 'by_weight(weight) - OrderedIndex' described
  [ "$(awk '/^[0-9]/ && $NF ~ /^(1,2|2,1)$/ { rows += $2 } END { print rows }' described)" = 3 ]
  [ "$(ndb_show_tables | awk '$2 == "UserTable" { print $5, $7 }')" = 'zoo animal' ]
  ndb_show_tables -p -d zoo animal | grep -F "'OrderedIndex'	'Online'	'No'	'sys'	'def'	'by_weight'"
  sql 'CREATE TABLE zoo.visit (guest VARCHAR(10) CHARACTER SET utf8mb4 COLLATE utf8mb4_bin)'
  ndb_desc -d zoo visit >described
  grep -x 'guest Varchar(40;utf8mb4_bin) NULL AT=SHORT_VAR ST=MEMORY' described
  grep '^[$]PK .* PRIMARY KEY' described
}

@test "ndb_import loads files of LOAD DATA, and counts its rejects" {
  sql 'CREATE TABLE zoo.pets (id INT PRIMARY KEY, name VARCHAR(9))'
  printf 'heading\n1\tc\\tat\n2\t\\N\n' >pets.2024.txt
  run ndb_import zoo pets.2024.txt --ignore_lines=1 --db-workers=8
  [[ $status -eq 0 && $output == *'job-1 imported 2 rows in '*'with success: 1 with failure: 0' && ! -e pets.2024.rej ]]
  printf '3,"a,b"\n1,other\n' >more.csv
  run ndb_import zoo more.csv --table=pets --csvopt=cq --rejects=1
  [[ $status -eq 0 && $output == *'job-1 rejected 1 rows (limit 1), see more.rej'* && -s more.rej ]]
  run ndb_import zoo missing.txt pets.2024.txt
  [[ $status -eq 1 && $output == *'defined: 2 run: 1 with success: 0 with failure: 1' ]]
  [ "$(sql 'SELECT name FROM zoo.pets ORDER BY id' | tail -n +2)" = $'c\\tat\n\\N\na,b' ]
}

@test "a backup is restored node by node, from each node's own files" {
  sql "CREATE TABLE zoo.many (id INT PRIMARY KEY, note TEXT);
    INSERT INTO zoo.many WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 20)
      SELECT i, printf('%.*c', 40000 + i, 'x') FROM n"
  ndb_mgm -e "START BACKUP 7 ENCRYPT PASSWORD='se #cret' SNAPSHOTSTART NOWAIT" | grep -x 'Node 1: Backup 7 started from node 10 completed'
  for n in 1 2; do mkdir "node$n" && cp "BACKUP/BACKUP-7/part.$n".* "node$n"; done
  local restore=(ndb_restore -b 7 --decrypt '--backup-password=se #cret' --exclude-tables=zoo.gone)
  run "${restore[@]}" -n 1 -m node1
  [[ $status -eq 1 && $output == *'Failed to restore BACKUP-7'*'error 721'* ]]
  sql "DROP TABLE zoo.many; UPDATE zoo.animal SET name = 'Changed' WHERE id = 1"
  "${restore[@]}" -n 1 node1
  says 0 ' Table many does not exist!' ndb_select_count -d zoo many
  "${restore[@]}" -n 1 --restore_meta --disable-indexes --backup_path=node1 zoo many | grep -F 'Successfully restored table `zoo/def/many`'
  for n in 1 2; do "${restore[@]}" -n $n -r --allow-unique-indexes "node$n" | grep 'INFO: Data and log restore successful'; done
  "${restore[@]}" -n 1 --rebuild-indexes node1
  [ "$(sql 'SELECT count(*), sum(length(note)), (SELECT name FROM zoo.animal WHERE id = 1) FROM zoo.many' | tail -n 1)" = $'20\t800210\tLeo' ]
  run "${restore[@]}" -n 2 -r node1
  [[ $status -eq 1 && $output == *'is not complete'* ]]
  for n in 1 2; do "${restore[@]}" -n $n --print-data --hex --tab=. --append --fields-terminated-by=, BACKUP; done
  [ "$(sort animal.txt | sed -n '1p;3,$p')" = $'1,Leo,190.50,80.500000,2025-01-02/08:30:00.250,0x01FF,7:ate all\n3,Kaa,4.25,\\N,\\N,0x6162,\\N' ]
  echo 'se #cret' | ndb-restore -b 7 --backup-password-from-stdin --print_meta BACKUP | grep -x -e '-- zoo/def/animal --'
}

@test "SHUTDOWN ends the servers" {
  says 0 '3 NDB Cluster node(s) have shutdown.\nDisconnecting to allow management server to shutdown.' ndb_mgm -e shutdown
  for id in 1 2 10; do until_true ended "ndb_$id.pid"; done
}
