#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Kills the source's agent, the target's, or the leader before each step of a move, and fills each disk.
export DCOS_NODE=${STEPS:-$PWD/build/musl/steps}
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/volumes.sh
e2e_cluster=1

# In the order of roles/master/storage/job/replace.c. Each is the job's Nth call of a function.
steps='lock        leader_order    1
       reserve     leader_reserve  1
       open        remote_open     2
       first-pass  remote_relay    1
       second-pass remote_relay    2
       stop        leader_await    1
       last-pass   remote_relay    3
       install     remote_ask      1
       commit      leader_order    2
       resume      leader_order    3
       discard     leader_order    4'

disk_of() { echo "$WORK/state/$1"; }
node_called() { # source, target or leader
	case $1-$(short_name "$(node_of /shop/db)") in
	leader-*) echo m1 ;;
	source-a1 | target-a2) echo a1 ;;
	*) echo a2 ;;
	esac
}
both_agents_report() { dcos volume list --json | jq -e 'map(select(.state == "READY" and .used_bytes > 0)) | length == 3'; }
unknown_copies() { dcos volume list --json | jq -r '.[] | select(.state == "UNKNOWN" and (.empty | not)).id'; }
one_copy_counts() {
	eventually 20 both_agents_report
	no_row_is_lost
	[ "$(pgrep -fc '^/usr/bin/python3 .*ledger.py write')" = 1 ]
	unknown_copies | xargs -rn1 dcos volume remove
	eventually 10 reserved_disks '[64]'
}
pid_of() { pids_of "$(node_called "$1")" | awk '$1 == "agent" || $1 == "master" { print $2 }'; }
move() { dcos volume move /shop/db 2>&1 | tee "$WORK/moved"; }
# An order to end cannot be taken back. An agent that has missed the order gets it again, after the move has failed.
stopped_task_is_gone() {
	local tasks stopped
	stopped=$(sed -n 's/^Waiting for task \(.*\) to end$/\1/p' "$WORK/moved")
	tasks=$(dcos task -q db) && [[ -z $stopped || $tasks != *"$stopped"* ]]
}
dies_before_each_step() { # VICTIM
	local step function nth
	while read -r step function nth <&3; do
		echo "# $1 dies before $step"
		echo "master-job $function $(pid_of "$1") $nth" >/run/die-at
		move || true
		[ ! -e /run/die-at ]
		eventually 20 stopped_task_is_gone
		one_copy_counts
	done 3<<<"$steps"
	dcos volume move /shop/db
	one_copy_counts
	dcos volume remove --purge --yes /shop/db
}

for node in m1 a1 a2; do
	mkdir -p "$(disk_of $node)"
	mount -t tmpfs -o size=700m tmpfs "$(disk_of $node)"
done
e2e_before_end() {
	stop_cluster >/dev/null
	e2e_cluster=
	umount "$WORK"/state/{m1,a1,a2}
}

test_a_cluster_with_a_busy_database() {
	# A machine empties no trash in its first hour.
	unshare --time --monotonic 3600 --fork dcos-node up --detach --state-dir "$WORK/state" --agents 2 --public-agents 0
	add_ledger
	ledger_writes
	for node in a1 a2; do tar -c README.md | dcos volume import --node $node /on-$node; done
	one_copy_counts
}

test_the_source_dies() {
	dies_before_each_step source
}

test_the_source_dies_before_it_reads_the_order_to_stop() {
	agent=$(pid_of source) home=$(node_of /shop/db)
	echo "master-job leader_await $agent 1 $(kill -l STOP)" >/run/die-at
	: >"$WORK/moved"
	not move &
	eventually 10 grep 'Waiting for task' "$WORK/moved"
	supervisor=$(ps -o ppid:1= "$agent")
	kill -STOP "$supervisor" # or the agent may be back before the move looks again
	kill -9 "$agent"
	wait $!
	kill -CONT "$supervisor"
	grep 'The files are unchanged, and a task that was told to end will restart' "$WORK/moved"
	eventually 20 stopped_task_is_gone
	one_copy_counts
	[ "$(node_of /shop/db)" = "$home" ]
}

test_the_target_dies() {
	dies_before_each_step target
}

test_the_leader_dies() {
	dies_before_each_step leader
}

test_each_disk_is_full() {
	for victim in target source leader; do
		echo "# the disk of the $victim is full"
		filler=$(disk_of "$(node_called $victim)")/filler
		task=$(dcos task -q db)
		not cp /dev/zero "$filler"
		if [ $victim = source ]; then
			dcos volume move /shop/db
		else
			not dcos volume move /shop/db
			[ "$(dcos task -q db)" = "$task" ]
		fi
		no_row_is_lost
		rm "$filler"
		one_copy_counts
	done
	dcos volume export /shop/db "$WORK/db.tar"
	rows_in_archive "$WORK/db.tar"
}

test_only_old_trash_is_deleted() {
	dcos volume remove /on-a1
	dcos volume remove /on-a2
	slot=$(disk_of a1)/slave/volumes/trash/$(volume /on-a1 TRASH id)
	printf '\x18\x01' >>"$slot/about" # removed_us = 1
	eventually 20 not test -e "$slot"
	dcos volume restore /on-a2
}

test_an_image_whose_layers_are_lost_is_a_problem() {
	dcos-node image build --store-dir "$WORK/built" -t 192.168.65.90:5000/own:1 dist/examples
	push() { dcos-node image push --insecure-registry 192.168.65.90:5000 --store-dir "$WORK/built" 192.168.65.90:5000/own:1; }
	push
	find "$WORK/state" -path '*/registry/blobs/*' -type f -delete
	dcos-node down --state-dir "$WORK/state" --node "$(node_called target)"
	eventually 20 has_problem image-lost
	push
	eventually 20 not has_problem image-lost
}

run_tests
