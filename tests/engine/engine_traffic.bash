# shellcheck shell=bash
# Faults and checked traffic for the tests of the storage engine. Load `cluster` and `engine` first.

start_again() { ndb-sandbox start --dir="$DIR/box" >/dev/null 3>&-; }
kill_server() {
  local pid
  pid=$(cat "$DIR/box/$1.pid")
  end_ours KILL "$DIR/box/$1.pid"
  until_true gone "$pid"
}
# restart_by_hand SQL-SERVER [OPTION..]: the test ends it by $DIR/restarted.pid.
restart_by_hand() {
  local process command
  process=/proc/$(head -n 1 "$DIR/box/sql/$1.pid")
  mapfile -d '' command <"$process/cmdline"
  command[0]=$(readlink "$process/exe")
  kill_server "sql/$1"
  "${command[@]}" "${@:2}" >/dev/null 2>&1 3>&- &
  echo $! >"$DIR/restarted.pid"
}

# ---- traffic

# traffic NAME SERVER COMMAND..: sends what the command prints, again and again until stop_traffic. A line is one query.
# With $SHOW_WARNINGS set, the warnings, which name the cause of an error, go to the file *.warnings.
traffic() {
  local files=$DIR/$DB.$1
  touch "$files.out" "$DIR/$DB.running"
  (while [ -e "$DIR/$DB.running" ]; do
    "${@:3}" | mariadb --no-defaults --socket="$(socket_of "$2")" --batch --skip-column-names --force --unbuffered \
      --skip-ssl --skip-print-query-on-error ${SHOW_WARNINGS:+--show-warnings} --delimiter=// "$DB" || sleep 0.05
  done | stdbuf -oL sed -E -e "/^[A-Za-z]+ \(Code / { w $files.warnings" -e 'd }') >"$files.out" 2>"$files.err" 3>&- &
  TRAFFIC+=($!)
}
stop_traffic() { rm -f "$DIR/$DB.running"; }
transfers() {
  for _ in {1..20}; do
    echo "ROLLBACK; BEGIN; UPDATE account SET balance = balance - 7 WHERE id = $((RANDOM % 100 + 1));" \
      "UPDATE account SET balance = balance + 7 WHERE id = $((RANDOM % 100 + 101)); COMMIT; SELECT 'done'//"
  done
}
increments() { for _ in {1..20}; do echo "UPDATE account SET visits = visits + 1 WHERE id = 201; SELECT 'done'//"; done; }

open_bank() {
  on 1 "CREATE TABLE account (id INT PRIMARY KEY, balance INT, visits INT DEFAULT 0);
        INSERT INTO account (id, balance) SELECT seq, 100 FROM seq_1_to_201"
  TRAFFIC=()
  traffic transfers1 1 transfers
  traffic transfers2 2 transfers
  traffic increments 2 increments
  traffic_goes_on
}
traffic_goes_on() {
  local file
  local -A lines
  has_more() { [ "$(wc -l <"$1")" -gt "$2" ]; }
  for file in "$DIR/$DB".*.out; do lines[$file]=$(wc -l <"$file"); done
  for file in "${!lines[@]}"; do
    PATIENCE=120 until_true has_more "$file" $((${lines[$file]} + 3)) && continue
    echo "$file does not grow"
    tail -n 5 "$DIR/$DB".*.err "$DIR"/box/sql/?.log
    ndb-mgm why
    return 1
  done
}
# close_bank [ERRORS]: transactions have seen only retryable errors, and single statements only these (a pattern). Each
# has happened once or not at all. If the pattern has $SERVER_LOST, a client may also have lost its server, and then
# does not know whether its last request has happened.
SERVER_LOST='2002|2006|2013'
close_bank() {
  local retryable='1213|1205' sum visits moved
  traffic_goes_on
  stop_traffic
  wait "${TRAFFIC[@]}"
  [[ ${1:-} != *"$SERVER_LOST"* ]] || retryable+="|$SERVER_LOST"
  if grep -hvE "^ERROR ($retryable) " "$DIR/$DB".transfers?.err || grep -vE "^ERROR (${1:-none}) " "$DIR/$DB.increments.err"; then
    return 1
  fi
  read -r sum visits moved < <(on 1 "SELECT sum(balance), sum(visits), sum((balance - 100) * (id BETWEEN 101 AND 200))
                                     FROM account FOR UPDATE")
  [[ $sum -eq 20100 && $((moved % 7)) -eq 0 ]] && is_acknowledged "$visits" increments &&
    is_acknowledged $((moved / 7)) transfers && return 0
  echo "the balances add up to $sum, $moved has moved, and there were $visits visits"
  wc -l "$DIR/$DB".*.{out,err}
  return 1
}
# is_acknowledged COUNT NAME: so many requests of this traffic can have happened.
is_acknowledged() {
  local sure unknown
  sure=$(cat "$DIR/$DB.$2"*.out | wc -l)
  unknown=$(cat "$DIR/$DB.$2"*.err | grep -c '^ERROR 2013 ' || true)
  [[ $1 -ge $sure && $1 -le $((sure + unknown)) ]]
}

# open_lists: adds the workloads list-append and isolation to an open bank.
open_lists() {
  on 1 "CREATE TABLE lists (id INT PRIMARY KEY, elements VARCHAR(4000) NOT NULL) CHARSET ascii;
        INSERT INTO lists SELECT seq, '' FROM seq_0_to_499;
        CREATE TABLE items (id INT PRIMARY KEY, value INT NOT NULL, writers VARCHAR(2000) NOT NULL, KEY (value)) CHARSET ascii"
  python3 "$BATS_TEST_DIRNAME/../engine/predicates.py" "$DB" "$DIR/$DB" "$(socket_of 1)" "$(socket_of 2)" >"$DIR/$DB.predicates" 3>&- &
  PREDICATES=$!
  touch "$DIR/$DB".lists{1,2}.out
  python3 "$BATS_TEST_DIRNAME/../engine/list_append.py" "$DB" "$DIR/$DB" "$(socket_of 1)" "$(socket_of 2)" >"$DIR/$DB.history" 3>&- &
  LISTS=$!
  traffic_goes_on
}
# check_lists: after close_bank.
check_lists() {
  wait "$LISTS"
  "$BIN/tests/ndb-history" <"$DIR/$DB.history"
  wait "$PREDICATES"
  "$BIN/tests/ndb-history" --predicates <"$DIR/$DB.predicates"
}

# rules_hold FAULT..: runs shared_rules.py beside the faults, each of which is a command.
rules_hold() {
  local fault rules
  touch "$DIR/$DB.running" "$DIR/$DB.view.out"
  python3 "$BATS_TEST_DIRNAME/shared_rules.py" "$DB" "$DIR/$DB" "$(socket_of 1)" "$(socket_of 2)" 3>&- &
  rules=$!
  for fault; do
    traffic_goes_on
    $fault
  done
  traffic_goes_on
  stop_traffic
  wait "$rules"
}
