#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An agent with 200 tasks, killed twice a second at moments drawn from a seed ($TEST_SEED; printed) for $KILL_SECONDS: what runs goes on,
# what ends is told with its status, each task once; nothing is left of those that ended.
# alone: it wants the machine's processors
# deep: agent_steps.sh kills the agent at each step
needs_static=1
. tests/lib/e2e.sh

seed=${TEST_SEED:-$RANDOM}
seconds=${KILL_SECONDS:-60}
RANDOM=$seed
echo "# seed $seed, $seconds s"

DISK=$WORK/state/a1
# shellcheck disable=SC2034           # the scripts below use them
count='i=0; while :; do i=$((i+1)); echo $i; sleep 1; done'
# shellcheck disable=SC2034
brief='echo 1; sleep 0.4; echo 2; echo end'
agent_pid() { pgrep -f 'dcos-node agent .*a1'; }
in_node() { nsenter --net="$DISK/netns" "$@"; }
state() { curl -sS -m 5 "$(dcos config show core.dcos_url)/mesos/state" >"$WORK/state.json"; }
app() {                                      # NAME INSTANCES COMMAND JSON
	jq -n --arg id "/$1" --argjson instances "$2" --arg cmd "$3" --argjson more "$4" \
		'{id: $id, instances: $instances, cmd: $cmd, cpus: 0.01, mem: 16, backoffSeconds: 0.05, backoffFactor: 1, maxLaunchDelaySeconds: 1} + $more' >"$WORK/$1.json"
	dcos marathon app add "$WORK/$1.json"
}
living() { state && jq -r '.frameworks[].tasks[] | select(.state == "TASK_RUNNING" and (.id | startswith("brief") | not)) | .id' "$WORK/state.json"; }
all_live() { [ "$(living | wc -l)" = 190 ] || { living | cut -d. -f1 | sort | uniq -c; return 1; }; }

# shellcheck disable=SC2034
network='{"networks": [{"mode": "container/bridge"}],
	"container": {"type": "MESOS", "docker": {"image": "test/small:1"}, "portMappings": [{"containerPort": 80, "hostPort": 0}]}}'
mkdir -p "$WORK/images"
echo >"$WORK/groups"
python3 tests/lib/mkimage.py docker "$WORK/images/small.tar" test/small:1
# Supervisors have their time to come back, however busy the machine is: none of them is killed here.
printf 'resources = cpus:100;mem:60000;disk:10000;ports:[31000-32000]\nexecutor-reregistration-timeout = 5mins\n' >"$WORK/agent.conf"
cat >"$WORK/groups.py" <<PYTHON
import select, sys
from mesos import Framework, Master, TERMINAL, scalar, task, value
f = Framework(Master(sys.argv[1]), "groups")
def launch(name, command):
    offer = f.offer()
    executor = {"executor_id": value(f"group{name}"), "type": "DEFAULT", "resources": [scalar("cpus", 0.01), scalar("mem", 32), scalar("disk", 1)]}
    tasks = [task(offer, f"{name}-{i}", command, mem=16) for i in range(3)]
    f.accept(offer, {"type": "LAUNCH_GROUP", "launch_group": {"executor": executor, "task_group": {"tasks": tasks}}})
def wanted(seconds=0):
    return open("$WORK/groups").read().strip() if not select.select([sys.stdin], [], [], seconds)[0] else "end"
for n in range(10):
    launch(f"member{n}", sys.argv[2])
round = 0
while (now := wanted(0.1)) != "end":
    if now == "launch":
        round += 1
        launch(f"brief{round}", sys.argv[3])
        for _ in range(3):
            f.wait("UPDATE", seconds=300, where=lambda e: e["update"]["status"]["task_id"]["value"].startswith(f"brief{round}-") and e["update"]["status"]["state"] in TERMINAL)
f.end()
PYTHON

test_case 'one agent with 200 tasks: plain, with image and network, in groups, and brief ones' '
	start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images" --role-flag "agent.config=$WORK/agent.conf"
	app plain 130 "$count" "{}"
	app bridged 30 "$count" "$network"
	app brief 6 "$brief" "{}"
	app briefnet 4 "$brief" "$network"
'
e2e_cluster=1
mkfifo "$WORK/end-groups"
PYTHONDONTWRITEBYTECODE=1 PYTHONPATH=tests/lib python3 "$WORK/groups.py" 192.168.65.90:5050 "$count" "$brief" <"$WORK/end-groups" >"$WORK/groups.log" 2>&1 &
groups=$!
exec 8>"$WORK/end-groups"
test_case 'all of them run' '
	eventually 60 all_live
	living >"$WORK/living"
'

test_case "killed for $seconds s (seed $seed), then every task is accounted for, once, with all that it said" '
	end=$((SECONDS + seconds)) kills=0
	echo launch >"$WORK/groups"
	while [ $SECONDS -lt $end ]; do
		sleep 0.$((RANDOM % 800 + 100))
		pid=$(agent_pid) && kill -9 $pid && kills=$((kills + 1)) || true
		dcos-node up --node a1 --state-dir "$WORK/state" >/dev/null       # without a growing pause before it starts again
	done
	echo "$kills kills"
	echo >"$WORK/groups"
	dcos marathon app update brief instances=0 --force
	dcos marathon app update briefnet instances=0 --force
	over() { state && jq -e "[.frameworks[].tasks[] | select(.id | startswith(\"brief\"))] == []" "$WORK/state.json"; }
	eventually 30 over
	accounted() { state && python3 tests/lib/accounts.py "$WORK/state.json" "$DISK/slave/slaves" "$WORK/living"; }
	eventually 30 accounted
'

# Containers, their groups, file systems, networks, processes. Nothing: no output.
left() {
	in_node ip -o link | grep -o 'veth[0-9a-f]*'
	find "$DISK/run/netns" "$DISK/run/networks" "$DISK/slave/provisioner/containers" -mindepth 1 -maxdepth 1
	find "$DISK/run/addresses" -name '172*'
	in_node nft list map ip dcos ports | grep -v '^table\|map ports\|type inet\|^[[:space:]]*}'
	find /sys/fs/cgroup -type d | grep -E '/[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f-]*$'
	pgrep -fa 'dcos-node (executor|agent-)'
	pgrep -xa 'sleep|busybox'
}
nothing_left() { [ -z "$(left 2>/dev/null)" ] || { left | sort | head -30; return 1; }; }

test_case 'nothing is left of them when they have ended' '
	for name in plain bridged brief briefnet; do dcos marathon app remove $name --force; done
	echo . >&8
	wait_for() { not kill -0 "$groups"; }
	eventually 30 wait_for
	eventually 30 nothing_left
'
exec 8>&-
wait "$groups"
