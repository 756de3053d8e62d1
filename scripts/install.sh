# shellcheck shell=bash
# Installs what the scripts need; scripts/packages explains the notation. Sourced by scripts/lib.sh.
# Only a missing package needs root or sudo. Without apt, these functions name what is missing and install nothing.

install_packages() { install_missing "$(awk '!/^#/ { print $1 }' scripts/packages) $*"; }
install_demo_packages() { install_missing "$(awk '/^# tests$/ { exit } !/^#/ { print $1 }' scripts/packages)"; }

has_apt() { command -v apt-get >/dev/null && command -v dpkg-query >/dev/null; }
is_installed() { [[ $(dpkg-query -W -f='${Status}' "$1" 2>/dev/null) == *'ok installed'* ]]; }
is_offered() { [[ $(LC_ALL=C apt-cache policy "$1" 2>/dev/null) =~ ^"$1:"[^C]*Candidate:\ [0-9] ]]; }

# Prints the packages to install. Before its first update, apt offers nothing, so the first name stands for all.
missing_packages() {
  local choices package
  for choices in $1; do
    for package in ${choices//|/ }; do
      if is_installed "$package" || [ "$package" = none ]; then continue 2; fi
      if [ "$package" = "$choices" ] || is_offered "$package"; then echo "$package" && continue 2; fi
    done
    echo "${choices%%|*}"
  done
}

# is_present PROGRAM-OR-HEADER..: one of them is.
is_present() {
  local sign
  for sign; do
    case $sign in
      '<'*) printf '#if !__has_include(%s)\n#error\n#endif\n' "$sign" | "${CXX:-c++}" -E -x c++ - ;;
      *) PATH=$PATH:/usr/sbin command -v "$sign" ;;
    esac >/dev/null 2>&1 && return 0
  done
  return 1
}

list_missing() {
  local choices signs status=0
  for choices in $1; do
    IFS='|' read -ra signs <<<"$(awk -v choices="$choices" '$1 == choices { print $2 }' scripts/packages)"
    if [ "${#signs[@]}" -eq 0 ] || is_present "${signs[@]}"; then continue; fi
    [ "$status" -ne 0 ] || echo "this system has no apt; install these with its own package manager:" >&2
    echo "  ${signs[0]} (in Debian: ${choices##*|})" >&2
    status=1
  done
  return "$status"
}

install_missing() {
  has_apt || { list_missing "$1"; return; }
  local missing apt=(env DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=1800)
  mapfile -t missing < <(missing_packages "$1")
  [ "${#missing[@]}" -gt 0 ] || return 0
  if [ "$(id -u)" -ne 0 ]; then
    command -v sudo >/dev/null || { echo "not root and no sudo; install: ${missing[*]}" >&2 && return 1; }
    apt=(sudo "${apt[@]}")
  fi
  "${apt[@]}" update </dev/null
  mapfile -t missing < <(missing_packages "$1")
  say "installing: ${missing[*]}"
  "${apt[@]}" install -y --no-install-recommends "${missing[@]}" </dev/null >/dev/null
}
