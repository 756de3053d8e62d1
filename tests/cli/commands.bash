# shellcheck shell=bash disable=SC2016
# The table of all commands, which again.bats runs from top to bottom. Each row is one of:
#
#   changes COMMAND STATE   a second call has nothing to do
#   repeats COMMAND STATE   a second call does the work again
#   ends COMMAND STATE      a second call finds no cluster
#   runs COMMAND STATE      it does what its input says, and does not tell whether that has changed anything
#   reads COMMAND           it changes nothing
#   prints COMMAND          the same, without JSON
#   given COMMAND           prepares the next row
#
# STATE is a test. It must fail before the command and after its dry run, and pass as soon as the command has returned.

cluster_rows() {
  changes 'ndb-mgmd -f config.ini' 'has_generation'
  changes 'ndb-node --ndb-nodeid=1' 'node_is 1 .connected'
  changes 'ndb-node --ndb-nodeid=2' 'serves 2'
  reads 'ndb-mgm wait 1 2'
  runs 'ndb-sql -e "CREATE TABLE t (id BIGINT PRIMARY KEY, n INT)"' 'rows_are t 0'
  changes 'ndb-import --table=t --ignore-existing rows.csv' 'rows_are t 1000'
  given 'hold_row'
  changes 'ndb-mgm kill "$(cat held)"' '! open_transaction'
  given 'end_ours KILL holder.pid'

  changes 'ndb-config apply new.ini' 'node_is 4 true'
  changes 'ndb-config set TransactionInactiveTimeout=50000' 'in_force TransactionInactiveTimeout 50000'
  changes 'ndb-config rollback 2' '! in_force TransactionInactiveTimeout 50000'
  changes 'ndb-config set --live TransactionInactiveTimeout=60000' 'in_force TransactionInactiveTimeout 60000'

  given 'ndb-node --ndb-nodeid=3 && ndb-node --ndb-nodeid=4 && ndb-mgm wait 3 4'
  changes 'ndb-nodegroup create --nodes=3,4' 'node_is 3 ".group == 1" && node_is 4 ".group == 1"'
  changes 'ndb-reorg start --all --rate=1' 'job_is ".state == \"running\""'
  changes 'ndb-reorg set --rate=2' 'job_is ".rate == 2"'
  changes 'ndb-reorg pause' 'job_is .paused'
  changes 'ndb-reorg resume' 'job_is ".paused | not"'
  changes 'ndb-reorg cancel' 'job_is ".state == \"rolled_back\"" && lies_in t "[0]"'
  changes 'ndb-reorg start --all --wait' 'lies_in t "[0,1]"'
  given 'ndb-reorg start --all --drain=1 --wait && ndb-config --print-config-ini >goal.ini'
  changes 'ndb-converge goal.ini' 'lies_in t "[0,1]"'
  changes 'ndb-reorg start --all --drain=1 --wait' 'lies_in t "[0]"'
  changes 'ndb-nodegroup drop 1' 'node_is 3 ".group == null"'
  given 'ndb-mgm wait 3 4'
  changes 'ndb-nodegroup add 0 --node=3 --wait' 'serves 3 && node_is 3 ".group == 0" && ndb-reorg verify --all'
  changes 'ndb-nodegroup remove 0 --node=3 --wait' 'node_is 3 ".group == null and (.vote | not)"'

  changes 'ndb-mgm stop 4 --wait' 'node_is 4 ".state == \"down\" and (.connected | not)"'
  changes 'ndb-mgm disable 4' 'node_is 4 .disabled'
  changes 'ndb-mgm enable 4' 'node_is 4 ".disabled | not"'
  changes 'ndb-mgm -e "4 DEACTIVATE"' 'node_is 4 .disabled'
  given 'ndb-mgm wait 3'
  changes 'ndb-mgm disable 3 --stop' 'node_is 3 ".disabled and (.connected | not)"'
  changes 'ndb-mgm single-user enter 50' '! rows_are t 1000'
  changes 'ndb-mgm single-user exit' 'rows_are t 1000'
  changes 'ndb-mgm -e "CLUSTERLOG OFF INFO"' '! ndb-mgm -e "CLUSTERLOG INFO" | grep -w INFO'
  reads 'ndb-mgm convert-indexes' # tests/process/releases.bats has tables that need it
  reads 'ndb-mgm upgrade' # a new cluster has the highest level; tests/release raises it

  changes 'ndb-mgm backup archive start --to="$DIR/shared"' 'archiver_runs'
  repeats 'ndb-mgm backup start --wait' '[ "$(parts_of 1)" = 2 ] && ndb-mgm backup verify 1'
  changes 'ndb-mgm backup archive stop --to="$DIR/shared"' '! archiver_runs'
  runs 'ndb-mgm backup fetch 1 --to=backup.tar' 'ndb-restore --dry-run --rename=t:copy backup.tar'
  runs 'ndb-restore --rename=t:copy backup.tar' 'rows_are copy 1000'
  changes 'ndb-mgm backup remove 1' '[ "$(parts_of 1)" = 0 ]'
  given 'ndb-mgm backup start --wait'
  changes 'ndb-mgm backup prune --keep=1' '[ "$(parts_of 2)" = 0 ] && [ "$(parts_of 3)" = 2 ]'
  given 'hold_backup 4'
  changes 'ndb-mgm backup abort' '! ls BACKUP/BACKUP-4/part.1.*'
  given 'kill -CONT "$(cat ndb_2.pid)" && ndb-mgm wait 1 2'

  given 'note_incarnations'
  repeats 'ndb-mgm restart 1 --wait' 'has_restarted 1'
  repeats 'ndb-mgm restart 2 --nostart --wait' 'node_is 2 ".connected and .phase == 0"'
  changes 'ndb-mgm start 2' 'node_is 2 ".phase > 0"'
  given 'ndb-mgm wait 1 2 && note_incarnations'
  repeats 'ndb-mgm rolling-restart --nodes=1,2' 'has_restarted 1 && has_restarted 2'
  given 'ndb-config set NoOfFragmentLogFiles=5 --accept-warnings'
  changes 'ndb-mgm rolling-restart --pending' 'in_force NoOfFragmentLogFiles 5 && serves 1 && serves 2'

  reads 'ndb-mgm show'
  reads 'ndb-mgm status 1 2'
  reads 'ndb-mgm why'
  reads 'ndb-mgm transactions'
  reads 'ndb-mgm audit'
  reads 'ndb-mgm check'
  reads 'ndb-mgm events'
  reads 'ndb-mgm report memory'
  changes 'ndb-mgm backup expect --max-age=1h' '[[ $(ndb-mgm backup expect) == *verified* ]]'
  changes 'ndb-mgm backup run 9' '[ "$(parts_of 9)" -gt 0 ]'
  changes 'ndb-mgm backup expect none' '[[ $(ndb-mgm backup expect) == no* ]]'
  reads 'ndb-mgm backup list'
  reads 'ndb-mgm backup status'
  reads 'ndb-mgm backup verify'
  reads 'ndb-mgm backup rehearse'
  reads 'ndb-mgm metrics'
  reads 'ndb-mgm top'
  reads 'ndb-mgm map'
  reads 'ndb-config show'
  reads 'ndb-config params'
  reads 'ndb-config check new.ini'
  reads 'ndb-config diff new.ini'
  reads 'ndb-config history'
  reads 'ndb-nodegroup list'
  reads 'ndb-reorg plan --all'
  reads 'ndb-reorg status'
  reads 'ndb-reorg report'
  reads 'ndb-reorg wait'
  reads 'ndb-reorg verify --all'
  reads 'ndb-traffic rows --table=t'

  changes 'ndb-mgm shutdown --data-nodes-only' 'node_is 1 ".stopping or (.connected | not)"'
  given 'until_true ended ndb_1.pid && until_true ended ndb_2.pid'
  ends 'ndb-mgm shutdown' '! ndb-mgm show'
}

