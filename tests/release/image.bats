#!/usr/bin/env bats
# The image of the Containerfile, and examples/compose.yaml, without a container engine. It needs root and micromamba,
# and compiles the last commit. $MIRROR chooses the source of Debian's packages.
load ../cli/cluster

images() { buildah --root="$STATE/storage" --runroot="$STATE/run" --storage-driver=vfs "$@"; }

# new_image NAME SOURCE DESTINATION
new_image() {
  local container
  container=$(images from scratch)
  images add "$container" "$2" "$3"
  images commit --rm "$container" "$1"
}

build_image() {
  # shellcheck disable=SC1091
  debootstrap --variant=minbase "$(. /etc/os-release && echo "$VERSION_CODENAME")" "$STATE/base" ${MIRROR:+"$MIRROR"}
  cp /etc/apt/sources.list.d/* "$STATE/base/etc/apt/sources.list.d" || true # security updates have other versions of MariaDB
  apt-config dump | grep -E '^Acquire::(https?::Proxy|Check-)' >"$STATE/base/etc/apt/apt.conf.d/90host" || true
  cp -r /usr/local/share/ca-certificates "$STATE/base/usr/local/share" || true # for a proxy
  new_image base "$STATE/base" /
  new_image micromamba "$(realpath "$(command -v micromamba)")" /bin/micromamba
  git clone --quiet "$TREE" "$STATE/clone"
  images build --isolation=chroot --format=docker --build-arg={BASE=localhost/base,MICROMAMBA=localhost/micromamba} \
    --tag=ndb "$STATE/clone"
  images inspect --type=image ndb >"$STATE/image.json"
  cp -a "$(images mount "$(images from ndb)")" "$STATE/root"
  mkdir "$STATE/root/to"
  touch "$STATE/root/etc/hosts"
}

setup_file() {
  TREE=$(cd "$BATS_TEST_DIRNAME/../.." && pwd)
  (cd "$TREE" && . scripts/lib.sh && install_missing 'bubblewrap buildah debootstrap docker-compose iproute2 python3-yaml')
  command -v micromamba
  STATE=$(mktemp -d --tmpdir ndb-image.XXXXXX)
  export TREE STATE
  chmod 755 "$STATE"
  build_image >"$STATE/build.log" 2>&1 || { tail -n 30 "$STATE/build.log" && false; }
  touch "$STATE/addresses"
  ip netns add "${STATE##*/}"
  outside ip link add br0 up type bridge
  outside ip address add 10.77.0.1/24 dev br0
}
teardown_file() {
  ip netns delete "${STATE##*/}"
  rm -rf --one-file-system "$STATE"
}
setup() {
  cd "$BATS_TEST_TMPDIR" || return 1
  install -d first
}
teardown() {
  local file
  for file in "$STATE"/*.pid; do
    [ -e "${file%.pid}.status" ] || box signal "$(basename "$file" .pid)" 9 || true
    box wait "$(basename "$file" .pid)" || true
    tail --verbose -n 15 "${file%.pid}.log"
  done
  rm -rf "$STATE"/*.pid "$STATE/volumes"
}

outside() { ip netns exec "${STATE##*/}" "$@"; }
box() { outside python3 "$BATS_TEST_DIRNAME/engineless.py" "$@" 3>&-; }
is_healthy() { box health "$1" >/dev/null 2>&1; }
await_health() { for name; do PATIENCE=180 until_true is_healthy "$name"; done; }
# sql NAME USER PASSWORD STATEMENTS: from another host.
sql() {
  outside mariadb --no-defaults --host="$(awk -v name="$1" '$2 == name { print $1 }' "$STATE/hosts")" --user="$2" \
    --password="$3" --default-character-set=utf8mb4 --batch --skip-column-names --execute="$4"
}
sandbox() { box start box -v data:/var/lib/ndb -v "$PWD/first:/docker-entrypoint-initdb.d:ro" -e NDB_DATA_MEMORY=64M "$@"; }

@test "a sandbox takes the variables and the first scripts, and keeps every commit through a stop and a kill" {
  password="it's a \\ \"ü\" \$x"
  printf '%s\r\n' "$password" >first/secret
  echo 'CREATE TABLE t (id INT PRIMARY KEY, s TEXT) ENGINE=InnoDB' >first/1.sql
  gzip <<<"INSERT INTO t VALUES (1, 'é')" >first/2.sql.gz
  # shellcheck disable=SC2016
  echo 'mysql_note "$UNSET"; mariadb -uroot -p"$MARIADB_ROOT_PASSWORD" "$MARIADB_DATABASE" -e "INSERT INTO t VALUES (2, 2)"' >first/3.sh
  sandbox -e MARIADB_ROOT_PASSWORD_FILE=/docker-entrypoint-initdb.d/secret -e MYSQL_DATABASE=my_shop -e MARIADB_USER=app \
    -e "MARIADB_PASSWORD=$password" -- --max-connections=77 --ndb-durable=OFF
  await_health box
  [ "$(sql box app "$password" "SELECT group_concat(s ORDER BY id), @@max_connections FROM my_shop.t")" = $'é,2\t77' ]
  [[ $(sql box root "$password" "SHOW CREATE TABLE my_shop.t; SET time_zone = 'Europe/Oslo'") == *ndbcluster* ]]
  for user in root health; do
    run sql box $user '' 'DO 1'
    [[ $output == *'ERROR 1045'* ]]
  done
  [ "$(ps -o uid= --ppid "$(cat "$STATE/box.pid")" | sort -u | xargs)" = 999 ]
  box exec box -- ndb-mgm wait 1 2
  sql box app "$password" 'USE my_shop; INSERT INTO t SELECT seq, seq FROM seq_3_to_1000'
  box signal box 15
  box wait box

  sandbox
  await_health box
  sql box app "$password" "INSERT INTO my_shop.t VALUES (0, '')"
  box signal box 9
  box wait box || true
  sandbox
  await_health box
  [ "$(sql box root "$password" 'SELECT count(*) FROM my_shop.t')" = 1001 ]
  box exec box -- ndb-mgm shutdown
  is_unhealthy() { ! is_healthy box; }
  until_true is_unhealthy
}

