#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""guide.py [HEADING...] <PAGE: follows a page of the manual, or some sections, in this directory.

A block whose first line is `# compose.yaml` is written to that file. In a
```console block, each `$ COMMAND` runs on a terminal, and `> ` continues it. Questions get "yes".
A command must succeed, unless it ends with `# exits with N`.

The lines below a command must appear in its output, whole and in that order. The page may leave
lines out, wrap them, and write … for a part of a line. What VARIES may differ.
"""

import contextlib
import os
import pty
import re
import sys
import time

VARIES = {
    "TIME": r"\d{4}-\d\d-\d\d([T ]\d\d:[\d:.]*\dZ?)?|\d{8}T\d{6}Z",
    "ADDRESS": r"\d+(\.\d+){3}",
    "ID": r"[0-9a-f]{7,}(-[0-9a-f]{4,})*",
    "SIZE": r"[\d.]+ ?([KMG]?B|bytes)",
    "DURATION": r"[\d.]+ ?(m?s|min|h|(second|minute|hour)s?)",
}
# These commands change nothing, and show what follows a change only after a while.
LOOKS = re.compile(r"dcos(-node)? (\S+ ){0,3}(ps|logs|list|status|explain|members)\b")
LOOK_SECONDS = int(os.environ.get("LOOK_SECONDS", "120"))


def masked(text):
    for name, pattern in VARIES.items():
        text = re.sub(rf"\b({pattern})\b", name, text)
    return [" ".join(line.split()) for line in text.splitlines() if line.strip()]


def missing_line(shown, output):
    """The first line of `shown` that the output lacks, or None."""
    text = "\n" + "\n".join(masked(output)) + "\n"
    lines = masked(shown)
    pattern = ""
    for number, line in enumerate(lines, 1):
        # The line continues the line before it, or is a later line.
        pattern += r"(?: |(?:\n.*)*?\n)" if pattern else r"\n"
        pattern += ".*".join(r"\s".join(map(re.escape, s.split(" "))) for s in line.split("…"))
        if not re.search(pattern + (r"\n" if number == len(lines) else r"\s"), text):
            return line
    return None


def run(command):
    pid, terminal = pty.fork()
    if pid == 0:
        os.execvpe(
            "bash", ["bash", "-eo", "pipefail", "-c", command], os.environ | {"TERM": "dumb"}
        )
    output = b""
    with contextlib.suppress(OSError):  # EIO: the command has closed the terminal
        while data := os.read(terminal, 65536):
            output += data
            if output.endswith(b"[yes/no] "):
                os.write(terminal, b"yes\n")
    status = os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1])
    os.close(terminal)
    return status, output.decode(errors="replace").replace("\r\n", "\n")


def follow(command, shown):
    """Whether the command does what the page shows."""
    print(f"$ {command}", flush=True)
    wanted = int(command.partition("# exits with ")[2] or 0)
    deadline = time.monotonic() + (LOOK_SECONDS if LOOKS.match(command) else 0)
    while True:
        status, output = run(command)
        line = missing_line(shown, output)
        good = status == wanted and line is None
        if good or time.monotonic() >= deadline:
            break
        time.sleep(1)
    print(output, end="")
    if status != wanted:
        print(f"WRONG: the command exits with {status}")
    if line is not None:
        print(f"WRONG: the page shows: {line}")
    return good


def main():
    page = sys.stdin.read()
    if headings := sys.argv[1:]:
        sections = dict(part.split("\n", 1) for part in page.split("\n## "))
        page = "\n".join(sections[heading] for heading in headings)
    wrong = []
    for language, block in re.findall(r"^```(\w*)\n(.*?)^```$", page, re.M | re.S):
        if block.startswith("# compose.yaml\n"):
            with open("compose.yaml", "w") as file:
                file.write(block)
        elif language == "console":
            for typed, shown in re.findall(r"\$ (.*(?:\n> .*)*)\n((?:(?!\$ ).*\n)*)", block):
                if not follow(typed.replace("\n> ", "\n"), shown):
                    wrong.append(f"differs from the page: {typed}")
    sys.exit("\n".join(wrong) or 0)


if __name__ == "__main__":
    main()
