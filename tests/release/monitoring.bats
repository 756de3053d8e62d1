#!/usr/bin/env bats
# The programs that operators use read what the cluster serves. scripts/try-monitoring runs it.

source "$BATS_TEST_DIRNAME/../cli/cluster.bash"
source "$BATS_TEST_DIRNAME/../process/live.bash"

setup_file() {
  WEB=127.0.0.1:$(free_port)
  export WEB MGMD_OPTIONS="--metrics-address=$WEB"
  start_cluster 1 2
  load_rows 5000
  ndb-mgm backup start --wait
}
teardown_file() { stop_cluster; }

@test "promtool accepts the metrics and the alert rules" {
  ndb-mgm metrics >"$DIR/metrics"
  promtool check metrics <"$DIR/metrics"
  promtool check config "$BATS_TEST_DIRNAME/../../examples/monitoring/prometheus.yml"
}

@test "a browser draws the status page, and shows a failure without a click" {
  python3 - "http://$WEB/" "$(cat "$DIR/node2.started")" <<'EOS'
import os, signal, sys
from selenium import webdriver
from selenium.webdriver.support.wait import WebDriverWait

options = webdriver.ChromeOptions()
for argument in "--headless", "--no-sandbox", "--disable-dev-shm-usage", "--window-size=500,900":
    options.add_argument(argument)
with webdriver.Chrome(options=options) as browser:
    def value(expression):
        return browser.execute_script("return " + expression)

    def await_text(text):
        WebDriverWait(browser, 30).until(lambda _: text in value("document.documentElement.innerText"))

    browser.get(sys.argv[1])
    await_text("All is well")
    heights = value("[...document.querySelectorAll('svg')].map(s => s.getBoundingClientRect().height)")
    assert heights and min(heights) > 20, heights
    assert value("document.documentElement.scrollWidth <= innerWidth"), "it does not fit a narrow window"
    os.kill(int(sys.argv[2]), signal.SIGKILL)
    await_text("node 2 is down")
EOS
}
