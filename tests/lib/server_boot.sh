# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# server_boot.sh NAME CGROUP...
# First process of a machine of servers.sh: lays out its network and mounts, then becomes systemd.
# Descriptor 8 is the test's network namespace.
set -eu
if [ $# -gt 1 ]; then
	for group in "${@:2}"; do echo 0 >"$group/cgroup.procs"; done
	exec unshare --cgroup bash "$0" "$1"
fi
host=$1 disk=$SERVERS/$1
read -r pid _ </proc/self/stat # /proc is still the test's

cable() { # INTERFACE BRIDGE
	ip link add "$1" address "02:00:00:01:0${1#eth}:0${host#s}" type veth peer name "$host-$2" netns /proc/self/fd/8
	nsenter --net=/proc/self/fd/8 ip link set "$host-$2" master "$2" up
}
cable eth0 public
cable eth1 private
exec 8<&-
echo 0 >/proc/sys/net/ipv4/ip_forward

mount -t overlay -o "lowerdir=$SERVER_ROOT,upperdir=$disk/upper,workdir=$disk/work" overlay "$disk/root"
cd "$disk/root"
mount --bind "$disk/var" var # containers' layers cannot lie on overlayfs
mount -t tmpfs -o mode=755 tmpfs run

# The kernel is shared: only the settings of the machine's own network can be changed.
mount -t proc proc proc
mount --bind proc/sys proc/sys
mount --bind proc/sys/net proc/sys/net
mount -o remount,bind,ro proc/sys
cat /proc/sys/kernel/random/uuid >run/boot_id
mount --bind run/boot_id proc/sys/kernel/random/boot_id
[ ! -e "$disk.meminfo" ] || mount --bind "$disk.meminfo" proc/meminfo
mount -t sysfs -o ro sysfs sys
mount -t cgroup2 cgroup2 sys/fs/cgroup
mount -t bpf bpf sys/fs/bpf
# Containers may mount /proc and /sys only if the machine has one that nothing covers.
mkdir -p run/host/proc
mount -t proc proc run/host/proc
while IFS=: read -r _ controllers _; do
	case $controllers in '' | name=*) continue ;; esac
	mkdir -p "run/host/cgroup/$controllers"
	mount -t cgroup -o "$controllers" cgroup "run/host/cgroup/$controllers"
done </proc/self/cgroup

mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/{null,zero,full,random,urandom,tty} dev
if [ -n "${SERVERS_HAVE_LOOPS:-}" ]; then
	cp -a /dev/loop-control dev
	for minor in {0..127}; do mknod "dev/loop$minor" b 7 "$minor"; done
fi
mkdir dev/pts
mount -t devpts -o newinstance,ptmxmode=666,gid=5 devpts dev/pts
ln -s pts/ptmx dev/ptmx

if [ ! -e "$disk/booted" ]; then
	chroot . systemctl -q enable systemd-networkd
	rm -f etc/systemd/system/*.wants/{docker.*,containerd.service,firewalld.service,*.timer} etc/systemd/system/dbus-*FirewallD1.service
	touch "$disk/booted"
fi
echo "$pid" >"$disk.init"
pivot_root . mnt
hash -r
umount -l /mnt
mount --make-rshared /
exec env -i --default-signal container=other setpriv --bounding-set -sys_time,-sys_module,-sys_rawio,-syslog /usr/lib/systemd/systemd
