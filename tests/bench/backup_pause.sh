#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# For how long a backup pauses a service that writes all the time, beside the last release (RELEASED). The service has
# MB=100 and FILES=5000 in a volume, and in the second row also in a path of the server, which that release leaves out.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/compose.sh
exec </dev/null 3>&1 >&2
e2e_cluster=1
: "${MB:=100}" "${FILES:=5000}" "${RELEASED:?name the executable of the last release}"

fill() { # DIRECTORY, in the container
	inside web sh -c "cd $1; busybox head -c $((MB * 1000000)) /dev/urandom >large
		n=0; while [ \$((n += 1)) -le $FILES ]; do echo \$n >small\$n; done"
}

# Prints the median of five pauses in ms, by the leader's clock.
pause_with() { # PROJECT MOUNTS DIRECTORY...
	local dir
	project "$1" <<-END
		services:
		  web:
		    image: $BOX
		    command: [sh, -c, "while sleep 0.05; do for dir in ${*:3}; do echo row >>\$\$dir/log; done; done"]
		    stop_signal: SIGKILL
		    volumes: [$2]
		volumes: {data: }
	END
	{
		up
		for dir in "${@:3}"; do fill "$dir"; done
		sleep 3
		sync -f "$WORK"
	} >&2
	for _ in 1 2 3 4 5; do
		dcos backup create >&2
		dcos volume list --json | jq --arg name "/$1/data" '.[] | select(.name == $name).frozen_us | tonumber / 100 | round / 10'
	done | median
	dcos compose down -v >&2
}

measure() { # NAME: writes two figures to that file
	start_cluster --agents 1 --public-agents 0
	push_box
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass"
	mkdir "$WORK/photos"
	(pause_with volume data:/data /data) >"$WORK/$1"
	(pause_with path "data:/data, '$WORK/photos:/photos'" /data /photos) >>"$WORK/$1"
}

(
	set -e
	shopt -s inherit_errexit
	mkdir "$WORK/released"
	for name in dcos dcos-node; do ln -s "$RELEASED" "$WORK/released/$name"; done
	PATH=$WORK/released:$PATH measure theirs
	PATH=$WORK/released:$PATH stop_cluster
	rm -r "$WORK"/{state,backups,photos,volume,path,box}
	measure ours
	paste "$WORK"/{ours,theirs} | for name in 'a volume' 'a volume and a path'; do
		read -r ours theirs
		figure "pause of a backup of $name" "$ours" ms 'the last release' "$theirs" '<= 1' >&3
	done
)
