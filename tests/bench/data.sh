#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What the search for databases adds to a release and to a backup's pause, beside 0.5.0.
export RELEASED=${RELEASED:-$HOME/.cache/dcos-node/released/9fdf9178/dcos-node}
[ -x "$RELEASED" ] || { echo "$RELEASED is missing; make test-released builds it" >&2 && exit 1; }
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
exec </dev/null
e2e_cluster=1
: "${ROUNDS:=7}"

make_files() { # DIRECTORY THOUSANDS
	local dir
	for dir in $(seq "$2"); do
		mkdir -p "$1/$dir"
		(cd "$1/$dir" && seq 1000 | xargs touch)
	done
}

measure() { # NAME EXECUTABLE: in a new cluster
	local round start
	ln -sf "$2" "$WORK/bin/dcos-node"
	ln -sf "$2" "$WORK/bin/dcos"
	rm -rf "$WORK/state" "$HOME/.dcos"
	start_cluster --agents 1 --public-agents 0
	rm -rf "$WORK/box/bin"
	push_box
	project "$1" <<<"{services: {web: {image: '$BOX', stop_signal: SIGKILL, environment: [V], volumes: ['data:/data']}}, volumes: {data: }}"
	up
	make_files "$(files_of "/$1/data")" 2
	sync
	for round in $(seq "$ROUNDS"); do
		start=$(now_ms)
		V=$round up
		echo $(($(now_ms) - start)) >>"$WORK/release-$1"
	done
	dcos backup schedule --store "$WORK/backups-$1" --passphrase-file "$WORK/pass"
	for round in $(seq "$ROUNDS"); do
		dcos backup create
		echo $(($(volume "/$1/data" READY frozen_us) / 1000)) >>"$WORK/pause-$1"
	done
}

make_files "$WORK/box/many" 100
measure released "$RELEASED" >&2
stop_cluster >&2
measure ours "$E2E_BIN" >&2
tail "$WORK"/{release,pause}-* >&2
figure 'data: a release of a service with 100,000 files in its image' "$(median <"$WORK/release-ours")" ms 0.5.0 "$(median <"$WORK/release-released")" '<= 0.5.0 + 200 ms'
figure "data: a backup's pause of a service with 2,000 files" "$(median <"$WORK/pause-ours")" ms 0.5.0 "$(median <"$WORK/pause-released")" '<= 1 x'
