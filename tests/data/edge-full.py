# SPDX-License-Identifier: Apache-2.0
# edge-full.py PORT PID: clients of an edge with one worker and --max-connections 4, when it has no room for them.
import resource, socket, sys, time

port, pid = int(sys.argv[1]), int(sys.argv[2])
SETTINGS, GOAWAY = 4, 7


def connect(greeting):
    s = socket.create_connection(("127.0.0.1", port), timeout=10)
    s.sendall(greeting)
    return s


def ask():
    return connect(b"GET / HTTP/1.0\r\n\r\n")


def answered(s):
    with s, s.makefile("rb") as answer:
        assert answer.read().endswith(b"31001\n")


def await_frame(frames, kind):
    while head := frames.read(9):
        frames.read(int.from_bytes(head[:3], "big"))
        if head[3] == kind:
            return
    sys.exit("closed without a frame of type %d" % kind)


# No descriptor is free, and no connection ends to free one.
limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
resource.prlimit(pid, resource.RLIMIT_NOFILE, (0, limits[1]))
waiting = ask()
time.sleep(0.3)
resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
answered(waiting)

idle = []
for _ in range(4):
    idle.append(connect(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + bytes([0, 0, 0, SETTINGS, 0, 0, 0, 0, 0])).makefile("rb"))
    await_frame(idle[-1], SETTINGS)
answered(ask())
await_frame(idle[0], GOAWAY)
