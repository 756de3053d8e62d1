"""Reads lines of PROCESS MEASURE VALUE in the order of time, and fails if a series keeps growing.

The first quarter is for warming up. The median of the last may exceed that of the second by a tenth and by the measure's slack.
"""
import sys
from collections import defaultdict
from statistics import median

SLACK = {"memory_kib": 8192, "descriptors": 4, "files": 8, "disk_kib": 16384}

series: dict[tuple[str, str], list[int]] = defaultdict(list)
for process, measure, value in map(str.split, sys.stdin):
    series[process, measure].append(int(value))
if min(map(len, series.values()), default=0) < 4:
    sys.exit("too few rounds to tell; run it for longer")
status = 0
for (process, measure), values in series.items():
    quarter = len(values) // 4
    early, late = median(values[quarter:2 * quarter]), median(values[-quarter:])
    grows = late > 1.1 * early + SLACK[measure]
    print(f"# {process:8} {measure:12} {early:9.0f} {late:9.0f}{'  GROWS' if grows else ''}")
    status |= grows
sys.exit(status)
