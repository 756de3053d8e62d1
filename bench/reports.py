"""The figures of scripts/bench --only reports, as one line of JSON.

The 22 queries of reports.sql are of the same kinds as TPC-H's, and their rows have similar proportions and distributions.
They are not TPC-H. Each runs on NDB and on InnoDB in turn, without histograms. Ratios compare the medians of the processor
time of all servers. The exit status is 1 if the engines return different rows.
"""
import argparse
import json
import os
import re
import sys

import harness
import library
import shop
from harness import Database, Session

TARGETS = {"reports_vs_innodb": (0.6, 0.3), "worst_report_vs_innodb": (3, 1.5)}
ROWS_PER_SUPPLIER = 2048  # the default --rows gives 500 suppliers and 300,000 items, like TPC-H's scale 0.05
TABLES = {
    "regions": "id INT PRIMARY KEY, name CHAR(25) NOT NULL, remark VARCHAR(150)",
    "nations": "id INT PRIMARY KEY, name CHAR(25) NOT NULL, region INT NOT NULL, remark VARCHAR(150), KEY (region)",
    "suppliers": """id INT PRIMARY KEY, name CHAR(25) NOT NULL, address VARCHAR(40) NOT NULL, nation INT NOT NULL,
        phone CHAR(15) NOT NULL, balance DECIMAL(15,2) NOT NULL, remark VARCHAR(100) NOT NULL, KEY (nation)""",
    "customers": """id INT PRIMARY KEY, name VARCHAR(25) NOT NULL, address VARCHAR(40) NOT NULL, nation INT NOT NULL,
        phone CHAR(15) NOT NULL, balance DECIMAL(15,2) NOT NULL, trade CHAR(10) NOT NULL, remark VARCHAR(120) NOT NULL,
        KEY (nation)""",
    "parts": """id INT PRIMARY KEY, name VARCHAR(55) NOT NULL, maker CHAR(25) NOT NULL, brand CHAR(10) NOT NULL,
        kind VARCHAR(25) NOT NULL, size INT NOT NULL, packing CHAR(15) NOT NULL, price DECIMAL(15,2) NOT NULL,
        remark VARCHAR(25) NOT NULL""",
    "offers": """part INT, supplier INT, stock INT NOT NULL, cost DECIMAL(15,2) NOT NULL, remark VARCHAR(200) NOT NULL,
        PRIMARY KEY (part, supplier), KEY (supplier)""",
    "items": """ord INT, line INT, part INT NOT NULL, supplier INT NOT NULL, quantity DECIMAL(15,2) NOT NULL,
        amount DECIMAL(15,2) NOT NULL, discount DECIMAL(15,2) NOT NULL, tax DECIMAL(15,2) NOT NULL, outcome CHAR(1) NOT NULL,
        state CHAR(1) NOT NULL, shipped DATE NOT NULL, promised DATE NOT NULL, received DATE NOT NULL,
        handover CHAR(25) NOT NULL, carrier CHAR(10) NOT NULL, remark VARCHAR(45) NOT NULL,
        PRIMARY KEY (ord, line), KEY (part, supplier), KEY (supplier)""",
    "orders": """id INT PRIMARY KEY, customer INT NOT NULL, state CHAR(1) NOT NULL, total DECIMAL(15,2) NOT NULL,
        placed DATE NOT NULL, urgency CHAR(15) NOT NULL, clerk CHAR(15) NOT NULL, express INT NOT NULL,
        remark VARCHAR(80) NOT NULL, KEY (customer)""",
}
REGIONS = "Africa,America,Asia,Europe,Oceania"
NATIONS = ("Ghana,Mali,Namibia,Senegal,Tunisia,Bolivia,Chile,Cuba,Mexico,Uruguay,Korea,Laos,Mongolia,Nepal,Thailand,"
           "Austria,Finland,Italy,Poland,Spain,Australia,Fiji,New Zealand,Samoa,Tonga")
WORDS = ",".join("""
    account advance agent anchor autumn balcony basket bottle bridge broken button cabinet candle careful carpet cellar
    central chimney claim coastal compact corner cotton credit curtain damaged delayed deposit double drawer early
    engine evening fabric folding fragile freight garden gentle hammer handle harbour heavy hollow indoor invoice kettle
    kitchen ladder lantern leather market meadow mirror modern morning narrow notice office outdoor parcel pending
    pillow pocket quiet receipt refund regular ribbon river round sample second shelter silent simple spring square
    station summer timber travel urgent valley village voucher weekly window winter yellow""".split())
TODAY = "'2018-06-15'"  # later items are open


