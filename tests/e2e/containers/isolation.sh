#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2016
# What a container may do and sees of the machine, by Docker's parameters; and the attacks that other runtimes had to learn from.
. tests/lib/e2e.sh

mkdir -p "$WORK/images" "$WORK/dir"
python3 tests/lib/mkimage.py docker "$WORK/images/saved.tar" example/saved:1
export DCOS_CONTAINERS_DIR=$WORK/containers DCOS_VOLUMES_DIR=$WORK/volumes MESOS_DOCKER_STORE_DIR=$WORK/store DCOS_IMAGE_DIR=$WORK/images
disk=$(cat /sys/block/*/dev | head -1)
mknod "$WORK/disk" b "${disk%:*}" "${disk#*:}"

# What stands in its cgroup: of v1, else of v2
limits="cd /sys/fs/cgroup; cat memory/memory.limit_in_bytes cpu/cpu.cfs_quota_us pids/pids.max 2>/dev/null || cat memory.max cpu.max pids.max"
export limits

c() { dcos-node container "$@"; }
# run [WORDS] SCRIPT: in a container; what it says stands in $WORK/out
run() {
	local status=0
	c run --rm "${@:1:$#-1}" example/saved:1 sh -c "${!#}" </dev/null >"$WORK/out" 2>"$WORK/err" || status=$?
	{ echo; cat "$WORK/err"; [ $status = 0 ] || echo "exit $status"; } >>"$WORK/out"     # the two come in any order
	cat "$WORK/out"
}
has() { grep -Eq -- "$1" "$WORK/out" || { echo "missing: $1"; return 1; }; }
refuses() { has "$1" && has "^exit "; }          # SENTENCE
export -f c run has refuses

test_case 'as Docker has it: capabilities, filter, masked and read-only paths, devices, cgroups' '
	run -m 64m --cpus 0.5 --pids-limit 50 "id; cat /proc/self/status /proc/self/mountinfo; $limits; busybox stat -c %t:%T /proc/keys"
	has "^uid=0"
	has "^Groups:.0 $"
	has "^CapEff:.00000000a80425fb$"
	has "^CapBnd:.00000000a80425fb$"
	has "^CapInh:.0+$"
	has "^CapAmb:.0+$"                             # CVE-2022-27650
	has "^Seccomp:.2$"
	for path in keys timer_list sys bus irq sysrq-trigger; do [ ! -e /proc/$path ] || has " /proc/$path ro,"; done
	has " /sys ro,"
	has " /sys/firmware ro,"
	has "^1:3$"
	has "^67108864$" && has "^50000( 100000)?$" && has "^50$"
'

test_case 'parameters of docker run' '
	run --cap-drop ALL --cap-add KILL --user 1234:7 --group-add 8 --group-add 9 --ulimit nofile=77:88 --oom-score-adj 123 --hostname here \
		--add-host db:10.1.2.3 --dns 1.2.3.4 --dns-search lan --dns-option ndots:3 --shm-size 1m --sysctl kernel.msgmax=12345 --security-opt no-new-privileges \
		--tmpfs /run/x:size=1m,mode=0750 --cpuset-cpus 0 --env A=b --workdir /new/dir \
		"cat /proc/self/status; ulimit -n; ulimit -Hn; cat /proc/self/oom_score_adj /etc/hosts /etc/resolv.conf /proc/sys/kernel/msgmax; hostname; pwd; cat /proc/mounts; echo A=\$A HOME=\$HOME"
	has "^CapBnd:.0000000000000020$"
	has "^CapEff:.0+$"
	has "^Uid:.1234"
	has "^Gid:.7"
	has "^Groups:.7 8 9 $"
	has "^NoNewPrivs:.1$"
	for line in 77 88 123 "10.1.2.3 db" "nameserver 1.2.3.4" "search lan" "options ndots:3" 12345 here /new/dir "A=b HOME=/data"; do has "^$line$"; done
	has "^Cpus_allowed_list:.0$" && has " /run/x tmpfs .*size=1024k,mode=750" && has " /dev/shm tmpfs .*size=1024k"
'

test_case 'a container does not inherit protection from the OOM killer' '
	echo -500 >/proc/self/oom_score_adj || exit 0    # needs CAP_SYS_RESOURCE
	run "cat /proc/self/oom_score_adj"
	has "^0$"
'

test_case 'a long /etc/hosts of the machine arrives whole, with --add-host after it' '
	seq -f "0.0.0.0 blocked-%g.example" 5000 >>/etc/hosts
	run --network host --add-host db:10.1.2.3 "tail -n 2 /etc/hosts"
	sed -i "/ blocked-/d" /etc/hosts
	has "^0.0.0.0 blocked-5000.example$" && has "^10.1.2.3 db$"
'

test_case 'a read-only root; its tmpfs and volumes are not' '
	run --read-only --tmpfs /run --volume "$WORK/dir:/vol" "echo x >/file; echo x >/etc/hosts; echo x >/run/a && echo x >/vol/a && echo written"
	has "/file: Read-only" && has "/etc/hosts: Read-only" && has "^written$"
'

test_case 'with --init orphans are reaped, and the program ends it' '
	run --init "cat /proc/1/cmdline; orphan=\$(sleep 0.01 & echo \$!); n=0
		while [ -e /proc/\$orphan ] && [ \$((n += 1)) -lt 300 ]; do sleep 0.1; done; ps; exit 7"
	has "container" && has "^exit 7$" && not has "[Zz]ombie|\[sleep\]"
'

test_case 'devices: only those that are given' '
	run "busybox mknod /tmp/d b ${disk/:/ } && busybox head -c 1 /tmp/d >/dev/null; echo x >/dev/null && echo null"
	has "/tmp/d: Operation not permitted"
	has "^null$"
	run --device "$WORK/disk:/dev/other:r" "exec 3</dev/other && echo open; echo x >/dev/other"
	has "^open$"
	has "/dev/other: Operation not permitted"
	echo "without the controller of cgroup v1, by eBPF:"
	unshare -m bash -c "umount /sys/fs/cgroup/devices 2>/dev/null; run \"busybox mknod /tmp/d b ${disk/:/ } && busybox head -c 1 /tmp/d >/dev/null; echo x >/dev/null && echo null\""
	has "/tmp/d: Operation not permitted"
	has "^null$"
	unshare -m bash -c "umount /sys/fs/cgroup/devices 2>/dev/null; run --device $WORK/disk:/dev/other:r \"exec 3</dev/other && echo open; echo x >/dev/other\""
	has "^open$" && has "/dev/other: Operation not permitted"
'

test_case 'users of its own: root inside, nobody outside, and files keep their owners' '
	mkdir "$WORK/owned"
	echo mine >"$WORK/owned/file"
	chown 1000:1000 "$WORK/owned/file"
	chmod 600 "$WORK/owned/file"
	run --userns private --volume "$WORK/owned:/vol" "cat /proc/self/uid_map; stat -c %u /vol/file /layer; busybox touch /vol/new; busybox chown 70000 /vol/new; cat /vol/file; exec 3>/proc/sys/kernel/core_pattern"
	has "^ +0 +[0-9]{10} +65536$"
	has "^1000$"
	has "^0$"
	has "^mine$"
	has "core_pattern: (Read-only|Permission denied)"
	[ "$(stat -c %u "$WORK/owned/new")" = 70000 ]
	c run -d --name inside --userns private example/saved:1 sleep 1000
	[ "$(stat -c %u "/proc/$(c inspect inside | jq .[0].State.Pid)")" -gt 1000000000 ]
	c rm -f inside
	echo "all its groups may open sockets for ping, whatever network of its own it has:"
	for network in none bridge; do
		run --userns private --network $network "cat /proc/sys/net/ipv4/ping_group_range"
		has "^0[[:space:]]+2147483646$"
	done
	run --userns private --network none --sysctl "net.ipv4.ping_group_range=5 1000" "cat /proc/sys/net/ipv4/ping_group_range"
	has "^5[[:space:]]+1000$"
'

static_case 'CVE-2019-5736: no container writes to our executable' '
	cp "$(readlink -f "$WORK/bin/dcos-node")" "$WORK/bin/exposed"        # in case it does
	sum=$(sha256sum <"$WORK/bin/exposed")
	"$WORK/bin/exposed" container run -d --name prey example/saved:1 sleep 1000
	"$WORK/bin/exposed" container exec -d prey /proc/self/exe simpleservice
	eventually 30 eval "c exec prey busybox pidof exe"
	c exec prey sh -c "pid=\$(busybox pidof exe); busybox chmod 777 /proc/\$pid/exe; exec 3</proc/\$pid/exe; kill -9 \$pid; echo x >>/proc/self/fd/3" >"$WORK/out" 2>&1 || true
	cat "$WORK/out"
	has "chmod: .*Read-only file system"
	has "fd/3: (Read-only file system|Text file busy)"         # busy while one of ours runs at all
	c rm -f prey
	c create --name later example/saved:1 /proc/self/exe simpleservice
	"$WORK/bin/exposed" container start later
	c exec later busybox chmod 777 /proc/1/exe >"$WORK/out" 2>&1 || true
	c rm -f later
	has "chmod: .*Read-only file system"
	"$WORK/bin/exposed" container run --rm --init example/saved:1 sh -c "echo x >>/proc/1/exe" >"$WORK/out" 2>&1 || true
	has "Permission denied|Read-only|busy"
	[ "$sum" = "$(sha256sum <"$WORK/bin/exposed")" ]
'

test_case 'CVE-2024-21626: nothing of ours is open, nor a way out of a working directory' '
	for init in "" --init; do
		c run -d --name closed $init example/saved:1 sleep 1000
		ls -l "/proc/$(c inspect closed | jq .[0].State.Pid)/fd" | tee "$WORK/out"
		[ "$(grep -c " -> " "$WORK/out")" = 3 ]
		[ "$(c exec closed sh -c "ls -l /proc/\$\$/fd; true" | tee "$WORK/out" | grep -c " -> ")" = 3 ]
		c rm -f closed
	done
	for fd in 3 4 5 6 7 8 9 10; do
		run --workdir /proc/self/fd/$fd "pwd; ls ../../../../etc"
		refuses "/proc/self/fd/$fd"
	done
'

test_case 'CVE-2021-30465: mounts do not follow symlinks of a volume out of the container' '
	ln -s ../../../../../../../.. "$WORK/dir/out"
	mkdir "$WORK/other"
	echo found >"$WORK/other/here"
	run --volume "$WORK/dir:/vol" --volume "$WORK/other:/vol/out/tmp/escaped" "cat /tmp/escaped/here"
	has "^found$"
	[ ! -e /tmp/escaped ]
'

test_case 'CVE-2019-19921, 2023-27561, 2025-31133, 2025-52565, 2025-52881: /proc and /dev are what they should be, whatever the image has there' '
	python3 tests/lib/mkimage.py docker "$WORK/images/proc.tar" example/proc:1 0 proc=/data
	python3 tests/lib/mkimage.py docker "$WORK/images/dev.tar" example/dev:1 0 dev/null=/proc/sys/kernel/core_pattern dev/console=/proc/sysrq-trigger etc/hosts=/proc/sys/kernel/core_pattern
	before=$(cat /proc/sys/kernel/core_pattern)
	c run --rm example/proc:1 true >"$WORK/out" 2>&1 || echo "exit $?" >>"$WORK/out"
	refuses "/proc.* cannot be used"
	c run --rm --sysctl kernel.msgmax=4321 example/dev:1 sh -c "stat -c %t:%T /dev/null /proc/keys; cat /proc/sys/kernel/msgmax; cat /etc/hosts; echo x >/proc/sys/kernel/core_pattern" >"$WORK/out" 2>&1 || true
	has "^1:3$"
	has "^4321$"
	has localhost
	has "core_pattern: Read-only"
	script -qec "dcos-node container run --rm -it example/dev:1 sh -c \"echo x >/dev/console; cat /proc/mounts\"" /dev/null </dev/null >"$WORK/out" 2>&1 || true
	has "^proc /proc proc"
	not has " /dev/console (proc|sysfs)"
	mkdir "$WORK/fake"
	echo x >"$WORK/fake/exec"
	for path in /proc /proc/sys/kernel /proc/self/attr; do
		run --volume "$WORK/fake:$path" true; refuses "cannot mount on .$path"
		run --tmpfs "$path" true; refuses "cannot mount on .$path"
	done
	[ "$(cat /proc/sys/kernel/core_pattern)" = "$before" ] && [ "$(cat /proc/sys/kernel/msgmax)" != 4321 ]
'

test_case 'a user that is a number is no name, and never root by chance; CVE-2022-27650: exec hands nothing inheritable on' '
	c run -d --name users example/saved:1 sleep 1000
	for user in -1 4294967295 4294967296 18446744073709551616 0x0 " 0" 1000:-1 1000:4294967296; do
		run "--user=$user" id; refuses "${user#*:}"
		c exec "--user=$user" users id >"$WORK/out" 2>&1 || echo "exit $?" >>"$WORK/out"
		refuses "${user#*:}"
	done
	c exec --user 1234 users cat /proc/self/status >"$WORK/out"
	has "^Uid:.1234"
	has "^CapInh:.0+$"
	has "^CapAmb:.0+$"
	has "^CapEff:.0+$"
	c exec users cat /proc/self/status >"$WORK/out"
	has "^Uid:.0"
	has "^CapInh:.0+$"
	has "^CapEff:.00000000a80425fb$"
	c rm -f users
'

test_case 'where there is no overlayfs layers are copied; older kernels set attributes later' '
	echo "{\"defaultAction\": \"SCMP_ACT_ALLOW\", \"syscalls\": [{\"names\": [\"mount\"], \"action\": \"SCMP_ACT_ERRNO\", \"errnoRet\": 19,
		\"args\": [{\"index\": 3, \"value\": 0, \"op\": \"SCMP_CMP_EQ\"}]}]}" >"$WORK/no-overlay"
	echo "{\"defaultAction\": \"SCMP_ACT_ALLOW\", \"syscalls\": [{\"names\": [\"mount_setattr\"], \"action\": \"SCMP_ACT_ERRNO\", \"errnoRet\": 38}]}" >"$WORK/no-setattr"
	build/musl/e2e/deny "$WORK/no-overlay" bash -c "run \"cat /layer; ls /removed; cat /proc/mounts; stat -c %a:%U:%h /tmp /bin/busybox\""
	has "^upper$"
	has "/removed: No such"
	has "^1777:"
	not has "^overlay"
	build/musl/e2e/deny "$WORK/no-setattr" bash -c "run --read-only --volume $WORK/dir:/vol:ro \"echo x >/a; echo x >/vol/b; cat /proc/mounts\""
	has "/a: Read-only" && has "/vol/b: Read-only" && has "^proc /proc/sys proc ro,"
'
