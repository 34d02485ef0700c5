# SPDX-License-Identifier: Apache-2.0
"""framework.py MASTER FOLDER: runs two tasks in an executor of its own and creates FOLDER/running.
When FOLDER/replaced appears, it kills one of them and launches another in the same executor."""
import pathlib
import sys

from brought import executor, guest
from mesos import Framework, Master, eventually

folder = pathlib.Path(sys.argv[2])
framework = Framework(Master(sys.argv[1]), "own", checkpoint=True)


def launch(name):
    offer = framework.offer()
    framework.launch(offer, guest(offer, name, "run", executor("own")))
    framework.update(name, "TASK_RUNNING")


launch("first")
launch("second")
(folder / "running").touch()
eventually((folder / "replaced").exists, 300)
framework.call("KILL", task_id={"value": "first"})
framework.update("first", "TASK_KILLED")
launch("third")
framework.end()
