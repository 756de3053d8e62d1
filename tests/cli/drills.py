"""Incidents in the sandbox of the environment, and what an operator does about them.

  drills.py [--browser] DRILL..    with --browser, Chromium reads the status page
  drills.py --browser picture      saves the page during an incident as $PICTURE
"""
import concurrent.futures
import contextlib
import html
import json
import os
import random
import re
import socket
import subprocess
import sys
import threading
import time
import urllib.request

import pymysql

PATIENCE = int(os.environ.get("PATIENCE", 120))
SOCKETS = os.environ["NDB_SQL_SOCKETS"].split()
background = concurrent.futures.ThreadPoolExecutor(8).submit
browser = None


class Session:
    def __init__(self, *statements, server=0, user=None):
        self.link = pymysql.connect(unix_socket=SOCKETS[server], user=user, database="main", autocommit=True)
        self.id = self.link.thread_id()
        for statement in (f"SET ndb_lock_wait_timeout = {PATIENCE}", *statements):
            self(statement)

    def __call__(self, statement):
        with self.link.cursor() as cursor:
            cursor.execute(statement)
            return list(cursor.fetchall())

    def error(self, statement):
        try:
            self(statement)
        except pymysql.MySQLError as e:
            return str(e)
        return ""


def tool(command, statuses=(0,)):
    done = subprocess.run(command.split(), capture_output=True, text=True)
    assert done.returncode in statuses, done
    return done.stdout


def until(pattern, source):
    """The first match in what a command prints, or in what a function returns."""
    end = time.monotonic() + PATIENCE
    while not (found := re.search(pattern, text := tool(source, (0, 1)) if isinstance(source, str) else source())):
        assert time.monotonic() < end, f"no {pattern} in:\n{text}"
        time.sleep(0.3)
    return found


def page():
    address = json.loads(tool("ndb-mgm show --format=json"))["page"]
    if browser:
        browser.get(address)
        assert browser.execute_script("return document.querySelector('i, script, form, button')") is None
        return browser.execute_script("return document.body.innerText")
    with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(address) as answer:
        return html.unescape(re.sub("<[^>]*>", "\t", answer.read().decode()))


@contextlib.contextmanager
def repeating(statement, pause):
    def repeat():
        while not over.wait(pause):
            session(statement())

    over, session = threading.Event(), Session()
    work = background(repeat)
    try:
        yield
    finally:
        over.set()
        work.result()


def counters(name, rows):
    return Session(f"CREATE OR REPLACE TABLE `{name}` (id INT PRIMARY KEY, n INT)",
                   *(f"INSERT INTO `{name}` SELECT seq, 0 FROM seq_{done + 1}_to_{min(done + 200_000, rows)}"
                     for done in range(0, rows, 200_000)))


def block(table, account):
    """An idle holder, one who waits for it, and one who waits for that one."""
    counters(table, 9)(f"GRANT ALL ON main.* TO '{account}'@localhost IDENTIFIED VIA mysql_native_password USING ''")
    add = f"UPDATE `{table}` SET n = n + 1 WHERE id = "
    holder = Session("BEGIN", add + "7", user=account)
    middle = Session("BEGIN", add + "8", server=-1)
    return holder, [background(lambda: middle(add + "7") + middle("COMMIT")), background(Session, add + "8")]


def idle_holder():
    holder, waiters = block("<i>tills", "<i>a|b")
    owner = rf"mariadbd\[\d+\] on {socket.gethostname()} \(127.0.0.1\).*, connection {holder.id} of <i>a\|b@localhost"
    culprit, command = until(rf"transaction (\d+) blocks 2 others on table '<i>tills' \(id=7\): it has been idle .*{owner}; "
                             "'(.*)' ends it", "ndb-mgm why").groups()
    first_line = until(f"WARNING: transaction {culprit} .*", lambda: tool("ndb-mgm check", (1,)))[0]
    assert first_line.count("|") == 1, first_line
    until(rf"\n  {culprit} is idle.*\n    \d+ has waited.*id=7.*\n      \d+ has waited.*id=8", "ndb-mgm transactions")
    until(rf"{culprit}\ttransaction\tidle\t\d{{4,}}\t1\t[1-9]\d+\t\t<i>tills\t", "ndb-mgm transactions --format=tsv")
    text = until(rf"(?s){command}.*Waiting transactions\s+{culprit} is idle: {owner}.*has waited.*<i>tills.*SQL servers",
                 page).string
    assert "All is well" not in text and "id=7" not in text, text

    assert re.match(f"would end transaction {culprit} of {owner}", tool(command + " --dry-run"))
    assert culprit in tool("ndb-mgm transactions") and culprit not in tool("ndb-mgm audit")
    assert tool(command).startswith("ended transaction")
    for waiter in waiters:
        waiter.result(PATIENCE)
    assert "an operator has ended the transaction" in holder.error("INSERT INTO `<i>tills` VALUES (10, 1)")
    assert holder("SELECT @@in_transaction, id, n FROM `<i>tills` WHERE n > 0 ORDER BY id") == [(0, 7, 1), (0, 8, 2)]
    assert f"ndb kill id={culprit}" in tool("ndb-mgm audit")
    assert tool(command).startswith("nothing to do")
    until("All is well", page)


