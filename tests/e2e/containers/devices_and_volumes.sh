#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# GPUs and external volumes of apps, jobs and pods: devices that one task has for itself, and storage that follows its task to another machine.
. tests/lib/e2e.sh

# Character devices without a driver, under the names that NVIDIA's have: who may open one gets ENXIO, others get EPERM.
mkdir -p "$WORK/dev" "$WORK/plugins" "$WORK/disks" "$WORK/images"
for i in 0 1; do mknod -m 666 "$WORK/dev/nvidia$i" c 60 $i; done

# … and a file of NVIDIA's driver.
mkdir -p "$WORK/lib64" && echo driver >"$WORK/lib64/libcuda.so.1"
mount -t overlay -o "lowerdir=$WORK/lib64:/usr/lib64" overlay /usr/lib64

# A driver whose disks can be attached to one machine at a time, as those of a cloud: a file beside each disk names the machine.
cat >"$WORK/plugins/disk" <<END
#!/bin/bash
request=\$(cat)
values=\$(command jq -r 'paths(type != "object") as \$p | "\\(\$p | join(".")) \\(getpath(\$p))"' <<<"\$request")     # jq is slow to start
member() { while read -r key value; do [ "\$key" != "\$1" ] || echo "\$value"; done <<<"\$values"; }
disk=$WORK/disks/\$(member name) owner=$WORK/disks/\$(member name).owner
echo "\$(member action) \$(member name) \$(member node) \$(member exclusive) \$(member options.size)" >>$WORK/disks/log
[ "\$(member options.pool)" != typo ] || { echo "no such pool" >&2; exit 1; }
case \$(member action) in
mount)
	[ "\$(member name)" != fuse ] || { sleep 100000 & echo \$! >$WORK/daemon.pid; }
	[ "\$(member name)" != broken ] || { printf "attaching: " >&2; sleep 0.2; echo "the disk is broken" >&2; exit 1; }
	[ ! -e "\$owner" ] || [ "\$(cat "\$owner")" = "\$(member node)" ] || [ "\$(member exclusive)" = true ] || { echo "in use" >&2; exit 1; }
	[ ! -e "\$disk.away" ] || mv -T "\$disk.away" "\$disk"
	mkdir -p "\$disk" && member node >"\$owner" && echo "{\"mountpoint\": \"\$disk\"}" ;;
unmount)
	[ "\$(member name)" != slow ] || { sleep 2; echo "released slow" >>$WORK/disks/log; }
	while [ -e "\$disk.busy" ]; do sleep 0.1; done
	[ ! -e "\$disk.stuck" ] || { mv "\$disk" "\$disk.away"; mkdir "\$disk"; rm "\$disk.stuck"; echo "unmounted, but not detached" >&2; exit 1; }
	[ "\$(cat "\$owner" 2>/dev/null)" != "\$(member node)" ] || rm "\$owner" ;;
esac
END
chmod +x "$WORK/plugins/disk"

python3 tests/lib/mkimage.py docker "$WORK/images/saved.tar" example/saved:1

