# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=sh disable=SC2012
# Run by busybox in a container: what it can see of its surroundings and do there, one fact a line, for tests/e2e/containers/peers_containers.sh.
grep -E '^(Uid|Gid|Groups|Cap...|NoNewPrivs|Seccomp|Cpus_allowed_list):' /proc/self/status
env | sort | sed 's/^/env /'
echo "umask $(umask), in $(pwd), host $(hostname), score $(cat /proc/self/oom_score_adj)"
sed 's/^/limit /; s/  */ /g' /proc/self/limits
for file in memory/memory.limit_in_bytes memory/memory.memsw.limit_in_bytes pids/pids.max cpu/cpu.cfs_quota_us cpu/cpu.shares; do
	echo "cgroup $file $(cat /sys/fs/cgroup/$file 2>&1)"
done
cat /proc/sys/kernel/msgmax | sed 's/^/msgmax /'
sort /etc/resolv.conf | sed 's/^/resolv /'
echo "open files $(ls /proc/self/fd | wc -w)"

# Mounts of the kernel's, with the flags that matter
awk '$2 ~ "^/(proc|sys|dev|run|vol)" || $2 == "/" {
	n = split($4, o, ","); flags = ""
	for (i = 1; i <= n; i++) if (o[i] ~ /^(r[ow]|nosuid|nodev|noexec|size=.*|mode=.*|gid=.*)$/) flags = flags " " o[i]
	print "mount", $2, ($2 == "/" ? "" : $3) flags }' /proc/mounts | sort

# Nodes in /dev: kind, mode, numbers
for node in /dev/*; do echo "dev $node $(stat -c '%F %a %t:%T' "$node")$([ ! -L "$node" ] || readlink "$node" | sed 's/^/ -> /')"; done

# What may be read and written of /proc and /sys
for path in /proc/acpi /proc/asound /proc/bus /proc/fs /proc/interrupts /proc/irq /proc/kcore /proc/key-users /proc/keys /proc/latency_stats \
	/proc/sched_debug /proc/scsi /proc/sys /proc/sysrq-trigger /proc/timer_list /proc/timer_stats /sys/firmware /sys/kernel \
	/sys/devices/virtual/powercap /proc/sys/kernel/core_pattern /proc/sys/vm/swappiness /sys/fs/cgroup; do
	if [ -d "$path" ]; then
		echo "see $path: $([ "$(ls -A "$path" 2>/dev/null | head -1)" ] && echo full || echo empty), $(mkdir "$path/x" 2>&1 | sed 's/.*: //')"
	elif [ -e "$path" ]; then
		echo "see $path: $(head -c 1 "$path" 2>/dev/null | wc -c) $( (exec 3>>"$path") 2>&1 | sed 's/.*: //')"
	fi
done

# What system calls say
try() { echo "try $*: $("$@" 2>&1 >/dev/null | sed 's/.*: //' | head -1)"; }
try mount -t tmpfs x /tmp
try unshare -m true
try unshare -U true
try chroot / true
try mknod /tmp/node c 1 3
try mknod /tmp/disk b 7 0
try head -c 1 /tmp/disk
try chown 5:5 /tmp/node
try hostname other
try sysctl -w kernel.msgmax=9999
try touch /file
try touch /etc/hosts
try ping -c 1 127.0.0.1
try dmesg
try swapoff /none
exit 0
