#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Runs tests of an HTTP API against a running cluster, six at a time:

    python3 tests/conformance/rest.py MODULE http://HOST:PORT [NAME...]

A test has the class of the original's tests that pins it down, and the phrase; it gets a name of its own for what it makes.
"""
import concurrent.futures
import http.client
import importlib
import json
import pathlib
import sys
import threading
import time
import traceback

SIDE_BY_SIDE = 6
PATIENCE_S = 120
tests, output = [], threading.Lock()


def test(name, says):
    def add(function):
        tests.append((name, says, function))
        return function
    return add


class Answer:
    def __init__(self, response):
        self.status, self.headers = response.status, response.headers
        self.text = response.read().decode()
        try:
            self.json = json.loads(self.text)
        except ValueError:
            self.json = None


def call(method, path, body=None, **headers):
    connection = http.client.HTTPConnection(server, timeout=60)
    sent = {name.replace("_", "-"): value for name, value in headers.items()}
    if body is not None:
        sent = {"Content-Type": "application/json"} | sent
    connection.request(method, path, body if body is None or isinstance(body, str) else json.dumps(body), sent)
    answer = Answer(connection.getresponse())
    connection.close()
    return answer


def stream(path):
    """Opens a stream of server-sent events; the response is read line by line."""
    connection = http.client.HTTPConnection(server, timeout=PATIENCE_S)
    connection.request("GET", path, headers={"Accept": "text/event-stream"})
    return connection.getresponse()


def expect(status, method, path, body=None, **headers):
    answer = call(method, path, body, **headers)
    assert answer.status == status, f"{method} {path} answered {answer.status}, expected {status}: {answer.text[:1000]}"
    return answer


def eventually(holds):
    end = time.monotonic() + PATIENCE_S
    while True:
        try:
            value = holds()
            if value:
                return value
        except (AssertionError, KeyError, IndexError, StopIteration):
            if time.monotonic() > end:
                raise
        assert time.monotonic() < end, "it never came to be"
        time.sleep(0.05)


def refused(definition, path, text, status=422, method="POST", to="/v2/apps"):
    """The definition is refused, with this text at this path."""
    answer = expect(status, method, to, definition).json
    found = [error for row in answer.get("details", []) if row["path"] == path for error in row["errors"]]
    assert any(text in error for error in found), f"no '{text}' at {path}: {json.dumps(answer)}"


def run(number, name, says, function):
    start, failure = time.monotonic(), None
    try:
        function(f"/c{number}")
    except Exception:                              # whatever it is, it is a failure of this test alone
        failure = traceback.format_exc()
    with output:
        print(f"{'not ok' if failure else 'ok'} {name}: {says} ({time.monotonic() - start:.1f} s)", flush=True)
        if failure:
            print("    " + failure.replace("\n", "\n    "), flush=True)
    return failure is None


def main():
    module, names = sys.argv[1], sys.argv[3:]
    importlib.import_module(module)
    chosen = [(i, *t) for i, t in enumerate(tests) if not names or t[2].__name__ in names]
    with concurrent.futures.ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        results = list(pool.map(lambda t: run(*t), chosen))
    print(f"{sum(results)} of {len(results)} passed")
    sys.exit(not all(results))


server = sys.argv[2].removeprefix("http://")
sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).parent))
if __name__ == "__main__":
    sys.modules["rest"] = sys.modules["__main__"]
    main()
