# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016
# A project on which operations meet, after tests/lib/e2e.sh, app_fields.sh and compose.sh.
# Its volume is on a1, and the backups are on a2. $P is the project's name.

start_claims_cluster() { # FLAG...
	start_cluster --public-agents 0 --upstream 127.0.0.1:5399 --role-flag agent.registry-mirror=http://127.0.0.1:5999 \
		--role-flag master.acme-directory=https://127.0.0.1:14000/dir "$@"
	push_box
	curl -fsS -o "$WORK/ca.crt" http://192.168.65.90/ca/dcos-ca.crt
	dcos security enable strict
	dcos security org users create ann --password a-long-password
	dcos security org groups add-user superusers ann
	as_ann dcos cluster setup https://192.168.65.90 --ca-certs "$WORK/ca.crt" --username ann --password a-long-password
	dcos backup schedule --store "a2:$WORK/backups" --passphrase-file "$WORK/passphrase" --cron '0 0 29 2 *'
}
as_ann() { DCOS_DIR=$WORK/ann "$@"; }
ann_logs_in() { as_ann dcos auth login --username ann --password a-long-password; }

push_edition() {
	dcos-node image build -t "192.168.65.90:5000/$P/box:1" -e "EDITION=$1" "$WORK/box"
	dcos-node image push "192.168.65.90:5000/$P/box:1"
}

# Release 2 runs. Its restore point has the row `old`.
start_project() { # NAME
	export P=$1 DCOS_STEADY=0s
	push_edition first
	dcos volume create "/$P/data" --node a1
	project "$P" <<'END'
services:
  web:
    image: master.mesos:5000/$P/box:1
    command: sleep 100000
    init: true
    restart: unless-stopped
    environment: [VERSION]
    volumes: [data:/data]
volumes: {data: }
END
	VERSION=1 up
	write old
	VERSION=2 up --save-data
}
write() { inside web sh -c "echo $1 >>/data/rows"; }
serves() { inside web sh -c 'echo $VERSION $EDITION $(cat /data/rows)' | tee -a /dev/stderr | grep -xE "$1"; }

work() { # JQ-FILTER, on the work of the project and of the whole cluster
	curl -fsS -m 10 --cacert "$WORK/ca.crt" -H "Authorization: token=$(dcos config show core.dcos_acs_token)" \
		https://192.168.65.90/dcos/v1/problems | jq -ce ".work | map(select(.project | . == null or . == \"/$P\")) | ., ($1)"
}
is_running() { work "any(.project and .kind == \"$1\" and .state == \"running\")"; }
is_at_rest() { work 'all(.state == "interrupted")'; }

# Every operation needs a copier on the volume's agent. Each program that the agent starts waits at its first
# system calls, while the agent itself keeps answering.
pause_copiers() {
	strace -f -p "$(pid_of a1 agent)" -e trace=set_tid_address -e inject=set_tid_address:delay_enter=600s 2>"$WORK/strace" &
	PAUSED=$!
	trap resume_copiers EXIT
	eventually 5 grep attached "$WORK/strace"
}
resume_copiers() {
	trap - EXIT
	kill -KILL "$PAUSED"
	rm "$WORK/strace"
}
kill_leader() {
	local node pid
	node=$(dcos-node status --state-dir "$WORK/state" --json | jq -r '.leader as $ip | .masters[] | select(.ip == $ip).node')
	pid=$(pid_of "$node" master)
	kill -KILL "$pid"
	eventually 10 has_new_process "$node" master "$pid"
}

run_backup() { dcos backup create; }
run_release() { VERSION=3 dcos compose up -d --save-data; }
run_undo() { dcos compose rollback --with-data 1 --before 2 --yes; }
run_update() {
	push_edition second
	dcos compose auto-update on --after 0s --cron '0 0 29 2 *'
	dcos compose auto-update now
}
