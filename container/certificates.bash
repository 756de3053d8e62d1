# shellcheck shell=bash
# For ndb-container: renews the certificates in $NDB_TLS_SEARCH_PATH that are due (ndb-cert(1), RENEWAL).

# Never fails, and does not repeat itself in the container's log.
refresh_certificates() {
  local news
  news=$(ndb-cert refresh 2>&1 </dev/null | sed -E '/^nothing to do$|found no certificate/d') || true
  [[ -z $news || $news == "${last_news:-}" ]] || echo "$news" >&2
  last_news=$news
}

# Waits ten seconds. It fails as soon as this shell, or the program that has replaced it, has ended.
lives_on() {
  local status=0
  timeout 10 tail --pid=$$ --follow /dev/null || status=$?
  [ "$status" -eq 124 ]
}

# Looks at once, since a tool may end in a moment, and then in the background. That is no job of this shell.
keep_certificates() {
  [ -n "${NDB_TLS_SEARCH_PATH:-}" ] || return 0
  refresh_certificates
  (while lives_on; do refresh_certificates; done >&2 &)
}
