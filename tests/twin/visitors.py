# SPDX-License-Identifier: Apache-2.0
"""What a visitor gets from a site. The edge serves it here, and Caddy stands in front of Docker."""

import http.client

# They name the proxy, the connection or the moment.
UNCOMPARED = {"connection", "date", "etag", "last-modified", "server", "transfer-encoding", "via"}
REQUESTS = {
    "page": ("GET", "/", None, {}),
    "head": ("HEAD", "/", None, {}),
    "missing page": ("GET", "/missing", None, {}),
    "upload": ("POST", "/cgi-bin/echo", b"picture " * 200_000, {"Cookie": "a=1; b=2"}),
    "forged sender": ("GET", "/cgi-bin/echo/a%20b", None, {"X-Forwarded-For": "192.0.2.1"}),
}
SLOW_REQUEST = ("GET", "/cgi-bin/echo?35", None, {})


def visit(address, port, host, request):
    """Returns status, fields and body; only the status if the proxy itself answers."""
    method, path, body, fields = request
    connection = http.client.HTTPConnection(address, port, timeout=60)
    try:
        connection.request(method, path, body, {"Host": host, **fields})
        answer = connection.getresponse()
        if answer.status >= 500:
            return (answer.status,)
        named = [(name.lower(), value) for name, value in answer.getheaders()]
        return answer.status, sorted(f for f in named if f[0] not in UNCOMPARED), answer.read()
    except (OSError, http.client.HTTPException):
        return "no answer"
    finally:
        connection.close()
