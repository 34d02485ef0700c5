# SPDX-License-Identifier: Apache-2.0
"""Several operations as one: all or nothing, and what is said of each."""
from raw import CONTAINER, EPHEMERAL, EPHEMERAL_SEQUENTIAL, OPEN, SEQUENTIAL, TTL
from transcript import scenario


@scenario
def multi_done(t):
    a = t.client("a")
    a.multi([("create", "/multi", b"1", OPEN, 0), ("create", "/multi/a", b"", OPEN, 0), ("create", "/multi/a/b", b"", OPEN, EPHEMERAL),
             ("setData", "/multi", b"22", 0), ("check", "/multi", 1)])
    a.getChildren2("/multi")
    a.multi([("create", "/multi/s-", b"", OPEN, SEQUENTIAL), ("create", "/multi/s-", b"", OPEN, EPHEMERAL_SEQUENTIAL),
             ("createContainer", "/multi/c", b"", OPEN, CONTAINER), ("createTTL", "/multi/t", b"", OPEN, TTL, 3600_000),
             ("delete", "/multi/a/b", 0), ("delete", "/multi/a", -1), ("create", "/multi/a", b"again", OPEN, 0), ("setData", "/multi/a", b"", 0)])
    a.getChildren2("/multi")
    a.exists("/multi/a")
    a.multi([])


@scenario
def multi_refused(t):
    """The first that fails is named, and nothing of the others is seen."""
    a = t.client("a")
    a.create("/refused", b"")
    a.create("/refused/old", b"")
    good = ("create", "/refused/x", b"", OPEN, 0)
    for bad in (("check", "/refused", 5), ("check", "/refused/none", 0), ("setData", "/refused", b"", 9), ("delete", "/refused/none", -1),
                ("delete", "/refused", -1), ("create", "/refused", b"", OPEN, 0), ("create", "/refused/a/b", b"", OPEN, 0),
                ("create", "refused", b"", OPEN, 0), ("create", "/refused/y", b"", [], 0), ("create", "/refused/y", b"", OPEN, 9)):
        a.multi([good, bad, good])
        a.multi([bad])
    a.getChildren2("/refused")
    a.create("/refused/s-", flags=SEQUENTIAL)
    a.multi([("create", "/refused/s-", b"", OPEN, SEQUENTIAL), ("delete", "/refused/none", -1)])
    b = t.client("b", 1)    # only now, as a silent session expires
    b.create("/refused/s-", flags=SEQUENTIAL)
    a.sync("/")
    a.getChildren("/refused")


@scenario
def multi_read(t):
    a = t.client("a")
    a.create("/multi-read", b"data")
    a.create("/multi-read/child")
    a.multiRead([("getData", "/multi-read", False), ("getChildren", "/multi-read", False), ("getData", "/multi-read/none", False),
                 ("getChildren", "/multi-read/child", False)])
    a.multiRead([("getData", "/multi-read", True), ("getChildren", "/multi-read", True)])
    a.setData("/multi-read")
    a.delete("/multi-read/child")
    a.multiRead([])


@scenario
def multi_watched(t):
    a, b = t.client("a"), t.client("b")
    a.create("/watched")
    a.create("/watched/old")
    for c in (a, b):
        c.exists("/watched/new", True)
        c.getData("/watched", True)
        c.getData("/watched/old", True)
        c.getChildren("/watched", True)
    a.multi([("create", "/watched/new", b"", OPEN, 0), ("setData", "/watched", b"", -1), ("delete", "/watched/old", -1),
             ("setData", "/watched/new", b"", -1)])
    b.sync("/")
