# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
#
# Runs roles of a local cluster from another executable, after `. tests/lib/e2e.sh`.
#
#   role_pid NODE ROLE                  the process of a role
#   replace_role NODE ROLE FILE [SIG]   end it (default: KILL), and start FILE in its place
#   replace_end                         end the replacements, so that the cluster can be stopped

role_pid() { pgrep -f "^[^ ]*dcos-node $2 .*--node[= ]$1( |\$)"; }
role_is() { [ "$(role_pid "$1" "$2")" = "$3" ]; }
# A process that exits loses its command line first, and its ports and locks last.
has_exited() { [ -z "$(ps -Lo state= -p "$1" | tr -d 'Z\n')" ]; }

# The supervisor of `up` would start its own executable again, so it is paused. The new process
# gets the old one's namespaces, cgroups, command line and environment.
replace_role() {
	local old arguments environment kind file fd enter=()
	old=$(role_pid "$1" "$2")
	mapfile -d '' arguments <"/proc/$old/cmdline"
	mapfile -d '' environment < <(grep -zv ^DCOS_READY_FD= "/proc/$old/environ")
	[ -e "$WORK/supervisor" ] || ps -o ppid= "$old" | tr -d ' ' >"$WORK/supervisor"
	kill -STOP "$(cat "$WORK/supervisor")"
	(
		grep -rlx "$old" --include=cgroup.procs /sys/fs/cgroup >"$WORK/cgroups" || true
		while read -r file; do echo "$BASHPID" >"$file"; done <"$WORK/cgroups"
		for kind in mnt:mount net:net uts:uts ipc:ipc cgroup:cgroup; do
			exec {fd}<"/proc/$old/ns/${kind%:*}"
			enter+=("--${kind#*:}=/proc/self/fd/$fd")
		done
		kill "-${4:-KILL}" "$old"
		eventually 10 has_exited "$old"
		eventually 10 not role_pid "$1" "$2"
		exec nsenter "${enter[@]}" env -i "${environment[@]}" DCOS_SAFEGUARDS="${DCOS_SAFEGUARDS:-on}" "$3" "${arguments[@]:1}"
	) >>"$WORK/$1-$2.log" 2>&1 &
	echo $! >"$WORK/$1-$2.replacement"
	eventually 10 role_is "$1" "$2" $! || { tail -n 3 "$WORK/$1-$2.log" && false; }
}

replace_end() {
	cat "$WORK"/*.replacement | xargs kill
	kill -CONT "$(cat "$WORK/supervisor")"
}
