#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos volume`: data follows its apps, survives their removal, and leaves a node before that is retired.
. tests/lib/e2e.sh
. tests/lib/volumes.sh
e2e_cluster=1

uploads='{containerPath: "up", mode: "RW", external: {provider: "dcos", name: "/shop/uploads", shared: true}}'

odd_files() { # DIRECTORY
	mkdir -p "$1/deep/er" "$1/empty"
	head -c 700000 /dev/urandom >"$1/deep/er/large"
	echo text >"$1/grüße "$'\xff\n'
	ln "$1/deep/er/large" "$1/second name"
	ln -s /etc/passwd "$1/link"
	mkfifo -m 666 "$1/pipe"
	truncate -s 40M "$1/holes" "$1/only a hole"
	echo middle | dd of="$1/holes" bs=1M seek=20 conv=notrunc status=none
	chown -hR 1234:5678 "$1/deep" "$1/link"
	chmod 4750 "$1/deep/er/large"
	python3 -c 'import os, sys; os.setxattr(sys.argv[1], "user.colour", b"\0red")' "$1/holes"
}
fingerprint() { # DIRECTORY
	tar -cC "$1" --sort=name --numeric-owner --xattrs --pax-option=delete=atime,delete=ctime,exthdr.name=x . | sha256sum
}
says_missing() { dcos marathon app show "$1" | jq -e '.lastTaskFailure.message | test("is missing")'; }
loses_its_files() { # APP
	rm -r "$(files_of "$1")"
	dcos marathon app kill "$1"
	eventually 10 says_missing "$1"
	eventually 15 volume "$1" MISSING id
}
child_of() { pgrep -f "^dcos-node $1"; }

test_a_cluster_with_a_busy_database() {
	mkdir "$WORK/images"
	tests/lib/mkimage.py docker "$WORK/images/box.tar" box:1
	start_cluster --agents 3 --public-agents 0 --image-dir "$WORK/images" --resolv-conf
	add_ledger
	ledger_writes
	eventually 5 node_of /shop/db
	dcos volume list | grep -E "/shop/db:data .* in use .* never"
}

test_a_move_keeps_every_row_and_all_metadata() {
	from=$(node_of /shop/db)
	odd_files "$(files_of /shop/db)/odd"
	before=$(fingerprint "$(files_of /shop/db)/odd")
	dcos volume move /shop/db
	[ "$(node_of /shop/db)" != "$from" ]
	no_row_is_lost
	[ "$(fingerprint "$(files_of /shop/db)/odd")" = "$before" ]
	[ "$(du -sm "$(files_of /shop/db)/odd" | cut -f1)" -lt 3 ]
	[ "$(volume /shop/db TRASH node)" = "$from" ]
	eventually 5 reserved_disks '[64]'
	dcos volume move /shop/db "$from"
	no_row_is_lost
}

test_too_little_room_is_found_before_anything_stops() {
	to=$(volume /shop/db TRASH node)
	task=$(dcos task -q db)
	dcos node deactivate "$to"
	not dcos volume move /shop/db "$to" 2>"$WORK/err"
	dcos node reactivate "$to"
	grep "is deactivated" "$WORK/err"
	stage=$(find "$WORK/state/$(short_name "$to")" -path '*/volumes/incoming')
	agent=$(pgrep -f "agent .*state/$(short_name "$to")")
	nsenter -m -t "$agent" mount -t tmpfs -o size=256k tmpfs "$stage"
	not dcos volume move /shop/db "$to" 2>"$WORK/err"
	nsenter -m -t "$agent" umount -l "$stage"
	grep "free some space" "$WORK/err"
	[ "$(dcos task -q db)" = "$task" ]
	not volume /shop/db UNKNOWN id
}

