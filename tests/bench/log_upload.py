# SPDX-License-Identifier: Apache-2.0
"""log_upload.py UPLOADER STORE COUNT: prints the number of requests of each upload."""

import os
import subprocess
import sys
import threading
from http.server import ThreadingHTTPServer
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "lib"))
from restic_rest import Repository, requests  # noqa: E402

PASSWORD = "made-up"


def main(uploader: str, store: Path, count: int) -> None:
    server = ThreadingHTTPServer(("127.0.0.1", 0), Repository)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    os.environ["RESTIC_REPOSITORY"] = f"rest:http://127.0.0.1:{server.server_port}/"
    os.environ["RESTIC_PASSWORD"] = PASSWORD
    subprocess.check_call(["restic", "init", "--quiet"], stdout=sys.stderr)
    child = subprocess.Popen(
        [uploader, store], stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0
    )
    assert child.stdin and child.stdout
    (store / "log").mkdir(parents=True)
    for number in range(1, count + 1):
        with (store / f"log/{number // 10:024X}").open("ab") as segment:
            segment.write(os.urandom(8192))
        requests.clear()
        child.stdin.write(b"\n")
        assert child.stdout.readline() == b"done\n"
        print(len(requests))


main(sys.argv[1], Path(sys.argv[2]), int(sys.argv[3]))
