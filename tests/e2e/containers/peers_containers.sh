#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2016
# The same containers by `dcos-node container`, by Docker's engine, and by runc and crun with the OCI config that Docker makes of the same
# words: tests/lib/container_probe.sh tells what each finds, and what differs without being meant fails.
. tests/lib/e2e.sh
. tests/lib/peers.sh

export DCOS_CONTAINERS_DIR=$WORK/containers DCOS_VOLUMES_DIR=$WORK/volumes MESOS_DOCKER_STORE_DIR=$WORK/store DCOS_IMAGE_DIR=$WORK/images
export IMAGE=example/saved:1
mkdir -p "$WORK/images" "$WORK/dir" "$WORK/out"
python3 tests/lib/mkimage.py docker "$WORK/images/saved.tar" $IMAGE
probe=$(cat tests/lib/container_probe.sh)
export probe

# ROWS;LINES OF THE PROBE, both regular expressions;WHY we differ
meant='.;^mount /dev tmpfs;nothing in /dev can be run, and it is only as big as its nodes need
.;^mount /(proc|sys)/.* (dev)?tmpfs;the same is masked, with fewer rights: the lines with see tell whether it is
.;^mount /proc/.* proc ro;the same is read-only, and crun leaves off what /proc forbids anyway
.;^dev /dev/core;crun makes it where the kernel has no kcore, too
.;^mount /sys/fs/cgroup;only the hierarchies that we use are shown: what is in them is compared
.;^see /sys/fs/cgroup:;the directory above the hierarchies is read-only too
.;^see /proc/(interrupts|key-users):;masked as by Docker since 28.2: they tell of others
limits;^cgroup cpu/cpu.shares;who may use half a CPU also has half the weight when CPUs are short'

ours() { dcos-node container run --network host --name "$name" "$@"; }
docker_() { docker run --network host --name "$name" "$@"; }
runc_() { oci_bundle "$WORK/bundle" && oci runc run --bundle "$WORK/bundle" "$name"; }
crun_() { oci_bundle "$WORK/bundle" && oci crun run --bundle "$WORK/bundle" "$name"; }

# run PEER [WORDS] -- COMMAND: output and exit code into $WORK/out/NAME.PEER
run() {
	local peer=$1 code=0 words=()
	shift
	while [ "$1" != -- ]; do words+=("$1"); shift; done
	shift
	"$peer" "${words[@]}" $IMAGE "$@" >"$WORK/out/$name.$peer" 2>"$WORK/out/$name.$peer.err" </dev/null || code=$?
	echo "exit $code" >>"$WORK/out/$name.$peer"
}

# same NAME [WORDS] -- COMMAND: by all four; fails with what differs and is not meant
same() {
	local name=$1 lines peer differs=0
	shift
	lines=$(while IFS=";" read -r rows what _; do [[ ! $name =~ $rows ]] || echo "$what"; done <<<"$meant")
	for peer in ours docker_ runc_ crun_; do
		run $peer "$@"
		grep -Ev "$lines" "$WORK/out/$name.$peer" >"$WORK/$peer"
		diff "$WORK/ours" "$WORK/$peer" >"$WORK/diff" && continue
		echo "$name: ours <, $peer >"
		cat "$WORK/diff" "$WORK/out/$name.ours.err" "$WORK/out/$name.$peer.err"
		differs=1
	done
	dcos-node container rm "$name" >/dev/null && docker rm "$name" >/dev/null && [ $differs = 0 ]
}
export -f ours docker_ runc_ crun_ run same
export meant

test_case 'Docker'"'"'s engine runs here' 'start_docker $IMAGE "$WORK/images/saved.tar"'

