# SPDX-License-Identifier: Apache-2.0
"""silence.py VISITS: applies "no silent outage" to the lines of `visit` in stages.sh. Stdin has `compose explain`."""

import sys
from pathlib import Path

import outages

lines = [line.split() for line in Path(sys.argv[1]).read_text().splitlines()]
found = outages.find((float(at), what == "served") for at, what in lines if what != "clean")
clean_looks = [float(at) for at, what in lines if what == "clean"]
print(f"{len(lines)} observations; outages: {[round(end - start) for start, end in found]} s")
breaches = [*outages.unreported(found, clean_looks), *outages.unexplained(found, sys.stdin.read())]
sys.exit("\n".join(breaches) or 0)
