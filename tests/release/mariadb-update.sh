#!/bin/bash
# mariadb-update.sh OLD NEW: takes a host through an update of MariaDB with nothing but mariadb-plugin-ndb-source.
# scripts/try-packages runs this in its throwaway system, where a cluster serves the table main.t and apt has both versions.
set -Eeuo pipefail
trap 'echo "failed: line $LINENO: $BASH_COMMAND" >&2; tail -n 20 /tmp/apt.log >&2; journalctl -n 50 -u ndb-mariadb-build >&2' ERR
old=$1 new=$2
[ -d /packages/mirror ] || { echo "only scripts/try-packages may run this" >&2 && exit 2; }

apt_get() { DEBIAN_FRONTEND=noninteractive apt-get --yes --no-install-recommends "$@" >/tmp/apt.log 2>&1; }
refused() { ! "$@"; }
# warns COUNT: so many lines of the health check come to name a held update.
warns() {
  for _ in {1..600}; do
    [ "$(ndb-mgm check | grep -c "^SQL server .* holds back the update to MariaDB $new")" != "$1" ] || return 0
    sleep 0.1
  done
  false
}
serves_with() {
  [ "$(dpkg-query -W -f='${Version}' mariadb-server-core)" = "$1" ] &&
    [[ $(mariadb -NBe 'SELECT count(*), version() FROM main.t') == 3?"$(sed 's/.*://; s/-.*//' <<<"$1")"-* ]]
}

echo "== an ordinary user builds the engine for MariaDB $old"
apt_get install /packages/mariadb-plugin-ndb-source_*.deb
systemctl is-enabled --quiet ndb-mariadb-build.timer
systemctl is-active --quiet ndb-mariadb-build.timer
systemctl stop ndb-mariadb-build.timer # its hour may come during this test
apt_get update
refused env PATH=/usr/bin:/bin CXX=none ndb-mariadb-build --output=/tmp/built "$old" 2>/tmp/refusal
grep -q '^ndb-mariadb-build: the build lacks GCC 16' /tmp/refusal
begin=$SECONDS
package=$(runuser -u nobody -- ndb-mariadb-build --output=/tmp/built "$old")
echo "that took $((SECONDS - begin)) s"
apt_get install --allow-downgrades "$package" mariadb-{server,client}{,-core}="$old"
systemctl restart mariadb
serves_with "$old"

echo "== a version without a source fails, and leaves nothing"
refused ndb-mariadb-build --repository=/tmp/none 1:10.11.0-1 2>/tmp/refusal
grep -q 'serves no headers' /tmp/refusal
[ ! -e /tmp/none ]
refused runuser -u nobody -- env LANGUAGE=de ndb-mariadb-build --output=/usr/none 2>/tmp/refusal
grep -q 'cannot write' /tmp/refusal
[ "$old" != "$new" ] || { echo "skipped the update: apt has the source of only one version" && exit; }

echo "== apt keeps the engine and holds the server back, and the health check warns"
apt_get dist-upgrade
refused apt_get install mariadb-server-core
refused apt_get remove mariadb-plugin-ndb
serves_with "$old"
refused ndb-mariadb-build --check
warns 1

echo "== with the timer's repository, an ordinary upgrade takes the server and the engine"
systemctl start ndb-mariadb-build
warns 0
[[ $(apt-cache policy) == *o=ndb-mariadb-build* ]]
ndb-mariadb-build --check
apt_get upgrade
grep -E '^(Unpacking|Setting up) mariadb' /tmp/apt.log
serves_with "$new" # dpkg has restarted it
[ -z "$(ndb-mariadb-build --repository=/var/lib/ndb-mariadb-build 2>&1 | grep ^== || true)" ]
