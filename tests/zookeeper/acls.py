# SPDX-License-Identifier: Apache-2.0
"""Who may do what: access lists, authentication, the super user."""
import base64
import hashlib

from raw import ADMIN, ALL, CREATE, DELETE, EPHEMERAL, OPEN, READ, WRITE
from transcript import scenario


def digest(user, password):
    return f"{user}:{base64.b64encode(hashlib.sha1(f'{user}:{password}'.encode()).digest()).decode()}"


def world(permissions):
    return [(permissions, ("world", "anyone"))]


ANN = [(ALL, ("digest", digest("ann", "secret")))]


@scenario
def permissions(t):
    """Each operation with and without the one permission that it needs. Not exists: ZooKeeper asks for one since 3.8.2 only."""
    a = t.client("a")
    a.create("/permissions")
    for name, permission in (("read", READ), ("write", WRITE), ("create", CREATE), ("delete", DELETE), ("admin", ADMIN), ("none", 0)):
        path = "/permissions/" + name
        a.create(path, acl=world(ALL))
        a.create(path + "/child")
        a.setACL(path, world(permission))
        t.settle()
        a.getData(path)
        a.getChildren(path)
        a.getChildren2(path)
        a.getAllChildrenNumber(path)
        a.setData(path)
        a.create(path + "/new")
        a.delete(path + "/child")
        a.getACL(path)
        a.multi([("setData", path, b"", -1), ("create", path + "/two", b"", OPEN, 0)])
        a.multiRead([("getData", path, False), ("getChildren", path, False)])
        a.setACL(path, OPEN)


@scenario
def schemes(t):
    """Which access lists are accepted, and what they become."""
    a = t.client("a")
    a.create("/schemes")
    lists = {
        "empty": [], "none": None, "twice": OPEN + OPEN, "nobody": [(ALL, ("world", "nobody"))], "unknown": [(ALL, ("unknown", "x"))],
        "no-scheme": [(ALL, (None, "x"))], "auth": [(ALL, ("auth", ""))], "ip": [(ALL, ("ip", "10.1.2.3"))],
        "ip-net": [(ALL, ("ip", "10.1.0.0/16"))], "ip-bits": [(ALL, ("ip", "10.1.0.0/33"))], "ip-text": [(ALL, ("ip", "host"))],
        "ip-short": [(ALL, ("ip", "10.1"))], "digest": ANN, "digest-plain": [(ALL, ("digest", "ann"))],
        "digest-colons": [(ALL, ("digest", "a:b:c"))], "permissions": [(255, ("world", "anyone"))], "minus": [(-1, ("world", "anyone"))],
        "super": [(ALL, ("super", ""))], "mixed": [(READ, ("world", "anyone")), (ALL, ("unknown", ""))],
    }
    for name, acl in lists.items():
        a.create("/schemes/" + name, acl=acl)
        a.getACL("/schemes/" + name)
    a.setACL("/schemes/twice", [], -1)
    a.setACL("/schemes/twice", world(READ | ADMIN), 1)
    a.setACL("/schemes/twice", world(READ | ADMIN), 0)
    a.setACL("/schemes/twice", world(READ), 0)
    a.setACL("/schemes/twice", world(READ), 1)
    t.settle()
    a.setACL("/schemes/twice", world(READ), 2)


@scenario
def digests(t):
    a, b = t.client("a"), t.client("b", 1)
    a.create("/digests", acl=[(ALL, ("auth", ""))])
    a.auth(0, "digest", b"ann:secret")
    a.whoAmI()
    a.create("/digests", b"hers", acl=[(ALL, ("auth", ""))])
    a.getACL("/digests")
    a.getData("/digests")
    b.sync("/")
    b.getData("/digests")
    b.getACL("/digests")
    b.auth(0, "digest", b"ann:wrong")
    b.getData("/digests")
    b.auth(0, "digest", b"ann:secret")
    b.getData("/digests")
    b.getACL("/digests")
    b.whoAmI()
    a.auth(0, "digest", b"bob:builder")
    a.create("/digests/both", acl=[(READ, ("auth", "ignored"))])
    a.getACL("/digests/both")
    a.setACL("/digests/both", ANN)
    a.create("/digests/read", acl=[(READ, ANN[0][1]), (ADMIN, ANN[0][1])])
    a.getACL("/digests/read")
    a.setData("/digests/read")


@scenario
def failed_authentication(t):
    for scheme, token in (("nobody", b""), ("digest", b"no colon"), ("digest", b""), ("ip", b""), ("ip", b"10.0.0.1"), ("world", b""),
                          ("", b""), ("auth", b"")):
        c = t.client("c")
        c.auth(0, scheme, token)
        c.whoAmI()
        c.connection.close()


@scenario
def super_user(t):
    """Started with the super user's digest of super:secret."""
    a, root = t.client("a"), t.client("root", 1)
    a.create("/super", b"x", acl=ANN)
    root.sync("/")
    root.getData("/super")
    root.auth(0, "digest", b"super:secret")
    root.whoAmI()
    root.getData("/super")
    root.getACL("/super")
    root.setData("/super", b"y")
    root.setACL("/super", world(READ))
    t.settle()
    a.setData("/super")
    root.create("/super/below")
    root.create("/super/mine", acl=[(ALL, ("auth", ""))])
    root.getACL("/super/mine")
    a.delete("/super/below")


@scenario
def addresses(t):
    a = t.client("a")
    a.create("/addresses")
    for name, id_ in (("mine", "127.0.0.1"), ("net", "127.0.0.0/8"), ("all", "0.0.0.0/0"), ("other", "10.0.0.1"), ("near", "127.0.0.0/31"),
                      ("far", "127.0.0.2/31")):
        a.create("/addresses/" + name, b"", [(ALL, ("ip", id_))], EPHEMERAL)
        a.getData("/addresses/" + name)
