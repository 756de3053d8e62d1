#!/usr/bin/env bats
# Gitea and Redmine, unedited, behind HAProxy with two SQL servers. Each is installed, restarted and used through its API, and
# answers as it does on InnoDB.
# bats file_tags=long
load ../cli/cluster
load engine
load engine_applications

setup_file() {
  needs curl liblua5.3-0 libopentracing-c-wrapper0
  start_sql --sql-servers=2 --set=DataMemory=512M
  on 1 "SET ndb_share_accounts = ON; CREATE USER app@'127.0.0.1' IDENTIFIED BY 'secret'; GRANT ALL ON *.* TO app@'127.0.0.1';
        SET GLOBAL innodb_flush_log_at_trx_commit = 0"
  cd "$BATS_FILE_TMPDIR" || return 1
  unpack haproxy
  PROXY_PORT=$(free_port)
  export PROXY_PORT
  cat >haproxy.cfg <<END
listen sql
  bind 127.0.0.1:$PROXY_PORT
  balance roundrobin
  timeout connect 1m
  timeout client 1h
  timeout server 1h
  server one 127.0.0.1:${NDB_SQL_PORTS% *}
  server two 127.0.0.1:${NDB_SQL_PORTS#* }
END
  usr/sbin/haproxy -D -n 200 -f haproxy.cfg -p haproxy.pid 3>&-
}
teardown_file() {
  end_ours KILL "$BATS_FILE_TMPDIR/haproxy.pid"
  stop_sql
}
setup() {
  new_database
  cd "$BATS_TEST_TMPDIR" || return 1
}
teardown() { end_ours KILL "$BATS_TEST_TMPDIR/site.pid"; }

# serve COMMAND..: starts or restarts the application, on $SITE_PORT.
serve() {
  end_and_wait "$BATS_TEST_TMPDIR/site.pid"
  "$@" >&2 3>&- &
  echo $! >"$BATS_TEST_TMPDIR/site.pid"
  disown
  PATIENCE=600 until_true curl --silent --noproxy '*' --output /dev/null "http://127.0.0.1:$SITE_PORT/"
}
# api METHOD PATH [JSON]
api() {
  curl --silent --show-error --fail-with-body --noproxy '*' --user admin:a-long-password --request "$1" \
    --header 'Content-Type: application/json' ${3:+--data "$3"} "http://127.0.0.1:$SITE_PORT/$2"
}
# show PATH: its answer, without the times.
show() {
  api GET "$1" >answer
  jq . answer | sed -E 's/[0-9]{4}-[0-9]{2}-[0-9]{2}[^"]*/TIME/'
}

# same_as_on_innodb FUNCTION TABLES: it gets the port of an empty database, and makes at least so many tables.
same_as_on_innodb() {
  SITE_PORT=$(free_port)
  on 1 'SET GLOBAL ndb_local_tables = ALLOW, GLOBAL default_storage_engine = InnoDB'
  $1 "${NDB_SQL_PORTS% *}" >"$BATS_TEST_TMPDIR/innodb"
  end_and_wait "$BATS_TEST_TMPDIR/site.pid"
  on 1 "DROP DATABASE $DB; CREATE DATABASE $DB"
  for server in 1 2; do on $server 'SET GLOBAL ndb_local_tables = NDB, GLOBAL ndb_reported_engine = InnoDB'; done
  $1 "$PROXY_PORT" >"$BATS_TEST_TMPDIR/ndb"
  diff -u "$BATS_TEST_TMPDIR"/{innodb,ndb}
  grep -q 'comment 6' "$BATS_TEST_TMPDIR/ndb"
  gives 1 "SET ndb_reported_engine = NDB;
           SELECT count(*) >= $2, min(engine LIKE 'ndb%') FROM information_schema.tables WHERE table_schema = '$DB'" '1 1'
}

use_gitea() {
  local home=$PWD/home$1 repository=api/v1/repos/admin/plans
  mkdir -p "$home/custom/conf"
  cat >"$home/custom/conf/app.ini" <<END
I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
[database]
DB_TYPE = mysql
HOST = 127.0.0.1:$1
NAME = $DB
USER = app
PASSWD = secret
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = $SITE_PORT
DISABLE_SSH = true
OFFLINE_MODE = true
[security]
INSTALL_LOCK = true
[indexer]
ISSUE_INDEXER_TYPE = db
[cron.update_checker]
ENABLED = false
[log]
LEVEL = Warn
END
  local gitea=(env "HOME=$home" "GITEA_WORK_DIR=$home" "$PWD/gitea/bin/gitea")
  serve "${gitea[@]}" web
  "${gitea[@]}" admin user create --admin --username=admin --password=a-long-password --email=admin@example.org >&2
  serve "${gitea[@]}" web
  {
    api POST api/v1/user/repos '{"name": "plans"}'
    for name in bug Bug büg; do api POST $repository/labels "{\"name\": \"$name\", \"color\": \"#112233\"}"; done
    for n in 1 2 3 4 5 6; do
      api POST $repository/issues "{\"title\": \"issue $n\", \"labels\": [$((n % 2 + 1)), 3]}"
      api POST $repository/issues/1/comments "{\"body\": \"comment $n\"}"
    done
    api PATCH $repository/issues/2 '{"state": "closed"}'
    api DELETE $repository/issues/3
  } >/dev/null
  for path in labels 'issues?state=all' 'issues?labels=Bug' 'issues?q=issue&limit=2&page=2' issues/1/{comments,timeline}; do
    show "$repository/$path"
  done
}

@test "Gitea" {
  command -v micromamba || skip 'Gitea comes from conda-forge, and micromamba is missing'
  micromamba create --quiet --yes --prefix "$PWD/gitea" --channel conda-forge gitea || skip 'conda-forge has not delivered Gitea'
  same_as_on_innodb use_gitea 100
}

use_redmine() {
  export REDMINE_INSTANCE=port$1 RAILS_ENV=production REDMINE_LANG=en SECRET_KEY_BASE=secret SCHEMA=/dev/null
  mkdir -p "instances/$REDMINE_INSTANCE"/{config,log,tmp}
  echo "production: {adapter: mysql2, host: 127.0.0.1, port: $1, database: $DB, username: app, password: secret, encoding: utf8mb4}" \
    >"instances/$REDMINE_INSTANCE/config/database.yml"
  ruby bin/rake db:migrate VERBOSE=false >&2
  ruby bin/rails runner "Redmine::DefaultData::Loader.load('en'); Setting.rest_api_enabled = '1'; Setting.notified_events = []
    User.find_by_login('admin').update!(password: 'a-long-password', must_change_passwd: false)" >&2
  local server=(ruby bin/rails server --using=webrick --binding=127.0.0.1 --port="$SITE_PORT")
  serve "${server[@]}"
  api POST projects.json '{"project": {"name": "Plans", "identifier": "plans"}}' >/dev/null
  serve "${server[@]}"
  {
    api POST issues.json '{"issue": {"project_id": 1, "subject": "parent"}}'
    for n in 1 2 3 4 5 6; do
      api POST issues.json "{\"issue\": {\"project_id\": 1, \"subject\": \"child $n\", \"parent_issue_id\": 1}}"
      api PUT issues/1.json "{\"issue\": {\"notes\": \"comment $n\", \"subject\": \"parent $n\", \"description\": \"$n\"}}"
    done
    api DELETE issues/3.json
  } >/dev/null
  for path in 'issues/1.json?include=journals,children' 'issues.json?limit=3&offset=2' 'search.json?q=comment' \
    'projects/1.json?include=trackers,enabled_modules'; do
    show "$path"
  done
}

@test "Redmine" {
  unpack redmine
  needs ruby-mysql2 ruby-webrick "$(dpkg-deb --field redmine_*.deb Depends | grep -oE 'ruby-[a-z0-9-]+' | xargs)"
  cd usr/share/redmine
  rm Gemfile.lock instances config/database.yml # links to what the package's installation makes
  printf 'gem "%s"\n' mysql2 webrick >Gemfile.local
  bundle install --local --quiet
  same_as_on_innodb use_redmine 50
}