# In place of the package nfs-common, and of a server: what mount(8) calls for NFS shows a directory of this machine.
mkdir -p "$WORK/sbin" "$WORK/export"
cat >"$WORK/sbin/mount.nfs" <<END
#!/bin/sh
echo "\$*" >>$WORK/nfs.log
# The server misses the first try. If the last of bg and fg is bg, mount.nfs then returns at once.
[ "\$(echo "\$*" | grep -ow '[bf]g' | tail -1)" != bg ] || exit 0
exec mount --bind $WORK/export "\$2"
END
printf '#!/bin/sh\necho "$*" >>%s\n' "$WORK/modprobe.log" >"$WORK/sbin/nvidia-modprobe"
chmod +x "$WORK"/sbin/*
PATH=/usr/sbin:$PATH
mount -t overlay -o "lowerdir=$WORK/sbin:/usr/sbin" overlay /usr/sbin

M=/service/marathon/v2
test_case 'a cluster whose agents have two GPUs each' '
	start_cluster --agents 2 --public-agents 0 --image-dir "$WORK/images" --role-flag master.replace-lost-after=6secs \
		--role-flag agent.cgroups-enable-cfs=false \
		--role-flag "agent.volume-plugins-dir=$WORK/plugins" --role-flag "agent.nvidia-gpu-devices=$WORK/dev/nvidia0,$WORK/dev/nvidia1"
	expect 200 GET /mesos/slaves
	json "[.slaves[].resources.gpus] == [2, 2]"
	[ -e /dev/nvidia-uvm ] || eventually 10 grep -x -e "-u -c 0" "$WORK/modprobe.log"
'
e2e_cluster=1

# What a task sees: its device, and nothing of the others.
opens='for i in 0 1; do { true <$DEV/nvidia$i; } 2>&1 | grep -q "No such device" && echo opens $i; done'
look='echo "gpus=$NVIDIA_VISIBLE_DEVICES of $MARATHON_APP_RESOURCE_GPUS: $(ls $DEV | xargs)"; '"$opens"'; cat /usr/local/nvidia/lib64/libcuda.so.1; exec sleep 100000'
gpu_app() {                                  # ID [MEMBERS]
	jq -cn --arg id "$1" --arg cmd "$look" --arg dev "$WORK/dev" --argjson more "${2:-{\}}" '{id: $id, cmd: $cmd, cpus: 0.01, mem: 32, gpus: 1, env: {DEV: $dev},
		container: {type: "MESOS", docker: {image: "example/saved:1"}}} + $more'
}
running() { expect 200 GET "$M/apps/$1" && json ".app.tasksRunning == $2"; }
export -f running
export M

# Two agents have two each: every number is there twice.
all_differ() {
	dcos task --json gpu | jq -r '.[].id' >"$WORK/tasks"
	: >"$WORK/seen"
	while read -r task; do
		eventually 10 eval "dcos task log $task | grep ^opens"
		dcos task log "$task" | grep '^gpus=' >>"$WORK/seen"
	done <"$WORK/tasks"
	sort "$WORK/seen" | uniq -c | awk '{ print $1, $2, $NF }' >"$WORK/counted"
	printf '2 gpus=%s nvidia%s\n' 0 0 1 1 | diff - "$WORK/counted"
}
agents() { dcos-node status --state-dir "$WORK/state" | awk '$2 == "agent" { print $4 }'; }

test_case 'each task has a GPU for itself, and sees no other' '
	expect 201 POST $M/apps "$(gpu_app /gpu "{\"instances\": 4}")"
	eventually 20 running gpu 4
	all_differ
	eventually 10 eval "dcos task log $(tail -1 "$WORK/tasks") | grep -x driver"
'
test_case 'agents that start again know whose GPUs are taken' '
	expect 200 PUT "$M/apps/gpu?force=true" "{\"instances\": 2}"
	eventually 20 running gpu 2
	agents | xargs kill -9
	back() { expect 200 GET /mesos/slaves && json "[.slaves[] | select(.active)] | length == 2" && running gpu 2; }
	eventually 20 back
	expect 200 PUT "$M/apps/gpu?force=true" "{\"instances\": 4}"
	eventually 20 running gpu 4
	all_differ
'
test_case 'one more waits, and is told for what' '
	expect 200 PUT "$M/apps/gpu?force=true" "{\"instances\": 5}"
	eventually 20 eval "dcos explain gpu | grep \"1 gpus needed, at most 0 free on 2 of 2 agents\""
	expect 200 DELETE "$M/apps/gpu?force=true"
	ended() { expect 200 GET /mesos/slaves && json "[.slaves[].used_resources.gpus] == [0, 0]"; }
	eventually 20 ended
'
test_case 'a task can open only its own GPU, with or without an image, also in a pod' '
	opens_own() {
		eventually 20 eval "dcos task log --all $1 | grep -x looked"
		dcos task log --all "$1" | grep "^opens\|^own" | xargs | grep -xE "own (.) opens \1"
	}
	cmd="echo own \$NVIDIA_VISIBLE_DEVICES; $opens; echo looked; exec sleep 100000"
	expect 201 POST $M/apps "$(gpu_app /host | jq --arg cmd "$cmd" "del(.container) | .cmd = \$cmd")"
	expect 201 POST $M/pods "$(jq -n --arg cmd "$cmd" --arg dev "$WORK/dev" "{resources: {cpus: 0.01, mem: 32, gpus: 1}, exec: {command: {shell: \$cmd}}} |
		{id: \"/pair\", environment: {DEV: \$dev}, containers: [. + {name: \"without\"}, . + {name: \"inimage\", image: {kind: \"DOCKER\", id: \"example/saved:1\"}}]}")"
	for task in host without inimage; do opens_own $task; done
	expect 200 DELETE "$M/apps/host?force=true"
	expect 202 DELETE "$M/pods/pair?force=true"
'
test_case 'a custom executor has the GPU of its task' '
	cmd="($opens) >$WORK/custom; exec sleep 100000"
	expect 201 POST $M/apps "$(gpu_app /custom | jq --arg cmd "$cmd" "del(.container, .cmd) | .executor = \"/bin/sh\" | .args = [\"-c\", \$cmd]")"
	eventually 20 grep -x "opens [01]" "$WORK/custom"
	expect 200 DELETE "$M/apps/custom?force=true"
'
test_case 'a privileged container can open any device, and others only those that they are given' '
	probe() {                                # ID PRIVILEGED
		expect 201 POST /service/metronome/v1/jobs "$(jq -n --arg id "$1" --argjson all "$2" --arg dev "$WORK/dev" --arg cmd "$opens; echo looked" "{id: \$id,
			labels: {GPU_SCHEDULING_BEHAVIOR: \"unrestricted\"}, run: {cpus: 0.01, mem: 32, cmd: \$cmd, env: {DEV: \"/hostdev\"},
			docker: {image: \"example/saved:1\", privileged: \$all}, volumes: [{containerPath: \"/hostdev\", hostPath: \$dev, mode: \"RW\"}]}}")"
		dcos job run "$1" --wait
	}
	probe mighty true
	[ "$(dcos task log --completed mighty | xargs)" = "opens 0 opens 1 looked" ]
	probe modest false
	[ "$(dcos task log --completed modest | xargs)" = looked ]
'
test_case 'jobs and pods have GPUs too; other tasks stay away from these agents' '
	expect 201 POST /service/metronome/v1/jobs "{\"id\": \"train\", \"run\": {\"cpus\": 0.01, \"mem\": 32, \"disk\": 0, \"gpus\": 2, \"cmd\": \"echo numbers=\$NVIDIA_VISIBLE_DEVICES\"}}"
	dcos job run train --wait
	dcos task log --completed train | grep -x numbers=0,1
	expect 201 POST $M/pods "{\"id\": \"/duo\", \"containers\": [{\"name\": \"a\", \"resources\": {\"cpus\": 0.01, \"mem\": 32, \"gpus\": 1}, \"exec\": {\"command\": {\"shell\": \"exec sleep 100000\"}}}]}"
	stable() { expect 200 GET $M/pods/duo::status && json ".status == \"STABLE\" and .instances[0].resources.gpus == 1"; }
	eventually 20 stable
	expect 202 DELETE "$M/pods/duo?force=true"
	expect 201 POST $M/apps "{\"id\": \"/plain\", \"cmd\": \"exec sleep 100000\", \"cpus\": 0.01, \"mem\": 32}"
	eventually 20 eval "dcos explain plain | grep GPU_SCHEDULING_BEHAVIOR"
	expect 200 PUT "$M/apps/plain?force=true" "{\"labels\": {\"GPU_SCHEDULING_BEHAVIOR\": \"unrestricted\"}}"
	eventually 20 running plain 1
	expect 200 DELETE "$M/apps/plain?force=true"
'

disk_app() {                                 # ID VOLUME
	jq -cn --arg id "$1" --arg name "$2" '{id: $id, cmd: "echo $HOST >>data/hosts; exec sleep 100000", cpus: 0.01, mem: 32, labels: {GPU_SCHEDULING_BEHAVIOR: "unrestricted"},
		container: {type: "MESOS", volumes: [{containerPath: "data", mode: "RW", external: {name: $name, size: 7, provider: "dvdi", options: {"dvdi/driver": "disk"}}}]}}'
}
test_case 'an external volume is mounted for its task, and released with it' '
	expect 201 POST $M/apps "$(disk_app /db one)"
	eventually 20 test -s "$WORK/disks/one/hosts"
	grep -E "^mount one [0-9.]+ true 7$" "$WORK/disks/log"
	expect 422 POST $M/apps "$(disk_app /other one)"
	grep "conflicts with volume(s) of same name in app(s): /db" "$WORK/body"
	expect 200 DELETE $M/apps/db/tasks
	twice() { [ "$(wc -l <"$WORK/disks/one/hosts")" = 2 ] && running db 1; }
	eventually 20 twice
'
test_case 'after an unmount that failed halfway, the next task gets the volume and not the empty mount point' '
	host=$(cat "$WORK/disks/one.owner")
	touch "$WORK/disks/one.stuck"
	expect 200 PUT "$M/apps/db?force=true" "{\"instances\": 0}"
	eventually 20 test ! -e "$WORK/disks/one.stuck"
	expect 200 PUT "$M/apps/db?force=true" "{\"instances\": 1, \"constraints\": [[\"hostname\", \"IS\", \"$host\"]]}"
	thrice() { [ "$(wc -l <"$WORK/disks/one/hosts")" = 3 ] && running db 1; }
	eventually 20 thrice
'
test_case 'an agent that starts again releases it when its task ends' '
	agents | xargs kill -9
	expect 200 PUT "$M/apps/db?force=true" "{\"instances\": 0}"
	eventually 20 test ! -e "$WORK/disks/one.owner"
	expect 200 PUT "$M/apps/db?force=true" "{\"instances\": 1, \"constraints\": []}"
	eventually 20 running db 1
'
node_of() {                                  # ADDRESS
	dcos-node status --state-dir "$WORK/state" --json |
		jq -r ".processes[] | select(.ip == \"$1\" and .role == \"agent\").node"
}
test_case 'when its machine is lost, it moves with its task' '
	host=$(cat "$WORK/disks/one.owner")
	node=$(node_of "$host")
	ip link set "dcos0-$node" down
	moved() { [ "$(cat "$WORK/disks/one.owner")" != "$host" ] && [ "$(tail -1 "$WORK/disks/one/hosts")" = "$(cat "$WORK/disks/one.owner")" ]; }
	eventually 40 moved
	ip link set "dcos0-$node" up
	expect 200 DELETE "$M/apps/db?force=true"
	eventually 20 test ! -e "$WORK/disks/one.owner"
'
test_case 'on a machine that returns, the next task waits for the old one and gets a new mount' '
	expect 200 GET /mesos/slaves
	host=$(jq -r "[.slaves[] | select(.active)][0].hostname" "$WORK/body")
	cmd="trap : TERM; echo begin >>data/log; until test -e data/stop; do sleep 0.1; done; rm data/stop; echo end >>data/log"
	expect 201 POST $M/apps "$(disk_app /pinned pinned | jq --arg host "$host" --arg cmd "$cmd" ".cmd = \$cmd |
		.constraints = [[\"hostname\", \"IS\", \$host]] | .taskKillGracePeriodSeconds = 100 |
		.unreachableStrategy = {inactiveAfterSeconds: 1, expungeAfterSeconds: 600}")"
	eventually 20 running pinned 1
	ip link set "dcos0-$(node_of "$host")" down
	tasks() { expect 200 GET $M/apps/pinned && json ".app.tasks | length == $1"; }
	eventually 40 tasks 0
	ip link set "dcos0-$(node_of "$host")" up
	eventually 40 tasks 1
	sleep 1                                  # time for the second task to start too early
	touch "$WORK/disks/pinned/stop"
	in_turn() { [ "$(xargs <"$WORK/disks/pinned/log")" = "begin end begin" ]; }
	eventually 20 in_turn
	[ "$(awk "\$2 == \"pinned\" { print \$1 }" "$WORK/disks/log" | xargs)" = "mount unmount mount" ]
	expect 200 DELETE "$M/apps/pinned?force=true"
	touch "$WORK/disks/pinned/stop"
'
test_case 'a directory of an NFS server is there for every instance' '
	expect 201 POST $M/apps "$(disk_app /nas x | jq ".instances = 2 | .container.volumes[0].external = {provider: \"nfs\", name: \"nas.example:/export\", options: {\"nfs/vers\": \"4.2\", \"nfs/bg\": \"\"}}")"
	both() { [ "$(wc -l <"$WORK/export/hosts")" = 2 ] && running nas 2; }
	eventually 20 both
	grep "^nas.example:/export .*vers=4.2" "$WORK/nfs.log"
	expect 200 DELETE "$M/apps/nas?force=true"
	released() { ! grep "nas.example" /proc/self/mountinfo && [ -z "$(find "$WORK/state" -path "*/external/*" -name "nfs*")" ]; }
	eventually 20 released
'
cat >"$WORK/compose.yaml" <<'END'
services:
  model:
    image: example/saved:1
    entrypoint: sh -c 'echo $$NVIDIA_VISIBLE_DEVICES >/nas/seen; exec sleep 100000'
    healthcheck: {test: "true"}
    volumes: [nas:/nas]
    deploy:
      resources: {reservations: {devices: [{driver: nvidia, count: 1, capabilities: [gpu]}]}}
      placement: {constraints: [node.hostname == $NODE], max_replicas_per_node: 1, preferences: [spread: node.hostname]}
volumes:
  nas: {driver_opts: {type: nfs, o: "addr=nas.example,vers=4.1", device: ":/export"}}
END
test_case 'a Compose service gets NFS, a GPU and its node' '
	expect 200 GET /mesos/slaves
	node=$(jq -r ".slaves[1].hostname" "$WORK/body")
	NODE=$node dcos compose -p lab -f "$WORK/compose.yaml" up -d
	expect 200 GET $M/apps/lab/model
	json ".app.tasks[0].host == \"$node\" and .app.unreachableStrategy == \"disabled\""
	eventually 20 grep -x "[01]" "$WORK/export/seen"
	dcos compose -p lab down -t 0
	grep "^nas.example:/export .*vers=4.1" "$WORK/nfs.log"
	eventually 20 not grep nas.example /proc/self/mountinfo
'
test_case 'a volume moves to another agent only after its task has ended and it is unmounted' '
	expect 200 GET /mesos/slaves
	read -r here there < <(jq -r "[.slaves[].hostname] | join(\" \")" "$WORK/body")
	slow() { disk_app "$1" slow | jq --arg host "$2" ".constraints = [[\"hostname\", \"IS\", \$host]] | .taskKillGracePeriodSeconds = 100 |
		.cmd = \"trap : TERM; touch data/up; until test -e data/stop; do sleep 0.1; done\""; }
	expect 201 POST $M/apps "$(slow /first "$here")"
	eventually 20 test -e "$WORK/disks/slow/up"
	expect 200 DELETE "$M/apps/first?force=true"
	expect 201 POST $M/apps "$(slow /second "$there" | jq ".cmd = \"exec sleep 100000\"")"
	eventually 20 eval "dcos explain second | grep \"releases its external volume\""
	touch "$WORK/disks/slow/stop"
	eventually 20 running second 1
	[ "$(awk "\$2 == \"slow\" { print \$1 }" "$WORK/disks/log" | xargs)" = "mount unmount released mount" ]
	expect 200 DELETE "$M/apps/second?force=true"
'
test_case 'an agent that registers again during the unmount does not report the end early' '
	expect 201 POST $M/apps "$(disk_app /waiting waiting)"
	eventually 20 running waiting 1
	touch "$WORK/disks/waiting.busy"
	expect 200 DELETE "$M/apps/waiting?force=true"
	eventually 20 grep "^unmount waiting" "$WORK/disks/log"
	expect 200 GET /mesos/slaves
	since=$(jq "[.slaves[] | .reregistered_time // 0] | max" "$WORK/body")
	agents | xargs kill -9
	again() { expect 200 GET /mesos/slaves && json "all(.slaves[]; .active and .reregistered_time > $since)"; }
	eventually 20 again
	state() { expect 200 GET /mesos/tasks && json ".tasks[] | select(.name == \"waiting\").state | test(\"$1\")"; }
	state "RUNNING|KILLING"
	rm "$WORK/disks/waiting.busy"
	eventually 20 state KILLED
'
test_case 'after a reboot, a task that shares a volume with a dead container waits for a new mount' '
	expect 200 GET /mesos/slaves
	host=$(jq -r "[.slaves[] | select(.active)][0].hostname" "$WORK/body")
	sharer() { disk_app "/$1" common | jq --arg host "$host" --arg cmd "touch data/$1; exec sleep 100000" ".cmd = \$cmd |
		.constraints = [[\"hostname\", \"IS\", \$host]] | .container.volumes[0].external.shared = true"; }
	expect 201 POST $M/apps "$(sharer early)"
	eventually 20 test -e "$WORK/disks/common/early"
	eventually 20 running early 1
	expect 200 GET /mesos/tasks
	read -r id supervisor < <(jq -r ".tasks[] | select(.name == \"early\").statuses[-1].container_status |
		\"\(.container_id.value) \(.executor_pid)\"" "$WORK/body")
	group=$(find /sys/fs/cgroup -type d -name "$id" -print -quit 2>/dev/null || true)
	mount --bind "$group" "$group"           # the agent cannot remove a mount point
	agents | xargs kill -STOP
	kill -9 "$supervisor"
	mv "$WORK/disks/common" "$WORK/disks/common.away"
	mkdir "$WORK/disks/common"
	agents | xargs kill -9
	expect 201 POST $M/apps "$(sharer late)"
	arrived() { find "$WORK/state" -type d -path "*/executors/late.*" -print -quit | grep .; }
	eventually 20 arrived
	sleep 1                                  # time for it to start too early
	umount "$group"
	eventually 20 test -e "$WORK/disks/common/late"
	[ ! -e "$WORK/disks/common.away" ]
	expect 200 DELETE "$M/apps/early?force=true"
	expect 200 DELETE "$M/apps/late?force=true"
