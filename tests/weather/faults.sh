# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The faults of the weather. strike_NAME MACHINE [VARIANT] causes one. A fault that only hands can end calls `lasts`.
# The operator never reads $WORK/fault: it can only try to log in, and ask for a repair.
SPARE=s5
LATE_SECONDS=100 # Marathon gives an instance up after about 60
FROZEN_SECONDS=150

# KINDS are the repairs of a remedy that end the fault, and COMMAND does it.
lasts() { # KINDS COMMAND...
	echo "$1" >"$WORK/fault/kinds"
	printf '%q ' "${@:2}" >"$WORK/fault/undo"
}
fault_lasts() { [ -e "$WORK/fault/undo" ]; }
fault_may_end() { [ "$EPOCHSECONDS" -ge "$(<"$WORK/fault/until")" ]; }
struck_address() { ! fault_lasts || public_ip "$(<"$WORK/fault/machine")"; }

fault_end() {
	diary "the fault ends"
	eval "$(<"$WORK/fault/undo")"
	rm "$WORK/fault/undo"
}

can_log_in() { [ -e "$SERVERS/$1.on" ] && [ ! -e "$SERVERS/$1.hung" ] && ip -o link show "$1-public" | grep -q ' master '; }

# With two servers, nobody can tell at which end the network between them is broken.
needs_repair() { # KIND MACHINE
	fault_lasts && grep -qw "$1" "$WORK/fault/kinds" || return
	[ "$2" = "$(<"$WORK/fault/machine")" ] || [ "$LAYOUT $1" = 'two network' ] || grep -qsx "$2" "$WORK/fault/other-ends"
}
repair() { needs_repair "$@" && fault_may_end && fault_end; } # KIND MACHINE: fails while the repair is not done

fault_prepare() { # FAULT MACHINE
	rm -rf "$WORK/fault"
	mkdir "$WORK/fault"
	case $1 in disk-back | clone) take_snapshot "$2" ;; no-room) fill_others "$2" ;; esac
}

fault_strike() { # FAULT MACHINE REPAIR
	local delay=0
	[ "$3" = soon ] || delay=$LATE_SECONDS
	[ "$1" != frozen ] || delay=$FROZEN_SECONDS
	echo "$2" >"$WORK/fault/machine"
	echo $((EPOCHSECONDS + delay)) >"$WORK/fault/until"
	diary "$1 strikes $2"
	case $1 in
	dead-* | setting-*) "strike_${1%-*}" "$2" "${1#*-}" ;;
	*) "strike_${1//-/_}" "$2" ;;
	esac
}

# ---- Power and networks ----

unplug() { ip link set "$1-$2" nomaster; } # MACHINE NETWORK
plug() { ip link set "$1-$2" master "$2"; }

strike_power_cut() {
	server_cut "$1"
	lasts machine server "$1"
}

reboot_all() {
	local host
	for host in $(machines); do on "$host" systemctl reboot || true; done # the shutdown may end the command itself
}
strike_all_reboot() { reboot_all; }

strike_private_cut() {
	unplug "$1" private
	lasts 'machine network' plug "$1" private
}

strike_public_cut() {
	unplug "$1" public
	lasts 'machine network' plug "$1" public
}

drop_frames() { # CONDITION...: at the switch, where the machines cannot see it
	nft "table bridge cut { chain frames { type filter hook forward priority 0; $(printf '%s drop; ' "$@") }; }"
	lasts 'machine network' nft delete table bridge cut
}
port_of() { echo "\"$1-$(node_network)\""; }
strike_private_cut_in() { drop_frames "oifname $(port_of "$1")"; }
strike_private_cut_out() { drop_frames "iifname $(port_of "$1")"; }

strike_link_cut() {
	local pair
	others "$1" | pick >"$WORK/fault/other-ends"
	diary "the link's other end is $(<"$WORK/fault/other-ends")"
	pair="{ $(port_of "$1"), $(port_of "$(<"$WORK/fault/other-ends")") }"
	drop_frames "iifname $pair oifname $pair"
}

strike_packet_loss() { drop_frames {i,o}"ifname $(port_of "$1") numgen random mod 5 0"; }

# Like a provider's firewall that passes only TCP.
strike_tunnel_blocked() {
	others "$1" >"$WORK/fault/other-ends"
	drop_frames "oifname $(port_of "$1") udp dport 64000"
}

