"""The figures of scripts/bench --only network, as one line of JSON. It needs root, for a network of its own."""
import argparse
import contextlib
import importlib
import json
import tempfile
from pathlib import Path

import harness
import hops
import stock
import tpcc
from harness import Database, Figures
from slow_network import SlowNetwork

PARTS = ["hops", "tpcc", "growth"]
TPCC_DELAY = 0.001
CLUSTER_SIZES = (4, 16, 48)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the folder with ndb-sandbox")
    parser.add_argument("release", help="the same of the release to compare with")
    parser.add_argument("--only", nargs="+", choices=PARTS, default=PARTS, help="the parts to measure")
    parser.add_argument("--seconds", type=int, default=10, help="of each run of TPC-C (10)")
    parser.add_argument("--stock", nargs=2, metavar=("FOLDER", "MYSQLD"), help="also run TPC-C on MySQL with NDB Cluster")
    parser.add_argument("--plot", metavar="FILE", help="draw the part 'growth' as SVG")
    return parser.parse_args()


def draw_growth(figures: Figures) -> str:
    plot = importlib.import_module("plot")  # it has no annotations
    curves = {name: [figures[f"{name}_node_messages_{nodes}"] for nodes in CLUSTER_SIZES] for name in ("busiest", "mean")}
    floor = plot.HEIGHT - plot.BOTTOM
    scale = (floor - 2 * plot.TOP) / max(curves["busiest"])
    places = [plot.LEFT + 12 * nodes for nodes in CLUSTER_SIZES]
    parts = [plot.text(plot.LEFT, 18, "Simulated: messages of a data node for each transaction of its share", size=14),
             plot.line([(plot.LEFT, floor), (places[-1], floor)], "#999999"), plot.text(plot.LEFT - 6, floor + 4, "0", "end")]
    parts += [plot.text(x, floor + 18, f"{nodes} data nodes", "middle") for x, nodes in zip(places, CLUSTER_SIZES)]
    for (name, values), colour, offset in zip(curves.items(), plot.COLOURS, (-8, 16)):
        points = [(x, floor - scale * value) for x, value in zip(places, values)]
        parts += [plot.line(points, colour), plot.text(points[-1][0] + 20, points[-1][1] + offset, f"{name} node")]
        parts += [plot.text(x, y + offset, str(value), "middle") for (x, y), value in zip(points, values)]
    return str(plot.svg(plot.WIDTH, plot.HEIGHT, parts))


class Benchmark:
    """Has a method for each part."""

    def __init__(self, options: argparse.Namespace, network: SlowNetwork, servers: contextlib.ExitStack) -> None:
        self.options, self.network, self.servers = options, network, servers

    def start(self, programs: str) -> Database:
        directory = self.servers.enter_context(tempfile.TemporaryDirectory(prefix="ndb-measure.")) + "/cluster"
        options = ["--sql-servers=1", "--set=DataMemory=1G", "--set=HeartbeatIntervalDbDb=1500"]
        variables = self.servers.enter_context(harness.sandbox(programs, directory, options, harness.INNODB))
        return Database(variables["MYSQL_UNIX_PORT"], "ndbcluster", "bench_")

    def hops(self) -> Figures:
        counter = hops.HopCounter(self.start(self.options.programs))
        self.network.set_delay(hops.DELAY)
        return {"hops": counter.total()}

    def tpcc(self) -> Figures:
        databases = {"ours": self.start(self.options.programs), "release": self.start(self.options.release)}
        if self.options.stock:
            socket = self.servers.enter_context(stock.sql_cluster(*self.options.stock))
            databases["ndb"] = Database(socket, "ndbcluster", "bench_")
        for database in databases.values():
            database.create()
            tpcc.load(database)
        self.network.set_delay(TPCC_DELAY)
        figures = harness.compare_rates("tpcc_with_delay", lambda d: tpcc.rate(d, self.options.seconds), 5, **databases)
        self.network.set_delay(0)
        tpcc.check(databases["ours"])
        return figures

    def growth(self) -> Figures:
        figures = dict(json.loads(harness.output(f"{self.options.programs}/tests/ndb-growth", "orders")))
        if self.options.plot:
            Path(self.options.plot).write_text(draw_growth(figures))
        return figures


def main() -> None:
    options = parse_options()
    network = SlowNetwork()
    figures: Figures = {}
    for part in options.only:
        with contextlib.ExitStack() as servers:
            figures |= getattr(Benchmark(options, network, servers), part)()
            network.set_delay(0)
    print(json.dumps(figures))


if __name__ == "__main__":
    main()