def hot_key():
    session = counters("likes", 100)
    session("""CREATE OR REPLACE PROCEDURE applaud()
               FOR i IN 1..20 DO UPDATE likes SET n = n + 1 WHERE id = 42; END FOR""")
    with repeating(lambda: "CALL applaud()", 0.1):
        sentence = r"fragment (\d+) of table 'likes' on node \d takes \d+ % of the load.* mostly in one row"
        fragment = until(sentence + r" \(id=42\); .*'ndb-mgm transactions'", "ndb-mgm why")[1]
        until(sentence, "ndb-mgm check")
        until(rf"(?s)TABLE .*\nlikes +[\d,]+ +[1-9].*FRAGMENT .*\nlikes #{fragment},", "ndb-mgm top --once")
        until(rf'ndb_fragment_rows_written_total{{table="likes",fragment="{fragment}"}} \d\d\d', "ndb-mgm metrics")
        until(rf"(?s){sentence};.*CPU.*Busiest tables.*likes.*Load by fragment", page)
        if browser:
            darkest = browser.execute_script("return [...document.querySelectorAll('rect.heat5')].map(r => r.textContent)")
            assert [title.split(":")[0] for title in darkest] == [f"fragment {fragment}"], darkest
    until("nothing is held up", "ndb-mgm why")


def forgotten_snapshot():
    writer = Session("CREATE OR REPLACE TABLE notes (id INT PRIMARY KEY, n INT, body VARBINARY(8000))",
                     "INSERT INTO notes SELECT seq, 0, repeat('x', 8000) FROM seq_1_to_600")
    reader = Session("BEGIN", "SELECT sum(n) FROM notes")
    until(rf"snapshot .*connection {reader.id} of", "ndb-mgm transactions")
    writer("UPDATE notes SET n = 1")
    culprit, command = until(rf"snapshot (\d+) holds 4\.\d MiB of old rows .*connection {reader.id} of .*; '(.*)' ends it",
                             "ndb-mgm why").groups()
    until(f"WARNING: snapshot {culprit}", "ndb-mgm check")
    until(rf"(?s){command}.*{culprit}\s+snapshot", page)
    versions = "SELECT max(used) FROM ndbinfo.resources WHERE resource_name = 'OLD_VERSIONS'"
    assert writer(versions)[0][0] > 140
    assert tool(command).startswith("ended snapshot")
    until("^0$", lambda: str(writer(versions)[0][0]))
    assert "an operator has ended it" in reader.error("SELECT max(n) FROM notes")
    assert reader("ROLLBACK") + reader("SELECT sum(n) FROM notes") == [(600,)]
    until("All is well", page)


def locks_and_deadlocks():
    counters("pair", 2)
    add = "UPDATE pair SET n = n + 1 WHERE id = "
    one, other = Session("BEGIN", add + "1"), Session("BEGIN", add + "2", server=-1)
    waiting = background(one.error, add + "2")
    assert "Deadlock" in other.error(add + "1") + waiting.result()
    one("ROLLBACK"), other("ROLLBACK")
    for view in "ndb-mgm transactions", page:
        until(r"(?s)ast deadlocks.* of mariadbd.* waited on table 'pair' and was aborted; \d+ of mariadbd", view)

    one("SELECT GET_LOCK('night\\nly', 0)"), one("LOCK TABLES pair WRITE")
    for lock in r"named lock +held +night\?ly", "table lock +write +pair":
        culprit = until(rf"(\d+) +{lock} .*connection {one.id}\n", "ndb-mgm transactions")[1]
        assert tool(f"ndb-mgm kill {culprit}").startswith("ended lock")
    assert other(f"SELECT GET_LOCK('night\\nly', {PATIENCE}), count(*) FROM pair") == [(1, 2)]