test_a_move_that_dies_while_the_app_is_stopped_loses_nothing() {
	slow='trap "echo bye >>data/log; until [ -e data/go ]; do sleep 0.1; done; rm data/go; exit" TERM; echo hello >>data/log; while :; do sleep 0.1; done'
	add_app /slow "{$persistent, taskKillGracePeriodSeconds: 100, cmd: $(jq -Rn --arg c "$slow" '$c')}"
	eventually 5 node_of /slow
	from=$(node_of /slow)
	log=$(files_of /slow)/log
	ends_with() { [ "$(tail -1 "$log")" = "$1" ]; }
	for victim in master-job agent-copier "agent .*state/$(short_name "$from")" "master "; do
		eventually 10 ends_with hello
		dcos volume move /slow &
		eventually 10 ends_with bye
		child_of "$victim" | xargs kill -KILL
		touch "${log%/*}/go"
		not wait $!
		eventually 20 ends_with hello
		[ "$(eventually 10 node_of /slow)" = "$from" ]
	done
	touch "${log%/*}/go"
	eventually 10 dcos volume move /slow
	[ "$(grep -c bye "$(files_of /slow)/log")" = 5 ]
}

test_a_restore_waits_for_the_volume_of_an_app_that_is_still_stopping() {
	files=$(files_of /slow)
	eventually 10 sh -c 'tail -1 "$0" | grep hello' "$files/log"
	dcos marathon app remove --force /slow
	dcos volume restore /slow </dev/null &
	eventually 10 child_of master-job
	touch "$files/newest" "$files/go"
	wait $!
	[ -e "$(files_of /slow)/newest" ]
	dcos volume remove "$(volume /slow READY id)"
}

test_a_removed_app_comes_back_with_its_data() {
	not dcos volume remove /shop/db 2>"$WORK/err"
	grep "is used by /shop/db" "$WORK/err"
	dcos marathon app remove /shop/db
	dcos volume restore /shop/db </dev/null
	add_ledger
	no_row_is_lost
	dcos volume remove --purge --yes /shop/db
	not volume /shop/db TRASH id
	no_row_is_lost
}

test_each_instance_gets_its_volume_back() {
	add_pair() { add_app /pair "{$persistent, instances: 2, cmd: \"echo start >>data/log; exec sleep 100000\"}"; }
	starts() { [ "$(cat "$WORK"/state/a?/slave/volumes/roles/*/pair#*/log | wc -l)" = "$1" ]; }
	add_pair
	eventually 5 starts 2
	dcos marathon app remove --wait /pair
	eventually 10 starts 0
	for _ in 1 2; do
		dcos volume restore --yes "$(eventually 5 volume /pair TRASH id)"
	done
	add_pair
	eventually 5 starts 4
	dcos marathon app remove --wait /pair
}

test_archives_go_out_and_in() {
	least=$(last_row)
	dcos volume export /shop/db "$WORK/db.tar"
	[ "$(rows_in_archive "$WORK/db.tar")" -ge "$least" ]
	gzip <"$WORK/db.tar" | dcos volume import shop/copy
	chmod u-s "$(files_of /shop/db)/odd/second name"
	[ "$(fingerprint "$(files_of /shop/copy)/odd")" = "$(fingerprint "$(files_of /shop/db)/odd")" ]
	[ "$(du -sm "$(files_of /shop/copy)/odd" | cut -f1)" -lt 3 ]
	not dcos volume import /shop/copy <"$WORK/db.tar"
	head -c 100001 "$WORK/db.tar" >"$WORK/cut.tar"
	tar -cf "$WORK/endless.tar" -b 1 README.md
	truncate -s -1024 "$WORK/endless.tar"
	tar -cPf "$WORK/up.tar" -C "$WORK/bin" ../acknowledged
	tar -cf "$WORK/device.tar" -C /dev null
	for bad in "$WORK"/{cut,endless,up,device}.tar /dev/null README.md; do
		not dcos volume import --yes /shop/copy "$bad"
	done
	[ -e "$(files_of /shop/copy)/db" ]
	dcos volume remove /shop/copy
}