def draw(key: str, purpose: str, low: int, high: int) -> str:
    """SQL for an evenly distributed number that depends only on the key and the purpose. One CRC alone would be linear."""
    return f"({low} + CAST(crc32(crc32(concat({key}, ' {purpose}'))) % {high - low + 1} AS SIGNED))"


def element(position: str, choices: str) -> str:
    return f"elt({position}, {', '.join(map(repr, choices.split(',')))})"


def pick(key: str, purpose: str, choices: str) -> str:
    return element(draw(key, purpose, 1, choices.count(",") + 1), choices)


def words(key: str, purpose: str, count: int) -> str:
    return f"concat_ws(' ', {', '.join(pick(key, f'{purpose} {n}', WORDS) for n in range(count))})"


def contact(role: str) -> str:
    """The columns that suppliers and customers share. A phone number begins with the code of its nation."""
    nation = draw("seq", f"{role} nation", 1, 25)
    return f"""seq, concat('{role} ', lpad(seq, 9, 0)), left(sha(concat('{role}', seq)), {draw('seq', 'street', 10, 40)}),
        {nation}, concat({nation} + 9, '-', {draw('seq', f'{role} phone', 10**9, 4 * 10**9)}),
        {draw('seq', f'{role} balance', -99_999, 999_999)} / 100"""