def monitors():
    watcher = counters("watched", 50)
    holder = Session("BEGIN", "SELECT n FROM watched WHERE id = 1 FOR UPDATE",
                     "SELECT n FROM watched WHERE id = 2 LOCK IN SHARE MODE")
    waiter = Session(server=-1)
    assert "1205" in Session("SET ndb_lock_wait_timeout = 1").error("DELETE FROM watched WHERE id = 2")
    waiting = background(waiter, "DELETE FROM watched WHERE id = 1")
    watcher("USE ndbinfo")

    def gives(query, expected):
        until(f"^{expected}$", lambda: ";".join(" ".join(map(str, row)) for row in watcher(query)))

    gives("SELECT state, count(*) FROM cluster_operations JOIN dictionary_tables ON tableid = table_id "
          "WHERE table_name = 'watched' AND primary_key = 'id' GROUP BY 1", "Prepared 2;WaitLock 1")
    gives("SELECT count(*), sum(outstanding_operations) FROM cluster_transactions WHERE state = 'Started'", "2 1")
    gives("SELECT mysql_connection_id, count_operations FROM server_transactions", f"{holder.id} 2")
    gives("SELECT mysql_connection_id, mode FROM server_locks ORDER BY 2", f"{holder.id} S;{holder.id} X")
    gives("SELECT operation_type FROM server_operations ORDER BY 1", "READ-EX;READ-SH")
    holder("COMMIT"), waiting.result(), holder("SELECT * FROM watched")
    of_table = " WHERE fq_name = 'main/def/watched'"
    gives("SELECT sum(tot_key_inserts), sum(tot_key_deletes), sum(tot_scan_rows_returned) FROM operations_per_fragment"
          + of_table, "50 1 49")
    gives("SELECT sum(ex_wait_ok), sum(ex_wait_fail), sum(sh_imm_ok), sum(wait_fail_millis) > 0 FROM locks_per_fragment"
          + of_table, "1 1 1 1")
    gives("SELECT node_id, node_restart_status, total_restart_secs < 600 FROM restart_info",
          "1 Restart completed 1;2 Restart completed 1")
    gives("SELECT node_id, status, least(bytes_sent, bytes_received) > 1000 FROM transporters WHERE remote_node_id IN (1, 2)",
          "1 CONNECTED 1;2 CONNECTED 1")
    gives("SELECT count(*), min(total > used) FROM logbuffers", "4 1")
    gives("SELECT reserved, used > 0 FROM resources WHERE resource_name = 'DATA_MEMORY' AND node_id = 1", "1024 1")
    gives("SELECT count(DISTINCT node_id), min(OS_user + OS_system + OS_idle), min(elapsed_time) > 0 FROM cpustat", "2 100 1")
    gives("SELECT min(os_ru_utime + os_ru_stime) > 0, min(c_exec) > 0 FROM threadstat NATURAL JOIN threads", "1 1")
    gives("SELECT count(*), max(redo_speed_last_60sec) > 0 FROM disk_write_speed_aggregate", "4 1")
    gives("SELECT sum(transactions) > 3 FROM tc_time_track_stats", "1")
    gives("SELECT count(*) FROM processes WHERE process_name = 'mariadbd'", "2")
    until('ndb_table_lock_waits_total{table="watched"} 2', "ndb-mgm metrics")


def picture():
    for table, rows in ("orders", 4_000_000), ("customers", 600_000), ("likes", 250_000):
        counters(table, rows)
    holder, _ = block("stock", "shop")
    with (repeating(lambda: f"UPDATE orders SET n = n + 1 WHERE id = {random.randint(1, 4_000_000)}", 0.001),
          repeating(lambda: f"SELECT n FROM customers WHERE id = {random.randint(1, 600_000)}", 0.001),
          repeating(lambda: "UPDATE likes SET n = n + 1 WHERE id = 42", 0.002)):
        until(r"idle for ([89]|\d\d)", page)
        bottom = "[...document.querySelectorAll('h2')].find(h => h.innerText == 'Management servers').offsetTop"
        browser.set_window_size(1000, browser.execute_script(f"return {bottom} + outerHeight - innerHeight"))
        browser.execute_script("document.body.style.overflow = 'hidden'")
        browser.save_screenshot(os.environ["PICTURE"])
    holder("ROLLBACK")


with contextlib.ExitStack() as stack:
    for word in sys.argv[1:]:
        if word == "--browser":
            from browser import browsing
            browser = stack.enter_context(browsing())
        else:
            globals()[word]()