@test "it takes the variables of applications, a named time zone, and scripts that use the array mysql" {
  # shellcheck disable=SC2016
  echo '"${mysql[@]}" <<<"CREATE TABLE made SELECT 7 n"' >first/1.sh
  sandbox -e MARIADB_ROOT_PASSWORD=secret -e MARIADB_DATABASE=shop -e MYSQL_HOST=box -e MYSQL_TCP_PORT=3306 -e MYSQL_PWD=secret \
    -- --default-time-zone=Asia/Tokyo
  await_health box
  [ "$(sql box root secret 'SELECT n, from_unixtime(0) FROM shop.made')" = $'7\t1970-01-01 09:00:00' ]
}

@test "the image has no Python and no compiler, and its programs look for no library outside Debian's" {
  cd "$STATE/root"
  [ -z "$(find usr/{,local/}bin -name 'python*' -o -name 'g++*')" ]
  readelf --dynamic usr/{bin/ndb-*,lib/mysql/plugin/ha_ndb.so} >"$BATS_TEST_TMPDIR/dynamic"
  [ "$(grep -cE 'RPATH|RUNPATH' "$BATS_TEST_TMPDIR/dynamic")" = 0 ]
}

@test "it refuses to start without a decision about the password, and begins anew after a script has failed" {
  sandbox
  run box wait box
  [[ $status == 1 && $(cat "$STATE/box.log") == *'set MARIADB_ROOT_PASSWORD'* ]]
  echo 'CREATE DATABASE d; CREATE TABLE d.t (n INT); INSERT INTO d.t VALUES (1)' >first/1.sql
  echo 'nonsense' >first/2.sql
  sandbox -e MARIADB_ALLOW_EMPTY_ROOT_PASSWORD=1 -e MARIADB_INITDB_SKIP_TZINFO=1
  run box wait box
  [ "$status" = 1 ]
  rm first/2.sql
  sandbox -e MARIADB_RANDOM_ROOT_PASSWORD=1 -e MARIADB_INITDB_SKIP_TZINFO=1
  await_health box
  [ "$(sql box root "$(sed -n 's/.*GENERATED ROOT PASSWORD: //p' "$STATE/box.log")" 'SELECT count(*) FROM d.t')" = 1 ]

  # A failed start does not cost the rows of a sandbox that it has not made.
  sql box root "$(sed -n 's/.*GENERATED ROOT PASSWORD: //p' "$STATE/box.log")" 'INSERT INTO d.t VALUES (2)'
  box signal box 15
  box wait box
  rm -r "$STATE/volumes/data/sql"
  sandbox -e MARIADB_ROOT_PASSWORD=new -- --no-such-option
  run box wait box
  [ "$status" = 1 ]
  sandbox -e MARIADB_ROOT_PASSWORD=new -e MARIADB_INITDB_SKIP_TZINFO=1 -- --log-bin --ndb-log-bin --server-id=1
  await_health box
  [ "$(sql box root new 'SELECT count(*) FROM d.t')" = 2 ]
}

@test "the Compose cluster grows by one edit, and survives containers that return with other addresses" {
  cp "$TREE"/examples/{compose.yaml,cluster.ini} .
  chmod 755 . ..
  MARIADB_ROOT_PASSWORD=secret docker-compose --profile=tools config >"$STATE/compose.yaml"
  docker() { # compose run --rm SERVICE COMMAND..
    box up "$4" -- "${@:5}"
    box wait "$4"
  }
  servers=(mgm node1 node2 node3 node4 sql1 sql2)
  docker compose run --rm certificates
  for name in "${servers[@]:0:6}"; do box up "$name"; done
  await_health "${servers[@]:0:6}"
  box up sql2
  await_health sql2
  sql sql1 root secret "CREATE DATABASE d; USE d; CREATE TABLE t (id INT PRIMARY KEY) SELECT seq id FROM seq_1_to_9999;
                        GRANT ALL ON d.* TO app IDENTIFIED BY 'x'"
  rows=9999
  serves() {
    for name in sql1 sql2; do
      rows=$((rows + 1))
      [ "$(sql $name app x "INSERT INTO d.t VALUES ($rows); SELECT count(*) FROM d.t")" = $rows ]
    done
  }

  eval "$(sed -n '/^printf/,/ndb-converge/{ s/\\e/\\/g; p }' "$BATS_TEST_DIRNAME/../../man/ndb-container.7")"
  docker compose run --rm tools ndb-converge --check /etc/ndb/cluster.ini
  docker compose run --rm tools ndb-nodegroup list
  grep -E '3, ?4' "$STATE/tools.log"
  serves

  for name in node1 mgm node4 sql1; do
    box signal $name 9
    box wait $name || true
    box up $name
    await_health "${servers[@]}"
    serves
  done
  for name in "${servers[@]}"; do box signal "$name" 15; done
  for name in "${servers[@]}"; do box wait "$name" || [ $? = 143 ]; done # a node may be restarting, since its peers have gone
  docker compose run --rm certificates
  for name in sql2 node3 node1 mgm node4 node2 sql1; do box up $name; done
  await_health "${servers[@]}"
  serves
}