sandbox_rows() {
  changes 'ndb-sandbox start --dir=box --nodes=1 --replicas=1' 'in_box box serves 1'
  reads 'ndb-sandbox env --dir=box'
  repeats 'ndb-sandbox add --dir=box' 'in_box box serves 2'
  given 'in_box box ndb-sql -e "CREATE TABLE t (id BIGINT PRIMARY KEY, n BIGINT)" -e "CREATE TABLE r (id BIGINT PRIMARY KEY, n BIGINT)"'
  runs 'in_box box ndb-traffic run --table=t --journal=journal --seconds=1 --rate=100' 'in_box box ndb-traffic verify --table=t --journal=journal'
  reads 'in_box box ndb-traffic verify --table=t --journal=journal'
  runs 'in_box box ndb-traffic registers --table=r --seconds=1 --rate=100 --summary=summary' 'jq -e ".operations > 0" summary'

  given 'ndb-sandbox start --dir=copy --nodes=1 --replicas=1'
  given 'in_box box ndb-sql --durable -e "CREATE TABLE u (id INT PRIMARY KEY)" -e "INSERT INTO u VALUES (1), (2)"'
  runs 'in_box box ndb-changes --table=u >changes' 'grep insert changes'
  changes 'in_box copy ndb-apply <changes' 'in_box copy rows_are u 2'

  changes 'ndb-sandbox stop --dir=box' '! runs_in box'
  changes 'ndb-sandbox destroy --dir=copy' '! runs_in copy && [ ! -e copy ]'
  runs 'ndb-sandbox run --dir=once --nodes=1 --replicas=1 -- touch ran' '[ -e ran ] && ! runs_in once && [ ! -e once ]'

  given 'echo old >old && echo new >new'
  given 'ndb-sandbox start --dir=secret --nodes=1 --replicas=1 --set EncryptedFileSystem=1 --filesystem-password-file=old'
  given 'ndb-sandbox stop --dir=secret'
  changes 'cat old new | ndb-cert password secret/ndb_1_fs' 'ndb-node --check-files --ndb-nodeid=1 --datadir=secret --filesystem-password-file=new'
}

