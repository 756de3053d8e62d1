# shellcheck shell=bash disable=SC2154 # ndb-container sets $home and $server
# The first start of an SQL server: its system tables, the accounts that the variables name, and the first scripts.
# Until that is complete, the server has no TCP port, and a later start begins anew.

# A first start leaves these marks until it is complete. Without one, nothing is ever removed.
unfinished=$home/unfinished
is_initialised() { [ -d "$home/sql/mysql" ] && [ ! -e "$unfinished.sql" ]; }

# Each variable may begin with MYSQL_ instead, and may end in _FILE to name a file with the value.
read_variables() {
  local name own spelling file
  for name in ROOT_PASSWORD ROOT_PASSWORD_HASH ALLOW_EMPTY_ROOT_PASSWORD RANDOM_ROOT_PASSWORD ROOT_HOST \
    DATABASE USER PASSWORD PASSWORD_HASH INITDB_SKIP_TZINFO; do
    own=MARIADB_$name
    for spelling in "$own" "MYSQL_${name/EMPTY_ROOT/EMPTY}"; do
      file=${spelling}_FILE
      [ -z "${!spelling:-}" ] || [ -z "${!file:-}" ] || refuse "give either $spelling or $file"
      [ -z "${!file:-}" ] || [ -r "${!file}" ] || refuse "$file names '${!file}', which user $(id -u) cannot read"
      [ -z "${!own:-}" ] || continue
      if [ -n "${!file:-}" ]; then export "$own=$(sed 's/\r$//; 1s/^\xEF\xBB\xBF//' "${!file}")"; else export "$own=${!spelling:-}"; fi
    done
    export "MYSQL_$name=${!own}"
  done
  [ -n "$MARIADB_ROOT_PASSWORD$MARIADB_ROOT_PASSWORD_HASH$MARIADB_ALLOW_EMPTY_ROOT_PASSWORD$MARIADB_RANDOM_ROOT_PASSWORD" ] ||
    refuse "root has no password; set MARIADB_ROOT_PASSWORD, MARIADB_ROOT_PASSWORD_HASH, MARIADB_RANDOM_ROOT_PASSWORD or" \
      "MARIADB_ALLOW_EMPTY_ROOT_PASSWORD"
  [ -z "$MARIADB_USER" ] || [ -n "$MARIADB_PASSWORD$MARIADB_PASSWORD_HASH" ] || refuse "MARIADB_USER needs MARIADB_PASSWORD"
  [[ $MARIADB_USER != @(root|health) ]] || refuse "MARIADB_USER may not be $MARIADB_USER, which the image creates itself"
  for name in ${!MARIADB_MASTER_*} ${!MARIADB_REPLICATION_*} ${!MARIADB_AUTO_UPGRADE*} ${!MARIADB_MYSQL_LOCALHOST_*}; do
    say "warning: this image ignores $name"
  done
}

