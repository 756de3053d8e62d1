#!/usr/bin/env bats
# Completion for zsh. Its functions work only while somebody types, so others print here what they are given.

PATH=${NDB_BIN:?set NDB_BIN to the folder of the programs}:$PATH

complete_line() {
  # shellcheck disable=SC2016
  zsh -f -c 'completion=$1; shift
    compadd() { shift; print -r -- ${(P)1}; }
    _describe() { print -r -- ${${(P)2}%%:*}; }
    _files() { print FILES; }
    compset() { PREFIX=${PREFIX#*=}; }
    words=("$@") CURRENT=$# PREFIX=${@[-1]}
    source $completion' zsh "$BATS_TEST_DIRNAME/../../completions/zsh/_ndb" "$@"
}

@test "zsh offers subcommands, options, words and files" {
  command -v zsh >/dev/null || skip "zsh is not installed"
  [ "$(complete_line ndb-nodegroup '')" = "list create drop add remove" ]
  [ "$(complete_line ndb-mgm rolling-restart --on-failure r)" = "stop rollback continue" ]
  [[ $(complete_line ndb-mgm wait --state=no) == *not_started* ]]
  [[ $(complete_line ndb-mgm wait --) == *--timeout* ]]
  [ "$(complete_line ndb-config apply '')" = FILES ]
}
