#!/usr/bin/env bats
# The commands and links of docs/.
load cluster

setup() { DIR=$(mktemp -d) ROOT=$BATS_TEST_DIRNAME/../..; }
teardown() {
  end_ours KILL "$DIR"/*.started "$DIR"/*.pid "$DIR"/cluster/{,sql/}*.pid "$DIR"/backups/ARCHIVE/*.pid
  rm -rf "$DIR"
}

@test "the pages from the tutorial to the upgrade run on one cluster, and each block ends with the output that is shown" {
  cd "$DIR" || return 1
  cat "$ROOT"/docs/{BACKUP,SCALING,UPGRADING}.md >before_the_stop.md
  awk '/^ *```/ { margin = index($0, "`") } # a block in a numbered step is indented
       { $0 = substr($0, margin) }
       /^```sh$/ { print "{"; end = "} >output"; next }
       /^```text$/ { print "ends_with <<\"SHOWN\""; end = "SHOWN"; next }
       /^```$/ { print end; end = "" }
       end' "$ROOT/docs/TUTORIAL.md" <(sed "/^## Stop the cluster$/r before_the_stop.md" "$ROOT/docs/OPERATIONS.md") >book.sh
  ends_with() { cat >shown && tail -n "$(wc -l <shown)" output | tr -d '\r' | diff shown -; }
  export DIR && export -f ends_with
  grep -q shutdown book.sh
  grep -q 'ndb-mgm upgrade' book.sh
  timeout 1500 bash -eux -o pipefail book.sh 3>&- || { cat output && false; }
}

@test "the commands of the reference run" {
  rmdir "$DIR"
  start_mgmd 1 2
  start_node 1
  start_node 2
  await_sync 1 2
  cd "$DIR" || return 1
  ndb-sql -e 'CREATE TABLE orders (id INT PRIMARY KEY); INSERT INTO orders VALUES (7)'
  command_in() { # PAGE PROGRAM: runs the line that begins with it, on this cluster
    local line
    line=$(grep -m 1 -oP "^( {4,}([$] )?|[* ]+root )\K$2.*" "$ROOT/$1")
    bash -e -o pipefail -c "$(sed "s/1186/$PORT/; s/ndb_49/ndb_10/; s|/var/lib/prometheus/node-exporter/||g" <<<"$line")"
  }
  [ "$(command_in docs/internals/PROTOCOL.md printf | head -n 3)" = "$(grep -A 3 '^    \$ printf' "$ROOT/docs/internals/PROTOCOL.md" | sed '1d; s/^ *//')" ]
  lists_nodes() { [ "$(command_in docs/internals/FORMATS.md sqlite3 | cut -d '|' -f 1 | paste -s)" = $'1\t2' ]; }
  until_true lists_nodes # the readable copy of the catalog lags by up to a second
  command_in man/ndb-metrics.7 'ndb-mgm metrics'
  grep -q '^ndb_' ndb.prom
  command_in docs/MIGRATION.md ndb-sql
  [ "$(paste -s orders.tsv)" = $'id\t7' ]
}

@test "the scripts that the book names have the options that it gives them" {
  cd "$ROOT" || return 1
  grep -ohP '(?<![\w/])scripts/[a-z-]+( +--?[a-z-]+( [^-` ]+)?)+' README.md docs/*.md docs/internals/*.md | sort -u >"$DIR/calls"
  [ -s "$DIR/calls" ]
  while read -ra words; do
    for word in "${words[@]}"; do
      echo "${words[0]}: $word"
      [[ $word != --* ]] || grep -qwe "$word" "${words[0]}"
    done
  done <"$DIR/calls"
}

@test "the README's table names every page, and every link has a target" {
  cd "$ROOT" || return 1
  for page in docs/*.md docs/internals/README.md; do
    grep '^|' README.md | grep -F "($page)"
  done
  for page in docs/internals/*.md; do
    [[ $page == */README.md ]] || grep -F "(${page##*/})" docs/internals/README.md
  done
  for page in ./*.md docs/*.md docs/internals/*.md docs/decisions/*.md {ansible,mariadb}/README.md; do
    grep -oP '\]\(\K[^)#: ]+(?=[)#])' "$page" | (cd "$(dirname "$page")" && xargs -r ls -d >/dev/null)
  done
}

@test "every link to a section finds its heading" {
  cd "$ROOT" || return 1
  grep -oP '\]\(\K[^)#: ]*#[^)]+' ./*.md docs/*.md docs/*/*.md {ansible,mariadb}/README.md >"$DIR/links"
  while IFS=':#' read -r page target section; do
    sed -nE '/^#+ /{ s/^#+ //; s/[^[:alnum:] _-]//g; s/ /-/g; p }' "${page%/*}/${target:-${page##*/}}" |
      grep -qixFe "$section" || echo "$page: $target#$section"
  done <"$DIR/links" | diff /dev/null -
}

@test "the table of maxima is that of the code" { "$ROOT/scripts/maxima"; }
