# shellcheck shell=bash
# The runner of tests/sql, for the tests of the storage engine. Load `engine` first.

SQL_FILES=$BATS_TEST_DIRNAME/../sql

compare_sql() { python3 -B "$BATS_TEST_DIRNAME/compare_sql.py" "$@"; }
read_matrix() { python3 -B "$BATS_TEST_DIRNAME/read_matrix.py" "$@"; }

# statements_of NAME [OPTION..]: those of tests/sql/NAME.sql, one a line.
statements_of() { compare_sql --print "$SQL_FILES/$1.sql" "${@:2}" | sed "s|\${dir}|$BATS_TEST_TMPDIR|g"; }

# add_logging_server: one more SQL server, which writes a binary log.
add_logging_server() {
  printf '%s\n' log_bin=binlog binlog_format=ROW log_bin_trust_function_creators >>"$DIR/box/sql/servers.cnf"
  ndb-sandbox add --sql-servers=1 >&2 3>&-
  eval "$(ndb-sandbox env)"
}

# start_comparison: for setup_file. A sandbox with one SQL server of each kind. The second also has the thread pool.
start_comparison() {
  start_sql --sql-servers=1
  # In read_matrix.py, server 1 follows local tables of server 2, whose log misses the first one's writes to the cluster.
  echo slave_skip_errors=1590 >>"$DIR/box/sql/servers.cnf"
  for step in stop start; do ndb-sandbox $step --dir="$DIR/box" >&2 3>&-; done
  echo thread_handling=pool-of-threads >>"$DIR/box/sql/servers.cnf"
  add_logging_server
  gives 2 'SELECT @@thread_handling' pool-of-threads
  for server in 1 2; do on $server 'SET GLOBAL innodb_flush_log_at_trx_commit = 0'; done
}