test_apps_pods_and_jobs_share_a_named_volume_and_follow_it() {
	lines() { [ "$(sort "$(files_of /shop/uploads)/log" | xargs)" = "$*" ]; }
	add_app /shop/web "{instances: 2, cmd: \"echo app >>up/log; exec sleep 100000\", container: {type: \"MESOS\", volumes: [$uploads]}}"
	jq -n "{id: \"/shop/pod\", volumes: [{name: \"up\", external: ($uploads).external}], containers: [{name: \"one\", resources: {cpus: 0.1, mem: 32},
		exec: {command: {shell: \"echo pod >>up/log; exec sleep 100000\"}}, volumeMounts: [{name: \"up\", mountPath: \"up\"}]}]}" | dcos marathon pod add
	jq -n "{id: \"shop.job\", run: {cmd: \"echo job >>up/log\", cpus: 0.1, mem: 32, disk: 0, volumes: [$uploads]}}" >"$WORK/job.json"
	dcos job add "$WORK/job.json"
	eventually 10 lines app app pod
	dcos volume move /shop/uploads
	dcos job run shop.job
	eventually 10 lines app app app app job pod pod
	dcos marathon pod remove --force /shop/pod
	dcos marathon app remove --force /shop/web
	dcos volume list | grep -E "/shop/uploads .* unused"
}

test_an_app_returns_to_its_docker_volume() {
	add_app /rows '{cmd: null, taskKillGracePeriodSeconds: 0, container: {type: "DOCKER", docker: {image: "box:1", parameters: [{key: "volume", value: "rows:/rows"}]}}}'
	dcos task exec rows sh -c "echo kept >/rows/one"
	dcos marathon app restart --wait --steady=0 rows
	dcos task exec rows cat /rows/one
	dcos volume move /rows
	dcos volume export /rows "$WORK/rows.tar"
	loses_its_files /rows
	dcos volume import --yes /rows "$WORK/rows.tar"
	eventually 10 dcos task exec rows true
	dcos task exec rows cat /rows/one
}

test_an_app_does_not_start_without_its_files() {
	add_app /bare "{$persistent}"
	eventually 5 node_of /bare
	loses_its_files /bare
	not dcos volume import --yes /bare "$WORK/cut.tar"
	volume /bare MISSING id
	dcos volume remove --yes /bare
	eventually 10 node_of /bare
}

test_retiring_nodes_takes_volumes_and_images_along() {
	mkdir "$WORK/files"
	for i in 1 2 3 4 5 6; do
		echo "$i" >"$WORK/files/number"
		dcos-node image build --store-dir "$WORK/built" -t "192.168.65.111:5000/own:$i" "$WORK/files"
		dcos-node image push --insecure-registry 192.168.65.111:5000 --store-dir "$WORK/built" "192.168.65.111:5000/own:$i"
	done
	dcos volume move /shop/db a1
	for node in 192.168.65.111 192.168.65.112; do
		dcos node drain --decommission --wait "$node"
		dcos-node down --state-dir "$WORK/state" --node "$(short_name "$node")"
	done
	no_row_is_lost
	dcos task exec rows cat /rows/one
	for i in 1 2 3 4 5 6; do
		dcos-node image pull --store-dir "$WORK/pulled" "master.mesos:5000/own:$i"
	done
	not dcos node drain --decommission 192.168.65.113 >"$WORK/out"
	grep "/shop/db:data: there is no other server" "$WORK/out"
	no_row_is_lost
}

test_a_tenant_has_the_volumes_of_its_group_only() {
	dcos volume create /bank/money
	dcos security enable strict
	dcos security org users create --password=a-long-password ann
	dcos security org users grant ann /shop full
	cp -a "$HOME/.dcos" "$WORK/ann"
	as_ann() { DCOS_DIR=$WORK/ann dcos "$@"; }
	as_ann auth login --username=ann --password=a-long-password
	eventually 5 as_ann volume create /shop/more
	as_ann volume list --json | jq -e 'length > 0 and all(.name | startswith("/shop/"))'
	as_ann volume export /shop/uploads | tar -t ./log
	not as_ann volume export "$(volume /bank/money READY id)" "$WORK/stolen"
	not as_ann volume import --yes /bank/money "$WORK/db.tar"
	not as_ann volume restore --yes --to /bank/money /shop/copy
	as_ann volume protect --dry-run /shop/more
	for verb in protect unprotect takeover; do refused 'services:/bank/money' as_ann volume $verb --yes /bank/money; done
	not as_ann backup list --store "$WORK"
	mounting() { app /shop/own "{user: \"nobody\", container: {type: \"MESOS\", volumes: [$uploads | .external.name = \"$1\"]}}"; }
	mounting /bank/money | not as_ann marathon app add
	mounting /shop/more | as_ann marathon app add --wait --steady=0
	dcos task exec own touch up/file
}

run_tests