strike_large_packets() {
	others "$1" >"$WORK/fault/other-ends"
	drop_frames {i,o}"ifname $(port_of "$1") ip length gt 1400"
}

strike_private_down() {
	machines >"$WORK/fault/other-ends"
	drop_frames "iifname "{s1,s2,s3,s4}-private
}

# A machine that is paused answers nothing, but this kernel would, so the cables go too.
freezer_of() { echo "$(findmnt -rn -t cgroup2 -o TARGET | head -1)/server-$1"; }

freeze() {
	unplug "$1" public
	unplug "$1" private
	echo 1 >"$(freezer_of "$1")/cgroup.freeze"
	eventually 10 grep -qx 'frozen 1' "$(freezer_of "$1")/cgroup.events"
}

thaw() {
	plug "$1" public
	plug "$1" private
	echo 0 >"$(freezer_of "$1")/cgroup.freeze"
}

thaw_all() {
	local host
	for host in $(machines); do
		[ ! -e "$SERVERS/$host.hung" ] || resume_disk "$host"
		[ ! -e "$SERVERS/$host.on" ] || thaw "$host"
	done
	nft flush ruleset bridge
	! grep -qs ^end_leak "$WORK/fault/undo" || fault_end
}

strike_frozen() {
	freeze "$1"
	lasts machine thaw "$1"
}

# The machine has the new address after a reboot, and the team corrects the site's name.
strike_new_address() {
	local old next
	old=$(node_ip "$1")
	next=$((3 - ${old: -2:1}))
	on "$1" systemctl poweroff || true # the shutdown may end the command itself
	eventually 30 test ! -e "$SERVERS/$1.on"
	server_readdress "$1" "$(node_network)" "${old%.*}.$next${1#s}"
	server "$1"
	# shellcheck disable=SC2046
	site_points_to $(servers)
}

# ---- Disks ----

strike_disk_full() {
	on "$1" sh -c 'fallocate -l 30G /var/full; cat /dev/zero >>/var/full; true'
	lasts disk on "$1" rm /var/full
}

strike_no_bytes() { strike_disk_full "$1"; }

strike_no_inodes() {
	on "$1" sh -c "mkdir /var/files && cd /var/files && seq $SERVERS_INODES | xargs touch 2>/dev/null; true"
	lasts disk on "$1" rm -r /var/files
}

reset_machine() {
	server_cut "$1"
	server "$1"
}

strike_disk_read_only() {
	mountpoint "$SERVERS/$1"
	mount -o remount,abort "$SERVERS/$1" # what ext4 does after an error
	lasts 'machine disk' reset_machine "$1"
}

resume_disk() {
	fsfreeze --unfreeze "$SERVERS/$1"
	rm "$SERVERS/$1.hung"
}

strike_disk_hung() {
	mountpoint "$SERVERS/$1"
	touch "$SERVERS/$1.hung"
	fsfreeze --freeze "$SERVERS/$1"
	lasts 'machine disk' resume_disk "$1"
}

# The second pass is short, and sees the disk as of one instant.
take_snapshot() {
	server_copy "$SERVERS/$1" "$WORK/snapshot"
	echo "$EPOCHREALTIME" >"$WORK/fault/snapshot"
	freeze "$1"
	server_copy "$SERVERS/$1" "$WORK/snapshot"
	thaw "$1"
	target_database >"$WORK/fault/database"
}

# What only that disk held is gone, through no fault of the cluster. A standby holds the orders too.
strike_disk_back() {
	sleep 5 # for changes that the snapshot lacks
	server_cut "$1"
	[ "$1" != "$(<"$WORK/fault/database")" ] || has_failover || orders_may_be_lost "$(<"$WORK/fault/snapshot")"
	touch "$WORK/moment/undone"
	server_copy "$WORK/snapshot" "$SERVERS/$1"
	server "$1"
}

cancel_spare() {
	server_cut "$SPARE"
	umount "$SERVERS/$SPARE"
	rm -r "${SERVERS:?}/$SPARE" "$SERVERS/$SPARE".*
}

strike_clone() {
	server_make_disk "$SPARE"
	server_copy "$WORK/snapshot" "$SERVERS/$SPARE"
	touch "$SERVERS/$SPARE/booted"
	server "$SPARE"
	lasts none retire_clone
}

