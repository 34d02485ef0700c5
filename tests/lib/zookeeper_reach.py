#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""zookeeper_reach.py HOST ROOT: prints which requests ZooKeeper serves without a login."""
import sys

from kazoo.client import KazooClient
from kazoo.exceptions import NoAuthError

host, root = sys.argv[1:]
zk = KazooClient(host + ":2181")
zk.start()


def create_together(*paths):
    transaction = zk.transaction()
    for path in paths:
        transaction.create(path, ephemeral=True)
    transaction.commit()


requests = {
    "masters": lambda: [zk.get("/mesos/" + name) for name in zk.get_children("/mesos") if "info" in name],
    "read": lambda: zk.exists(root),
    "write": lambda: zk.create(root + "/n", sequence=True, ephemeral=True, makepath=True),
    "multi": lambda: create_together(root + "/a", root + "/b"),
    "mixed": lambda: create_together(root + "/c", "/elsewhere"),
    "longer": lambda: zk.exists(root + "2"),
    "numbered": lambda: zk.create(root, sequence=True),
    "top": lambda: zk.get_children("/"),
    "forge": lambda: zk.create("/mesos/json.info_0000000000"),
}


def is_served(request):
    try:
        request()
        return True
    except NoAuthError:
        return False


print(*(name for name, request in requests.items() if is_served(request)))
zk.stop()
