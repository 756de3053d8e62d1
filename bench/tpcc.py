"""A workload with TPC-C's tables, transactions and consistency conditions. sysbench runs it from tpcc.lua."""
import os
import sys

from harness import Database, Session

SCRIPT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "tpcc.lua")
THREADS = 8
ADDRESS = "{0}_street_1 VARCHAR(20), {0}_street_2 VARCHAR(20), {0}_city VARCHAR(20), {0}_state CHAR(2), {0}_zip CHAR(9)"
TABLES = {
    "item": "i_id INT PRIMARY KEY, i_im_id INT, i_name VARCHAR(24), i_price DECIMAL(5,2), i_data VARCHAR(50)",
    "warehouse": f"w_id INT PRIMARY KEY, w_name VARCHAR(10), {ADDRESS.format('w')}, w_tax DECIMAL(4,4), w_ytd DECIMAL(14,2)",
    "stock": f"""s_w_id INT, s_i_id INT, s_quantity SMALLINT, {', '.join(f's_dist_{d:02} CHAR(24)' for d in range(1, 11))},
        s_ytd INT, s_order_cnt INT, s_remote_cnt INT, s_data VARCHAR(50), PRIMARY KEY (s_w_id, s_i_id)""",
    "district": f"""d_w_id INT, d_id TINYINT, d_name VARCHAR(10), {ADDRESS.format('d')}, d_tax DECIMAL(4,4),
        d_ytd DECIMAL(14,2), d_next_o_id INT, PRIMARY KEY (d_w_id, d_id)""",
    "customer": f"""c_w_id INT, c_d_id TINYINT, c_id INT, c_first VARCHAR(16), c_middle CHAR(2), c_last VARCHAR(16),
        {ADDRESS.format('c')}, c_phone CHAR(16), c_since DATETIME, c_credit CHAR(2), c_credit_lim DECIMAL(12,2),
        c_discount DECIMAL(4,4), c_balance DECIMAL(12,2), c_ytd_payment DECIMAL(12,2), c_payment_cnt INT, c_delivery_cnt INT,
        c_data VARCHAR(500), PRIMARY KEY (c_w_id, c_d_id, c_id), KEY by_name (c_w_id, c_d_id, c_last, c_first)""",
    "history": """h_c_w_id INT, h_c_d_id TINYINT, h_c_id INT, h_w_id INT, h_d_id TINYINT, h_date DATETIME,
        h_amount DECIMAL(6,2), h_data VARCHAR(24)""",
    "orders": """o_w_id INT, o_d_id TINYINT, o_id INT, o_c_id INT, o_entry_d DATETIME, o_carrier_id TINYINT, o_ol_cnt TINYINT,
        o_all_local TINYINT, PRIMARY KEY (o_w_id, o_d_id, o_id), KEY by_customer (o_w_id, o_d_id, o_c_id, o_id)""",
    "new_order": "no_w_id INT, no_d_id TINYINT, no_o_id INT, PRIMARY KEY (no_w_id, no_d_id, no_o_id)",
    "order_line": """ol_w_id INT, ol_d_id TINYINT, ol_o_id INT, ol_number TINYINT, ol_i_id INT, ol_supply_w_id INT,
        ol_delivery_d DATETIME, ol_quantity TINYINT, ol_amount DECIMAL(6,2), ol_dist_info CHAR(24),
        PRIMARY KEY (ol_w_id, ol_d_id, ol_o_id, ol_number)""",
}
# The queries of one condition must return the same rows.
CONDITIONS = {
    "a warehouse's takings are those of its districts": [
        "SELECT w_id, w_ytd FROM warehouse", "SELECT d_w_id, sum(d_ytd) FROM district GROUP BY 1"],
    "a district's takings are those of its history": [
        "SELECT d_w_id, d_id, d_ytd FROM district", "SELECT h_w_id, h_d_id, sum(h_amount) FROM history GROUP BY 1, 2"],
    "a district has every order up to its counter": [
        "SELECT d_w_id, d_id, d_next_o_id - 1, d_next_o_id - 1 FROM district",
        "SELECT o_w_id, o_d_id, max(o_id), count(*) FROM orders GROUP BY 1, 2"],
    "the new orders are the latest ones, without gaps": [
        "SELECT no_w_id, no_d_id, min(no_o_id) + count(*) FROM new_order GROUP BY 1, 2",
        "SELECT d_w_id, d_id, d_next_o_id FROM district WHERE (d_w_id, d_id) IN (SELECT no_w_id, no_d_id FROM new_order)"],
    "the new orders are those without a carrier": [
        "SELECT * FROM new_order", "SELECT o_w_id, o_d_id, o_id FROM orders WHERE o_carrier_id IS NULL"],
    "an order has all its lines, and they are delivered with it": [
        "SELECT o_w_id, o_d_id, o_id, o_ol_cnt, if(o_carrier_id IS NULL, 0, o_ol_cnt) FROM orders",
        "SELECT ol_w_id, ol_d_id, ol_o_id, count(*), count(ol_delivery_d) FROM order_line GROUP BY 1, 2, 3"],
    "a customer's payments are those of the history": [
        "SELECT c_w_id, c_d_id, c_id, c_ytd_payment, c_payment_cnt FROM customer",
        "SELECT h_c_w_id, h_c_d_id, h_c_id, sum(h_amount), count(*) FROM history GROUP BY 1, 2, 3"],
    "a customer has been charged for the delivered lines": [
        "SELECT c_w_id, c_d_id, c_id, c_balance + c_ytd_payment FROM customer WHERE c_balance + c_ytd_payment <> 0",
        """SELECT o_w_id, o_d_id, o_c_id, sum(ol_amount) FROM order_line STRAIGHT_JOIN orders
           ON o_w_id = ol_w_id AND o_d_id = ol_d_id AND o_id = ol_o_id
           WHERE ol_delivery_d IS NOT NULL AND ol_amount > 0 GROUP BY 1, 2, 3"""],
    "each delivery is counted once": [
        "SELECT c_w_id, c_d_id, sum(c_delivery_cnt) + 2100 FROM customer GROUP BY 1, 2",
        "SELECT o_w_id, o_d_id, count(o_carrier_id) FROM orders GROUP BY 1, 2"],
    "the stock has supplied what was ordered": [
        "SELECT s_w_id, sum(s_ytd), sum(s_order_cnt) FROM stock WHERE s_order_cnt > 0 GROUP BY 1",
        "SELECT ol_supply_w_id, sum(ol_quantity), count(*) FROM order_line WHERE ol_o_id > 3000 GROUP BY 1"],
}


