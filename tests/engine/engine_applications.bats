#!/usr/bin/env bats
# Other people's drivers and applications on ENGINE=NDB. They come from Debian's packages, and mysql2 from npm.
load ../cli/cluster
load engine
load engine_applications

setup_file() {
  start_sql
  on 1 "CREATE USER app@'127.0.0.1' IDENTIFIED BY 'secret'; GRANT ALL ON *.* TO app@'127.0.0.1'"
  export SQL_PORT=${NDB_SQL_PORTS%% *}
}
teardown_file() { stop_sql; }
setup() {
  new_database
  export DB
  cd "$BATS_TEST_TMPDIR" || return 1
}
teardown() { end_ours KILL "$BATS_TEST_TMPDIR/php.pid"; }

# bats test_tags=long
@test "FreeRADIUS's schema for NDB loads unchanged" {
  unpack freeradius-config
  on 1 'source etc/freeradius/3.0/mods-config/sql/main/ndb/schema.sql' --abort-source-on-error
  has_ndb_tables 7
  on 1 "INSERT INTO radcheck (username, attribute, value) VALUES ('ada', 'Cleartext-Password', 'x')"
  gives 2 "SELECT op, value FROM radcheck WHERE username = 'ADA'" '== x'
}

# bats test_tags=long
@test "Java's driver runs a transaction with a batch and a savepoint" {
  needs default-jdk-headless libmariadb-java
  on 1 'CREATE TABLE t (id INT PRIMARY KEY, word VARCHAR(9))'
  cat >Main.java <<'END'
import java.sql.*;
class Main {
  public static void main(String[] url) throws SQLException {
    Connection c = DriverManager.getConnection(url[0], "app", "secret");
    c.setAutoCommit(false);
    PreparedStatement insert = c.prepareStatement("INSERT INTO t VALUES (?, ?)");
    for (int id = 1; id <= 3; id++) { insert.setInt(1, id); insert.setString(2, "w" + id); insert.addBatch(); }
    insert.executeBatch();
    Savepoint full = c.setSavepoint();
    c.createStatement().executeUpdate("DELETE FROM t");
    c.rollback(full);
    try { insert.executeUpdate(); } catch (SQLIntegrityConstraintViolationException e) { System.out.println(e.getErrorCode()); }
    c.commit();
  }
}
END
  [ "$(java -cp /usr/share/java/mariadb-java-client.jar Main.java \
    "jdbc:mariadb://127.0.0.1:$SQL_PORT/$DB?useServerPrepStmts=true")" = 1062 ]
  gives 2 'SELECT * FROM t ORDER BY id' '1 w1;2 w2;3 w3'
}

# bats test_tags=long
@test "mysql2 for Node.js commits one transaction and rolls back another" {
  command -v npm >/dev/null || needs npm
  npm install --prefix . --cache npm-cache --silent --ignore-scripts --no-audit --no-fund mysql2@3
  on 1 'CREATE TABLE t (id SERIAL, note JSON)'
  node - <<'END'
const {DB: database, SQL_PORT: port} = process.env;
require('mysql2/promise').createConnection({host: '127.0.0.1', port, user: 'app', password: 'secret', database}).then(async c => {
  for (const end of ['commit', 'rollback']) {
    await c.beginTransaction();
    const [{insertId}] = await c.execute('INSERT INTO t () VALUES ()');
    await c.execute('UPDATE t SET note = ? WHERE id = ?', [JSON.stringify({end}), insertId]);
    await c[end]();
  }
  await c.end();
});
END
  gives 2 'SELECT note FROM t' '{"end":"commit"}'
}

# bats test_tags=long
@test "Django's migrations run forwards and backwards, and its atomic blocks nest" {
  needs python3-django python3-mysqldb
  cat >settings.py <<END
SECRET_KEY = "test"
INSTALLED_APPS = ["django.contrib." + app for app in "auth contenttypes sessions sites flatpages redirects".split()]
DATABASES = {"default": {"ENGINE": "django.db.backends.mysql", "HOST": "127.0.0.1", "PORT": $SQL_PORT, "NAME": "$DB",
                         "USER": "app", "PASSWORD": "secret"}}
END
  django() { python3 -m django "$@" --settings=settings --pythonpath=.; }
  django migrate
  has_ndb_tables 13
  django shell -c '
from django.contrib.auth.models import Group, User
from django.db import IntegrityError, transaction
with transaction.atomic():
    ada = User.objects.create(username="ada")
    try:
        with transaction.atomic():
            ada.groups.add(Group.objects.create(name="undone"))
            User.objects.create(username="ADA")
    except IntegrityError:
        ada.groups.add(Group.objects.create(name="kept"))'
  gives 2 'SELECT username, name FROM auth_user u JOIN auth_user_groups ON user_id = u.id JOIN auth_group g ON group_id = g.id' \
    'ada kept'
  django migrate auth zero
  has_ndb_tables 7
}

# django_tests AT-LEAST SUITE..: runs so many of Django's own tests, and prints the names of those that fail.
django_tests() {
  needs python3-django python3-mysqldb
  cat >settings.py <<END
SECRET_KEY = "test"
DEFAULT_AUTO_FIELD = "django.db.models.AutoField"
DATABASES = {alias: {"ENGINE": "django.db.backends.mysql", "HOST": "127.0.0.1", "PORT": $SQL_PORT, "NAME": alias + "_$DB",
                     "USER": "app", "PASSWORD": "secret", "TEST": {"CHARSET": "utf8mb4"}} for alias in ("default", "other")}
END
  local source
  source=$("$BATS_TEST_DIRNAME/../../scripts/mariadb" source python-django)
  PYTHONPATH=.:$source python3 "$source/tests/runtests.py" --settings=settings --parallel=1 --noinput "${@:2}" >log 2>&1 || true
  cat log >&2
  [ "$(sed -n 's/^Ran \([0-9]*\) tests.*/\1/p' log)" -ge "$1" ]
  sed -nE 's/^(FAIL|ERROR): ([^ ]*).*/\2/p' log
}

# bats test_tags=long
@test "Django's own tests of transactions pass" {
  django_tests 137 transactions transaction_hooks select_for_update >failed
  diff /dev/null failed
}

# bats test_tags=long
@test "Django's own tests of migrations pass" {
  django_tests 567 migrations >failed
  diff /dev/null failed
}

# bats test_tags=long
@test "in a browser, WordPress installs, publishes a post, and serves it while the cluster grows and loses a node" {
  needs chromium chromium-driver python3-selenium php-cli php-mysql
  unpack wordpress wordpress-theme-twentytwentythree libjs-underscore
  site=127.0.0.1:$(free_ports 1)
  rm usr/share/wordpress/wp-config.php
  cat >usr/share/wordpress/wp-config.php <<END
<?php
const DB_NAME = '$DB', DB_USER = 'app', DB_PASSWORD = 'secret', DB_HOST = '127.0.0.1:$SQL_PORT', DB_CHARSET = 'utf8mb4';
const WP_HOME = 'http://$site', WP_SITEURL = WP_HOME, WP_HTTP_BLOCK_EXTERNAL = true, DISABLE_WP_CRON = true;
\$table_prefix = 'wp_';
require_once ABSPATH . 'wp-settings.php';
END
  php -d sendmail_path=/bin/true -d max_execution_time=0 -S "$site" -t usr/share/wordpress >>php.log 2>&1 3>&- &
  echo $! >php.pid
  disown
  until_true grep -q started php.log
  export -f until_true until_voters json
  PYTHONPATH=$BATS_TEST_DIRNAME/../cli python3 -B "$BATS_TEST_DIRNAME/wordpress.py" "http://$site" \
    'ndb-sandbox add --nodes=2 && ndb-nodegroup create --nodes=3,4 && ndb-reorg start --all --wait' \
    "until_voters 5 && kill -9 $(cat "$DIR/box/ndb_1.pid") && ndb-mgm wait 1 --state=down" 3>&-
  has_ndb_tables 12
  gives 2 "SELECT count(DISTINCT node_id) FROM ndbinfo.memory_per_fragment WHERE fq_name = '$DB/def/wp_options' AND fixed_elem_count" 3
  run grep 'WordPress database error' php.log
  [ "$status" -eq 1 ]
}