literal() {
  local text=${1//\\/\\\\}
  printf "'%s'" "${text//\'/\\\'}"
}
quoted() { printf "\`%s\`" "${1//\`/\`\`}"; }
identified() { if [ -n "$2" ]; then echo "IDENTIFIED BY PASSWORD $(literal "$2")"; else echo "IDENTIFIED BY $(literal "$1")"; fi; }

# First scripts know these four functions from MariaDB's image.
mysql_note() { say "$@"; }
mysql_warn() { say "warning: $*"; }
mysql_error() { refuse "$@"; }
# A hash of root's password applies only after them.
docker_process_sql() {
  MYSQL_PWD=${root_password_so_far:-} mariadb --no-defaults --socket=/run/mysqld/mysqld.sock --user=root \
    --default-character-set=utf8mb4 --comments --max-allowed-packet=1G ${database_so_far:+"--database=$database_so_far"} "$@"
}
# shellcheck disable=SC2034 # older scripts send their statements to "${mysql[@]}"
mysql=(docker_process_sql)
own_sql() { { echo "SET sql_mode = '', ndb_share_accounts = OFF;" && cat; } | docker_process_sql --binary-mode --skip-column-names; }

create_accounts() {
  local user pattern=${MARIADB_DATABASE//\\/\\\\}
  pattern=${pattern//_/\\_}
  user="$(literal "$MARIADB_USER")@'%'"
  own_sql <<END
DELETE FROM mysql.global_priv WHERE host <> 'localhost' AND user = 'root';
DELETE FROM mysql.proxies_priv WHERE host <> 'localhost';
FLUSH PRIVILEGES;
CREATE USER health@localhost;
${MARIADB_DATABASE:+CREATE DATABASE IF NOT EXISTS $(quoted "$MARIADB_DATABASE");}
SET ndb_share_accounts = @@global.ndb_share_accounts;
${MARIADB_USER:+CREATE USER IF NOT EXISTS $user $(identified "$MARIADB_PASSWORD" "$MARIADB_PASSWORD_HASH");}
${MARIADB_USER:+${MARIADB_DATABASE:+GRANT ALL ON $(quoted "${pattern//%/\\%}").* TO $user;}}
END
  database_so_far=$MARIADB_DATABASE
}

# set_root_password PASSWORD HASH
set_root_password() {
  local host
  for host in localhost "${MARIADB_ROOT_HOST:-%}"; do
    echo "GRANT ALL ON *.* TO root@$(literal "$host") WITH GRANT OPTION; ALTER USER root@$(literal "$host") $(identified "$@");"
  done | own_sql
  root_password_so_far=$1
}

run_first_scripts() {
  local file
  for file in /docker-entrypoint-initdb.d/*; do
    [ -e "$file" ] || continue
    say "running $file"
    case $file in
      *.sh)
        set +u
        # shellcheck disable=SC1090
        if [ -x "$file" ]; then "$file"; else . "$file"; fi
        set -u
        ;;
      *.sql) docker_process_sql <"$file" ;;
      *.sql.gz) gzip --decompress --stdout "$file" | docker_process_sql ;;
      *.sql.xz) xz --decompress --stdout "$file" | docker_process_sql ;;
      *.sql.zst) zstd --decompress --stdout "$file" | docker_process_sql ;;
      *) say "warning: $file is neither a shell script nor SQL, and is left out" ;;
    esac
  done
}

# The first scripts must not run again when an SQL server with a new volume joins a cluster in use.
cluster_has_tables() {
  [ "$(own_sql <<<"SELECT count(*) FROM information_schema.tables WHERE engine = 'ndbcluster'
                   AND table_schema NOT IN ('mysql', 'ndbinfo', 'information_schema')")" != 0 ]
}

initialise() {
  local temporary
  say "this is the first start"
  [ ! -e "$unfinished.sql" ] || rm -rf "$home/sql"
  [ -z "$(ls -A "$home/sql" 2>/dev/null)" ] || refuse "$home/sql has files, but no system tables; move it away"
  touch "$unfinished.sql"
  mariadb-install-db --no-defaults --datadir="$home/sql" --auth-root-authentication-method=normal --skip-test-db \
    --skip-name-resolve --force --innodb-log-file-size=16M >/dev/null
  # It does not know the names of time zones yet.
  "${server[@]}" --skip-networking --event-scheduler=OFF --ndb-durable=ON --default-time-zone=SYSTEM &
  temporary=$!
  until [[ $(own_sql <<<"SHOW GLOBAL STATUS LIKE 'Ndb_connected'" 2>/dev/null) == *1 ]]; do
    kill -0 "$temporary" 2>/dev/null || refuse "the SQL server does not start; its last lines say why"
    sleep 0.2
  done
  [ -n "$MARIADB_INITDB_SKIP_TZINFO" ] ||
    mariadb-tzinfo-to-sql --skip-write-binlog /usr/share/zoneinfo 2>/dev/null | docker_process_sql --database=mysql
  create_accounts
  if [ -n "$MARIADB_RANDOM_ROOT_PASSWORD" ]; then
    MARIADB_ROOT_PASSWORD=$(head -c 24 /dev/urandom | base64)
    MYSQL_ROOT_PASSWORD=$MARIADB_ROOT_PASSWORD
    say "GENERATED ROOT PASSWORD: $MYSQL_ROOT_PASSWORD"
  fi
  set_root_password "$MARIADB_ROOT_PASSWORD" ''
  if [ -e "$unfinished.scripts" ] || ! cluster_has_tables; then
    touch "$unfinished.scripts"
    run_first_scripts
  else
    say "the cluster has tables, so no first script runs"
  fi
  [ -z "$MARIADB_ROOT_PASSWORD_HASH" ] || set_root_password '' "$MARIADB_ROOT_PASSWORD_HASH"
  kill "$temporary"
  wait "$temporary"
  sync --file-system "$home"
  rm -f "$unfinished".{sandbox,scripts,sql}
  sync "$home"
}
