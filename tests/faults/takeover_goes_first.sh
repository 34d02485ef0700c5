#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Other work does not keep a service down after a fault: neither a job that reads its volume, nor a drain.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
. tests/lib/second_copy.sh
exec </dev/null
e2e_cluster=1
A1=192.168.65.111 A2=192.168.65.112 A3=192.168.65.113

copied() { pgrep -f '^dcos-node agent-copier' | xargs -I{} grep -hs wchar /proc/{}/io | awk '{ n += $2 } END { printf "%d", n }'; }

# No piece is on its way, whose loss would end the export before the takeover does.
export_has_stalled() {
	local before
	before=$(copied)
	grep pipe_write "/proc/$(pgrep -f '^dcos volume export')/wchan" && sleep 1 &&
		[ $(($(copied) - before)) -lt 65536 ]
}

# The export keeps its lock, as nobody reads the rest of its archive until finish_export.
begin_export() { # VOLUME
	exec {archive}< <(dcos volume export "$1" - 2>"$WORK/export.err")
	head -c 1 <&"$archive" | wc -c | grep -x 1
}

finish_export() {
	cat <&"$archive" >/dev/null
	grep 'had to take over meanwhile' "$WORK/export.err"
}

test_a_standby_replaces_a_database_that_hangs_during_an_export() {
	start_cluster --masters 3 --agents 3 --public-agents 0
	dcos node deactivate $A3
	dcos volume create /shop/rows --node a1
	push_postgres
	start_shop
	dcos compose protect --yes
	eventually 30 copy_is STANDBY IN_SYNC
	begin_export /shop/rows
	hang_database
	eventually 20 runs_on $A2
	finish_export
}

test_a_copy_replaces_files_whose_node_is_lost_during_an_export() {
	dcos volume create /notes/files --node a1
	add_app /notes/web "{$(mounting /notes/files), cmd: \"head -c 20000000 /dev/urandom >data/notes; exec sleep 999\"}"
	dcos volume protect --yes --failover /notes/files
	begin_export /notes/files
	eventually 10 export_has_stalled
	cut_off $A1
	eventually 20 is_on /notes/files $A2
	finish_export
}

test_a_database_leaves_the_drained_node_on_which_it_took_over() {
	dcos volume takeover --yes /shop/rows $A2 # gives up a standby on a1
	dcos node drain --yes $A2
	dcos node reactivate $A3
	eventually 30 runs_on $A3
}

run_tests
