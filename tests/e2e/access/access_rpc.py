# SPDX-License-Identifier: Apache-2.0
"""access_rpc.py HOST PORT AGENT-IDENTITY MASTER-IDENTITY: calls every RPC method of a master without
a certificate, with an agent's and with a master's, and compares the refusals with CALLERS.

A method of proto/cluster.proto that CALLERS lacks fails.

With FRAMEWORK-ID TASK-ID after these, it prints the answer to the agent's request for that task's secrets instead.
With AGENT-ID after those, it first registers as that agent and reports such a task, with the secret `key` as a file."""
import re
import socket
import ssl
import struct
import sys

ANYONE, NODES, MASTERS, NOT_SERVED = "anyone", "nodes", "masters", "not served by masters"
CALLERS = {
    ANYONE: "JOIN",
    NODES: """VIEW_SUBSCRIBE VIEW_APPLIED WHO_LEADS OVERLAY_KEY CERTIFICATE_RENEW KV_CALL KV_WATCH
        AGENT_REGISTER AGENT_RESOURCES AGENT_LEAVE TASK_UPDATE TASK_OPEN FRAMEWORK_MESSAGE
        EXECUTOR_EXITED OPERATION_UPDATE SECRETS_ASK VOLUME_REPORT UPGRADE_REPORT PINNED_IMAGES""",
    MASTERS: """BACKUP IAM_CHANGE ZOOKEEPER_CHANGE ZOOKEEPER_PULSE SERVICE_CONNECTION MASTER_HELLO
        MASTER_FRAME MASTER_SECRETS MASTER_SUM_AT MASTER_SUMS MASTER_DIFFERS MASTER_TROUBLE
        MASTER_EXCLUDED MASTER_MEMBERS MASTER_REMOVE MASTER_TRANSFER MASTER_TOKEN VOLUME_CALL MACHINE_BOOT
        MACHINE_SWITCH UPGRADE_CALL""",
    NOT_SERVED: """METHOD_NONE VIEW_DELTA VIEW_ASK VIEW_ATTACH KV_EVENTS AGENT_PING AGENT_SHUTDOWN
        TASK_LAUNCH TASK_KILL TASK_UPDATE_ACK FRAMEWORK_SHUTDOWN OPERATION_APPLY OPERATION_ACK
        EXECUTOR_END EXECUTOR_REGISTER EXECUTOR_UPDATE EXECUTOR_OUTPUT EXECUTOR_LAUNCH EXECUTOR_KILL
        EXECUTOR_UPDATE_ACK EXECUTOR_SHUTDOWN EXECUTOR_INPUT EXECUTOR_ATTACH EXECUTOR_SIGNAL
        EXECUTOR_PLACE VOLUME_ASK""",
}
NO_CERTIFICATE, NO_MASTER, UNKNOWN = "needs a certificate", "only masters may call", "unknown RPC method"
REFUSALS = {  # without a certificate, to an agent, to a master
    ANYONE: [None, None, None],
    NODES: [NO_CERTIFICATE, None, None],
    MASTERS: [NO_CERTIFICATE, NO_MASTER, None],
    NOT_SERVED: [UNKNOWN, UNKNOWN, UNKNOWN],
}
CALL, REPLY, ERROR = 1, 2, 3
HEAD = struct.Struct("<IBQI")  # length, kind, id, method: net/rpc_frame.h
host, port, agent, master, *task = sys.argv[1:]


def connect(identity):
    tls = ssl.create_default_context(cafile=f"{master}/ca.pem")
    if identity:
        tls.load_cert_chain(f"{identity}/cert.pem", f"{identity}/key.pem")
    return tls.wrap_socket(socket.create_connection((host, port), 60), server_hostname=host)


def answers(peer):
    """The id, kind and text of each answer that arrives."""
    frames = peer.makefile("rb")
    while head := frames.read(HEAD.size):
        length, kind, call, _ = HEAD.unpack(head)
        text = frames.read(length - 13).decode(errors="replace")
        if kind in (REPLY, ERROR):
            yield call, kind, text


def answer(identity, method, payload):
    """The kind and text of the answer to a call, or (None, "")."""
    with connect(identity) as peer:
        # Some handlers never answer. The second call is always refused, after the first was served.
        peer.sendall(HEAD.pack(13 + len(payload), CALL, 1, method) + payload + HEAD.pack(13, CALL, 2, 0))
        call, kind, text = next(answers(peer), (0, None, ""))
    return (kind, text) if call == 1 else (None, "")


def refusal(identity, method, payload=b""):
    """Why the method's row refuses this caller, or None if the call reaches its handler."""
    kind, text = answer(identity, method, payload)
    return next((r for r in (NO_CERTIFICATE, NO_MASTER, UNKNOWN) if kind == ERROR and r in text), None)


def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)


def message(**fields):
    """Protobuf from fields named like f1: numbers, text or encoded messages."""
    out = b""
    for name, value in fields.items():
        tag = int(name[1:]) << 3
        value = value.encode() if isinstance(value, str) else value
        out += varint(tag) + varint(value) if isinstance(value, int) else varint(tag | 2) + varint(len(value)) + value
    return out


def registration(framework_id, task_id, agent_id):
    """dcos.AgentRegister with one task."""
    volume = message(f1="key", f3=2, f5=message(f1=3, f4=message(f1=1, f2=message(f1="key"))))
    info = message(f1="holder", f2=message(f1=task_id), f3=message(f1=agent_id), f9=message(f1=2, f2=volume))
    return message(f1=message(f1="127.0.0.9", f6=message(f1=agent_id)), f3="127.0.0.10", f4=5051, f5=message(f1=info, f2=framework_id))


def ask_for_secrets(framework_id, task_id, agent_id=None):
    calls = [("AGENT_REGISTER", registration(framework_id, task_id, agent_id))] if agent_id else []
    with connect(agent) as peer:
        arriving = answers(peer)
        for name, payload in calls + [("SECRETS_ASK", message(f1=message(f1=framework_id, f2=task_id)))]:
            peer.sendall(HEAD.pack(13 + len(payload), CALL, 1, int(re.search(rf"{name} = (\d+)", methods)[1])) + payload)
            _, kind, text = next(arriving)
            print(name, "answered" if kind == REPLY else "refused", repr(text))


callers = {name: who for who, names in CALLERS.items() for name in names.split()}
methods = re.search(r"^enum Method \{(.*?)^\}", open("proto/cluster.proto").read(), re.S | re.M)[1]
if task:
    ask_for_secrets(*task)
    sys.exit()
for name, number in re.findall(r"^\t(\w+) = (\d+);", methods, re.M):
    assert name in callers, f"{name} is missing in CALLERS"
    got = [refusal(identity, int(number)) for identity in (None, agent, master)]
    assert got == REFUSALS[callers.pop(name)], f"{name}: {got}"
    if name == "VIEW_SUBSCRIBE":  # with `all`, it has the definitions of all tasks
        assert [refusal(identity, int(number), b"\x18\x01") for identity in (agent, master)] == [NO_MASTER, None]
assert not callers, f"not in proto/cluster.proto: {callers}"
