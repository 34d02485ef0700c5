# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2154
# Virtual machines with systemd, on a root of Debian's packages made by debootstrap. After `. tests/vm/kernel.sh`:
#
#   machine NAME           boot it (m1 or a1); its disk stays from one boot to the next. The other one has the address 10.9.0.1 or 10.9.0.2
#   on NAME COMMAND...     run a shell command on it, by a serial line, as soon as the machine answers
#   power_cut NAME         end it at once: what it has not written to its disk is lost
WORK=$VM/systemd
MODULES='virtio_ring virtio virtio_pci_legacy_dev virtio_pci_modern_dev virtio_pci virtio_blk failover net_failover virtio_net'

root_make() {                                # a root for all machines: they differ by their kernels' command lines
	local uri suite
	if [ ! -e "$VM/root.made" ]; then
		read -r uri suite < <(apt-get indextargets --format "\$(CREATED_BY) \$(REPO_URI) \$(CODENAME)" | awk '$1 == "Packages" { print $2, $3; exit }')
		rm -rf "$VM/root"
		debootstrap --variant=minbase --include=systemd-sysv,dbus,iproute2,kmod,udev,procps,ca-certificates,curl "$suite" "$VM/root" "$uri" >"$VM/root.log" 2>&1 </dev/null ||
			skip "debootstrap made no root: $(tail -1 "$VM/root.log")"
		umount "$VM/root/proc" "$VM/root/sys" 2>/dev/null
		touch "$VM/root.made"
	fi
	mkdir -p "$VM/root/lib/modules"
	cp -a "$VM"/kernel/lib/modules/* "$VM/root/lib/modules/"
	cp "$DCOS_NODE" "$VM/root/root/dcos-node"
	cp tests/vm/commands "$VM/root/root/commands"
	# For all units: the API of Pkgpanda starts one, which would roll back after a minute.
	mkdir -p "$VM/root/etc/systemd/system.conf.d"
	printf '[Manager]\nDefaultEnvironment=DCOS_READY_SECONDS=600\n' >"$VM/root/etc/systemd/system.conf.d/slow.conf"
	cat >"$VM/root/etc/systemd/system/commands.service" <<-END
		[Service]
		ExecStart=/bin/bash /root/commands
		KillMode=process
		Restart=always
		[Install]
		WantedBy=multi-user.target
	END
	for name in m1 a1; do
		cat >"$VM/root/etc/systemd/network/$name.network" <<-END
			[Match]
			Name=e*
			KernelCommandLine=systemd.hostname=$name
			[Network]
			Address=$(address $name)/24
			Gateway=10.9.0.254
		END
	done
	rm -f "$VM/root/etc/hostname"
	printf '127.0.0.1 localhost\n10.9.0.1 m1\n10.9.0.2 a1\n' >"$VM/root/etc/hosts"
	chroot "$VM/root" systemctl -q enable commands.service systemd-networkd.service
	# They wait for devices that only udev makes, or are of no use here and slow on an emulated processor.
	chroot "$VM/root" systemctl -q mask serial-getty@ttyS0.service e2scrub_reap.service sys-kernel-debug.mount sys-kernel-tracing.mount
	rm -f "$WORK/base" && truncate -s 3G "$WORK/base" && mke2fs -q -t ext4 -d "$VM/root" "$WORK/base"
}

start_make() {                               # what the kernel needs to reach the disk
	rm -rf "$WORK/start" && mkdir -p "$WORK"/start/{bin,proc,dev,new,modules}
	cp /bin/busybox "$WORK/start/bin/"
	local module
	for module in $MODULES; do
		find "$VM/kernel/lib/modules" -name "$module.ko*" -exec cp {} "$WORK/start/modules/" \;
	done
	echo "$MODULES" >"$WORK/start/modules/order"
	cat >"$WORK/start/init" <<-'END'
		#!/bin/busybox sh
		busybox=/bin/busybox
		$busybox mount -t devtmpfs dev /dev
		for module in $($busybox cat /modules/order); do
			[ ! -e /modules/$module.ko ] || $busybox insmod /modules/$module.ko
		done
		$busybox mount -t ext4 /dev/vda /new && $busybox mount --move /dev /new/dev
		exec $busybox switch_root /new /sbin/init
	END
	chmod +x "$WORK/start/init"
	(cd "$WORK/start" && find . | busybox cpio -o -H newc 2>/dev/null | gzip -1) >"$WORK/start.gz"
}

address() { case $1 in m1) echo 10.9.0.1 ;; *) echo 10.9.0.2 ;; esac; }

machine() {                                  # NAME
	local other=a1 mac=1
	[ "$1" = m1 ] || { other=m1; mac=2; }
	[ -e "$WORK/$1.disk" ] || cp --sparse=always "$WORK/base" "$WORK/$1.disk"
	rm -f "$WORK/$1.net" "$WORK/$1.line"
	qemu-system-x86_64 "${processor[@]}" -smp 2 -m "${VM_MEMORY:-1G}" -nodefaults -no-user-config -display none \
		-kernel "$kernel" -initrd "$WORK/start.gz" -append "console=ttyS0 quiet panic=10 mitigations=off systemd.hostname=$1" \
		-drive "file=$WORK/$1.disk,format=raw,if=virtio,cache=unsafe" -device virtio-rng-pci \
		-netdev "dgram,id=net,local.type=unix,local.path=$WORK/$1.net,remote.type=unix,remote.path=$WORK/$other.net" \
		-device "virtio-net-pci,netdev=net,mac=02:00:00:00:00:0$mac" \
		-serial "file:$WORK/$1.console" -chardev "socket,id=line,path=$WORK/$1.line,server=on,wait=off" -serial chardev:line \
		</dev/null >"$WORK/$1.log" 2>&1 &
	echo $! >"$WORK/$1.pid"
	disown
}

on() { python3 tests/vm/on "$WORK/$1.line" "${*:2}"; }

power_cut() { kill -9 "$(cat "$WORK/$1.pid")"; while kill -0 "$(cat "$WORK/$1.pid")" 2>/dev/null; do sleep 0.1; done; }