'
test_case 'a relative host path leads into an external volume that is listed after it' '
	expect 201 POST $M/apps "$(disk_app /alias alias | jq ".cmd = \"touch other/kept; exec sleep 100000\" |
		.container.volumes |= [{containerPath: \"other\", hostPath: \"data\", mode: \"RW\"}] + .")"
	eventually 20 test -e "$WORK/disks/alias/kept"
	expect 200 DELETE "$M/apps/alias?force=true"
'
test_case 'a driver may leave a daemon behind' '
	expect 201 POST $M/apps "$(disk_app /fuse fuse)"
	eventually 20 running fuse 1
	kill "$(cat "$WORK/daemon.pid")"
	expect 200 DELETE "$M/apps/fuse?force=true"
'
test_case 'a driver that fails says why' '
	expect 201 POST $M/apps "$(disk_app /bad broken)"
	eventually 20 eval "dcos explain bad | grep \"mount volume .broken. of driver .disk.: attaching: the disk is broken\""
	eventually 20 grep "^unmount broken" "$WORK/disks/log"
	expect 200 DELETE "$M/apps/bad?force=true"
'
test_case 'corrected options reach the driver, although it cannot unmount with the wrong ones' '
	pooled() {
		disk_app /pooled two | jq --arg pool "$1" --arg host "$host" ".constraints = [[\"hostname\", \"IS\", \$host]] |
			.container.volumes[0].external.options[\"dvdi/pool\"] = \$pool"
	}
	expect 200 GET /mesos/slaves
	host=$(jq -r "[.slaves[] | select(.active)][0].hostname" "$WORK/body")
	expect 201 POST $M/apps "$(pooled typo)"
	eventually 20 grep "^unmount two" "$WORK/disks/log"
	expect 200 PUT "$M/apps/pooled?force=true" "$(pooled fast)"
	eventually 20 running pooled 1
	expect 200 DELETE "$M/apps/pooled?force=true"
'
test_case 'a CPU limit that equals the request is a quota, even on agents without CFS' '
	expect 201 POST $M/apps "$(disk_app /capped x | jq "del(.container) | .cpus = 0.137 | .resourceLimits.cpus = 0.137")"
	capped() { grep -rqsE "^23700( |$)" /sys/fs/cgroup --include=cpu.max --include=cpu.cfs_quota_us; }      # with 0.1 of the executor
	eventually 20 capped
	expect 200 DELETE "$M/apps/capped?force=true"
'