retire_clone() {
	follow_advice "$SPARE" dcos-node services
	cancel_spare
}

strike_restore_nearby() {
	local mode=()
	[ $((DICE % 2)) = 0 ] || mode=(--rehearse)
	rent "$SPARE"
	# The store is in use. A WAL's head is copied first, so that it names no segment that the copy lacks.
	on "$(target_backups)" sh -c "cd ${STORE%/*} && { find ${STORE##*/} -name head; echo ${STORE##*/}; } |
		tar -c -T - --warning=no-file-changed --ignore-failed-read" | on "$SPARE" tar -x --skip-old-files || [ $? = 1 ]
	put "$SPARE" "$WORK/passphrase"
	on "$SPARE" timeout 300 dcos-node install server --restore /root/dcos --passphrase-file passphrase "${mode[@]}" "${OWN_SERVICES[@]}"
	on "$SPARE" timeout 300 dcos backup restore --yes --store /root/dcos
	lasts none cancel_spare
}

# ---- The database, and room ----

signal_database() { # MACHINE SIGNAL; a backend may end meanwhile
	on "$1" sh -c "pgrep -x postgres | xargs -r kill -$2" || true
}

strike_database_hung() {
	signal_database "$1" STOP
	lasts machine signal_database "$1" CONT
}

# The kernel's processes are shared, so a leak uses up a lowered limit of the machine's containers.
strike_no_processes() {
	local group
	group=$(find /sys/fs/cgroup -path "*/server-$1/dcos/pids.max" -printf %h -quit)
	cp "$group/pids.max" "$WORK/fault/limit"
	echo $(($(<"$group/pids.current") + 200)) >"$group/pids.max"
	mkdir "$group/leak"
	(
		echo 0 >"$group/leak/cgroup.procs"
		exec /usr/bin/python3 -c $'import os, time\nwhile True:\n try: os.fork() or os._exit(0)\n except OSError: time.sleep(0.01)'
	) &
	disown
	lasts machine end_leak $! "$group"
}

end_leak() { # PID CGROUP
	kill "$1"
	cat "$WORK/fault/limit" >"$2/pids.max"
	eventually 10 rmdir "$2/leak"
}

# Other apps reserve the memory of all machines but this one. Status may warn of that before the machine is lost.
fill_others() { # MACHINE
	dcos node list --json | jq --arg ip "$(node_ip "$1")" '{id: "/filler", apps: map(select(.resources and .hostname != $ip) | {
		id: "n\(.hostname[-1:])", cmd: "exec sleep 9999", cpus: 0.01, mem: (.resources.mem - .used_resources.mem - 128),
		constraints: [["hostname", "IS", .hostname]]})}' | dcos marathon group add
	look_on 60
	! grep -q '"failover-lacks-room"' "$WORK/problems" || touch "$WORK/fault/warned"
}

make_room() { # MACHINE
	server "$1"
	eventually 10 dcos marathon group remove --force /filler
}

strike_no_room() {
	server_cut "$1"
	lasts machine make_room "$1"
}

# ---- Roles and settings ----

strike_dead() { # MACHINE ROLE; an agent has neither master nor edge, and loses its agent instead
	local unit
	unit=$(on "$1" dcos-node services --json | jq -er --arg role "$2" '(map(select(.role == $role)) + map(select(.role == "agent")))[0].unit')
	on "$1" sh -c "systemctl kill --kill-whom=main -s KILL $unit; systemctl stop $unit"
}

# `install` may refuse the setting. If it succeeds, the machine must work with it.
strike_setting() { # MACHINE VARIANT
	local -A flags=([directory]=agent.work-dir=/proc/nowhere [address]=edge.bind-addr=198.18.0.1
		[log]=edge.access-log=/root/access.log [port]=agent.port=5050000)
	on "$1" timeout 300 dcos-node install --role-flag "${flags[$2]}" || true
	server_reboot "$1"
}

# moment_begin has arranged the signal.
strike_ctrl_c() {
	eventually 30 moment_has_ended
	cat "$WORK/moment/said"
	[ "$(<"$WORK/moment/status")" = 0 ] || grep -Eiq 'cancel|go(es)? on|continue' "$WORK/moment/said" ||
		broken 'success lasts' 'after Ctrl-C the command says neither that it was cancelled nor that it goes on'
}
