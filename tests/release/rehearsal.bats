#!/usr/bin/env bats
# The blocks of docs/DEPLOY.md on three hosts in namespaces, under WordPress.
# Needs root, and the packages of scripts/package, or those in the directory NDB_PACKAGES.
load ../cli/cluster
load ../cli/pages
load ../engine/engine_applications

ROOT=$BATS_TEST_DIRNAME/../..
PACKAGES=${NDB_PACKAGES:-$ROOT/build/packages}
hosts() { "$ROOT/examples/hosts.sh" "$@" 3>&-; }
# at HOST COMMANDS: as in one long session, which keeps its functions.
at() {
  hosts run "$1" env -i HOME=/root PATH=/usr/sbin:/usr/bin LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive timeout 1800 bash -ec "
    cd /srv; touch session; . ./session
    $2
    declare -f >session"
}
# follow NUMBER [ASSIGNMENT]
follow() {
  local block host
  block=$(block_of DEPLOY sh "$1")
  [[ $block == '# on h'* ]]
  for host in $(sed -n '1s/# on//p' <<<"$block"); do at "$host" "${2:-}"$'\n'"$block" </dev/null; done
}

setup_file() {
  export NDB_HOSTS=$BATS_FILE_TMPDIR/hosts
  needs ansible-core dpkg-dev iproute2 nftables openssh-server systemd
  hosts up 3
  version=$(dpkg-deb --field "$PACKAGES"/mariadb-plugin-ndb_*.deb Depends | grep -oP 'core \(= \K[^)]+')
  for host in h1 h2; do hosts offer $host mariadb-{server,client}{,-core}="$version"; done
  hosts offer h3 haproxy socat php-cli php-mysql
  (cd "$PACKAGES" && tar -c ./*.deb) | at h1 'tar -x'
  at h1 'umask 077; cat >~/.ssh/id_ed25519; ssh-keyscan h1 h2 h3 >~/.ssh/known_hosts' <"$NDB_HOSTS/key"
}
teardown_file() { hosts down; }
teardown() {
  [ -n "${BATS_TEST_COMPLETED:-}" ] || at h1 'ndb-mgm -c h2 why || true; journalctl -n 20 -u "ndb-*" -u mariadb'
}

start_wordpress() {
  cd "$BATS_TEST_TMPDIR" || return 1
  unpack wordpress
  rm usr/share/wordpress/wp-config.php
  cat >usr/share/wordpress/wp-config.php <<'END'
<?php
const DB_NAME = 'app', DB_USER = 'app', DB_PASSWORD = 'choose-a-password', DB_HOST = '127.0.0.1', DB_CHARSET = 'utf8mb4';
const WP_HOME = 'http://127.0.0.1:8080', WP_SITEURL = WP_HOME, WP_ENVIRONMENT_TYPE = 'local';
const WP_HTTP_BLOCK_EXTERNAL = true, DISABLE_WP_CRON = true;
$table_prefix = 'wp_';
require_once ABSPATH . 'wp-settings.php';
$wpdb->reconnect_retries = 0;
END
  cat >install.php <<'END'
<?php
const WP_INSTALLING = true;
function wp_mail() {}
require 'wordpress/wp-load.php';
require 'wordpress/wp-admin/includes/upgrade.php';
wp_install('Rehearsal', 'ada', 'ada@example.org', false);
echo WP_Application_Passwords::create_new_application_password(1, ['name' => 'blogger'])[0];
END
  tar -c install.php -C usr/share wordpress -C "$BATS_TEST_DIRNAME" blogger.py | at h3 'tar -x'
  at h3 'apt-get install -qq php-cli php-mysql >/dev/null; php install.php >password; touch running php.log
    systemd-run --same-dir -E PHP_CLI_SERVER_WORKERS=4 php -d error_log=/srv/php.log -S 127.0.0.1:8080 -t wordpress'
  until_true at h3 ': </dev/tcp/127.0.0.1/8080'
  at h3 'for name in a b c; do
    systemd-run --same-dir -u blogger-$name -p StandardOutput=append:/srv/requests python3 blogger.py "$(cat password)" $name; done'
}
written() { at h3 'grep -c wrote requests || true'; }
has_written() { [ "$(written)" -ge "$1" ]; }
goes_on() { PATIENCE=120 until_true has_written $(($(written) + 10)) || { at h3 'tail requests php.log' && false; }; }
nothing_fails() {
  goes_on
  at h3 'if grep -E "failed|database error|Fatal|mysqli" requests php.log; then exit 1; fi'
}

# More connections than both servers take, for longer than three health checks. None may be refused or cut.
spike() {
  at h3 'cat >spike.php' <<'END'
<?php (new mysqli('127.0.0.1', 'app', 'choose-a-password'))->query('DO SLEEP(12)');
END
  at h3 'seq 340 | xargs -P 340 -n 1 php spike.php; if journalctl -u haproxy | grep "is DOWN"; then exit 1; fi'
}

@test "planned work fails no request, and a silent host loses no acknowledged write" {
  [ "$(grep -c '^```sh' "$ROOT/docs/DEPLOY.md")" = 8 ]
  for block in 1 2 3; do follow $block; done
  start_wordpress
  nothing_fails
  at h2 'mariadb app -e "SHOW CREATE TABLE wp_posts"' | grep -i ENGINE=ndb >/dev/null
  spike
  nothing_fails
  at h1 'sed -i "s/ids: \[2/&, 4/; s/ids: \[3/&, 5/" hosts.yml'
  follow 4
  nothing_fails
  at h2 'mariadb app -e "ALTER TABLE wp_posts ADD rating INT, ADD KEY (post_modified);
                         ALTER TABLE wp_posts MODIFY menu_order BIGINT NOT NULL DEFAULT 0, LOCK=NONE"'
  nothing_fails
  follow 5
  nothing_fails
  for server in h1 h2; do
    follow 6 server=$server
    at $server 'systemctl restart mariadb'
    follow 7 server=$server
    nothing_fails
  done
  follow 8
  nothing_fails
  echo "# $(at h3 'wc -l <requests') requests beside planned work, and none failed" >&3

  until_true at h1 'ndb-mgm check'
  before=$(written)
  at h1 'nft "table inet silence { chain in { type filter hook input priority 0; iif eth0 drop; };
                                   chain out { type filter hook output priority 0; oif eth0 drop; }; }"'
  goes_on
  at h3 'rm running'
  PATIENCE=150 until_true at h3 'if systemctl is-active "blogger-*"; then exit 1; fi'
  at h3 'sort -n requests' >requests
  at h2 'mariadb app -Ne "SELECT post_title FROM wp_posts"' | sort >stored
  [ -z "$(awk '$2 == "wrote" { print $3 }' requests | sort | comm -23 - stored)" ]
  awk -v before="$before" '$2 == "wrote" { if (++n > before && $1 - last > pause) pause = $1 - last; last = $1 }
    $2 == "failed" { failed++ } END { printf "# the silent host paused writes for %.1f s; %d requests failed\n", pause, failed }' \
    requests >&3
  at h3 'journalctl -u haproxy --output=cat' | sed -n 's/.*\(Server .* is DOWN\)/# \1/p' >&3

  at h1 'nft delete table inet silence'
  PATIENCE=120 until_true at h1 'ndb-mgm check; ndb-reorg verify --all; mariadb app -e "SELECT count(*) FROM wp_posts"'
}
