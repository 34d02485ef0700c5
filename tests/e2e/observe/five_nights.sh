#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: each night takes a minute of the clock, and so does each day
# Five bad nights of the Django stack. After a new release and a change of leader, one command tells what each was.
# shellcheck disable=SC2016
IMAGES=(django postgres redis)
for image in "${IMAGES[@]}"; do
	[ -e "build/deps/servers/$image/index.json" ] || MAKEFLAGS='' make -s "build/deps/servers/$image/index.json" || exit 1
done
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/compose.sh
exec </dev/null

AGENT=192.168.65.111 DISK=$WORK/state/a1
mkdir -p "$DISK" "$WORK/nights"
truncate -s 4G "$WORK/disk"
mkfs.ext4 -q -m 0 "$WORK/disk"
mount -o loop,noinit_itable "$WORK/disk" "$DISK"
e2e_before_end() {
	stop_cluster >"$WORK/down.log" 2>&1 || e2e_report 'the cluster ends' "$WORK/down.log"
	umount "$DISK"
}

cluster() { dcos-node status --json --state-dir "$WORK/state" | jq -er "$1"; }
visit() { curl -sS -m 60 -o /dev/null -w '%{http_code} %{time_starttransfer}\n' -H 'Host: shop.example.com' "http://192.168.65.60$1"; }
answers() { visit "$2" | grep "^$1"; }
await_minute() { sleep $((61 - EPOCHSECONDS % 60)); }

browse() { # PATH...: in turns. The edge reports for 10 s at a time, so this ends well before the minute does
	local paths=("$@") until=$((EPOCHSECONDS / 60 * 60 + 42)) i
	for ((i = 0; EPOCHSECONDS < until; i++)); do
		visit "${paths[i % $#]}"
		sleep 0.5
	done
}

day() {
	await_minute
	browse /notes >/dev/null
}

night() { # NAME PATH...
	await_minute
	echo $((EPOCHSECONDS / 60 * 60)) >"$WORK/nights/$1"
	browse "${@:2}" >"$WORK/nights/$1.visits"
}

explain() { # NIGHT [FLAG]
	local since
	since=$(<"$WORK/nights/$1")
	dcos compose -p notes explain --since "$since" --until $((since + 59)) "${@:2}" | tee "$WORK/said"
}

test_the_stack_runs() {
	start_cluster --masters 3 --agents 1 --public-agents 1 --no-uplink
	push_box
	for image in "${IMAGES[@]}"; do
		skopeo copy --quiet --dest-tls-verify=false "oci:build/deps/servers/$image:1" "docker://192.168.65.90:5000/$image:1"
	done
	dcos package install --yes --wait marathon-lb
	cp -r tests/applications/django/project "$WORK/notes"
	cp tests/data/nights/{urls.py,compose.override.yaml} "$WORK/notes"
	cd "$WORK/notes"
	sed -i 's|image: |&master.mesos:5000/|' compose.yaml
	dcos compose up -d postgres redis
	eventually 30 inside postgres pg_isready -h 127.0.0.1
	dcos compose up -d
	eventually 30 inside django bash -c ': >/dev/tcp/127.0.0.1/5000'
	eventually 30 answers 200 /reports/1
	project wiki <<<'services: {indexer: {image: $BOX, init: true, cpuset: "0", cpu_shares: 10000, cpus: 1}}'
	up
}

test_five_nights_pass() {
	cd "$WORK/notes"
	answers 200 /
	day
	night leak /search
	day
	dcos compose -p wiki exec indexer sh -c 'busybox timeout 60 sh -c "while :; do :; done"; true' &
	night neighbour /
	wait $!
	day
	inside django python3 -c 'import os, shutil
os.posix_fallocate(os.open("/media/archive", os.O_CREAT | os.O_WRONLY), 0, shutil.disk_usage("/media").free - 200 * 2**20)'
	night disk /notes /notes /export
	dcos node disk $AGENT --json >"$WORK/parts"
	df -B1 --output=used "$DISK" | tail -1 >"$WORK/df"
	day
	inside django truncate -s 1G /media/archive
	night path /notes /reports/{1000,1000,2100}
	day
	PAGE_SIZE=2O dcos compose up -d
	night release / /notes
	await_minute
}

test_a_release_and_a_new_leader_follow() {
	cd "$WORK/notes"
	MAIL_FROM=team dcos compose up -d
	eventually 30 answers 200 /notes
	old=$(cluster .leader)
	node=$(cluster ".masters[] | select(.ip == \"$old\").node")
	dcos-node down --node "$node" --state-dir "$WORK/state"
	eventually 20 cluster ".leader != \"\" and .leader != \"$old\""
	dcos-node up --node "$node" --state-dir "$WORK/state"
	eventually 20 eval 'explain leak --json | jq -e ".missing == []"'
}

test_the_leak_is_found() {
	explain leak
	said 'processes killed for memory: [0-9]+; the peak was 19[0-9] MB of 192' # with the supervisor's 32
	said '^django +GET /search +[0-9]+ +[1-9]'
	explain leak --json | jq -e '.services["/notes/django"].total.starts == null'
}

test_the_neighbour_is_found() {
	explain neighbour
	said "the busiest neighbour on $AGENT was /wiki/indexer"
}

test_the_full_disk_is_found() {
	explain disk
	said "the server's disk was (9[0-9]|100) % full"
	said 'path was GET /export'
	jq -e --argjson df "$(<"$WORK/df")" '.[0].parts | (max_by(.bytes).name == "volumes") and
		((.[:-1] | map(.bytes) | add) / $df - 1 | fabs < 0.05)' "$WORK/parts"
}

test_the_slow_path_is_found() {
	explain path
	said 'slow: the 95th percentile was'
	said 'path was GET /reports/:id'
}

test_the_bad_release_is_found() {
	explain release
	said 'failing: [0-9]+ of'
	said '^3 +20.*Z +django +[0-9]+ +[1-9]'
	said 'release 3 begins'
}

test_percentiles_agree_with_those_of_the_visitor() {
	for p in 50 95 99; do
		seconds=$(cut -d' ' -f2 "$WORK/nights/path.visits" | percentile $p)
		explain path --json | jq -e ".services[\"/notes/django\"].total.p$p / 1000 / $seconds | ., (. - 1 | fabs < 0.1)"
	done
}

run_tests
