# SPDX-License-Identifier: Apache-2.0
"""log_upload.py UPLOADER STORE COUNT: prints the number of requests of each upload."""

import hashlib
import json
import os
import subprocess
import sys
import threading
from base64 import b64encode
from http.server import ThreadingHTTPServer
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "lib"))
from restic_rest import Repository, folders, requests  # noqa: E402

PASSWORD = "made-up"


def run(command: str, given: bytes = b"") -> bytes:
    return subprocess.check_output(command.split(), input=given)


def use_cheap_key() -> None:
    """With restic's own key file, each run would spend half a second on scrypt."""
    salt, nonce = os.urandom(64), os.urandom(16)
    key = hashlib.scrypt(PASSWORD.encode(), salt=salt, n=2, r=1, p=1)
    master = run("restic cat masterkey --quiet --no-cache")
    sealed = run(f"openssl enc -aes-256-ctr -K {key[:32].hex()} -iv {nonce.hex()}", master)
    pad = run(f"openssl enc -aes-128-ecb -nopad -K {key[32:48].hex()}", nonce)
    tag = run(f"openssl mac -binary -macopt hexkey:{(key[48:] + pad).hex()} POLY1305", sealed)
    texts = {"salt": b64encode(salt).decode(), "data": b64encode(nonce + sealed + tag).decode()}
    file = json.dumps({"kdf": "scrypt", "N": 2, "r": 1, "p": 1, **texts}).encode()
    folders["/keys"] = {hashlib.sha256(file).hexdigest(): file}


def main(uploader: str, store: Path, count: int) -> None:
    server = ThreadingHTTPServer(("127.0.0.1", 0), Repository)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    os.environ["RESTIC_REPOSITORY"] = f"rest:http://127.0.0.1:{server.server_port}/"
    os.environ["RESTIC_PASSWORD"] = PASSWORD
    run("restic init")
    use_cheap_key()
    (store / "log").mkdir(parents=True)
    for number in range(1, count + 1):
        with (store / f"log/segment{number // 10}").open("ab") as segment:
            segment.write(os.urandom(8192))
        requests.clear()
        subprocess.check_call([uploader, store, *(["forget"] if number % 10 == 0 else [])])
        print(len(requests))


main(sys.argv[1], Path(sys.argv[2]), int(sys.argv[3]))
