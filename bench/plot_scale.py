#!/usr/bin/env python3
"""Writes what scripts/scale has measured last into docs: the curves as docs/scale.svg, the tables of docs/PERFORMANCE.md.

usage: plot_scale.py     run by `scripts/scale --plot`
"""
import csv
import math
import os
import re
import sys
import textwrap

from plot import COLOURS, HEIGHT, LEFT, TOP, WIDTH, line, svg, text

ROOT = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
LEGEND = 190  # to the right of the curves
STEPS = {"import": "import", "count": "count", "quiet": "at rest", "kill": "kill -9 of a node", "node_restart": "restart of a killed node", "initial_restart": "the same with --initial",
         "reorg": "two nodes to four", "cluster_restart": "restart of all four", "drain": "four nodes to two"}
# Of the other scenarios: what a size counts, then clauses; one whose figures were not measured is left out.
OTHERS = {
    "disk": ("rows of 1 KB on disk, with 1 GB of memory a node", "imported in {import_seconds:.0f} s",
             "spread from two nodes to four in {reorg_seconds:.0f} s",
             "a node restarts with them in {node_restart_seconds:.1f} s, all four in {cluster_restart_seconds:.1f} s"),
    "tables": ("tables", "created in {create_seconds:.0f} s", "reorganised with `--all` in {reorg_seconds:.0f} s",
               "a node restarts with them in {node_restart_seconds:.1f} s, all four in {cluster_restart_seconds:.1f} s"),
    "history": ("entries of the metadata log", "made in {entries_seconds:.0f} s", "a rolling restart takes {rolling_restart_seconds:.1f} s then",
                "the restart of a killed node {node_restart_seconds:.1f} s, of the cluster {cluster_restart_seconds:.1f} s"),
    "clients": ("idle connections, and a fifth as many clients that read a row a second",
                "99 % of the reads end within {clients_p99_ms:.1f} ms", "an operator's slowest command takes {operator_alone_ms:.0f} ms without them",
                "{operator_active_ms:.0f} ms beside the clients", "{operator_idle_ms:.0f} ms beside both"),
    "nodes": ("data nodes in groups of three, and three management servers", "in sync {start_seconds:.1f} s after their start",
              "at rest a data node uses {idle_node_percent:.2f} % of a processor and a management server {idle_server_percent:.2f} %",
              "all together send {idle_messages_per_second:,.0f} messages and "
              "{idle_bytes_per_second:,.0f} bytes a second",
              "clients wait for at most {loss_of_first_members_stall_ms:.0f} ms when each group loses a member at once, "
              "{loss_of_second_members_stall_ms:.0f} ms when each loses another, and {loss_of_leader_stall_ms:.0f} ms when the leader of the metadata log is killed"),
    "simulated": ("simulated data nodes", "at rest they send {idle_messages_per_second:,.0f} messages and {idle_bytes_per_second:,.0f} bytes a second",
                  "the view changes {new_view_ms:.0f} ms after a node has lost power")}


def newest(path):
    """{scenario: {size: {figure: value}}}: each figure as it was measured last."""
    found = {}
    with open(path, encoding="utf-8") as f:
        for r in sorted(csv.DictReader(f, delimiter="\t"), key=lambda r: r["date"]):
            found.setdefault(r["scenario"], {}).setdefault(int(r["size"]), {})[r["figure"]] = float(r["value"])
    return found


def curves(y0, title, sizes, named):
    """Values by size, a curve for each name; the sizes are logarithmic."""
    top = max((v for _, points in named for _, v in points), default=1) * 1.1 or 1
    low, high = math.log10(min(sizes)), math.log10(max(sizes))
    x = lambda size: LEFT + (WIDTH - LEFT - LEGEND - 20) * (math.log10(size) - low) / ((high - low) or 1)
    y = lambda v: y0 + TOP + (HEIGHT - TOP - 40) * (1 - v / top)
    out = [text(LEFT, y0 + 18, title, size=14)]
    for k in range(5):
        out += [line([(LEFT, y(top * k / 4)), (x(max(sizes)), y(top * k / 4))], "#dddddd"),
                text(LEFT - 6, y(top * k / 4) + 4, f"{top * k / 4:.3g}", "end", 10)]
    out += [text(x(s), y0 + HEIGHT - 14, f"{s / 1e6:g} million rows", "middle", 10) for s in sizes]
    for i, (name, points) in enumerate(named):
        colour = COLOURS[list(STEPS.values()).index(name) % len(COLOURS)]
        out.append(line([(x(s), y(v)) for s, v in points], colour))
        out += [f'<circle cx="{x(s):.1f}" cy="{y(v):.1f}" r="3" fill="{colour}"/>' for s, v in points]
        right = WIDTH - LEGEND + 20
        out += [line([(right, y0 + TOP + 18 * i), (right + 10, y0 + TOP + 18 * i)], colour), text(right + 14, y0 + TOP + 18 * i + 4, name, size=10)]
    return out


