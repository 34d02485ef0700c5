# SPDX-License-Identifier: Apache-2.0
"""vpn.py ADDRESS RESOLV-CONF: the name server of a VPN client such as Tailscale.

Whenever another program writes the file, it forwards to that file's first name server, prints
that server, and enters itself again.
"""

import contextlib
import re
import socket
import sys
import threading
from pathlib import Path

address, conf = sys.argv[1], Path(sys.argv[2])
own = f"nameserver {address}\n"
listener = socket.socket(type=socket.SOCK_DGRAM)
listener.bind((address, 53))
listener.settimeout(0.2)


def relay(server: str, query: bytes, client: tuple[str, int]) -> None:
    with contextlib.suppress(OSError), socket.socket(type=socket.SOCK_DGRAM) as onward:
        onward.settimeout(3)
        onward.sendto(query, (server, 53))
        listener.sendto(onward.recv(4096), client)


while True:
    text = conf.read_text()
    if text != own:
        upstream = re.findall(r"^nameserver (\S+)", text, re.M)[0]
        print(upstream, flush=True)
        conf.with_suffix(".vpn").write_text(own)
        conf.with_suffix(".vpn").rename(conf)
    with contextlib.suppress(TimeoutError):
        threading.Thread(target=relay, args=(upstream, *listener.recvfrom(4096))).start()
