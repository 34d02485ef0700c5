#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# First process of a machine of tests/lib/machines.sh: lays out its mounts, waits for its network, runs sshd.
set -eu
disk=$WORK/machines/$MACHINE
hostname "$MACHINE"
mount --make-rprivate /
mkdir -p "$disk"/{etc,etc.work,opt,lib,root}
mount -t overlay -o "lowerdir=/etc,upperdir=$disk/etc,workdir=$disk/etc.work" overlay /etc
mount --bind "$disk/opt" /opt
mount --bind "$disk/lib" /var/lib
mount --bind "$disk/root" /root
mount -t tmpfs -o mode=755 tmpfs /run
mount -t tmpfs -o mode=755 tmpfs /var/log
mount -t tmpfs tmpfs /var/tmp

# Nothing else of the host can be written to, whatever is started here. The checkout may stand below /tmp: it is seen there, read-only.
mkdir /run/checkout
mount --bind "$E2E_TOP" /run/checkout
mount -t tmpfs tmpfs /tmp
mount -o remount,bind,ro /
mkdir -p "$E2E_TOP" 2>/dev/null || true
mount --bind /run/checkout "$E2E_TOP"
mount -o remount,bind,ro "$E2E_TOP"
umount /run/checkout
rmdir /run/checkout
mkdir -p /run/sshd /run/machine /root/.ssh /var/lib/empty
cat "$WORK/ssh/key.pub" >/root/.ssh/authorized_keys
chmod 700 /root /root/.ssh

# Mounted anew in this cgroup namespace, every hierarchy shows our own group as its root.
while read -r _ _ _ _ at _ rest; do
	case $rest in *'- cgroup'*) ;; *) continue ;; esac
	options=${rest##* }
	kind=${rest#*- }
	kind=${kind%% *}
	options=$(printf %s "$options" | tr , '\n' | grep -vx -e rw -e nsdelegate -e memory_recursiveprot -e xattr | paste -sd,) || true
	umount "$at"
	mount -t "$kind" ${options:+-o "$options"} "$kind" "$at"
done <<END
$(cat /proc/self/mountinfo)
END
if [ -d /sys/fs/bpf ]; then mount -t bpf bpf /sys/fs/bpf; fi

ip link set lo up
until ip link show eth0 >/dev/null 2>&1; do sleep 0.02; done
ip addr add "$MACHINE_IP/24" dev eth0
ip link set eth0 up
ip route replace unreachable 11.0.0.0/8
exec "$SSHD" -D -e -f /dev/null -h "$WORK/ssh/host_key" -o PidFile=none -o UsePAM=no \
	-o PermitRootLogin=prohibit-password -o StrictModes=no \
	-o "SetEnv \"ASAN_OPTIONS=$ASAN_OPTIONS\" \"UBSAN_OPTIONS=$UBSAN_OPTIONS\""
