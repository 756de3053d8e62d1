# shellcheck shell=bash
# block_of PAGE LANGUAGE [NUMBER]: the text of that fenced block in docs/PAGE.md; by default of the first.
block_of() {
  awk -v fence="\`\`\`$2" -v wanted="${3:-1}" '$0 == "```" { inside = 0 } inside; $0 == fence { inside = ++seen == wanted }' \
    "$BATS_TEST_DIRNAME/../../docs/$1.md"
}
