#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# From `package install` to the first useful answer at the package's virtual IP, with its image on the node. Beside it
# the program's own start: from the start of its container to the same answer at the container's address.
# ONLY="nats spark": only those.
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/services/lib.sh
e2e_cluster=1
PASSWORD=0123456789abcdef

first_answer() { dcos task exec /asker bash -c "$(<tests/services/first_answer.sh)" - "$1" "$2.thisdcos.directory" $PASSWORD; }
run_idle() { # ID IMAGE: in the node's network
	jq -n --arg id "$1" --arg image "$2" '{$id, cpus: 0.1, mem: 128, cmd: "exec sleep 100000", container: {type: "MESOS", docker: {$image}}}' |
		dcos marathon app add --wait
}

measure() { # PACKAGE
	local options='{}' began started own total
	[ "$1" != nats ] || options='{"nats": {"one_per_node": false}}'
	dcos-node image load --store-dir "$WORK/state/a1/slave/store" -i "$IMAGES/$1.tar"
	dcos security secrets create --value $PASSWORD "shop/$1/password"
	first_answer "$1" "$1-shop.marathon.containerip.dcos" >"$WORK/own" &
	first_answer "$1" "shop$1.marathon.l4lb" >"$WORK/total" &
	began=$(now_ms)
	install_as "$1" "$1" "$options"
	wait
	started=$(date +%s%3N -d "$(dcos marathon task list --json "/shop/$1" | jq -r 'map(.startedAt) | max')")
	own=$(($(grep . "$WORK/own") - started)) total=$(($(grep . "$WORK/total") - began))
	[ $own -gt -1000 ] && [ $total -gt 0 ] || return 1
	figure "$1 installed to first answer" $total ms 'its own start' $own $((own + 2000)) >>"$WORK/figures"
	dcos package uninstall --yes --wait --app-id "/shop/$1" "$1"
}

test_case 'a cluster with a client' 'start_with_images 1 && run_idle /asker client:1' >&2
for package in ${ONLY:-nats victorialogs prometheus gitea buildbot spark}; do
	test_case "$package starts" "measure $package" >&2
done
cat "$WORK/figures"
