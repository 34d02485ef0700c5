# SPDX-License-Identifier: Apache-2.0
"""flat.py SAMPLES: prints each process' medians in the four quarters of a run of cluster.sh, and fails if they grow.

Histories and caches have fixed sizes and fill in the first half, so the last quarter is compared with the third.
"""
import collections
import statistics
import sys

# What is measured, and by how much its median may rise: a share of it, and a fixed amount.
MEASURES = ("kB", 0.03, 200), ("descriptors", 0.03, 4), ("threads", 0, 1)

processes = collections.defaultdict(list)
with open(sys.argv[1]) as samples:
    for _, name, *numbers in map(str.split, samples):
        processes[name].append([int(n) for n in numbers])

faults = []
for name, rows in sorted(processes.items()):
    pids, *columns = zip(*rows)
    if len(set(pids)) > 1:
        faults.append(f"{name} was restarted")
    line = f"{name:12}"
    for (unit, share, amount), column in zip(MEASURES, columns):
        quarters = [statistics.median_low(column[len(column) * q // 4:len(column) * (q + 1) // 4]) for q in range(4)]
        line += "".join(f"{median:{7 if unit == 'kB' else 4}}" for median in quarters) + " " + unit
        if quarters[3] > quarters[2] * (1 + share) + amount:
            faults.append(f"{name} grows from {quarters[2]} to {quarters[3]} {unit}")
    print(line)
print(*faults, sep="\n", end="\n" * bool(faults))
sys.exit(bool(faults) or not processes)