def generators(suppliers: int) -> dict[str, str]:
    """A query for the rows of each table. Orders are summed up from their items, and a third of the customers have none."""
    customers, parts, orders = 15 * suppliers, 20 * suppliers, 150 * suppliers

    def supplier(number: str) -> str:
        """One of the four that offer a part."""
        first, step = draw("part", "first", 1, suppliers), draw("part", "step", 1, suppliers // 4)
        return f"1 + ({first} + {number} * {step}) % {suppliers}"

    price = f"{draw('part', 'price', 90_000, 200_000)} / 100"
    placed = f"DATE '2015-01-01' + INTERVAL {draw('ord', 'placed', 0, 2400)} DAY"
    maker = draw("part", "maker", 1, 5)
    return {
        "regions": f"SELECT seq, {element('seq', REGIONS)}, {words('seq', 'region', 9)} FROM seq_1_to_5",
        "nations": f"SELECT seq, {element('seq', NATIONS)}, (seq + 4) DIV 5, {words('seq', 'nation', 9)} FROM seq_1_to_25",
        "suppliers": f"SELECT {contact('supplier')}, {words('seq', 'supplier', 9)} FROM seq_1_to_{suppliers}",
        "customers": f"""SELECT {contact('customer')}, {pick('seq', 'trade', 'catering,farming,mining,printing,retail')},
            {words('seq', 'customer', 10)} FROM seq_1_to_{customers}""",
        "parts": f"""SELECT part, {words('part', 'name', 5)}, concat('maker ', {maker}),
            concat('brand ', {maker} * 5 - {draw('part', 'brand', 0, 4)}),
            concat_ws(' ', {pick('part', 'grade', 'basic,classic,deluxe,light,rustic,sturdy')},
                      {pick('part', 'finish', 'carved,oiled,painted,sanded,waxed')},
                      {pick('part', 'wood', 'beech,birch,maple,oak,pine')}),
            {draw('part', 'size', 1, 50)},
            concat_ws(' ', {pick('part', 'volume', 'tiny,small,medium,large,huge')},
                      {pick('part', 'packing', 'bag,barrel,box,crate,pallet,sack,tin,tube')}),
            {price}, {words('part', 'part', 2)} FROM (SELECT seq AS part FROM seq_1_to_{parts}) numbers""",
        "offers": f"""SELECT part, {supplier('(seq % 4)')}, {draw('seq', 'stock', 1, 9999)},
            {draw('seq', 'cost', 100, 100_000)} / 100, {words('seq', 'offer', 17)}
            FROM (SELECT seq, 1 + seq DIV 4 AS part FROM seq_0_to_{4 * parts - 1}) numbers""",
        "items": f"""SELECT ord, line, part, {supplier(draw('seq', 'supplier', 0, 3))}, quantity, quantity * {price},
            {draw('seq', 'discount', 0, 10)} / 100, {draw('seq', 'tax', 0, 8)} / 100,
            if(shipped + INTERVAL transit DAY > {TODAY}, 'U', {pick('seq', 'outcome', 'K,R')}), if(shipped > {TODAY}, 'O', 'D'),
            shipped, {placed} + INTERVAL {draw('seq', 'promised', 30, 90)} DAY, shipped + INTERVAL transit DAY,
            {pick('seq', 'handover', 'at the door,at the depot,against payment,as agreed')},
            {pick('seq', 'carrier', 'barge,courier,lorry,plane,post,train,van')}, {words('seq', 'item', 4)}
            FROM (SELECT *, {draw('seq', 'part', 1, parts)} AS part, {draw('seq', 'quantity', 1, 50)} AS quantity,
                    {placed} + INTERVAL {draw('seq', 'shipped', 1, 120)} DAY AS shipped,
                    {draw('seq', 'transit', 1, 30)} AS transit
                  FROM (SELECT seq, 1 + seq DIV 7 AS ord, 1 + seq % 7 AS line FROM seq_0_to_{7 * orders - 1}) numbers
                  WHERE line <= {draw('ord', 'lines', 1, 7)}) drawn""",
        "orders": f"""SELECT ord, {draw('ord', 'customer', 1, customers // 3)} * 3 - {draw('ord', 'neighbour', 1, 2)},
            if(min(state) = max(state), min(state), 'P'), round(sum(amount * (1 - discount) * (1 + tax)), 2), {placed},
            {pick('ord', 'urgency', '1 at once,2 soon,3 normal,4 unknown,5 whenever')},
            concat('clerk ', lpad({draw('ord', 'clerk', 1, 1000)}, 9, 0)), 0, {words('ord', 'order', 7)}
            FROM items GROUP BY ord""",
    }


def load(ours: Database, innodb: Database, suppliers: int) -> None:
    """Generates the rows in InnoDB, and copies them."""
    generated = generators(suppliers)
    copied = {table: f"SELECT * FROM {innodb.name}.{table}" for table in TABLES}
    for database, queries in (innodb, generated), (ours, copied):
        database.create()
        session = Session(database)
        for table, columns in TABLES.items():
            session.rows(f"CREATE TABLE {table} ({columns})")
            session.rows(f"INSERT INTO {table} {queries[table]}")
        session.rows(f"ANALYZE TABLE {', '.join(TABLES)}")


def explain(queries: dict[str, str], *databases: Database) -> None:
    for name, query in queries.items():
        for database in databases:
            print(f"{name}, {database.engine}:", file=sys.stderr)
            for step in Session(database).rows(f"EXPLAIN {query}"):
                number, kind, table, access, _, key, _, _, rows, extra = (str(field or "") for field in step)
                print(f"  {number:2}{kind:20}{table:12}{access:16}{key:16}{rows:>8}  {extra}", file=sys.stderr)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the folder with ndb-sandbox")
    parser.add_argument("--rows", type=int, default=1_024_000, help="the tables grow in proportion (1024000: scale 0.05)")
    parser.add_argument("--rounds", type=int, default=3, help="the least number of runs on each engine (3)")
    parser.add_argument("--match", default="", metavar="REGEX", help="only the queries with such names")
    parser.add_argument("--socket", help="use this server of a running sandbox; its databases reports_* are replaced")
    parser.add_argument("--no-load", action="store_true", help="with --socket: use the rows of an earlier run")
    parser.add_argument("--explain", action="store_true", help="also print the plans")
    options = parser.parse_args()
    if min(options.rows, options.rounds) < 1:
        parser.error("--rows and --rounds must be at least 1")
    if options.no_load and not options.socket:
        parser.error("--no-load needs --socket")
    return options


def main() -> int:
    options = parse_options()
    sections = harness.read_sections(os.path.join(os.path.dirname(__file__), "reports.sql"))
    queries = {name: query for name, query in sections if re.search(options.match, name)}
    if not queries:
        sys.exit(f"no query has a name that matches '{options.match}'")
    with harness.server(options.programs, options.socket, harness.memory_for(options.rows)) as socket:
        ours, innodb = Database(socket, "ndbcluster", "reports_"), Database(socket, "innodb", "reports_")
        if not options.no_load:
            load(ours, innodb, max(options.rows // ROWS_PER_SUPPLIER, 4))
        suppliers = harness.sql(socket, f"SELECT count(*) FROM {innodb.name}.suppliers")
        queries = {name: query.replace("{suppliers}", suppliers) for name, query in queries.items()}
        measured = shop.measure(queries, options.rounds, library.processor_clock(ours), ours, innodb=innodb)
        if options.explain:
            explain(queries, ours, innodb)
    figures = {"reports_vs_innodb": measured["statements_vs_innodb"],
               "worst_report_vs_innodb": measured["worst_statement_vs_innodb"], "reports_wrong": measured["wrong"]}
    print(json.dumps({**figures, "targets": harness.judge(figures, TARGETS)}))
    return 1 if measured["wrong"] else 0


if __name__ == "__main__":
    sys.exit(main())
