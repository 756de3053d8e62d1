#!/usr/bin/env bats
# The schemas, seed rows and upgrade scripts of applications load unedited, and give the database that InnoDB gives.
# bats file_tags=long
load ../cli/cluster
load engine
load engine_applications

setup_file() { start_sql --sql-servers=2 --set=DataMemory=1G --set=FragmentLogFileSize=64M; }
teardown_file() { stop_sql; }
setup() {
  new_database
  cd "$BATS_TEST_TMPDIR" || return 1
}
teardown() { end_ours KILL "$BATS_TEST_TMPDIR"/php?.pid; }

# dump SERVER: as sorted lines, without what names the engine.
dump() {
  mariadb-dump --no-defaults --socket="$(socket_of "$1")" --compact --hex-blob --skip-extended-insert --routines "$DB" |
    sed -E 's/^\) ENGINE=[A-Za-z]*/)/; s/ (PAGE_CHECKSUM|TRANSACTIONAL)=[01]//g; s/,$//' | LC_ALL=C sort
}
# load_with SETTINGS FILE..: into an empty database. Errors are part of the result.
load_with() {
  on 1 "DROP DATABASE $DB; CREATE DATABASE $DB COLLATE utf8mb4_bin"
  for file in "${@:2}"; do
    zcat -f "$file" | mariadb --no-defaults --socket="$(socket_of 1)" --default-character-set=utf8mb4 --force \
      --skip-print-query-on-error --init-command="SET timestamp = 1700000000, $1" "$DB" 2>&1 | sed -nE 's/^(ERROR [^:]*):.*/\1/p'
  done
}
# loads_like_innodb TABLES FILE..: they make at least so many tables.
loads_like_innodb() {
  { load_with 'default_storage_engine = InnoDB' "${@:2}" && dump 1; } >innodb
  load_with 'ndb_local_tables = NDB' "${@:2}" >ndb
  # Tables of the engine MEMORY stay on their server until they are moved.
  on 1 "$(on 1 "SELECT concat('ALTER TABLE ', table_name, ' ENGINE=NDB;') FROM information_schema.tables
                WHERE table_schema = '$DB' AND engine = 'MEMORY'") DO 0"
  dump 2 >>ndb
  diff -a innodb ndb | cut -c 1-240 | head -n 40 | { ! grep -a .; }
  [ "$(grep -ac '^CREATE TABLE' ndb)" -ge "$1" ]
}

@test "MediaWiki" {
  unpack mediawiki
  cd usr/share/mediawiki
  loads_like_innodb 60 maintenance/tables{,-generated}.sql maintenance/update-keys.sql \
    extensions-core/{OATHAuth/sql,AbuseFilter/db_patches}/mysql/tables-generated.sql \
    maintenance/archives/patch-{page-page_touched,revision-rev_timestamp-drop-default,user_table-updates}.sql
}

@test "Zabbix" {
  unpack zabbix-server-mysql
  loads_like_innodb 170 usr/share/zabbix-server-mysql/{schema,images,data,double,history_pk_prepare}.sql.gz
}

@test "Kea" {
  unpack kea-admin
  loads_like_innodb 50 usr/share/kea/scripts/mysql/dhcpdb_create.mysql # it holds every upgrade since version 1.0
}

@test "Roundcube" {
  unpack roundcube-core
  loads_like_innodb 15 usr/share/roundcube/SQL/{mysql.initial.sql,mysql/*.sql}
}

@test "Cacti" {
  unpack cacti
  loads_like_innodb 100 usr/share/doc/cacti/cacti.sql
}

@test "ejabberd" {
  unpack ejabberd
  echo "CALL update_server_host('example.org')" >upgrade.sql
  loads_like_innodb 35 usr/share/ejabberd/sql/mysql{,.old-to-new}.sql upgrade.sql
}

@test "Icinga Director" {
  unpack icingaweb2-module-director
  cd usr/share/icingaweb2/modules/director/schema
  loads_like_innodb 100 mysql.sql mysql-migrations/upgrade_1[78]?.sql
}

@test "in a browser, MediaWiki edits and searches through both servers while the cluster grows and loses a node" {
  needs chromium chromium-driver python3-selenium php-cli php-mysql php-intl php-mbstring php-xml
  unpack mediawiki mediawiki-classes
  wiki=$PWD/usr/share/mediawiki
  rm "$wiki"/{LocalSettings.php,extensions,images}
  mkdir "$wiki"/{extensions,images}
  on 1 "SET ndb_share_accounts = ON; CREATE USER wiki@'127.0.0.1' IDENTIFIED BY 'secret'; GRANT ALL ON $DB.* TO wiki@'127.0.0.1';
        SET GLOBAL ndb_local_tables = NDB"
  php "$wiki/maintenance/install.php" --dbserver="127.0.0.1:${NDB_SQL_PORTS%% *}" --dbname="$DB" --dbuser=wiki --dbpass=secret \
    --scriptpath='' --skins=Vector --pass=a-long-password Wiki Ada
  php "$wiki/maintenance/update.php" --quick >/dev/null
  cat >>"$wiki/LocalSettings.php" <<END
\$wgServer = 'http://' . getenv('SITE');
\$wgDBserver = '127.0.0.1:' . getenv('SQL_PORT');
\$wgCacheDirectory = '$PWD/cache';
\$wgShowExceptionDetails = true;
\$wgRateLimits = [];
END
  mapfile -t ports < <(free_ports 2)
  for server in 1 2; do
    site=127.0.0.1:${ports[server - 1]}
    SITE=$site SQL_PORT=$(cut -d ' ' -f $server <<<"$NDB_SQL_PORTS") php -d max_execution_time=0 -S "$site" -t "$wiki" \
      >>php$server.log 2>&1 3>&- &
    echo $! >php$server.pid
    disown
    until_true grep -q started php$server.log
  done
  export -f until_true until_voters json
  PYTHONPATH=$BATS_TEST_DIRNAME/../cli python3 -B "$BATS_TEST_DIRNAME/mediawiki.py" "${ports[@]/#/http://127.0.0.1:}" \
    "ndb-sandbox add --nodes=2 && ndb-nodegroup create --nodes=3,4 && ndb-reorg start --all --wait" \
    "until_voters 5 && kill -9 $(cat "$DIR/box/ndb_1.pid") && ndb-mgm wait 1 --state=down" 3>&-
  gives 2 "SELECT count(*) > 55, min(engine LIKE 'ndb%') FROM information_schema.tables WHERE table_schema = '$DB'" '1 1'
}
