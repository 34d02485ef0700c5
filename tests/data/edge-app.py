# SPDX-License-Identifier: Apache-2.0
"""edge-app.py PORT: an app that takes any method, and answers with the request's head.

/sleep/N  answers after N seconds           /wait    answers when the file `go` exists
/events   begins an event stream            /silent  never answers
/close    closes without an answer          /cut     closes in the middle of its answer
/junk     answers with something else       /loop    redirects to itself, by HTTPS

It prints `began PATH` for each request, and `left PATH` when the edge closes a waiting one.
"""

import asyncio
import contextlib
import os
import re
import resource
import sys

ODD = {
    "/close": b"",
    "/cut": b"HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\nhalf",
    "/junk": b"SSH-2.0\r\n",
}
ODD["/loop"] = b"HTTP/1.0 308 Moved\r\nLocation: https://new.test/loop\r\n\r\n"


async def serve(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError, EOFError), contextlib.closing(writer):
        while True:
            head = await reader.readuntil(b"\r\n\r\n")
            length = re.search(rb"(?i)content-length: (\d+)", head)
            body = await reader.readexactly(int(length[1]) if length else 0)
            path = head.split()[1].decode()
            print("began", path, flush=True)
            if path in ODD:
                writer.write(ODD[path])
                return
            if path == "/events":
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n\r\n:\n\n")
            if path in ("/events", "/silent"):
                await reader.read()
                print("left", path, flush=True)
                return
            await asyncio.sleep(int(path.partition("/sleep/")[2] or 0))
            while path == "/wait" and not os.path.exists("go"):
                await asyncio.sleep(0.05)
            text = head + body + b"port " + sys.argv[1].encode()
            writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(text), text))


async def main() -> None:
    server = await asyncio.start_server(serve, "127.0.0.1", int(sys.argv[1]), backlog=4096)
    await server.serve_forever()


resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
asyncio.run(main())