test_case 'user, groups, capabilities, filter, environment, mounts, devices: what a container finds' '
	look() { local name=$1; shift; same "$name" "$@" -- busybox sh -c "$probe"; }
	look plain
	look named --user guest --security-opt no-new-privileges --env A=b --env PATH=/bin:/sbin --workdir /new/dir
	look capabilities --user 0:7 --group-add 8 --cap-drop ALL --cap-add KILL --cap-add NET_RAW
	look more --cap-add SYS_ADMIN --cap-add SYSLOG
	look limits --memory 64m --memory-swap 64m --pids-limit 50 --cpus 0.5 --cpuset-cpus 0 --ulimit nofile=77:88 --oom-score-adj 123 --shm-size 1m
	look surroundings --read-only --tmpfs /run:size=1m,mode=0750 --volume "$WORK/dir:/vol:ro" --security-opt seccomp=unconfined --dns 1.2.3.4 --dns-search lan --dns-option ndots:3 \
		--sysctl kernel.msgmax=12345 --device /dev/fuse:/dev/other:r
'

test_case 'exit codes: of the program, of what cannot be run, by signals, for want of memory' '
	same seven -- sh -c "exit 7"
	same signal -- sh -c "sh -c \"kill -9 \\\$\\\$\"; exit \$?"
	same itself -- sh -c "kill -TERM \$\$; exit 5"
	same greedy --memory 32m --memory-swap 32m -- sh -c "a=x; while :; do a=\$a\$a; done"
	grep -qx "exit 137" "$WORK/out/greedy.ours"
	for file in /none /etc/passwd; do
		name=not run docker_ -- $file; name=not run ours -- $file
		diff "$WORK/out/not.ours" "$WORK/out/not.docker_"
		dcos-node container rm not; docker rm not
	done
'

test_case 'signals from outside, and how inspect tells of the end' '
	states() { "$@" inspect "$name" | jq -c ".[0].State | [.Status, .Running, .OOMKilled, .ExitCode]"; }
	wait_code() { local code=0; wait "$1" || code=$?; echo "$code"; }
	for how in "TERM trap \"exit 3\" TERM;" "HUP " "USR1 trap \"exit 4\" USR1;" "INT trap \"exit 6\" INT;" "KILL "; do
		signal=${how%% *} name=signalled
		for peer in docker_ ours; do
			client=docker; [ $peer = docker_ ] || client="dcos-node container"
			rm -f "$WORK/dir/ready"
			$peer --volume "$WORK/dir:/vol" $IMAGE sh -c "${how#* } echo >/vol/ready; while :; do sleep 0.02; done" &
			pid=$!
			eventually 30 test -e "$WORK/dir/ready"
			$client kill --signal $signal $name
			[ "$how" != "HUP " ] || { sleep 0.3; $client kill $name; }          # process 1 has no use for a signal that it does not handle
			{ wait_code $pid; states $client; } >"$WORK/out/$signal.$peer"
			$client rm $name
		done
		cat "$WORK/out/$signal.ours"
		diff "$WORK/out/$signal.ours" "$WORK/out/$signal.docker_"
	done
'

test_case 'exec: who a further program is, and what it may do' '
	docker run -d --network host --name there --env A=b --user guest $IMAGE sleep 1000
	dcos-node container run -d --network host --name there --env A=b --user guest $IMAGE sleep 1000
	for words in "" "--user root" "--user 1000:1001" "--env A=c --env B=d --workdir /tmp"; do
		docker exec $words there sh -c "id; env | sort; pwd; grep -E \"^(Groups|Cap|Seccomp:|NoNew)\" /proc/self/status; exit 9" >"$WORK/out/exec.docker" || echo "exit $?" >>"$WORK/out/exec.docker"
		dcos-node container exec $words there sh -c "id; env | sort; pwd; grep -E \"^(Groups|Cap|Seccomp:|NoNew)\" /proc/self/status; exit 9" >"$WORK/out/exec.ours" || echo "exit $?" >>"$WORK/out/exec.ours"
		diff "$WORK/out/exec.ours" "$WORK/out/exec.docker"
	done
	docker rm -f there; dcos-node container rm -f there
'

stop_docker