def load(database: Database) -> None:
    session = Session(database)
    for table, definition in TABLES.items():
        session.rows(f"CREATE TABLE {table} ({definition})")
    database.sysbench(SCRIPT, "--rand-seed=1", "prepare")
    session.rows(f"ANALYZE TABLE {', '.join(TABLES)}")


def rate(database: Database, seconds: int) -> float:
    return database.sysbench_rate(SCRIPT, f"--settings={database.session_settings()}", f"--threads={THREADS}",
                                  f"--time={seconds}")


def waits(database: Database, transactions: int = 5000) -> float:
    """Round trips to the data nodes for each transaction, in one session."""
    def trips() -> int:
        return int(Session(database).rows("SHOW GLOBAL STATUS LIKE 'Ndb_round_trips'")[0][1])

    before = trips()
    database.sysbench(SCRIPT, f"--settings={database.session_settings()}", "--rand-seed=1", "--time=0",
                      f"--events={transactions}", "run")
    return round((trips() - before) / transactions, 1)


def check(database: Database) -> None:
    session = Session(database)
    for condition, (first, second) in CONDITIONS.items():
        if different := set(session.rows(first)) ^ set(session.rows(second)):
            sys.exit(f"{database.name} violates the condition that {condition}: {sorted(map(repr, different))[:4]}")