def picture(rows):
    sizes = sorted(rows)

    def points(suffix, value):
        found = [(words, [(s, value(rows[s][step + suffix], s)) for s in sizes if step + suffix in rows[s]]) for step, words in STEPS.items()]
        return [(words, p) for words, p in found if p and words != STEPS["kill"]]
    panels = [("seconds for a million rows", "_seconds", lambda v, s: v * 1e6 / s),
              ("seconds of processors for a million rows", "_processor_seconds", lambda v, s: v * 1e6 / s),
              ("ms within which 99 % of the clients' operations ended meanwhile", "_p99_ms", lambda v, _: v)]
    parts = [part for i, (title, suffix, value) in enumerate(panels) for part in curves(i * HEIGHT, title, sizes, points(suffix, value))]
    return svg(WIDTH, len(panels) * HEIGHT, parts)


def steps_table(columns, cell):
    """A row for each step, a column for each (heading, figures)."""
    lines = ["| | " + " | ".join(heading for heading, _ in columns) + " |", "|---|" + "--:|" * len(columns)]
    for step, words in STEPS.items():
        cells = [cell(step, figures) for _, figures in columns]
        if any(cells):
            lines.append(f"| {words} | " + " | ".join(cells) + " |")
    return lines


def seconds(step, figures):
    if step in ("count", "kill") or step + "_seconds" not in figures:  # these two take no time at any size
        return ""
    return f"{figures[step + '_seconds']:.1f} ({figures[step + '_processor_seconds']:.1f})"


def latencies(step, figures):
    return f"{figures[step + '_p99_ms']:.1f} · {figures[step + '_stall_ms']:.0f}" if step + "_p99_ms" in figures else ""


def sentence(size, words, clauses, figures):
    said = [c.format(**figures) for c in clauses if set(re.findall(r"{(\w+)", c)) <= figures.keys()]
    return f"* {size:,} {words}:\n" + ";\n".join(textwrap.fill(c, 119, initial_indent="  ", subsequent_indent="  ") for c in said) + "."


def largest(found, scenario):
    """[(size, figures)] of the largest size, or [] if the scenario was not measured."""
    return sorted(found.get(scenario, {}).items())[-1:]


def tables(found):
    columns = [(f"{size:,} rows", figures) for size, figures in largest(found, "rows")]
    columns += [(f"{size:,} wide rows, 2 GB", figures) for size, figures in largest(found, "wide")]
    lines = ["Elapsed seconds, and in brackets the processor seconds of the cluster's processes:", "", *steps_table(columns, seconds), "",
             "The clients' p99 latency · their longest pause, in milliseconds:", "",
             *steps_table(columns, latencies), ""]
    for scenario, (words, *clauses) in OTHERS.items():
        lines += [sentence(size, words, clauses, figures) for size, figures in largest(found, scenario)]
    return "\n".join(lines)


def main():
    source = os.path.join(ROOT, "bench/scale.tsv")
    if not os.path.exists(source):
        sys.exit("plot_scale: nothing has been measured yet: run scripts/scale")
    found = newest(source)
    if "rows" in found:
        with open(os.path.join(ROOT, "docs/scale.svg"), "w", encoding="utf-8") as f:
            f.write(picture(found["rows"]))
    page = os.path.join(ROOT, "docs/PERFORMANCE.md")
    with open(page, encoding="utf-8") as f:
        before = f.read()
    after = re.sub(r"(<!-- scale -->\n).*?(<!-- end of scale -->)", lambda m: m[1] + tables(found) + "\n" + m[2], before, flags=re.S)
    with open(page, "w", encoding="utf-8") as f:
        f.write(after)
    print("docs/PERFORMANCE.md docs/scale.svg")


main()