certificate_rows() {
  changes 'ndb-cert init' 'ndb-cert list'
  changes 'ndb-cert node 1 --host=127.0.0.1' 'certificate_is node-1 true'
  changes 'ndb-cert client ann --role=reader --read=t --days=5' 'certificate_is ann true'
  changes 'ndb-cert renew' 'certificate_is ann ".state == \"valid\""'
  changes 'ndb-cert revoke ann' 'certificate_is ann ".state == \"revoked\""'
  reads 'ndb-cert list'
  reads 'ndb-cert refresh ndb-ca/node-1' # it is not due; renewal.bats has the rest
  prints 'ndb-cert rights'
}

# --- the states

node_is() { ndb-mgm show --format=json | jq -e ".nodes[] | select(.id == $1) | $2"; }
serves() { node_is "$1" '.state == "in_sync" and .connected and .phase == 101 and (.stopping | not)'; }
note_incarnations() { ndb-mgm show --format=json >noted.json; }
has_restarted() { node_is "$1" ".incarnation > $(jq ".nodes[] | select(.id == $1) | .incarnation" noted.json)" && serves "$1"; }
answer_is() { [ "$(ndb-sql --format=tsv -e "$1" | tail -n +2)" = "$2" ]; }
rows_are() { answer_is "SELECT count(*) FROM $1" "$2"; }
in_force() {
  answer_is "SELECT DISTINCT config_value FROM ndbinfo.config_values JOIN ndbinfo.config_params ON config_param = param_number
             WHERE param_name = '$1'" "$2"
}
job_is() { ndb-reorg status --format=json | jq -e "$1"; }
lies_in() { ndb-reorg plan --table="$1" --format=json | jq -e ".groups_before == $2"; }
parts_of() { find BACKUP -path "*/BACKUP-$1/part.*" | wc -l; }
archiver_runs() { ndb-mgm backup archive status --to="$DIR/shared" --format=json | jq -e .running; }
# A frozen node keeps the backup from ending for as long as its lease lasts.
hold_backup() {
  ndb-config set --live HeartbeatIntervalDbDb=10000
  until_true has_long_leases
  freeze "$(cat ndb_2.pid)"
  ndb-mgm backup start "$1"
  until_true ls "BACKUP/BACKUP-$1/part.1.0.new"
}
open_transaction() { ndb-mgm transactions --format=json | jq -e '.transactions[] | select(.state == "idle").id'; }
hold_row() {
  mkfifo statements
  ndb-sql <>statements >/dev/null 2>&1 3>&- &
  echo $! >holder.pid
  echo 'BEGIN; UPDATE t SET n = n + 1 WHERE id = 1;' >statements
  until_true open_transaction >held
}
in_box() { (eval "$(ndb-sandbox env --dir="$1")" && "${@:2}"); }
runs_in() { grep -qsaF -- "$DIR/$1/" /proc/[0-9]*/cmdline; }
certificate_is() { ndb-cert list --format=json | jq -e ".certificates[] | select(.name == \"$1\") | $2"; }
